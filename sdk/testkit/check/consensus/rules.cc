#include "rules.h"

namespace grey::testkit::consensus {

void violated(Stage& stage, const Rule& rule, const std::string& evidence) {
  for (const std::string& line : stage.machine(1).world()->trace().lines()) stage.notes().log(line);
  stage.notes().wrong(concat("rule \"", rule.name, "\" (", rule.statement, ") is broken at ",
                             stage.now_ms(), " ms: ", evidence));
}

}  // namespace grey::testkit::consensus
