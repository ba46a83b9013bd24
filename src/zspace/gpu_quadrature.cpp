// The rules are those of contributions.cpp, and each round handles the pieces of many rows as the
// rows of a few tensors.
#include "zspace/gpu_quadrature.hpp"

#include <algorithm>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "ops/temporary.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "zspace/quadrature.hpp"

namespace spiraltorch::zspace {
namespace {

// Returns the number of elements that one tensor of a round may have. About ten exist at once.
std::int64_t most_elements_of_round(DeviceId device) {
  return std::min<std::int64_t>(ops::most_temporary_numbers(device), 1 << 25);
}

// Returns the most elements that the pieces of one row can have in a round.
std::int64_t elements_of_row(const PathPoints& points) {
  const auto pieces = std::max(points.count, static_cast<std::int64_t>(2 * most_splits(0, 0)));
  return pieces * points.stacked.cols();
}

// The integral for some consecutive rows of the seed.
class GpuIntegral {
 public:
  GpuIntegral(const ExplainedOutputs& outputs, const PathPoints& points,
              std::span<const std::vector<double>> answers, std::int64_t first, std::int64_t count)
      : outputs_(outputs),
        points_(points),
        device_(points.stacked.device()),
        first_(first),
        shares_(Tensor::zeros(count, points.stacked.cols(), {.device = device_})),
        errors_(shares_) {
    std::vector<double> allowed;
    for (std::int64_t i = 0; i < count; ++i) {
      std::vector<double> sums;
      for (const auto& answer : answers) sums.push_back(answer.data()[first + i]);
      Row& row = rows_.emplace_back(Row{Tolerances(sums)});
      for (std::size_t k = 0; k + 1 < sums.size(); ++k) {
        row.pieces.push_back({k, 0.0, 1.0, sums[k], sums[k + 1]});
      }
      allowed.push_back(row.tolerances.allowed_error);
    }
    allowed_errors_ = column(allowed);
  }

  Tensor run() {
    std::size_t calls = 0;
    for (int round = 0;; ++round) {
      check_interrupt();
      const Measured measured = measure();
      if (round == 0) widen_tolerances(measured);
      const std::size_t splits = select(measured, most_splits(round, calls));
      if (splits == 0) return shares_;
      calls += kCallsToSplit * splits;
      split();
    }
  }

 private:
  struct Row {
    Tolerances tolerances;
    std::vector<Segment> pieces{};
    double gap = 0.0;  // of the accepted pieces
  };

  // The lines of all pieces, row by row.
  struct Lines {
    std::vector<std::int64_t> seed_rows;
    Tensor starts, ways;
  };

  // Each tensor has a row for each piece.
  struct Measured {
    IndexTensor owners;  // the piece's row
    Tensor shares, errors;
    std::vector<Tensor> slopes;
  };

  [[nodiscard]] Tensor column(std::span<const double> numbers) const {
    return {std::ssize(numbers), 1, numbers, {.device = device_}};
  }

  template <class Of>
  [[nodiscard]] Tensor column_of_pieces(const Of& of) const {
    std::vector<double> numbers;
    for (const Row& row : rows_) {
      for (const Segment& piece : row.pieces) numbers.push_back(of(piece));
    }
    return column(numbers);
  }

  [[nodiscard]] Lines lines() const {
    const std::int64_t all_rows = points_.stacked.rows() / points_.count;
    std::vector<std::int64_t> seed_rows, starts, ends;
    for (std::int64_t i = 0; i < std::ssize(rows_); ++i) {
      for (const Segment& piece : rows_.data()[i].pieces) {
        seed_rows.push_back(first_ + i);
        starts.push_back(static_cast<std::int64_t>(piece.line) * all_rows + first_ + i);
        ends.push_back(starts.back() + all_rows);
      }
    }
    const Tensor from = ops::index_select(points_.stacked, IndexTensor(starts).to(device_));
    const Tensor to = ops::index_select(points_.stacked, IndexTensor(ends).to(device_));
    return {std::move(seed_rows), from, to - from};
  }

  // The error estimate is that of piece_sums.cpp, before it is divided by the tolerance.
  [[nodiscard]] Measured measure() const {
    Lines all = lines();
    const auto terms_at = [&](std::size_t k) {
      const Tensor positions = column_of_pieces([k](const Segment& p) { return p.node(k); });
      return outputs_.gradient_of_rows(all.starts + all.ways * positions, all.seed_rows) * all.ways;
    };
    const Tensor first = terms_at(0), middle = terms_at(1), last = terms_at(2);
    const Tensor weights = column_of_pieces([](const Segment& p) { return p.weight(0); });

    Measured out;
    for (std::int64_t& row : all.seed_rows) row -= first_;
    out.owners = IndexTensor(all.seed_rows).to(device_);
    for (const Tensor* terms : {&first, &middle, &last}) {
      out.slopes.push_back(ops::sum(*terms, Axis::cols));
    }
    const Tensor ends = first + last;
    out.shares = (ends + middle * (kWeights[1] / kWeights[0])) * weights;

    const Tensor twice = middle * 2.0;
    const Tensor noise = (first.abs() + twice.abs() + last.abs()) * kModelRounding;
    const Tensor bend = ((ends - twice).abs() - noise).relu();
    const Tensor change = ops::clamp(ops::maximum(bend, (last - first).abs()), 1e-30, {});
    out.errors = bend / change * bend * weights;
    return out;
  }

  // Makes a tolerance relative to the largest attribution, if that exceeds the output's change.
  void widen_tolerances(const Measured& measured) {
    const Tensor sums = ops::index_add(shares_, measured.owners, measured.shares);
    allowed_errors_ = ops::maximum(allowed_errors_, ops::amax(sums.abs(), Axis::cols) * kAim);
  }

