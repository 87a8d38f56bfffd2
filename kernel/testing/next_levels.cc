// In place of levels.cc: a build that can write one level more.
#include "levels.h"

namespace greyd {

constinit const LevelRange kLevels{1, 7};

}  // namespace greyd
