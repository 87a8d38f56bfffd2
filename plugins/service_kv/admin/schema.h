// The types of an action's arguments, and the check of a JSON value against them.
#ifndef GREY_SERVICE_KV_ADMIN_SCHEMA_H_
#define GREY_SERVICE_KV_ADMIN_SCHEMA_H_

#include <boost/json/value.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace grey::kv {

// A JSON integer or a decimal string, because etcd and JavaScript write 64-bit numbers as strings.
struct LongInteger {
  int64_t value = 0;
};

// A shard number, or a word such as "all".
using NumberOrName = std::variant<int64_t, std::string>;

enum class ValueKind : uint8_t {
  boolean,
  integer,
  long_integer,
  number_or_name,
  string,
  array,
  object
};

struct Schema {
  struct Field {
    const char* name;
    const Schema* schema;
    bool is_required = false;
    bool resets_on_null = false;  // otherwise null means absent
  };

  // Null if the object has no such field.
  const Field* find(std::string_view name) const;

  ValueKind kind;
  const Schema* element = nullptr;   // of an array
  std::vector<Field> fields = {};    // of an object
  const char* field_noun = "field";  // in error messages
};

std::optional<int64_t> long_integer_of(const boost::json::value& value);

// Returns which field is missing or has the wrong type, or "". Ignores unknown fields.
std::string check_field_types(const Schema& schema, const boost::json::object& fields);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ADMIN_SCHEMA_H_
