#include "zspace/contributions.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <memory>
#include <numeric>
#include <utility>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/tensor/recording.hpp"
#include "zspace/piece_sums.hpp"

namespace spiraltorch::zspace {
namespace {

using Numbers = std::vector<double>;
using HostFloats = std::shared_ptr<const float>;

Numbers host_numbers(const Tensor& x) {
  const auto host = x.host();
  return {host.get(), host.get() + x.size()};
}

std::int64_t column_for(std::string_view op, std::span<const double> row,
                        std::optional<std::int64_t> output) {
  const std::int64_t cols = std::ssize(row);
  if (!output) return std::max_element(row.begin(), row.end()) - row.begin();
  if (*output < cols) return *output;
  fail(Errc::out_of_range, op, text("output: got ", *output, ", expected 0 to ", cols - 1));
}

// The target error of the attributions, half of the documented tolerance of 0.001. If the output
// changes by less than 1, the tolerance is relative to that change, down to kSmallestChange.
constexpr double kAim = 5e-4;
constexpr double kSmallestChange = 0.1;
constexpr std::size_t kFurtherCalls = 2000;
constexpr int kRounds = 16;
// Three-point Gauss-Legendre quadrature on [-1, 1].
constexpr std::array<double, 3> kNodes{-0.7745966692414834, 0.0, 0.7745966692414834};
constexpr std::array<double, 3> kWeights{5.0 / 9.0, 8.0 / 9.0, 5.0 / 9.0};
constexpr std::size_t kCallsToSplit = 1 + 2 * kNodes.size();

// A segment of the line between two points. `from` and `to` are fractions of that line.
struct Piece {
  std::size_t line;
  double from, to;
  double before, after;            // the sum of the explained outputs at both ends
  std::array<double, 3> slopes{};  // the sum's derivative at the quadrature nodes
  std::vector<float> shares{};     // each input's attribution
  std::vector<float> errors{};     // squared errors, relative to the tolerance
  double gap = 0.0;                // |Σ shares − change|, relative to the tolerance
  [[nodiscard]] double worst() const { return std::max<double>(gap, std::ranges::max(errors)); }
};

struct Spot {
  std::size_t line = 0;
  double position = 0.5;
};

// Returns where to split a piece. If its slope jumps between two constant values, as in piecewise
// linear networks, the total change locates the jump. Otherwise it is split in the middle.
double split_of(const Piece& p) {
  const auto [first, middle, last] = p.slopes;
  const double jump = last - first;
  double share = 0.5;
  if (std::min(std::abs(middle - first), std::abs(last - middle)) < 0.05 * std::abs(jump)) {
    const double found = (last - (p.after - p.before) / (p.to - p.from)) / jump;
    if (found > 0.001 && found < 0.999) share = found;
  }
  return p.from + share * (p.to - p.from);
}

// A group of inputs whose attributions explain one sum of outputs: a row, or all rows if the model
// mixes rows. Attribution errors have either sign, so they are added in quadrature. The pieces'
// `gap` values are added linearly.
struct Group {
  std::size_t begin, size;
  double rounding, allowed_gap, allowed_error = 0.0;
  std::vector<Piece> pieces{};
  Numbers shares{}, errors{};  // totals over the accepted pieces
  double gap = 0.0;
  Numbers limits{};  // for the errors of one piece in this round
  double gap_limit = 0.0;

  void measure(Piece& p, std::span<const HostFloats, 3> gradients, const Line& line) const {
    p.shares.resize(size);
    p.errors.resize(size);
    Quadrature job{line, {}, {}, allowed_error, p.shares.data(), p.errors.data()};
    for (std::size_t k = 0; k < gradients.size(); ++k) {
      job.gradients[k] = gradients[k].get() + begin;
      job.weights[k] = 0.5 * (p.to - p.from) * kWeights[k];
    }
    p.slopes = piece_sums().integrate(job);
    const double sum =
        std::inner_product(p.slopes.begin(), p.slopes.end(), job.weights.begin(), 0.0);
    p.gap = std::max(0.0, std::abs(sum - (p.after - p.before)) - rounding) / allowed_gap;
  }

  // Makes the tolerance relative to the largest attribution, if that exceeds the output's change.
  void widen_tolerance() {
    Numbers sums(size);
    for (const Piece& p : pieces) piece_sums().add(p.shares, sums.data());
    const double before = allowed_error;
    for (const double sum : sums) allowed_error = std::max(allowed_error, kAim * std::abs(sum));
    const double factor = (before / allowed_error) * (before / allowed_error);
    for (Piece& p : pieces) {
      for (float& e : p.errors) e = static_cast<float>(factor * e);
    }
  }

