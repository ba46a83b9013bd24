#include "classify/intake.hpp"

#include <algorithm>
#include <cmath>
#include <deque>
#include <optional>
#include <set>
#include <utility>

#include "base/checks.hpp"
#include "base/index.hpp"
#include "base/json.hpp"
#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "classify/label_checks.hpp"
#include "classify/sentences.hpp"
#include "io/number.hpp"
#include "io/word_list.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch::classify {
namespace {

constexpr std::size_t kInspectedRows = 1000;  // columns of ids may also begin with 0 and 1

std::optional<bool> indicator_of(std::string_view cell) {
  const std::string word = small_letters(std::string(io::trimmed(cell)));
  if (word.empty() || io::is_listed("0 0.0 false no", word)) return false;
  if (io::is_listed("1 1.0 true yes", word)) return true;
  return {};
}

/// Statistics that distinguish 0/1 indicator columns from columns of labels.
struct LabelCells {
  void add(std::span<const std::string_view> row) {
    std::set<std::string_view> own;
    std::size_t filled = 0;
    for (const std::string_view cell : row) {
      if (cell.empty()) continue;
      ++filled;
      indicators += indicator_of(cell) ? 1U : 0U;
      if (own.insert(cell).second && distinct.size() < 3) distinct.emplace(cell);
    }
    ++rows;
    values += filled;
    repeating_rows += own.size() < filled ? 1U : 0U;
  }

  /// Whether the cells resemble 0/1 indicators: at least 90% of them are 0 or 1. Rows that repeat a
  /// value, which label lists do not, also qualify if most values are 0 or 1 (as in counts) or if
  /// there are only two distinct values (such as Y and N).
  [[nodiscard]] bool resemble_indicators() const {
    if (values == 0) return false;
    if (10 * indicators >= 9 * values) return true;
    return 4 * repeating_rows >= rows && (2 * indicators >= values || distinct.size() == 2);
  }

  std::size_t rows = 0, repeating_rows = 0, values = 0, indicators = 0;
  std::set<std::string> distinct{};  // at most three
};

/// Reads a task's examples. If the first rows form an indicator matrix (a 0/1 column for each
/// label), each example gets the labels of the columns in which it has a 1.
class IndicatorReader {
 public:
  explicit IndicatorReader(const Task& task) : task_(task) {
    if (!buffer_indicators()) return;
    if (task.options.multilabel) {
      name_columns(buffered_[0].label.size());
      return;
    }

    // A hierarchy or a trained classifier may have the ids 0 and 1.
    const auto is_indicator = [](const std::string& name) {
      return !name.empty() && indicator_of(name);
    };
    require(
        task.fit.hierarchy ||
            (task.before != nullptr && std::ranges::any_of(task.before->tree.names, is_indicator)),
        Errc::invalid_value, task.op,
        "the label columns hold only 0 and 1: for an indicator matrix, pass multilabel=True "
        "(--multilabel); if they are levels, join them into one column of paths, such as '0 > 1'");
  }

  /// Returns false at the end. The example's texts are valid until the next call.
  bool next(Example& out) {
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
                  "', expected 0 or 1, since the columns look like an indicator matrix; if they "
                  "hold labels, pass one list for each text"));
      }
      out.label[i] = *is_set ? std::string_view(labels_[i]) : std::string_view();
    }
    ++row_;
    return true;
  }

  /// Returns the label of each column of the indicator matrix, or nothing if there is no matrix.
  [[nodiscard]] const std::vector<std::string>& labels() const { return labels_; }

 private:
  struct Row {
    std::vector<std::string> cells, label;
    std::vector<float> features;
    double weight;
  };
  // Returns whether the first rows are an indicator matrix; `next` rejects invalid cells in later
  // rows. Rows that only resemble a matrix may be a malformed one, or class ids that are mostly 0
  // and 1.
  [[nodiscard]] bool buffer_indicators() {
    LabelCells cells;
    for (Example row; buffered_.size() < kInspectedRows;) {
      has_more_ = task_.next(row);
      if (!has_more_) break;
      buffered_.push_back({{row.item.cells.begin(), row.item.cells.end()},
                           {row.label.begin(), row.label.end()},
                           row.item.features,
                           row.weight});
      if (row.label.size() < 2 || row.label.size() != buffered_[0].label.size()) return false;
      cells.add(row.label);
      if (!task_.options.multilabel && cells.indicators < cells.values) return false;
    }
    if (!cells.resemble_indicators()) return false;
    if (cells.indicators == cells.values) return true;
    warn_data(
        text(task_.op,
             ": the label columns resemble an indicator matrix, but are read as labels, since "
             "they have other values than 0 and 1"));
    return false;
  }

  // Unnamed columns take their names from the earlier training, or else their numbers.
  void name_columns(std::size_t count) {
    std::vector<std::string> names = task_.names.label;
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
    // 0 and 1 may be class ids if the columns are those of the training, or no row repeats 0 or 1.
    const auto has_repeats = [](const Row& row) {
      return std::ranges::count(row.label, "0") > 1 || std::ranges::count(row.label, "1") > 1;
    };
    if (before != nullptr && nodes.contains("1") && (names.empty() || !nodes.contains(names[0])) &&
        (std::ranges::none_of(buffered_, has_repeats) ||
         (!names.empty() && std::ranges::count(before->label_columns, names[0]) > 0))) {
      return;
    }
    require(
        names.size() == count, Errc::invalid_value, task_.op,
        text("labels: the ", count,
             " columns of the indicator matrix need names: pass a data frame, or column_names"));
    for (const std::string& name : names) labels_.push_back(Json::array({name}).dump());
  }

  const Task& task_;
  std::deque<Row> buffered_;
  Row current_{};
  std::vector<std::string> labels_;
  std::int64_t row_ = 0;
  bool has_more_ = true;
};

