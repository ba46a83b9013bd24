#pragma once

// Forwards to spiraltorch/classify/report.hpp, for programs that use this former path.
#include "spiraltorch/classify/report.hpp"
