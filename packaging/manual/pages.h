// What is generated from the declarations that --help and the parsers are made from.
#ifndef GREY_PACKAGING_MANUAL_PAGES_H_
#define GREY_PACKAGING_MANUAL_PAGES_H_

#include <string>

namespace grey_manual {

std::string greyd_page();      // greyd(8)
std::string grey_yaml_page();  // grey.yaml(5)
std::string greyctl_page();    // greyctl(8)

}  // namespace grey_manual

#endif  // GREY_PACKAGING_MANUAL_PAGES_H_