  // Moves a piece's attributions into the totals, and frees them.
  void settle(Piece& p) {
    piece_sums().add(std::exchange(p.shares, {}), shares.data());
    piece_sums().add(std::exchange(p.errors, {}), errors.data());
    gap += p.gap;
  }

  // Gives each piece of a new round an equal part of half the tolerance that is left.
  void set_limits() {
    const double part = 0.5 / static_cast<double>(std::max<std::size_t>(pieces.size(), 1));
    const auto limit = [part](double settled) { return part * std::max(1.0 - settled, 0.1); };
    gap_limit = limit(gap);
    limits.resize(size);
    std::ranges::transform(errors, limits.begin(), limit);
  }

  [[nodiscard]] bool exceeds_limits(const Piece& p) const {
    return p.gap > gap_limit ||
           !std::equal(p.errors.begin(), p.errors.end(), limits.begin(), std::less_equal<>());
  }

  // Accepts the pieces that are accurate enough, and leaves at most `most` pieces to split. A limit
  // does not apply where all pieces together are within the tolerance.
  void select(std::size_t most) {
    std::erase_if(pieces, [](const Piece& p) { return p.shares.empty(); });  // already settled
    double all_gaps = gap;
    Numbers all_errors = errors;
    for (const Piece& p : pieces) {
      all_gaps += p.gap;
      piece_sums().add(p.errors, all_errors.data());
    }
    constexpr double kNone = std::numeric_limits<double>::infinity();
    if (all_gaps <= 1.0) gap_limit = kNone;
    for (std::size_t i = 0; i < size; ++i) {
      if (all_errors[i] <= 1.0) limits[i] = kNone;
    }

    const auto is_wrong = [this](const Piece& p) { return exceeds_limits(p); };
    auto end = std::stable_partition(pieces.begin(), pieces.end(), is_wrong);
    if (static_cast<std::size_t>(end - pieces.begin()) > most) {
      std::stable_sort(pieces.begin(), end,
                       [](const Piece& a, const Piece& b) { return a.worst() > b.worst(); });
      end = pieces.begin() + static_cast<std::ptrdiff_t>(most);
    }
    std::for_each(end, pieces.end(), [this](Piece& p) { settle(p); });
    pieces.erase(end, pieces.end());
  }
};

class Integral {
 public:
  Integral(const ExplainedOutputs& outputs, const PathPoints& points)
      : outputs_(outputs),
        first_(points.at(0)),
        stacked_(points.stacked.host()),
        ones_(outputs.columns().size(), 1.0) {
    for (std::int64_t k = 0; k < points.count; ++k) {
      points_.push_back(stacked_.get() + k * first_.size());
      answers_.push_back(outputs.at(points.at(k)));
    }
    const std::size_t count = rows_are_apart() ? ones_.size() : 1;
    const auto size = static_cast<std::size_t>(first_.size());
    for (std::size_t g = 0; g < count; ++g) add_group(g, size / count, count);
  }

  Contributions run() {
    measure(false);
    check_recorded();
    for (Group& g : groups_) g.widen_tolerance();
    std::size_t calls = 0;
    for (int round = 0; round <= kRounds; ++round) {
      const std::size_t most = round < kRounds ? (kFurtherCalls - calls) / kCallsToSplit : 0;
      for (Group& g : groups_) g.select(most);
      if (most_pieces() == 0) break;
      calls += kCallsToSplit * most_pieces();
      split();
      measure(true);
    }
    return result();
  }

 private:
  void add_group(std::size_t index, std::size_t size, std::size_t count) {
    Group g{index * size, size, 0.0, 0.0};
    Numbers sums;
    for (const Numbers& answer : answers_) {
      sums.push_back(count > 1 ? answer[index]
                               : std::accumulate(answer.begin(), answer.end(), 0.0));
    }
    double change = 0.0, largest = 0.0;
    for (std::size_t k = 0; k < sums.size(); ++k) {
      if (k > 0) change += std::abs(sums[k] - sums[k - 1]);
      largest = std::max(largest, std::abs(sums[k]));
    }
    g.rounding = kModelRounding * largest;
    g.allowed_gap = kAim * std::clamp(change, kSmallestChange, 1.0);
    g.allowed_error = kAim * std::max(change, kSmallestChange);
    g.shares.resize(size);
    g.errors.resize(size);
    for (std::size_t k = 0; k + 1 < points_.size(); ++k) {
      const Line line = line_of(g, k);
      if (std::equal(line.from, line.from + size, line.to)) continue;
      g.pieces.push_back({k, 0.0, 1.0, sums[k], sums[k + 1]});
    }
    changes_.push_back(sums.back() - sums.front());
    groups_.push_back(std::move(g));
  }