// Validates the training rows and finds their nodes. After them, it yields the names of leaves
// without texts.
class ExampleReader {
 public:
  ExampleReader(const Task& task, LabelTree& tree, bool is_training)
      : task_(task),
        tree_(tree),
        examples_(task),
        labels_(task.op, tree, task.options.separator),
        is_training_(is_training) {
    if (is_training) check_label_columns(task);
    check_count(task.op, "suspects", task.fit.suspects, 0, kMostCount);
    if (task.fit.hierarchy) leaves_ = labels_.add(*task.fit.hierarchy);
    // The classes of an indicator matrix have the order of its columns.
    std::vector<std::string> listed = examples_.labels();
    for (const std::string& name : task.fit.classes) listed.push_back(Json::array({name}).dump());
    require(task.fit.classes.empty() || task.options.multilabel, Errc::invalid_value, task.op,
            "classes are listed only for a multi-label classifier");
    for (const std::string_view cell : listed) {
      for (const Node node : labels_.nodes_of({&cell, 1}, "", 0)) {
        if (!tree.by_name) tree.is_class[node] = 1;
      }
    }
    if (task.before == nullptr) return;
    columns = task.before->vocabulary.columns();
    features = task.before->vocabulary.features();
  }

  Intake read(const Model& model) {
    const Corpus::Next next = [this](Item& item, Facts& facts) {
      if (has_rows_ && !next_row(item, facts)) end_rows();
      if (!has_rows_ && !next_leaf(item, facts)) return false;
      tree_.is_class[facts.label] = 1;
      return true;
    };
    Corpus out(task_.op, model.encoder ? with_sentences(model, next) : next);
    require((out.size() > 0 || only_renames()) && tree_.classes() > 0, Errc::empty_input, task_.op,
            "no text has both a label and a weight above 0");
    labels_.warn_of_labels();
    if (task_.before == nullptr && out.classes().size() == out.classes().count(kTop))
      warn_data(text(task_.op, ": the indicator matrix holds only zeros, so no label is learnt"));
    if (has_plain_commas_ && task_.options.label_separator.empty() && !tree_.by_name) {
      check_comma_lists(task_, tree_);
    }
    if (is_training_ && task_.before != nullptr) check_upper_levels(task_, tree_);
    if (unlabelled_ > 0) {
      warn_data(text(task_.op, ": left out rows without a label: ", unlabelled_,
                     " (the first is row ", first_unlabelled_, ", counted from 0)"));
    }
    return {std::move(out), columns, features, texts(), skipped, is_weighted};
  }

  std::size_t columns = 1, features = 0;
  std::int64_t skipped = 0;
  [[nodiscard]] std::int64_t texts() const { return rows_ - skipped; }
  bool is_weighted = false;

 private:
  // Whether an update brings no rows, and a version of the hierarchy with the same classes.
  [[nodiscard]] bool only_renames() const {
    return task_.before != nullptr && task_.fit.hierarchy && rows_ == 0 &&
           tree_.is_class == task_.before->tree.is_class;
  }

  bool next_row(Item& item, Facts& facts) {
    if (!pending_.empty()) {
      item = example_.item;
      facts = {.row = rows_ - 1, .weight = example_.weight, .label = next_label()};
      return true;
    }
    for (; examples_.next(example_); ++skipped) {
      check_interrupt();
      const std::int64_t row = rows_++;
      item = example_.item;
      if (row == 0 && task_.before == nullptr) {
        features = item.features.size();
        columns = std::max<std::size_t>(item.cells.size(), features == 0 ? 1 : 0);
      }
      check_item(task_.op, item, row, task_.options.encoder ? item.cells.size() : columns,
                 features);
      require(features == 0 || !task_.options.encoder, Errc::invalid_value, task_.op,
              "features cannot be combined with an encoder: leave one of them out");
      if (example_.weight == 0.0) continue;
      if (!(example_.weight > 0.0 && example_.weight <= 1e30)) {
        check_range(task_.op, text("weight of row ", row), example_.weight, 0.0, 1e30);
      }
      if (task_.options.multilabel) {
        has_plain_commas_ |= std::ranges::any_of(example_.label, has_plain_comma);
        pending_ = labels_.nodes_of(example_.label, task_.options.label_separator, row);
      }
      facts = {
          .row = row,
          .weight = example_.weight,
          .label = task_.options.multilabel ? next_label() : labels_.node_of(example_.label, row)};
      // In a multi-label task, a text without labels is a negative example.
      const bool is_negative = task_.options.multilabel && (item.has_text() || features > 0);
      if (facts.label == kTop && !is_negative) {
        if (unlabelled_++ == 0) first_unlabelled_ = row;
        continue;
      }
      is_weighted = is_weighted || (mean_weight_ > 0.0 && facts.weight != mean_weight_);
      mean_weight_ += (facts.weight - mean_weight_) / static_cast<double>(rows_ - skipped);
      return true;
    }
    return false;
  }

