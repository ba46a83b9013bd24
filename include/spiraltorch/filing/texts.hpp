#pragma once

// Forwards to spiraltorch/classify/texts.hpp, for programs that use this former path.
#include "spiraltorch/classify/texts.hpp"
