#include "layout/access_rules.h"

#include <algorithm>

#include "grey/glue/wire.h"

namespace grey::kv {
namespace {

constexpr uint8_t kAccessRulesVersion = 1;

void write_names(const NameSet& names, WireWriter<>* out) {
  out->number(static_cast<uint32_t>(names.size()));
  for (const std::string& name : names) out->text(name);
}

NameSet read_names(WireReader* in) {
  NameSet names;
  for (auto left = in->number<uint32_t>(); left != 0 && in->ok(); --left) names.emplace(in->text());
  return names;
}

void write_named(const auto& items, WireWriter<>* out, const auto& write_item) {
  out->number(static_cast<uint32_t>(items.size()));
  for (const auto& [name, item] : items) {
    out->text(name);
    write_item(item);
  }
}

void read_named(WireReader* in, auto* items, const auto& read_item) {
  for (auto left = in->number<uint32_t>(); left != 0 && in->ok(); --left) {
    read_item(&(*items)[std::string(in->text())]);
  }
}

}  // namespace

std::string encode_access_rules(const AccessRules& rules) {
  std::string bytes;
  WireWriter out(&bytes);
  out.number(kAccessRulesVersion);
  out.number(rules.generation);
  out.number(static_cast<uint8_t>(rules.mode));
  out.number(static_cast<uint8_t>(rules.allow_plaintext));
  write_named(rules.roles, &out, [&](const Role& role) {
    write_names(role.read, &out);
    write_names(role.write, &out);
    out.number(static_cast<uint8_t>(role.cluster));
    out.number(role.rate);
  });
  write_named(rules.tokens, &out, [&](const TokenRecord& token) {
    out.raw({token.hash.data(), token.hash.size()});
    write_names(token.roles, &out);
    out.number(token.created_ms);
    out.number(token.expires_ms);
  });
  write_named(rules.grants, &out, [&](const NameSet& roles) { write_names(roles, &out); });
  return bytes;
}

Status decode_access_rules(ByteView bytes, AccessRules* out) {
  WireReader in(bytes);
  if (in.number<uint8_t>() > kAccessRulesVersion) {
    return make_status(StatusCode::incompatible,
                       "the access rules were written by a newer version; upgrade this node");
  }
  *out = {};
  out->generation = in.number<uint64_t>();
  out->mode = static_cast<KvAccessMode>(in.number<uint8_t>());
  out->allow_plaintext = in.number<uint8_t>() != 0;
  read_named(&in, &out->roles, [&](Role* role) {
    role->read = read_names(&in);
    role->write = read_names(&in);
    role->cluster = static_cast<ClusterRight>(in.number<uint8_t>());
    role->rate = in.number<uint32_t>();
    if (role->cluster > ClusterRight::write) in.spoil();
  });
  read_named(&in, &out->tokens, [&](TokenRecord* token) {
    const ByteView hash = in.raw(token->hash.size());
    std::copy_n(hash.data, hash.size, token->hash.begin());
    token->roles = read_names(&in);
    token->created_ms = in.number<uint64_t>();
    token->expires_ms = in.number<uint64_t>();
  });
  read_named(&in, &out->grants, [&](NameSet* roles) { *roles = read_names(&in); });
  const bool valid = in.done() && bytes.data[0] == kAccessRulesVersion && out->generation != 0 &&
                     out->mode <= KvAccessMode::enforced;
  return valid ? ok_status() : make_status(StatusCode::corruption, "malformed access rules");
}

}  // namespace grey::kv
