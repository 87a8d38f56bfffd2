// grey-manual FOLDER: writes the manual pages and the completion there.
#include <fstream>
#include <iostream>
#include <string>

#include "completion.h"
#include "pages.h"

int main(int argc, char** argv) {
  if (argc != 2) {
    std::cerr << "usage: grey-manual DIR\n";
    return 2;
  }
  const std::pair<const char*, std::string> files[] = {
      {"greyd.8", grey_manual::greyd_page()},
      {"grey.yaml.5", grey_manual::grey_yaml_page()},
      {"greyctl.8", grey_manual::greyctl_page()},
      {"greyctl", std::string(greyctl::completion_script("bash"))},
      {"_greyctl", std::string(greyctl::completion_script("zsh"))},
      {"greyctl.fish", std::string(greyctl::completion_script("fish"))}};
  for (const auto& [name, text] : files) {
    const std::string path = std::string(argv[1]) + "/" + name;
    std::ofstream file(path);
    if (!(file << text).flush()) {
      std::cerr << "grey-manual: " << path << " cannot be written\n";
      return 1;
    }
  }
  return 0;
}
