#include "grey/credentials/certificate.h"

#include <arpa/inet.h>
#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <ctime>

namespace grey::credentials {
namespace {

using BioPtr = std::unique_ptr<BIO, FreeWith<BIO_free_all>>;
using NamesPtr = std::unique_ptr<GENERAL_NAMES, FreeWith<GENERAL_NAMES_free>>;

// A name that somebody wrote into a certificate is compared and logged: printable ASCII or nothing.
std::string plain_name(const ASN1_STRING* text) {
  std::string name(reinterpret_cast<const char*>(ASN1_STRING_get0_data(text)),
                   static_cast<size_t>(ASN1_STRING_length(text)));
  const bool printable =
      std::all_of(name.begin(), name.end(), [](char c) { return c > ' ' && c < 0x7f; });
  if (!printable) return "";
  for (char& c : name) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  if (name.ends_with('.')) name.pop_back();
  return name;
}

std::string address_name(const ASN1_OCTET_STRING* address) {
  const int size = ASN1_STRING_length(address);
  if (size != 4 && size != 16) return "";
  char text[INET6_ADDRSTRLEN] = {};
  ::inet_ntop(size == 4 ? AF_INET : AF_INET6, ASN1_STRING_get0_data(address), text, sizeof(text));
  return text;
}

std::string common_name(const X509* certificate) {
  const X509_NAME* subject = X509_get_subject_name(certificate);
  const int index = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (index < 0) return "";
  return plain_name(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, index)));
}

// Programs disagree about which of several common names counts, so none does.
std::string exact_common_name(const X509* certificate) {
  const X509_NAME* subject = X509_get_subject_name(certificate);
  const int index = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (index < 0 || X509_NAME_get_index_by_NID(subject, NID_commonName, index) >= 0) return "";
  unsigned char* text = nullptr;
  const int size =
      ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, index)));
  if (size < 0) return "";
  std::string name(reinterpret_cast<const char*>(text), static_cast<size_t>(size));
  OPENSSL_free(text);
  if (name.find('\0') != std::string::npos) name.clear();
  return name;
}

std::vector<std::string> names_of(const X509* certificate) {
  std::vector<std::string> names;
  bool has_dns = false;
  const NamesPtr alternatives(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  for (int i = 0; i < sk_GENERAL_NAME_num(alternatives.get()); ++i) {
    const GENERAL_NAME* name = sk_GENERAL_NAME_value(alternatives.get(), i);
    if (name->type == GEN_DNS) {
      has_dns = true;
      names.push_back(plain_name(name->d.dNSName));
    } else if (name->type == GEN_IPADD) {
      names.push_back(address_name(name->d.iPAddress));
    }
  }
  const std::string common = common_name(certificate);
  if (!has_dns && std::find(names.begin(), names.end(), common) == names.end()) {
    names.push_back(common);
  }
  std::erase(names, "");
  return names;
}

std::string distinguished_name(const X509_NAME* name) {
  const BioPtr text(BIO_new(BIO_s_mem()));
  constexpr unsigned long kOneLine = XN_FLAG_ONELINE & ~static_cast<unsigned long>(XN_FLAG_SPC_EQ);
  X509_NAME_print_ex(text.get(), name, 0, kOneLine);
  char* data = nullptr;
  const long size = BIO_get_mem_data(text.get(), &data);
  return std::string(data, static_cast<size_t>(size));
}

}  // namespace

std::string fingerprint_text(const CertificateInfo& info) {
  std::string text;
  for (const uint8_t byte : info.fingerprint) {
    text += "0123456789abcdef"[byte >> 4];
    text += "0123456789abcdef"[byte & 15];
  }
  return text;
}

CertificateInfo describe_certificate(X509* certificate) {
  CertificateInfo info;
  info.names = names_of(certificate);
  info.common_name = exact_common_name(certificate);
  info.subject = distinguished_name(X509_get_subject_name(certificate));
  info.issuer = distinguished_name(X509_get_issuer_name(certificate));
  info.begins_ms = time_ms(X509_get0_notBefore(certificate));
  info.expires_ms = time_ms(X509_get0_notAfter(certificate));
  unsigned int size = static_cast<unsigned int>(info.fingerprint.size());
  X509_digest(certificate, EVP_sha256(), info.fingerprint.data(), &size);
  return info;
}

std::vector<X509Ptr> parse_certificates(const std::string& pem, std::string* error) {
  std::vector<X509Ptr> certificates;
  const BioPtr text(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  while (X509* next = PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr)) {
    certificates.emplace_back(next);
  }
  const unsigned long reason = ERR_peek_last_error();
  const bool at_end =
      ERR_GET_LIB(reason) == ERR_LIB_PEM && ERR_GET_REASON(reason) == PEM_R_NO_START_LINE;
  if (at_end) ERR_clear_error();
  if (at_end && certificates.empty()) *error = "contains no PEM certificate";
  if (!at_end) {
    *error = "contains an invalid certificate at position " +
             std::to_string(certificates.size() + 1) + ": " + last_openssl_error("corrupt data");
    certificates.clear();
  }
  return certificates;
}

uint64_t time_ms(const ASN1_TIME* time) {
  std::tm parts = {};
  if (!ASN1_TIME_to_tm(time, &parts)) return 0;
  const std::time_t seconds = ::timegm(&parts);
  return seconds < 0 ? 0 : static_cast<uint64_t>(seconds) * 1000;
}

std::string date_text(uint64_t ms) {
  const std::time_t seconds = static_cast<std::time_t>(ms / 1000);
  std::tm parts = {};
  ::gmtime_r(&seconds, &parts);
  char text[64] = {};
  std::strftime(text, sizeof(text), "%Y-%m-%d %H:%M UTC", &parts);
  return text;
}

std::string last_openssl_error(const std::string& otherwise) {
  const unsigned long code = ERR_peek_last_error();
  ERR_clear_error();
  const char* reason = ERR_reason_error_string(code);
  return reason ? reason : otherwise;
}

}  // namespace grey::credentials
