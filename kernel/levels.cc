#include "levels.h"

namespace greyd {

constinit const LevelRange kLevels{1, 6};

}  // namespace greyd
