#pragma once

// Hierarchies without tensors or embeddings: reading, querying and writing.
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/file_not_found.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/hierarchy/concept.hpp"
#include "spiraltorch/hierarchy/diff.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"
