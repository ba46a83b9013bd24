// What metrics need of a batch: a record of each row of class scores, and sums of each column of
// numbers.
#include "runtime/calls/metrics.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <numeric>
#include <span>
#include <vector>

#include "backend/cpu/cpu.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::cpu {
namespace {

using Row = std::span<const float>;
constexpr float kInvalid = std::numeric_limits<float>::quiet_NaN();

Row row_of(const KernelOperand& x, std::int64_t i) {
  return {data<const float>(x) + i * x.cols, static_cast<std::size_t>(x.cols)};
}

float weight_of(const KernelArgs& args, std::int64_t i) {
  return args.in.size() > 2 ? data<const float>(args.in[2])[i] : 1.0F;
}

bool is_weight(float w) { return w >= 0 && std::isfinite(w); }

// The loop has no branch that depends on the numbers.
std::int32_t first_largest(Row row) {
  float top = row[0];
  std::int32_t place = 0;
  for (std::int32_t j = 1; j < std::ssize(row); ++j) {
    const float x = row.data()[j];
    place += static_cast<std::int32_t>(x > top) * (j - place);
    top = std::max(top, x);
  }
  return place;
}

bool are_probabilities(Row row) {
  return std::ranges::all_of(row, [](float x) { return x >= 0; }) &&
         std::abs(std::accumulate(row.begin(), row.end(), 0.0) - 1.0) <= 1e-4;
}

// −∞ masks a class, if another one remains.
bool are_masked_scores(Row row, const ScoredRowsCall& call) {
  const bool has_other = std::ranges::any_of(row, [](float x) { return std::isfinite(x); }) ||
                         (row.size() == 1 && call.are_log_probabilities);
  return !call.are_probabilities && has_other &&
         std::ranges::all_of(row, [](float x) { return std::isfinite(x) || x < 0; });
}

bool are_finite(Row numbers) {
  int count = 0;
  for (const float x : numbers) count |= static_cast<int>(!std::isfinite(x));
  return count == 0;
}

// Returns the class, or -1 if the target is invalid.
std::int32_t class_of(Row target, float classes) {
  if (target.size() > 1) return are_probabilities(target) ? first_largest(target) : -1;
  if (!(target[0] >= 0 && target[0] < classes)) return -1;
  const auto whole = static_cast<std::int32_t>(target[0]);
  return static_cast<float>(whole) == target[0] ? whole : -1;
}

// Log-probabilities of several classes are logits already.
Row as_logits(Row scores, const ScoredRowsCall& call, std::vector<float>& room) {
  const bool is_one_log = call.are_log_probabilities && scores.size() == 1;
  if (!call.are_probabilities && !is_one_log) return scores;
  room.resize(scores.size());
  std::ranges::transform(scores, room.begin(), [&](float x) {
    return logit_of_probability(is_one_log ? std::exp(x) : x, std::ssize(scores));
  });
  return room;
}

// Returns -Σ t·log softmax(z). A single column z represents the logits (0, z).
double loss_of(Row z, Row target, std::int32_t truth) {
  if (z.size() == 1) return log_of_sum(0.0, truth == 1 ? -double{z[0]} : double{z[0]});
  double sum = -std::numeric_limits<double>::infinity();
  for (const float logit : z) sum = log_of_sum(sum, logit);
  if (target.size() == 1) return sum - z[static_cast<std::size_t>(truth)];
  double loss = 0.0;
  for (std::size_t j = 0; j < z.size(); ++j) {
    if (target[j] > 0) loss += double{target[j]} * (sum - z[j]);  // avoids 0·∞ for a masked class
  }
  return loss;
}

void score_rows(const KernelArgs& args, std::int64_t begin, std::int64_t end) {
  const auto call = read_call<ScoredRowsCall>(args);
  const auto cols = static_cast<std::size_t>(args.in[0].cols);
  const auto target_cols = static_cast<std::size_t>(args.in[1].cols);
  const auto classes = static_cast<float>(std::max<std::size_t>(cols, 2));
  const float* next_scores = row_of(args.in[0], begin).data();
  const float* next_target = row_of(args.in[1], begin).data();
  const float* weights = args.in.size() > 2 ? data<const float>(args.in[2]) : nullptr;
  auto* records = data<ScoredRow>(args.out[0]);
  auto* probe = data<float>(args.out[1]);
  const bool has_finite_scores =
      are_finite({next_scores, static_cast<std::size_t>(end - begin) * cols});

  std::vector<float> room;
  for (std::int64_t i = begin; i < end; ++i, next_scores += cols, next_target += target_cols) {
    const Row scores(next_scores, cols), target(next_target, target_cols);
    const float weight = weights == nullptr ? 1.0F : weights[i];
    const std::int32_t truth = class_of(target, classes);
    const bool is_valid =
        truth >= 0 && is_weight(weight) &&
        (has_finite_scores || are_finite(scores) || are_masked_scores(scores, call));
    probe[i] = is_valid ? 0.0F : kInvalid;
    ScoredRow& out = records[i] = {};
    if (!is_valid) continue;

    const Row z = as_logits(scores, call, room);
    out.weight = weight;
    out.truth = truth;
    out.said = cols == 1 ? static_cast<std::int32_t>(z[0] >= 0) : first_largest(z);
    if (call.wants_loss) out.loss = loss_of(z, target, truth);
    if (!call.wants_likeness) continue;
    out.is_like_probabilities =
        cols == 1 ? std::clamp(z[0], 0.0F, 1.0F) == z[0] : are_probabilities(z);
  }
}

void scored_rows(const KernelArgs& args) {
  parallel_for(args.in[0].rows, 4 * row_grain(args.in[0].cols),
               [&](std::int64_t begin, std::int64_t end) { score_rows(args, begin, end); });
}

// The sums of some rows, with an array for each so that loops over the columns are vectorised.
class ColumnSums {
 public:
  ColumnSums(const KernelArgs& args, std::int64_t begin, std::int64_t end)
      : args_(args),
        begin_(begin),
        end_(end),
        cols_(static_cast<std::size_t>(args.in[0].cols)),
        absolute_(cols_),
        squares_(cols_),
        mean_(cols_),
        spread_(cols_) {}

