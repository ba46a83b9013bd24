#include "classify/columns.hpp"

#include <algorithm>
#include <string_view>

#include "io/table_head.hpp"

namespace spiraltorch::classify {
namespace {

bool has_column(const ColumnList& names, const std::string& name) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

ColumnList expanded(const ColumnList& patterns, const ColumnList& header,
                    const ColumnList& excluded) {
  ColumnList out;
  for (const std::string_view pattern : patterns) {
    const std::size_t before = out.size();
    for (const std::string& name : header) {
      if (pattern.ends_with('*') && name.starts_with(pattern.substr(0, pattern.size() - 1)) &&
          !has_column(excluded, name)) {
        out.push_back(name);
      }
    }
    if (out.size() == before) out.emplace_back(pattern);
  }
  return out;
}

}  // namespace

void match_inputs(const ColumnList& trained, ColumnList& given) {
  if (given.empty()) given = trained;
  if (given.size() != trained.size()) return;
  ColumnList rest = given;
  std::vector<std::size_t> open;
  for (std::size_t i = 0; i < trained.size(); ++i) {
    const auto found = std::find(rest.begin(), rest.end(), trained[i]);
    if (found == rest.end()) {
      open.push_back(i);
    } else {
      given[i] = trained[i];
      rest.erase(found);
    }
  }
  for (std::size_t i = 0; i < open.size(); ++i) given[open[i]] = rest[i];
}

void match_levels(const ColumnList& trained, ColumnList& given) {
  ColumnList known = given;
  std::erase_if(known, [&](const std::string& name) { return !has_column(trained, name); });
  std::stable_sort(known.begin(), known.end(), [&](const std::string& a, const std::string& b) {
    return std::find(trained.begin(), trained.end(), a) <
           std::find(trained.begin(), trained.end(), b);
  });
  auto next = known.begin();
  for (std::string& name : given) {
    if (has_column(trained, name)) name = *next++;
  }
}

ColumnList expanded_features(const PathColumns& columns, const ColumnList& header,
                             const Model* model) {
  ColumnList excluded = columns.text;
  excluded.insert(excluded.end(), columns.label.begin(), columns.label.end());
  if (columns.weight) excluded.push_back(*columns.weight);
  if (model == nullptr) return expanded(columns.features, header, excluded);
  const ColumnList& trained = model->feature_columns;
  const ColumnList all = expanded(columns.features, header, {});
  if (all != columns.features && !trained.empty() && io::has_titles(all, trained)) return trained;
  excluded.insert(excluded.end(), model->label_columns.begin(), model->label_columns.end());
  ColumnList out = expanded(columns.features, header, excluded);
  match_inputs(trained, out);
  return out;
}

void store_names(const PathColumnNames& names, Model& model) {
  if (!names.text.empty()) model.text_columns = names.text;
  if (!names.features.empty()) model.feature_columns = names.features;
  if (!io::has_titles(model.label_columns, names.label)) model.label_columns = names.label;
}

}  // namespace spiraltorch::classify
