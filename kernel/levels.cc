#include "levels.h"

namespace greyd {

constinit const LevelRange kLevels{1, 4};

}  // namespace greyd