  // The next label of the current multi-label row.
  Node next_label() {
    const Node label = pending_.empty() ? kTop : pending_.back();
    if (!pending_.empty()) pending_.pop_back();
    return label;
  }

  // With an encoder, every new class gets descriptive texts, whether or not it has examples.
  void end_rows() {
    has_rows_ = false;
    std::erase_if(leaves_, [this](const auto& leaf) { return tree_.is_class[leaf.first] != 0; });
    const bool is_zero_shot = task_.options.encoder && texts() == 0 && task_.before == nullptr;
    if (task_.fit.inner_nodes.value_or(is_zero_shot) && task_.fit.hierarchy)
      add_inner_nodes(*task_.fit.hierarchy);
    if (!task_.options.encoder || !is_training_) return;
    for (const auto& leaf : leaves_) tree_.is_class[leaf.first] = 1;
    std::vector<Node> added;
    for (Node node = 1; node < tree_.size(); ++node) {
      const bool is_old = task_.before != nullptr && task_.before->tree.has_class(node);
      if (tree_.is_class[node] != 0 && !is_old) added.push_back(node);
    }
    leaves_ = class_texts(tree_, added, task_.fit.hierarchy);
  }

  // Adds the inner nodes as classes, except a sole root, because every text is below it.
  void add_inner_nodes(const Hierarchy& hierarchy) {
    std::set<Node> inner(tree_.parents.begin(), tree_.parents.end());
    for (const Node node : labels_.inner_nodes(hierarchy)) inner.insert(node);
    const bool has_one_root = std::ranges::count(tree_.depths, 1U) == 1;
    for (const Node node : inner) {
      if (tree_.depths[node] <= (has_one_root ? 1 : 0) || tree_.is_class[node] != 0) continue;
      leaves_.emplace_back(node, labelled_path(tree_.labels, {tree_.names[node]})[0]);
    }
  }

  // Yields the next leaf name as a training text. Large corpora are trained for few epochs, so for
  // n-gram models the names are repeated, until they make up at most 5% of the texts.
  bool next_leaf(Item& item, Facts& facts) {
    const std::size_t count = leaves_.size(), all = task_.options.encoder ? 0 : at(texts());
    if (count == 0) return false;
    if (leaf_ == count * std::max<std::size_t>(1, std::min(all / 1000, all / (20 * count))))
      return false;
    const auto& [label, name] = leaves_[leaf_++ % count];
    item = {std::vector<std::string_view>(task_.options.encoder ? 1 : columns, name)};
    facts = {.row = -1, .weight = mean_weight_ > 0.0 ? mean_weight_ : 1.0, .label = label};
    return true;
  }

  const Task& task_;
  LabelTree& tree_;
  IndicatorReader examples_;
  LabelReader labels_;
  bool is_training_;
  Example example_;
  std::vector<Node> pending_;
  std::vector<std::pair<Node, std::string>> leaves_;
  std::size_t leaf_ = 0;
  std::int64_t rows_ = 0, unlabelled_ = 0, first_unlabelled_ = 0;
  double mean_weight_ = 0.0;
  bool has_rows_ = true, has_plain_commas_ = false;
};

}  // namespace

Intake take_in(const Task& task, const Model& model, LabelTree& tree, bool is_training) {
  return ExampleReader(task, tree, is_training).read(model);
}

void check_length(const char* op, const char* name, std::size_t got, std::size_t expected,
                  const char* each) {
  require(got == expected, Errc::length_mismatch, op,
          text(name, ": got ", got, ", expected ", expected, ", one for each ", each));
}

void check_item(const char* op, const Item& item, std::int64_t row, std::size_t columns,
                std::size_t features) {
  if (item.cells.size() != columns) {
    fail(Errc::length_mismatch, op,
         text("columns of text in row ", row, ": got ", item.cells.size(), ", expected ", columns));
  }
  if (item.features.size() != features) {
    fail(Errc::shape_mismatch, op,
         text("features of row ", row, ": got ", item.features.size(), ", expected ", features));
  }
  for (const float feature : item.features) {
    if (std::isfinite(feature)) continue;
    fail(Errc::non_finite, op,
         text("features of row ", row, ": got ", feature, ", expected finite numbers"));
  }
}

}  // namespace spiraltorch::classify
