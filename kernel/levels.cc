#include "levels.h"

namespace greyd {

constinit const LevelRange kLevels{1, 3};

}  // namespace greyd
