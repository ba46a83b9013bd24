#pragma once

// The former path of this header.
#include "spiraltorch/classify/report.hpp"
