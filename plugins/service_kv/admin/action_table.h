// The declarations of all actions of KvService::act(). README.md explains how to add one.
#ifndef GREY_SERVICE_KV_ADMIN_ACTION_TABLE_H_
#define GREY_SERVICE_KV_ADMIN_ACTION_TABLE_H_

#include <any>
#include <span>
#include <string_view>
#include <typeinfo>

#include "admin/schema.h"
#include "grey/kv_access.h"

namespace grey::kv {

// What an action does, which decides how it is admitted and audited. Denials are always audited.
enum class AdminKind : uint8_t {
  report,         // is not audited, and works without a quorum
  change,         // is audited, and needs access rules that the control group has confirmed
  recovery,       // is audited, and works without a quorum
  data,           // like `change`, but is not audited, because its body has clients' values
  lease_listing,  // a client's read, which is admitted like its other requests for leases
};

enum class ExecutingNode : uint8_t {
  receiver,
  control_leader,
  every_member,  // the receiver asks them and merges their responses
};

// Each action keeps the behaviour with which it was released. New ones refuse.
enum class UnknownFields : uint8_t { refused, ignored };

struct LevelRequirement {
  uint32_t level = 0;
  const char* requires_level = "";  // see level_unavailable()
};

struct DryRunForms {
  // The action "preview/NAME". It has its own name, so that an older node cannot mistake it for the
  // change.
  bool has_preview = false;
  // A boolean argument that asks for a detailed plan instead of the change.
  const char* plan_field = nullptr;
};

struct ArgumentType {
  const std::type_info* id;  // of the struct, which no other action has
  const Schema* schema;
  std::any (*read)(const boost::json::value& checked);
};

struct ActionDeclaration {
  const char* name;
  ArgumentType arguments;
  KvPermission permission;
  AdminKind kind;
  ExecutingNode node;
  UnknownFields unknown_fields;
  DryRunForms dry_run = {};
  LevelRequirement needs = {};
};

inline constexpr std::string_view kPreviewPrefix = "preview/";

std::span<const ActionDeclaration> all_actions();

// By its own name or that of its preview. Null if there is none.
const ActionDeclaration* find_action(std::string_view name);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ADMIN_ACTION_TABLE_H_