  [[nodiscard]] Line line_of(const Group& g, std::size_t number) const {
    return {points_[number] + g.begin, points_[number + 1] + g.begin, g.size};
  }

  // Returns a model input in which each group lies on its piece `number`, at the position that
  // `place` gives. An element that is equal at both ends of a line stays bit-identical along it.
  template <class F>
  [[nodiscard]] Tensor spread(std::size_t number, F&& place) const {
    Tensor x = Tensor::empty(first_.rows(), first_.cols(), DeviceId());
    float* const out = x.writable_span().data();
    for (const Group& g : groups_) {
      Spot at;  // arbitrary for a group with fewer pieces
      if (!g.pieces.empty()) {
        const Piece& p = g.pieces[std::min(number, g.pieces.size() - 1)];
        at = {p.line, place(p)};
      }
      piece_sums().interpolate(line_of(g, at.line), at.position, out + g.begin);
    }
    return x.to(first_.device());
  }

  [[nodiscard]] std::size_t most_pieces() const {
    std::size_t out = 0;
    for (const Group& g : groups_) out = std::max(out, g.pieces.size());
    return out;
  }

  // Once the tolerance is known, accurate pieces are settled at once, which saves their memory.
  void measure(bool knows_tolerance) {
    for (Group& g : groups_) g.set_limits();
    for (std::size_t n = 0; n < most_pieces(); ++n) {
      std::array<HostFloats, 3> slopes;
      for (std::size_t k = 0; k < slopes.size(); ++k) {
        const auto node = [k](const Piece& p) {
          return p.from + 0.5 * (p.to - p.from) * (1.0 + kNodes[k]);
        };
        slopes[k] = outputs_.gradient(spread(n, node), ones_).host();
      }
      for (Group& g : groups_) {
        if (n >= g.pieces.size()) continue;
        Piece& p = g.pieces[n];
        g.measure(p, slopes, line_of(g, p.line));
        if (knows_tolerance && !g.exceeds_limits(p)) g.settle(p);
      }
    }
  }

  void split() {
    std::vector<std::vector<Piece>> parts(groups_.size());
    for (std::size_t n = 0; n < most_pieces(); ++n) {
      const Numbers answer = outputs_.at(spread(n, split_of));
      for (std::size_t g = 0; g < groups_.size(); ++g) {
        if (n >= groups_[g].pieces.size()) continue;
        const Piece& p = groups_[g].pieces[n];
        const double here =
            groups_.size() > 1 ? answer[g] : std::accumulate(answer.begin(), answer.end(), 0.0);
        const double middle = split_of(p);
        parts[g].push_back({p.line, p.from, middle, p.before, here});
        parts[g].push_back({p.line, middle, p.to, here, p.after});
      }
    }
    for (std::size_t g = 0; g < groups_.size(); ++g) groups_[g].pieces = std::move(parts[g]);
  }

  // Whether each output row depends only on its own input row, so that it stays the same when the
  // other rows move along the path. Each row is tested at each point.
  [[nodiscard]] bool rows_are_apart() const {
    const auto rows = static_cast<std::size_t>(first_.rows());
    if (rows != ones_.size()) return false;
    if (rows == 1) return true;
    const std::size_t count = points_.size(), cols = static_cast<std::size_t>(first_.cols());
    const std::size_t stride = std::max<std::size_t>(1, count * 2 / 5);
    double largest = 0.0;
    for (const Numbers& answer : answers_) {
      for (const double v : answer) largest = std::max(largest, std::abs(v));
    }
    for (std::size_t k = 0; k < count; ++k) {
      const auto point = [=](std::size_t row) { return (k + row * stride) % count; };
      Tensor x = Tensor::empty(first_.rows(), first_.cols(), DeviceId());
      float* const out = x.writable_span().data();
      for (std::size_t i = 0; i < rows; ++i) {
        std::copy_n(points_[point(i)] + i * cols, cols, out + i * cols);
      }
      const Numbers answer = outputs_.unchecked(x.to(first_.device()));
      for (std::size_t i = 0; i < rows; ++i) {
        if (!(std::abs(answer[i] - answers_[point(i)][i]) <= kModelRounding * largest))
          return false;
      }
    }
    return true;
  }

  void check_recorded() const {
    const bool changes = std::ranges::any_of(groups_, [](const Group& g) {
      return std::ranges::any_of(g.pieces, [](const Piece& p) { return p.gap > 0.0; });
    });
    require(outputs_.has_gradient() || !changes, Errc::graph, "resonate",
            "model: got an output that changes without a gradient, expected one made from its "
            "argument by recorded operations");
  }