  // A number that is not finite makes its column's sums so, even with the weight 0.
  void add_errors() {
    for (std::int64_t i = begin_; i < end_; ++i) {
      const Row p = row_of(args_.in[0], i), t = row_of(args_.in[1], i);
      const double w = is_weight(weight_of(args_, i)) ? weight_of(args_, i) : kInvalid;
      weight_ += w;
      for (std::size_t j = 0; j < cols_; ++j) {
        const double error = double{p[j]} - double{t[j]};
        absolute_[j] += w * std::abs(error);
        squares_[j] += w * error * error;
      }
    }
  }

  // The mean is summed relative to a target, so that equal targets have no spread at all.
  void add_spread() {
    if (!(weight_ > 0)) return;
    std::int64_t first = begin_;
    while (weight_of(args_, first) == 0) ++first;
    const Row origin = row_of(args_.in[1], first);
    each_target([&](std::size_t j, double w, double t) { mean_[j] += w * (t - origin[j]); });
    for (std::size_t j = 0; j < cols_; ++j) mean_[j] = origin[j] + mean_[j] / weight_;
    each_target([&](std::size_t j, double w, double t) {
      spread_[j] += w * (t - mean_[j]) * (t - mean_[j]);
    });
  }

  void store(ColumnMoments* out, float* probe) const {
    for (std::size_t j = 0; j < cols_; ++j) {
      out[j] = {weight_, absolute_[j], squares_[j], mean_[j], spread_[j]};
      probe[j] = std::isfinite(absolute_[j]) ? 0.0F : kInvalid;
    }
  }

 private:
  template <class Add>
  void each_target(const Add& add) const {
    for (std::int64_t i = begin_; i < end_; ++i) {
      const Row t = row_of(args_.in[1], i);
      const double w = weight_of(args_, i);
      for (std::size_t j = 0; j < cols_; ++j) add(j, w, t[j]);
    }
  }

  const KernelArgs& args_;
  std::int64_t begin_, end_;
  std::size_t cols_;
  double weight_ = 0.0;
  std::vector<double> absolute_, squares_, mean_, spread_;
};

void column_moments(const KernelArgs& args) {
  const KernelOperand& x = args.in[0];
  const std::int64_t chunks = args.out[1].rows;
  const std::int64_t length = (x.rows + chunks - 1) / chunks;
  parallel_blocks(chunks, 1, [&](std::int64_t chunk, std::int64_t, std::int64_t) {
    ColumnSums sums(args, chunk * length, std::min(x.rows, (chunk + 1) * length));
    sums.add_errors();
    if (read_call<ColumnMomentsCall>(args).wants_spread) sums.add_spread();
    sums.store(data<ColumnMoments>(args.out[0]) + chunk * x.cols,
               data<float>(args.out[1]) + chunk * x.cols);
  });
}

}  // namespace

void register_metrics(KernelTable& table) {
  set_kernel(table, OpId::scored_rows, scored_rows);
  set_kernel(table, OpId::column_moments, column_moments);
}

}  // namespace spiraltorch::cpu
