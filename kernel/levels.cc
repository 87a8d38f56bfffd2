#include "levels.h"

namespace greyd {

constinit const LevelRange kLevels{1, 5};

}  // namespace greyd
