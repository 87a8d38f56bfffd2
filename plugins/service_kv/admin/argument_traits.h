// Derives the schema and the reader of an argument struct from its BOOST_DESCRIBE_STRUCT.
// A field is required unless it is a std::optional, a bool (false) or a std::vector (empty).
#ifndef GREY_SERVICE_KV_ADMIN_ARGUMENT_TRAITS_H_
#define GREY_SERVICE_KV_ADMIN_ARGUMENT_TRAITS_H_

#include <boost/describe.hpp>
#include <boost/json.hpp>
#include <boost/mp11/algorithm.hpp>
#include <type_traits>

#include "admin/schema.h"

namespace grey::kv {

// Each specialization has kIsRequired, schema(), and read() for a value that matches the schema.
template <typename Struct>
struct ArgumentTraits {
  static constexpr bool kIsRequired = true;

  static const Schema* schema() {
    static const Schema kSchema = make_schema();
    return &kSchema;
  }

  static Struct read(const boost::json::value& value) {
    Struct out{};
    for_each_field([&]<typename Type>(const char* name, Type Struct::*member) {
      const boost::json::value* given = value.get_object().if_contains(name);
      if (given && !given->is_null()) out.*member = ArgumentTraits<Type>::read(*given);
    });
    return out;
  }

 private:
  template <typename Visit>
  static void for_each_field([[maybe_unused]] const Visit& visit) {
    if constexpr (!std::is_empty_v<Struct>) {
      using Members = boost::describe::describe_members<Struct, boost::describe::mod_public>;
      boost::mp11::mp_for_each<Members>([&](auto member) { visit(member.name, member.pointer); });
    }
  }

  static Schema make_schema() {
    Schema out{ValueKind::object};
    for_each_field([&]<typename Type>(const char* name, Type Struct::* /*member*/) {
      out.fields.push_back(
          {name, ArgumentTraits<Type>::schema(), ArgumentTraits<Type>::kIsRequired});
    });
    return out;
  }
};

template <ValueKind kKind>
struct PlainArgument {
  static constexpr bool kIsRequired = kKind != ValueKind::boolean;

  static const Schema* schema() {
    static const Schema kSchema{kKind};
    return &kSchema;
  }
};

template <>
struct ArgumentTraits<bool> : PlainArgument<ValueKind::boolean> {
  static bool read(const boost::json::value& value) { return value.get_bool(); }
};

template <>
struct ArgumentTraits<int64_t> : PlainArgument<ValueKind::integer> {
  static int64_t read(const boost::json::value& value) { return value.get_int64(); }
};

template <>
struct ArgumentTraits<LongInteger> : PlainArgument<ValueKind::long_integer> {
  static LongInteger read(const boost::json::value& value) { return {*long_integer_of(value)}; }
};

template <>
struct ArgumentTraits<std::string> : PlainArgument<ValueKind::string> {
  static std::string read(const boost::json::value& value) {
    return std::string(value.get_string());
  }
};

template <>
struct ArgumentTraits<NumberOrName> : PlainArgument<ValueKind::number_or_name> {
  static NumberOrName read(const boost::json::value& value) {
    if (value.is_int64()) return value.get_int64();
    return std::string(value.get_string());
  }
};

template <>
struct ArgumentTraits<boost::json::object> : PlainArgument<ValueKind::object> {
  static boost::json::object read(const boost::json::value& value) { return value.get_object(); }
};

template <typename Type>
struct ArgumentTraits<std::optional<Type>> : ArgumentTraits<Type> {
  static constexpr bool kIsRequired = false;
};

template <typename Type>
struct ArgumentTraits<std::vector<Type>> {
  static constexpr bool kIsRequired = false;

  static const Schema* schema() {
    static const Schema kSchema{ValueKind::array, ArgumentTraits<Type>::schema()};
    return &kSchema;
  }

  static std::vector<Type> read(const boost::json::value& value) {
    std::vector<Type> out;
    out.reserve(value.get_array().size());
    for (const auto& element : value.get_array())
      out.push_back(ArgumentTraits<Type>::read(element));
    return out;
  }
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ADMIN_ARGUMENT_TRAITS_H_