  // Returns the limits of one piece's squared errors, for each row. No limit applies where all
  // pieces together are within the tolerance.
  [[nodiscard]] Tensor limits_of(const IndexTensor& owners, const Tensor& squares) const {
    constexpr double kNoLimit = 1e30;
    std::vector<double> parts;
    for (const Row& row : rows_) parts.push_back(part_of(row));
    const Tensor spare = 1.0 - ops::index_add(errors_, owners, squares);
    return ops::clamp(1.0 - errors_, kLeastLeft, {}) * column(parts) + spare.relu() * kNoLimit;
  }

  static double part_of(const Row& row) {
    return kPartOfRound / static_cast<double>(std::max<std::size_t>(row.pieces.size(), 1));
  }

  // Accepts the pieces that are accurate enough, and leaves at most `most` pieces of each row to
  // split. Returns the largest number that a row has left.
  std::size_t select(const Measured& measured, std::size_t most) {
    const Tensor relative = measured.errors / ops::index_select(allowed_errors_, measured.owners);
    const Tensor squares = relative * relative;
    const Tensor limits = ops::index_select(limits_of(measured.owners, squares), measured.owners);
    std::vector<Tensor> columns = measured.slopes;
    columns.push_back(ops::amax(squares - limits, Axis::cols));
    columns.push_back(ops::amax(squares, Axis::cols));
    const std::vector<float> numbers = Tensor::cat_cols(columns).data();

    std::vector<double> accepted;
    std::size_t left = 0;
    for (Row& row : rows_) {
      const auto own = std::span(numbers).subspan(kNumbersOfPiece * accepted.size());
      const std::vector<double> flags = select_in(row, own, most);
      accepted.insert(accepted.end(), flags.begin(), flags.end());
      left = std::max(left, row.pieces.size());
    }

    const Tensor mask = column(accepted);
    shares_ = ops::index_add(shares_, measured.owners, measured.shares * mask);
    if (left > 0) errors_ = ops::index_add(errors_, measured.owners, squares * mask);
    return left;
  }

  // Does that for one row, given each piece's slopes, excess over the limits and largest error.
  // Returns 1 for each accepted piece, and 0 for the others.
  static std::vector<double> select_in(Row& row, std::span<const float> numbers, std::size_t most) {
    const auto number = [&](std::size_t piece, std::size_t k) {
      return double{numbers[kNumbersOfPiece * piece + k]};
    };
    double all_gaps = row.gap;
    for (std::size_t n = 0; n < row.pieces.size(); ++n) {
      row.pieces[n].set_slopes({number(n, 0), number(n, 1), number(n, 2)}, row.tolerances);
      all_gaps += row.pieces[n].gap;
    }

    // Find the pieces to split, the worst first.
    const double gap_limit = part_of(row) * std::max(1.0 - row.gap, kLeastLeft);
    std::vector<std::size_t> wrong;
    for (std::size_t n = 0; n < row.pieces.size(); ++n) {
      if (number(n, 3) > 0 || (all_gaps > 1.0 && row.pieces[n].gap > gap_limit)) wrong.push_back(n);
    }
    if (wrong.size() > most) {
      std::ranges::stable_sort(wrong, std::greater(), [&](std::size_t n) {
        return std::max(row.pieces[n].gap, number(n, 4));
      });
      wrong.resize(most);
    }

    std::vector<double> accepted(row.pieces.size(), 1.0);
    std::vector<Segment> rest;
    for (const std::size_t n : wrong) {
      accepted[n] = 0.0;
      rest.push_back(row.pieces[n]);
    }
    for (std::size_t n = 0; n < accepted.size(); ++n) row.gap += accepted[n] * row.pieces[n].gap;
    row.pieces = std::move(rest);
    return accepted;
  }

  void split() {
    const Lines all = lines();
    const Tensor positions = column_of_pieces([](const Segment& p) { return p.split_position(); });
    const auto answers = outputs_.at_rows(all.starts + all.ways * positions, all.seed_rows);
    auto answer = answers.begin();
    for (Row& row : rows_) {
      for (const Segment& piece : std::exchange(row.pieces, {})) {
        for (const Segment& part : piece.parts(*answer++)) row.pieces.push_back(part);
      }
    }
  }

  static constexpr std::size_t kNumbersOfPiece = 5;

  const ExplainedOutputs& outputs_;
  const PathPoints& points_;
  DeviceId device_;
  std::int64_t first_;
  std::vector<Row> rows_;
  Tensor shares_, errors_;  // totals over the accepted pieces
  Tensor allowed_errors_;
};

}  // namespace

bool integrates_on_gpu(const ExplainedOutputs& outputs, const PathPoints& points) {
  const DeviceId device = points.stacked.device();
  return outputs.takes_batches() && !device.is_cpu() && points.stacked.size() > 0 &&
         elements_of_row(points) <= most_elements_of_round(device);
}

std::vector<double> shares_on_gpu(const ExplainedOutputs& outputs, const PathPoints& points,
                                  std::span<const std::vector<double>> answers) {
  const std::int64_t rows = points.stacked.rows() / points.count;
  const std::int64_t block =
      most_elements_of_round(points.stacked.device()) / elements_of_row(points);
  std::vector<double> out;
  for (std::int64_t first = 0; first < rows; first += block) {
    GpuIntegral integral(outputs, points, answers, first, std::min(block, rows - first));
    const std::vector<float> shares = integral.run().data();
    out.insert(out.end(), shares.begin(), shares.end());
  }
  return out;
}

}  // namespace spiraltorch::zspace