  [[nodiscard]] Contributions result() const {
    Contributions out;
    for (const Numbers& answer : answers_) {
      out.answers.insert(out.answers.end(), answer.begin(), answer.end());
    }
    for (std::size_t g = 0; g < groups_.size(); ++g) {
      const Numbers& shares = groups_[g].shares;
      out.shares.insert(out.shares.end(), shares.begin(), shares.end());
      const double sum = std::accumulate(shares.begin(), shares.end(), 0.0);
      out.unexplained = std::max(out.unexplained, std::abs(sum - changes_[g]));
    }
    const auto rows = static_cast<std::size_t>(first_.rows());
    out.mixes_rows = groups_.size() != rows;
    for (std::size_t row = 0; rows == ones_.size() && row < rows; ++row) {
      const std::size_t cols = out.shares.size() / rows;
      const auto shares = std::span(out.shares).subspan(row * cols, cols);
      const double sum = std::accumulate(shares.begin(), shares.end(), 0.0);
      const double change = answers_.back()[row] - answers_.front()[row];
      out.row_gap = std::max(out.row_gap, std::abs(sum - change));
    }
    return out;
  }

  const ExplainedOutputs& outputs_;
  Tensor first_;
  HostFloats stacked_;
  Numbers ones_;
  std::vector<const float*> points_;
  std::vector<Numbers> answers_;
  std::vector<Group> groups_;
  Numbers changes_;  // the change of each group's sum along the whole path
};

}  // namespace

ExplainedOutputs::ExplainedOutputs(TensorFunction model, const Tensor& seed,
                                   std::optional<std::int64_t> output, std::string_view op)
    : model_(std::move(model)), op_(op) {
  const Tensor answer = model_(seed.clone());
  require(answer.size() > 0, Errc::empty_input, op_,
          "model: got an output without elements, expected some");
  shape_ = answer.shape();
  const Numbers all = host_numbers(answer);
  const auto cols = static_cast<std::size_t>(shape_.cols);
  for (std::size_t i = 0; i < all.size(); i += cols) {
    columns_.push_back(column_for(op_, std::span(all).subspan(i, cols), output));
  }
}

Tensor ExplainedOutputs::checked(Tensor answer) const {
  check_same_shape(op_, "model's output", answer.shape(), shape_);
  return answer;
}

Numbers ExplainedOutputs::unchecked(const Tensor& x) const {
  const Tensor answer = checked(model_(x.clone()));
  const auto host = answer.host();
  Numbers out;
  for (std::int64_t i = 0; i < shape_.rows; ++i) {
    out.push_back(host.get()[i * shape_.cols + columns_[static_cast<std::size_t>(i)]]);
  }
  return out;
}

Numbers ExplainedOutputs::at(const Tensor& x) const {
  Numbers out = unchecked(x);
  for (std::size_t i = 0; i < out.size(); ++i) {
    if (std::isfinite(out[i])) continue;
    fail(Errc::non_finite, op_,
         text("model's output: got ", out[i], " at (", i, ", ", columns_[i],
              "), expected finite numbers along the path"));
  }
  return out;
}

Tensor ExplainedOutputs::gradient(const Tensor& x, std::span<const double> weights) const {
  const Recording recording;
  Tensor leaf = x.detach().clone();
  leaf.requires_grad_();
  const Tensor answer = checked(model_(leaf));
  Numbers picked(static_cast<std::size_t>(shape_.size()));
  for (std::size_t i = 0; i < columns_.size(); ++i) {
    picked[i * static_cast<std::size_t>(shape_.cols) + static_cast<std::size_t>(columns_[i])] =
        weights[i];
  }
  const Tensor weighted(shape_.rows, shape_.cols, std::span<const double>(picked),
                        {.requires_grad = false, .device = answer.device()});
  const auto found = gradient_by(leaf, answer, weighted);
  if (!found) return {x.rows(), x.cols(), {.requires_grad = false, .device = x.device()}};
  has_gradient_ = true;
  if (const std::int64_t at = ops::first_non_finite(*found); at >= 0) {
    fail(Errc::non_finite, op_,
         text("model's gradient: got ", found->at(at / x.cols(), at % x.cols()),
              ", expected finite numbers along the path"));
  }
  return found->detach().clone();  // a custom backward function may reuse its result
}

Numbers ExplainedOutputs::along(const Tensor& x, const Tensor& direction) const {
  const Numbers way = host_numbers(direction);
  Numbers out;
  for (std::size_t i = 0; i < columns_.size(); ++i) {
    Numbers one(columns_.size());
    one[i] = 1.0;
    const Numbers slope = host_numbers(gradient(x, one));
    out.push_back(std::inner_product(slope.begin(), slope.end(), way.begin(), 0.0));
  }
  return out;
}

Contributions contributions(const ExplainedOutputs& outputs, const PathPoints& points) {
  return Integral(outputs, points).run();
}

}  // namespace spiraltorch::zspace
