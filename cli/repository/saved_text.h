// Small text files, as editors and shells save them.
#ifndef GREY_CLI_REPOSITORY_SAVED_TEXT_H_
#define GREY_CLI_REPOSITORY_SAVED_TEXT_H_

#include <string>
#include <string_view>
#include <vector>

namespace greyctl::backups {

// Without white space, byte order marks and other invisible characters at either end.
std::string_view visible_part(std::string_view text);

// Without one pair of enclosing quotes.
std::string_view without_quotes(std::string_view text);

std::string ascii_lowercase(std::string_view text);

// The nonempty parts between any of the `separators`. They point into `text`.
std::vector<std::string_view> split_at(std::string_view text, std::string_view separators);

}  // namespace greyctl::backups

#endif  // GREY_CLI_REPOSITORY_SAVED_TEXT_H_
