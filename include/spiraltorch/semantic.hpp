#pragma once

// Search, placement, matching and auditing by the meaning of names.
#include "spiraltorch/hierarchy.hpp"
#include "spiraltorch/semantic/semantic_index.hpp"
#include "spiraltorch/semantic/sentence_encoder.hpp"
