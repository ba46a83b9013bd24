// `Prediction`: a module's outputs as classes, probabilities or values.
#include "spiraltorch/train/prediction.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <numeric>
#include <optional>

#include "base/checks.hpp"
#include "base/columns.hpp"
#include "base/index.hpp"
#include "base/number_text.hpp"
#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "train/metric_inputs.hpp"

namespace spiraltorch {
namespace {

constexpr std::int64_t kMostShownRows = 10;
constexpr const char* kNamesRemedy =
    "module.set_metadata(\"classes\", '[\"no\", \"yes\"]') names them";

std::string short_number(double value) { return number_text(value, std::chars_format::general, 6); }

// Formats the shown rows, with an ellipsis for the rest.
std::string table_of(const Prediction& p, const std::vector<std::vector<std::string>>& cells,
                     std::size_t left) {
  std::string out = in_columns(cells, left);
  if (p.rows() > kMostShownRows) out += text("… ", p.rows() - kMostShownRows, " more rows\n");
  out.pop_back();
  return out;
}

bool is_ambiguous(const Tensor& outputs, Scores scores) {
  if (scores != Scores::unstated || outputs.size() == 0) return false;
  const auto values = outputs.host();
  return std::all_of(values.get(), values.get() + outputs.size(),
                     [](float value) { return value >= 0 && value <= 1; });
}

void check_scores(std::string_view op, const Tensor& outputs, Scores scores) {
  train::check_class_scores(op, "outputs, ", outputs, scores);
  if (is_ambiguous(outputs, scores)) train::refuse_unstated_scores(op);
}

bool are_logits(Scores scores) {
  return scores != Scores::probabilities && scores != Scores::log_probabilities;
}

// Returns the integer that a name spells, unless a double would round it.
std::optional<double> integer_in(const std::string& name) {
  constexpr std::int64_t kMostExact = std::int64_t{1} << 53;
  std::int64_t value = 0;
  std::from_chars(name.data(), name.data() + name.size(), value);
  const bool is_exact =
      std::to_string(value) == name && value >= -kMostExact && value <= kMostExact;
  return is_exact ? std::optional(static_cast<double>(value)) : std::nullopt;
}

std::optional<double> truth_in(const std::string& name) {
  const std::string word = small_letters(name);
  return word == "true" || word == "false" ? std::optional(word == "true" ? 1.0 : 0.0)
                                           : std::nullopt;
}

std::vector<double> values_of_classes(const std::vector<std::string>& names) {
  const auto read = truth_in(names.front()) ? truth_in : integer_in;
  std::vector<double> out;
  for (const std::string& name : names) {
    const std::optional<double> value = read(name);
    if (!value) {
      fail(Errc::unsupported, "values",
           text("outputs: got scores of the classes ", shown_names(names),
                ", expected numbers, or classes that are integers or Booleans (labels, classes and "
                "probabilities are for any classification)"));
    }
    out.push_back(*value);
  }
  return out;
}

// Returns a copy on the host, in which a vector is a column.
Tensor own_outputs(const Tensor& given) {
  Tensor copy = given.device().is_cpu() ? given.detach().clone() : given.detach().to({});
  return copy.ndim() > 2 ? copy : detail::with_ndim(detail::as_samples(std::move(copy)), 2);
}

}  // namespace

Prediction::Prediction(const Tensor& outputs, std::vector<std::string> names, Scores scores)
    : outputs_(own_outputs(outputs)), names_(std::move(names)), scores_(scores) {
  const std::int64_t cols = outputs_.cols();
  const auto count = static_cast<std::int64_t>(names_.size());
  if (count == 1) {
    fail(Errc::shape_mismatch, "Prediction",
         text("names: got '", shown(names_[0]), "' alone, expected two classes or more"));
  }
  if (names_.empty() || cols == count || (cols == 1 && count == 2)) return;
  fail(Errc::shape_mismatch, "Prediction",
       text("outputs: got ", cols, " columns for the ", count, " classes ", shown_names(names_),
            ", expected one for each"));
}

std::int64_t Prediction::count_classes(std::string_view op) const {
  if (!names_.empty()) return static_cast<std::int64_t>(names_.size());
  if (outputs_.cols() > 1) return outputs_.cols();
  fail(Errc::unsupported, op,
       text("the model has one output column, which is a regression (see values); classification "
            "needs ",
            "a column for each class, or the names of two classes (", kNamesRemedy, ")"));
}

std::string Prediction::label_of(std::int64_t number) const {
  return names_.empty() ? to_text(static_cast<long long>(number)) : names_[at(number)];
}

std::vector<std::int64_t> Prediction::classes() const {
  (void)count_classes("classes");
  const std::int64_t cols = outputs_.cols();
  if (cols == 1) {
    check_scores("classes", outputs_, scores_);
  } else {  // the argmax is the same for any kind of scores
    train::check_class_scores("classes", "outputs, ", outputs_, scores_);
  }
  const auto scores = outputs_.host();
  const float half = are_logits(scores_)                ? 0.0F
                     : scores_ == Scores::probabilities ? 0.5F
                                                        : std::log(0.5F);
  std::vector<std::int64_t> out(at(rows()));
  for (std::int64_t i = 0; i < rows(); ++i) {
    const float* row = scores.get() + i * cols;
    out[at(i)] = cols == 1 ? static_cast<std::int64_t>(*row >= half) : train::largest(row, cols);
  }
  return out;
}

std::vector<std::string> Prediction::labels() const {
  if (names_.empty()) {
    fail(Errc::unsupported, "labels",
         text("the classes have no names (", kNamesRemedy, "; classes are numbers)"));
  }
  std::vector<std::string> out;
  out.reserve(at(rows()));
  for (const std::int64_t number : classes()) out.push_back(label_of(number));
  return out;
}

// Computes the softmax in double; a single column z represents the logits (0, z). Log-probabilities
// of several classes are treated as logits, as in the losses and metrics.
std::vector<double> Prediction::shares(std::int64_t row) const {
  const std::int64_t cols = outputs_.cols();
  const auto scores = outputs_.host();
  const float* z = scores.get() + row * cols;
  std::vector<double> out(z, z + cols);
  if (cols == 1 && !are_logits(scores_)) {
    const double share = scores_ == Scores::probabilities ? out[0] : std::exp(out[0]);
    return {1.0 - share, share};
  }
  if (scores_ == Scores::probabilities) return out;
  if (scores_ == Scores::independent_logits && cols > 1) {
    for (double& value : out) value = 1.0 / (1.0 + std::exp(-value));
    return out;
  }
  if (cols == 1) out = {0.0, out[0]};
  const double top = *std::max_element(out.begin(), out.end());
  double sum = 0.0;
  for (double& value : out) sum += value = std::exp(value - top);
  for (double& value : out) value /= sum;
  return out;
}

Tensor Prediction::probabilities() const {
  const std::int64_t count = count_classes("probabilities");
  check_scores("probabilities", outputs_, scores_);
  std::vector<float> out;
  out.reserve(at(rows() * count));
  for (std::int64_t i = 0; i < rows(); ++i) {
    check_interrupt();
    for (const double share : shares(i)) out.push_back(static_cast<float>(share));
  }
  return detail::unfolded(Tensor(rows(), count, std::span<const float>(out), kOnHost),
                          outputs_.sizes());
}

std::vector<std::vector<Choice>> Prediction::top(std::int64_t count) const {
  const std::int64_t all = count_classes("top");
  check_count("top", "count", count, 1);
  check_scores("top", outputs_, scores_);
  std::vector<std::int64_t> order(at(all));
  const auto most = at(std::min(count, all));
  std::vector<std::vector<Choice>> out(at(rows()));
  const auto scores = outputs_.host();
  for (std::int64_t i = 0; i < rows(); ++i) {
    check_interrupt();
    const std::vector<double> share = shares(i);
    // Rank by the outputs, because the softmax rounds all very low ones to 0.
    const auto of = [&](std::int64_t c) {
      return outputs_.cols() == 1 ? share[at(c)] : scores.get()[i * all + c];
    };
    std::iota(order.begin(), order.end(), std::int64_t{0});
    std::partial_sort(
        order.begin(), order.begin() + static_cast<std::ptrdiff_t>(most), order.end(),
        [&of](std::int64_t a, std::int64_t b) { return of(a) != of(b) ? of(a) > of(b) : a < b; });
    for (std::size_t k = 0; k < most; ++k) {
      out[at(i)].push_back({order[k], label_of(order[k]), share[at(order[k])]});
    }
  }
  return out;
}

std::vector<double> Prediction::values() const {
  if (!names_.empty()) {
    const std::vector<double> of_classes = values_of_classes(names_);
    std::vector<double> out;
    for (const std::int64_t number : classes()) out.push_back(of_classes[at(number)]);
    return out;
  }
  if (outputs_.cols() != 1) {
    fail(Errc::unsupported, "values",
         text("outputs: got ", outputs_.cols(), " columns, expected one (outputs has them all; ",
              "scores of classes are told by classes and probabilities)"));
  }
  train::check_numbers("values", "outputs, ", outputs_);
  const std::vector<float> numbers = outputs_.data();
  return {numbers.begin(), numbers.end()};
}

std::string Prediction::repr() const {
  const std::int64_t seen = std::min(rows(), kMostShownRows);
  const bool is_unknown = is_ambiguous(outputs_, scores_);
  const Prediction first(detail::folded(outputs_).slice({0, seen}, {}), names_,
                         scores_ == Scores::unstated ? Scores::logits : scores_);
  const auto numbers = first.outputs_.data();
  const bool is_valid = !is_unknown && train::first_invalid_score(first.outputs_, scores_) < 0;
  std::vector<std::vector<std::string>> cells;
  if (is_valid && (!names_.empty() || outputs_.cols() > 1)) {
    cells.push_back({"row", names_.empty() ? "class" : "label", "probability"});
    const auto best = first.top(1);
    for (std::size_t i = 0; i < best.size(); ++i) {
      cells.push_back({to_text(static_cast<long long>(i)),
                       cut_to_width(printable(best[i][0].label), 40),
                       fixed(best[i][0].probability, 3)});
    }
    return table_of(*this, cells, 2);
  }
  cells.push_back({"row", outputs_.cols() == 1 ? "value" : "outputs"});
  const auto cols = at(outputs_.cols());
  for (std::size_t i = 0; i < at(seen); ++i) {
    cells.push_back({to_text(static_cast<long long>(i))});
    for (std::size_t j = 0; j < std::min<std::size_t>(cols, 5); ++j) {
      cells.back().push_back(short_number(numbers[i * cols + j]));
    }
  }
  return table_of(*this, cells, 1);
}

}  // namespace spiraltorch
