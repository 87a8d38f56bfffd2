// The pages about the daemon: its options and its configuration.
#include "command_line.h"
#include "config/config_keys.h"
#include "pages.h"
#include "roff.h"

namespace grey_manual {
namespace {

std::string_view section_of(std::string_view key) {
  return key.substr(0, key.rfind('.'));
}

std::string facts_of(const greyd::KeySpec& key) {
  std::string text(key.doc);
  text += "\nDefault: ";
  text += key.required                ? "none, required"
          : !key.default_note.empty() ? key.default_note
                                      : key.default_text;
  text += ".\nAllowed: " + greyd::describe_allowed(key) + ".";
  return text;
}

}  // namespace

std::string greyd_page() {
  Roff page("greyd", 8, GREY_VERSION, "a node of a Grey Distributed cluster");
  page.section("SYNOPSIS");
  page.literal(greyd::kUsage);
  page.section("DESCRIPTION");
  page.paragraph(
      "greyd reads its configuration, loads the configured plugins, and runs them as one node of a "
      "strongly consistent, sharded key-value store. It normally runs as greyd.service.");
  page.paragraph(
      "If NOTIFY_SOCKET is set, greyd reports readiness to systemd as soon as it listens, without "
      "waiting for other nodes.");
  page.section("OPTIONS");
  for (const greyd::CommandOption& option : greyd::command_options()) {
    page.item(std::string("--") + option.name + (option.value ? " " : "") +
                  (option.value ? option.value : ""),
              option.help);
  }
  page.section("SIGNALS AND EXIT STATUS");
  page.paragraph(greyd::kEnding);
  page.section("EXAMPLE");
  page.literal(greyd::kExample);
  page.section("SEE ALSO");
  page.paragraph("grey.yaml(5), greyctl(8)");
  return page.text();
}

std::string grey_yaml_page() {
  Roff page("grey.yaml", 5, GREY_VERSION, "the configuration of a Grey Distributed node");
  page.section("DESCRIPTION");
  page.paragraph(
      "greyd reads this file at startup. Validate it with `greyd --config FILE --check`. In a "
      "value, ${NAME} expands to the environment variable NAME; write $${ for a literal ${.");
  for (const greyd::SectionSpec& section : greyd::config_sections()) {
    page.section(section.name);
    page.paragraph(section.doc);
    for (const greyd::KeySpec& key : greyd::config_keys()) {
      if (section_of(key.name) == section.name) page.item(key.name, facts_of(key));
    }
  }
  page.section("SEE ALSO");
  page.paragraph("greyd(8), greyctl(8)");
  return page.text();
}

}  // namespace grey_manual
