#include "layout/access_rules.h"

#include <algorithm>

#include "grey/glue/wire.h"

namespace grey::kv {
namespace {

constexpr uint8_t kAccessRulesVersion = 2;
constexpr uint8_t kVersionWithoutRotation = 1;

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

void read_hash(WireReader* in, TokenHash* hash) {
  const ByteView bytes = in->raw(hash->size());
  std::copy_n(bytes.data, bytes.size, hash->begin());
}

void write_replaced_secrets(const TokenRecord& token, WireWriter<>* out) {
  out->number(static_cast<uint32_t>(token.replaced.size()));
  for (const auto& [hash, until_ms] : token.replaced) {
    out->raw({hash.data(), hash.size()});
    out->number(until_ms);
  }
}

void read_replaced_secrets(WireReader* in, TokenRecord* token) {
  for (auto left = in->number<uint32_t>(); left != 0 && in->ok(); --left) {
    TokenHash hash{};
    read_hash(in, &hash);
    const auto until_ms = in->number<uint64_t>();
    if (until_ms == 0) in->spoil();  // it would mean "never" in a Principal
    token->replaced[hash] = until_ms;
  }
}

}  // namespace

std::string encode_access_rules(const AccessRules& rules) {
  std::string bytes;
  WireWriter out(&bytes);
  const bool has_rotation = std::ranges::any_of(
      rules.tokens, [](const auto& token) { return !token.second.replaced.empty(); });
  out.number(has_rotation ? kAccessRulesVersion : kVersionWithoutRotation);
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
    if (has_rotation) write_replaced_secrets(token, &out);
  });
  write_named(rules.grants, &out, [&](const NameSet& roles) { write_names(roles, &out); });
  return bytes;
}

Status decode_access_rules(ByteView bytes, AccessRules* out) {
  WireReader in(bytes);
  const auto version = in.number<uint8_t>();
  if (version > kAccessRulesVersion) {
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
    read_hash(&in, &token->hash);
    token->roles = read_names(&in);
    token->created_ms = in.number<uint64_t>();
    token->expires_ms = in.number<uint64_t>();
    if (version > kVersionWithoutRotation) read_replaced_secrets(&in, token);
  });
  read_named(&in, &out->grants, [&](NameSet* roles) { *roles = read_names(&in); });
  const bool valid =
      in.done() && version != 0 && out->generation != 0 && out->mode <= KvAccessMode::enforced;
  return valid ? ok_status() : make_status(StatusCode::corruption, "malformed access rules");
}

}  // namespace grey::kv
