// The page about greyctl, and what bash completes.
#include <map>
#include <set>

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

std::string flags_of(const std::vector<greyctl::Flag>& flags) {
  std::string words;
  for (const greyctl::Flag& flag : flags) words += " --" + flag.name;
  return words;
}

// The flags after which a value stands, as a pattern: "--a | --b". One name has one shape
// everywhere.
std::string flags_with_values() {
  std::set<std::string> names;
  const auto add = [&names](const std::vector<greyctl::Flag>& flags) {
    for (const greyctl::Flag& flag : flags) {
      if (!flag.value.empty()) names.insert("--" + flag.name);
      if (!flag.value.empty() && flag.letter) names.insert(std::string("-") + flag.letter);
    }
  };
  add(greyctl::common_flags());
  for (const greyctl::Command& command : greyctl::all_commands()) add(command.flags);
  std::string pattern;
  for (const std::string& name : names) pattern += (pattern.empty() ? "" : " | ") + name;
  return pattern;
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

// A word is completed by what may follow the words before it: two tables, and a few lines of bash.
std::string greyctl_completion() {
  std::map<std::string, std::string> next;
  std::string flags;
  for (const greyctl::Command& command : greyctl::all_commands()) {
    std::string before;
    for (const std::string& word : command.words) {
      std::string& words = next[before];
      if ((words + " ").find(" " + word + " ") == std::string::npos) words += " " + word;
      before += (before.empty() ? "" : " ") + word;
    }
    // Whole words only: "access grant" must not match "access grants".
    flags += "      '" + before + "' | '";
    flags += before + " '*) words='" + flags_of(command.flags) + "' ;;\n";
  }
  std::string words;
  for (const auto& [before, after] : next) {
    words += "      '" + before + "') words='" + after + "' ;;\n";
  }
  return R"(# bash completion for greyctl
_greyctl() {
  local current=${COMP_WORDS[COMP_CWORD]} before='' words='' value='' word
  for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    if [ -n "$value" ]; then value=''; continue; fi
    case $word in
      )" +
         flags_with_values() +
         R"() value=expected ;;
      -*) ;;
      *) before+="${before:+ }$word" ;;
    esac
  done
  if [[ $current == -* ]]; then
    case $before in
)" + flags +
         R"(    esac
    words+=')" +
         flags_of(greyctl::common_flags()) + R"('
  elif [ -z "$value" ]; then
    case $before in
)" + words +
         R"(    esac
  fi
  mapfile -t COMPREPLY < <(compgen -W "$words" -- "$current")
  if [ ${#COMPREPLY[@]} -eq 0 ]; then compopt -o default; fi
}
complete -F _greyctl greyctl
)";
}

}  // namespace grey_manual
