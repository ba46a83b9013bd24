#pragma once

// Forwards to spiraltorch/classify/options.hpp, for programs that use this former path.
#include "spiraltorch/classify/options.hpp"
