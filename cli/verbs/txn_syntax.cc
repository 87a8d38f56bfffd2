#include "verbs/txn_syntax.h"

#include <algorithm>
#include <string>

#include "encoding.h"
#include "failure.h"
#include "json_view.h"
#include "verbs/kv_conditions.h"
#include "verbs/kv_transaction.h"

namespace greyctl {
namespace {

// Two words, and the rest verbatim after one space.
struct Clause {
  std::string first;
  std::string second;
  std::string rest;
  bool has_rest = false;  // True also for an empty rest after a space.
};

Clause split_clause(std::string_view text) {
  Clause clause;
  for (std::string* word : {&clause.first, &clause.second}) {
    text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
    *word = text.substr(0, text.find(' '));
    text.remove_prefix(word->size());
  }
  clause.has_rest = !text.empty();
  if (clause.has_rest) clause.rest = text.substr(1);
  return clause;
}

}  // namespace

boost::json::object parse_txn_condition(std::string_view text) {
  const auto [key, test, operand, has_operand] = split_clause(text);
  boost::json::object condition;
  set_bytes_field(condition, "key", key);
  if ((test == "exists" || test == "missing") && operand.empty()) {
    condition["exists"] = test == "exists";
  } else if ((test == "=" || test == "==") && has_operand) {
    set_bytes_field(condition, "value", operand);
  } else if ((test == ">=" || test == "<=") && has_operand) {
    condition[test == ">=" ? "at_least" : "at_most"] = parse_integer(operand);
  } else if (test == "revision" && has_operand) {
    condition["revision"] = escape_for_display(unquoted_revision(operand));
  } else {
    throw Failure(kUsage, "'" + escape_for_display(text) +
                              "' is not a condition; use 'KEY = VALUE', 'KEY >= N', 'KEY <= N', "
                              "'KEY exists', 'KEY missing' or 'KEY revision REV'");
  }
  return condition;
}

boost::json::object parse_txn_operation(std::string_view text) {
  auto [verb, key, operand, has_operand] = split_clause(text);
  if (verb == "del") verb = "delete";
  boost::json::object fields;
  if ((verb == "put" || verb == "append") && has_operand) {
    set_bytes_field(fields, "value", operand);
  } else if (verb == "add" && has_operand) {
    fields["by"] = parse_integer(operand);
  } else if ((verb != "get" && verb != "delete") || !operand.empty()) {
    throw Failure(kUsage, "'" + escape_for_display(text) +
                              "' is not an operation; use 'put KEY VALUE', 'get KEY', 'del KEY', "
                              "'add KEY N' or 'append KEY VALUE'");
  }
  return txn_operation(verb, key, fields);
}

}  // namespace greyctl
