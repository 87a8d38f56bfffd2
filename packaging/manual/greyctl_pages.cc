// The page about greyctl.
#include "help.h"
#include "pages.h"
#include "roff.h"
#include "verbs/verbs.h"

namespace grey_manual {
namespace {

void add_flags(Roff* page, const std::vector<greyctl::Flag>& flags) {
  for (const greyctl::Flag& flag : flags) {
    std::string term = flag.letter ? std::string("-") + flag.letter + ", " : "";
    term += "--" + flag.name + (flag.value.empty() ? "" : " " + flag.value);
    page->item(term, flag.help);
  }
}

void add_command(Roff* page, const greyctl::Command& command) {
  page->subsection(synopsis_of(command));
  page->paragraph(command.summary + ".");
  if (!command.details.empty()) page->paragraph(command.details);
  add_flags(page, command.flags);
  std::string examples;
  for (const greyctl::Example& example : command.examples) {
    examples += "# " + example.meaning + "\n" + example.line + "\n";
  }
  page->literal(examples);
}

}  // namespace

std::string greyctl_page() {
  Roff page("greyctl", 8, GREY_VERSION, "administer and query a Grey Distributed cluster");
  page.section("SYNOPSIS");
  page.literal("greyctl COMMAND [ARGUMENTS] [FLAGS]");
  page.section("COMMANDS");
  for (const greyctl::Command& command : greyctl::all_commands()) add_command(&page, command);
  page.section("GLOBAL FLAGS");
  add_flags(&page, greyctl::common_flags());
  page.section("EXIT STATUS");
  page.paragraph(greyctl::kExitCodes);
  page.section("SEE ALSO");
  page.paragraph("greyd(8), grey.yaml(5)");
  return page.text();
}

}  // namespace grey_manual
