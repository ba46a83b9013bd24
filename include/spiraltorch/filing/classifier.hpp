#pragma once

// Forwards to spiraltorch/classify/classifier.hpp, for programs that use this former path.
#include "spiraltorch/classify/classifier.hpp"
