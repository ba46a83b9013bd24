#pragma once

// Forwards to spiraltorch/sharded/sharded.hpp, for programs that use this released path.
#include "spiraltorch/sharded/sharded.hpp"
