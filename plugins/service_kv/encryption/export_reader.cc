#include "encryption/export_reader.h"

#include <boost/json.hpp>
#include <utility>

#include "backup/encrypted_export.h"
#include "grey/common/base64.h"
#include "grey/glue/status.h"
#include "runtime/loops.h"

namespace grey::kv {
namespace {

constexpr uint64_t kDecryptedPageBytes = 2 << 20;

bool is_encrypted_export_name(const std::string& name) {
  constexpr size_t kLongestName = 100;
  return name.size() <= kLongestName && name.find(kEncryptedExportInfix) != std::string::npos &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.") == std::string::npos;
}

}  // namespace

Document read_export_page(Files* files, DataKeys* keys, const action::DecryptExport& arguments) {
  const std::string& name = arguments.file;
  const int64_t start = arguments.offset.value_or(0);
  if (!is_encrypted_export_name(name) || start < 0) {
    return error_document(400, "bad_request",
                          "the file must be a name such as shard-0-1800000000000.encrypted.backup, "
                          "and the offset a non-negative integer",
                          false);
  }
  const std::string path = std::string(kExportDirectory) + "/" + name;
  File* opened = nullptr;
  Status status = files->open(path.c_str(), kFileReadOnly, &opened);
  const auto file = Ref<File>::adopt(opened);
  if (status.code == StatusCode::not_found) {
    return error_document(404, "not_found", "this node has no file " + path, false);
  }
  if (!keys) return unsafe("cannot decrypt " + path + ": encryption is off on this node");
  uint64_t size = 0;
  if (status.ok()) status = file->size(&size);
  ExportCipher cipher(keys);
  std::string page;
  auto offset = static_cast<uint64_t>(start);
  while (status.ok() && offset < size && page.size() < kDecryptedPageBytes) {
    status = cipher.read_frame(file.get(), &offset, &page);
  }
  if (!status.ok()) return unsafe("cannot decrypt " + path + ": " + describe(status));
  boost::json::object out;
  out["data_base64"] = to_base64(page);
  out["next_offset"] = offset;
  out["more"] = offset < size;
  return {200, boost::json::serialize(out)};
}

void ExportReader::add_actions(ActionDispatcher* actions) {
  actions->serve<action::DecryptExport>(
      &scope_, [this](const auto& arguments, const auto&) { return read(arguments); });
}

Async<Document> ExportReader::read(const action::DecryptExport& arguments) {
  Document response = error_document(429, "busy", "this node is decrypting another file", true);
  if (std::exchange(is_reading_, true)) co_return response;
  const Ref<DataKeys> keys = query_interface<DataKeys>(host_);
  const auto work = [&] { response = read_export_page(host_->files(), keys.get(), arguments); };
  co_await on_worker(scope_.loop(), host_->workers(), work);
  is_reading_ = false;
  co_return response;
}

}  // namespace grey::kv
