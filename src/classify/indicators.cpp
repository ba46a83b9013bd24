#include "classify/indicators.hpp"

#include <algorithm>
#include <optional>
#include <set>

#include "base/json.hpp"
#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "io/number.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch::classify {
namespace {

constexpr std::size_t kInspectedRows = 1000;  // columns of ids may also begin with 0 and 1

std::optional<bool> indicator_of(std::string_view cell) {
  const std::string word = small_letters(std::string(io::trimmed(cell)));
  if (word.empty() || word == "0" || word == "0.0" || word == "false") return false;
  if (word == "1" || word == "1.0" || word == "true") return true;
  return {};
}

}  // namespace

IndicatorReader::IndicatorReader(const Task& task) : task_(task) {
  if (!buffer_indicators()) return;
  if (task.options.multilabel) {
    name_columns(buffered_[0].label.size());
  } else {
    warn(text(task.op,
              ": the label columns hold only 0 and 1, and are read as levels; for an indicator "
              "matrix, pass multilabel=True (--multilabel)"));
  }
}

// Whether the first rows are an indicator matrix.
bool IndicatorReader::buffer_indicators() {
  bool has_values = false;
  for (Example row; buffered_.size() < kInspectedRows;) {
    has_more_ = task_.next(row);
    if (!has_more_) break;
    buffered_.push_back({{row.item.cells.begin(), row.item.cells.end()},
                         {row.label.begin(), row.label.end()},
                         row.item.features,
                         row.weight});
    if (row.label.size() < 2 || row.label.size() != buffered_[0].label.size()) return false;
    for (const std::string_view cell : row.label) {
      if (!indicator_of(cell)) return false;
      has_values = has_values || !cell.empty();
    }
  }
  return has_values;
}

// Columns without names have those of the training, or else their numbers.
void IndicatorReader::name_columns(std::size_t count) {
  std::vector<std::string> names = task_.label_columns;
  const Model* before = task_.before;
  std::set<std::string_view> nodes;
  if (before != nullptr) nodes.insert(before->tree.names.begin(), before->tree.names.end());
  if (names.empty() && before != nullptr) names = before->label_columns;
  if (names.empty() && !task_.fit.hierarchy) {
    std::size_t known = 0;
    while (names.size() < count)
      known += nodes.count(names.emplace_back(std::to_string(names.size())));
    if (before != nullptr && known < before->tree.classes()) names.clear();
  }
  // 0 and 1 may be ids: in the columns of the training, or if no row has one of them twice.
  const auto has_repeats = [](const Row& row) {
    return std::ranges::count(row.label, "0") > 1 || std::ranges::count(row.label, "1") > 1;
  };
  if (before != nullptr && nodes.contains("1") && (names.empty() || !nodes.contains(names[0])) &&
      (std::ranges::none_of(buffered_, has_repeats) ||
       (!names.empty() && std::ranges::count(before->label_columns, names[0]) > 0))) {
    return;
  }
  require(names.size() == count, Errc::invalid_value, task_.op,
          text("labels: the ", count,
               " columns of the indicator matrix need names: pass a data frame, or column_names"));
  for (const std::string& name : names) labels_.push_back(Json::array({name}).dump());
}

bool IndicatorReader::next(Example& out) {
  if (!buffered_.empty()) {
    current_ = std::move(buffered_.front());
    buffered_.pop_front();
    out = {{{current_.cells.begin(), current_.cells.end()}, current_.features},
           {current_.label.begin(), current_.label.end()},
           current_.weight};
  } else if (!has_more_ || !task_.next(out)) {
    return false;
  }
  if (labels_.empty()) return true;
  require(out.label.size() == labels_.size(), Errc::length_mismatch, task_.op,
          "labels: the rows of the indicator matrix differ in length");
  for (std::size_t i = 0; i < labels_.size(); ++i) {
    const std::optional<bool> is_set = indicator_of(out.label[i]);
    if (!is_set) {
      fail(Errc::invalid_value, task_.op,
           text("label of row ", row_, ": got '", shown(out.label[i]),
                "', expected 0 or 1, since the rows above are an indicator matrix"));
    }
    out.label[i] = *is_set ? std::string_view(labels_[i]) : std::string_view();
  }
  ++row_;
  return true;
}

}  // namespace spiraltorch::classify
