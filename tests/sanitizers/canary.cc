// Commits the fault that its argument names, and then exits with status 0. canary_test.py checks
// that the sanitizers do not let it.
#include <limits>
#include <string_view>
#include <thread>

namespace {

int* volatile pointer = nullptr;
volatile int number = std::numeric_limits<int>::max();

void leak() {
  for (int count = 0; count < 10; ++count) pointer = new int(count);
}

void use_after_free() {
  pointer = new int(1);
  delete pointer;
  number = *pointer;
}

void race() {
  std::thread other([] { number = 1; });
  number = 2;
  other.join();
}

}  // namespace

int main(int argc, char** argv) {
  const std::string_view fault = argc > 1 ? argv[1] : "";
  if (fault == "overflow") number = number + argc;
  if (fault == "leak") leak();
  if (fault == "use-after-free") use_after_free();
  if (fault == "race") race();
  return 0;
}
