#pragma once

#include <string>
#include <vector>

#include "classify/model.hpp"

// Matches the names of a table's columns to those that a model was trained on.
namespace spiraltorch::classify {

using ColumnList = std::vector<std::string>;

/// Puts each trained column of `given` at its trained position; the others fill the rest in their
/// order. An empty list becomes the trained one.
void match_inputs(const ColumnList& trained, ColumnList& given);
/// Sorts the trained columns of `given` into their trained order. Labels may have more or fewer
/// levels than before.
void match_levels(const ColumnList& trained, ColumnList& given);

/// The features with patterns such as "e*" expanded over `header`. A pattern skips the columns of
/// text, label and weight; if it covers the features of `model`, it selects exactly those.
[[nodiscard]] ColumnList expanded_features(const PathColumns& columns, const ColumnList& header,
                                           const Model* model);

/// An update without names keeps the former ones.
void store_names(const PathColumnNames& names, Model& model);

}  // namespace spiraltorch::classify
