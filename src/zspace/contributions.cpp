#include "zspace/contributions.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <memory>
#include <numeric>
#include <utility>

#include "spiraltorch/base/error.hpp"
#include "zspace/gpu_quadrature.hpp"
#include "zspace/piece_sums.hpp"
#include "zspace/quadrature.hpp"
#include "zspace/smooth_rows.hpp"

namespace spiraltorch::zspace {
namespace {

using Numbers = std::vector<double>;
using HostFloats = std::shared_ptr<const float>;

struct Piece : Segment {
  std::vector<float> shares{};  // each input's attribution
  std::vector<float> errors{};  // squared errors, relative to the tolerance
  [[nodiscard]] double worst() const { return std::max<double>(gap, std::ranges::max(errors)); }
};

// A group of inputs whose attributions explain one sum of outputs: a row, or all rows if the model
// mixes rows. Attribution errors have either sign, so they are added in quadrature. The pieces'
// `gap` values are added linearly.
struct Group : Tolerances {
  std::size_t begin, size;
  std::vector<Piece> pieces{};
  Numbers shares{}, errors{};  // totals over the accepted pieces
  double gap = 0.0;
  Numbers limits{};  // for the errors of one piece in this round
  double gap_limit = 0.0;

  // The group's gradients begin at `offset`.
  void measure(Piece& p, std::span<const HostFloats, 3> gradients, std::size_t offset,
               const Line& line) const {
    p.shares.resize(size);
    p.errors.resize(size);
    Quadrature job{line, {}, {}, allowed_error, p.shares.data(), p.errors.data()};
    for (std::size_t k = 0; k < gradients.size(); ++k) {
      job.gradients[k] = gradients[k].get() + offset;
      job.weights[k] = p.weight(k);
    }
    p.set_slopes(piece_sums().integrate(job), *this);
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
    const double part = kPartOfRound / static_cast<double>(std::max<std::size_t>(pieces.size(), 1));
    const auto limit = [part](double settled) {
      return part * std::max(1.0 - settled, kLeastLeft);
    };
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

// Returns the explained outputs at each point of a path.
std::vector<Numbers> answers_along(const ExplainedOutputs& outputs, const PathPoints& points) {
  std::vector<Numbers> out;
  if (!outputs.takes_batches()) {
    for (std::int64_t k = 0; k < points.count; ++k) out.push_back(outputs.at(points.at(k)));
    return out;
  }
  const std::int64_t count = std::ssize(outputs.columns());
  std::vector<std::int64_t> rows(static_cast<std::size_t>(points.stacked.rows()));
  for (std::int64_t i = 0; i < std::ssize(rows); ++i) rows.data()[i] = i % count;
  const Numbers all = outputs.at_rows(points.stacked, rows);
  for (auto first = all.begin(); first != all.end(); first += count) {
    out.emplace_back(first, first + count);
  }
  return out;
}

// Compares the attributions with the changes that they explain, in groups of equal size.
Contributions summarised(const std::vector<Numbers>& answers, Numbers shares, std::size_t rows,
                         std::size_t groups) {
  Contributions out{.answers = {}, .shares = std::move(shares), .mixes_rows = groups != rows};
  for (const Numbers& answer : answers) {
    out.answers.insert(out.answers.end(), answer.begin(), answer.end());
  }
  const auto largest_gap = [&](std::size_t parts) {
    double largest = 0.0;
    for (std::size_t k = 0; k < parts; ++k) {
      const auto sum = [&](std::span<const double> all) {
        const auto part = all.subspan(k * (all.size() / parts), all.size() / parts);
        return std::accumulate(part.begin(), part.end(), 0.0);
      };
      const double change = sum(answers.back()) - sum(answers.front());
      largest = std::max(largest, std::abs(sum(out.shares) - change));
    }
    return largest;
  };
  out.unexplained = largest_gap(groups);
  if (rows == answers.front().size()) out.row_gap = largest_gap(rows);
  return out;
}

class Integral {
 public:
  Integral(const ExplainedOutputs& outputs, const PathPoints& points, std::vector<Numbers> answers)
      : outputs_(outputs),
        first_(points.at(0)),
        stacked_(points.stacked.host()),
        ones_(outputs.columns().size(), 1.0),
        answers_(std::move(answers)) {
    for (std::int64_t k = 0; k < points.count; ++k) {
      points_.push_back(stacked_.get() + k * first_.size());
    }
    const std::size_t count = outputs.takes_batches() || rows_are_apart() ? ones_.size() : 1;
    const auto size = static_cast<std::size_t>(first_.size());
    for (std::size_t g = 0; g < count; ++g) add_group(g, size / count, count);
    if (outputs.takes_batches()) settle_rows(shares_of_smooth_rows(outputs, points, answers_));
  }

  Contributions run() {
    measure(false);
    check_recorded();
    for (Group& g : groups_) g.widen_tolerance();
    std::size_t calls = 0;
    for (int round = 0; round <= kRounds; ++round) {
      for (Group& g : groups_) g.select(most_splits(round, calls));
      if (most_pieces() == 0) break;
      calls += kCallsToSplit * most_pieces();
      split();
      measure(true);
    }

    Numbers shares;
    for (const Group& g : groups_) shares.insert(shares.end(), g.shares.begin(), g.shares.end());
    return summarised(answers_, std::move(shares), static_cast<std::size_t>(first_.rows()),
                      groups_.size());
  }

 private:
  void add_group(std::size_t index, std::size_t size, std::size_t count) {
    Numbers sums;
    for (const Numbers& answer : answers_) {
      sums.push_back(count > 1 ? answer[index]
                               : std::accumulate(answer.begin(), answer.end(), 0.0));
    }
    Group g{Tolerances(sums), index * size, size};
    g.shares.resize(size);
    g.errors.resize(size);
    for (std::size_t k = 0; k + 1 < points_.size(); ++k) {
      const Line line = line_of(g, k);
      if (std::equal(line.from, line.from + size, line.to)) continue;
      g.pieces.push_back({{k, 0.0, 1.0, sums[k], sums[k + 1]}});
    }
    groups_.push_back(std::move(g));
  }

  void settle_rows(std::vector<Numbers> shares) {
    for (std::size_t g = 0; g < groups_.size(); ++g) {
      if (shares[g].empty()) continue;
      groups_[g].shares = std::move(shares[g]);
      groups_[g].pieces.clear();
    }
  }

  [[nodiscard]] Line line_of(const Group& g, std::size_t number) const {
    return {points_[number] + g.begin, points_[number + 1] + g.begin, g.size};
  }

  // The parts of one input of the model: for each, a group and the number of its piece. A group
  // that lacks this piece only fills its place.
  struct Call {
    std::vector<std::int64_t> groups;
    std::vector<std::size_t> pieces;
  };

  // Visits calls that have each piece once. Unless the model takes batches, each has all groups.
  template <class Visit>
  void each_call(const Visit& visit) {
    Call call;
    if (!outputs_.takes_batches()) {
      call.groups.resize(groups_.size());
      std::iota(call.groups.begin(), call.groups.end(), 0);
      for (std::size_t n = 0; n < most_pieces(); ++n) {
        call.pieces.assign(groups_.size(), n);
        visit(call);
      }
      return;
    }
    for (std::size_t g = 0; g < groups_.size(); ++g) {
      for (std::size_t n = 0; n < groups_[g].pieces.size(); ++n) {
        call.groups.push_back(static_cast<std::int64_t>(g));
        call.pieces.push_back(n);
        if (std::ssize(call.groups) == outputs_.batch_rows()) visit(std::exchange(call, {}));
      }
    }
    if (!call.groups.empty()) visit(call);
  }

  // Returns a model input in which each part lies on its piece, at the position that `place` gives.
  // An element that is equal at both ends of a line stays bit-identical along it.
  template <class F>
  [[nodiscard]] Tensor spread(const Call& call, F&& place) const {
    const std::int64_t rows = outputs_.takes_batches() ? std::ssize(call.groups) : first_.rows();
    Tensor x = Tensor::empty(rows, first_.cols(), DeviceId());
    float* const out = x.writable_span().data();
    for (std::size_t i = 0; i < call.groups.size(); ++i) {
      const Group& g = groups_.data()[call.groups[i]];
      std::size_t line = 0;
      double position = 0.5;  // arbitrary for a group without pieces
      if (!g.pieces.empty()) {
        const Piece& p = g.pieces[std::min(call.pieces[i], g.pieces.size() - 1)];
        line = p.line;
        position = place(p);
      }
      piece_sums().interpolate(line_of(g, line), position, out + i * g.size);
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
    each_call([&](const Call& call) {
      std::array<HostFloats, 3> slopes;
      for (std::size_t k = 0; k < slopes.size(); ++k) {
        const Tensor x = spread(call, [k](const Piece& p) { return p.node(k); });
        slopes[k] = outputs_.takes_batches() ? outputs_.gradient_of_rows(x, call.groups).host()
                                             : outputs_.gradient(x, ones_).host();
      }
      for (std::size_t i = 0; i < call.groups.size(); ++i) {
        Group& g = groups_.data()[call.groups[i]];
        if (call.pieces[i] >= g.pieces.size()) continue;
        Piece& p = g.pieces[call.pieces[i]];
        g.measure(p, slopes, i * g.size, line_of(g, p.line));
        if (knows_tolerance && !g.exceeds_limits(p)) g.settle(p);
      }
    });
  }

  void split() {
    std::vector<std::vector<Piece>> parts(groups_.size());
    each_call([&](const Call& call) {
      const Tensor x = spread(call, [](const Piece& p) { return p.split_position(); });
      const Numbers answer =
          outputs_.takes_batches() ? outputs_.at_rows(x, call.groups) : outputs_.at(x);
      for (std::size_t i = 0; i < call.groups.size(); ++i) {
        const auto g = static_cast<std::size_t>(call.groups[i]);
        if (call.pieces[i] >= groups_[g].pieces.size()) continue;
        const double here =
            call.groups.size() > 1 ? answer[i] : std::accumulate(answer.begin(), answer.end(), 0.0);
        for (const Segment& part : groups_[g].pieces[call.pieces[i]].parts(here)) {
          parts[g].push_back({part});
        }
      }
    });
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

  const ExplainedOutputs& outputs_;
  Tensor first_;
  HostFloats stacked_;
  Numbers ones_;
  std::vector<Numbers> answers_;
  std::vector<const float*> points_;
  std::vector<Group> groups_;
};

}  // namespace

Contributions contributions(const ExplainedOutputs& outputs, const PathPoints& points) {
  std::vector<Numbers> answers = answers_along(outputs, points);
  if (!integrates_on_gpu(outputs, points))
    return Integral(outputs, points, std::move(answers)).run();
  const std::size_t rows = outputs.columns().size();
  return summarised(answers, shares_on_gpu(outputs, points, answers), rows, rows);
}

}  // namespace spiraltorch::zspace
