// The rules are those of contributions.cpp. A round handles the pieces of many rows at once, and
// reads from the GPU once.
#include "zspace/gpu_quadrature.hpp"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <cstring>
#include <span>
#include <utility>
#include <vector>

#include "ops/launch.hpp"
#include "ops/temporary.hpp"
#include "runtime/quadrature_kernels.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "zspace/quadrature.hpp"

namespace spiraltorch::zspace {
namespace {

// Returns the number of elements that one tensor of a round may have. About six exist at once.
std::int64_t most_elements_of_round(DeviceId device) {
  return std::min<std::int64_t>(ops::most_temporary_numbers(device), 1 << 25);
}

// Returns the most elements that the pieces of one row can have in a round.
std::int64_t elements_of_row(const PathPoints& points) {
  const auto pieces = std::max(points.count, static_cast<std::int64_t>(2 * most_splits(0, 0)));
  return pieces * points.stacked.cols();
}

// Returns the path of `count` rows of the seed.
Tensor path_of_rows(const PathPoints& points, std::int64_t first, std::int64_t count) {
  const std::int64_t all = points.stacked.rows() / points.count;
  std::vector<std::int64_t> rows;
  for (std::int64_t i = 0; i < points.count * count; ++i) {
    rows.push_back(i / count * all + first + i % count);
  }
  return ops::index_select(points.stacked, IndexTensor(rows).to(points.stacked.device()));
}

// The integral for some consecutive rows of the seed.
class GpuIntegral {
 public:
  GpuIntegral(const ExplainedOutputs& outputs, const PathPoints& points,
              std::span<const std::vector<double>> answers, std::int64_t first, std::int64_t count)
      : outputs_(outputs),
        device_(points.stacked.device()),
        first_(first),
        path_(path_of_rows(points, first, count)),
        shares_(Tensor::empty(count, path_.cols(), device_)) {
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
    allowed_errors_ = Tensor(count, 1, std::span<const double>(allowed), {.device = device_});
    kernels_ = offer_of<OpenQuadrature>(device_.type)(
        {ops::operand_of(path_), ops::operand_of(allowed_errors_), ops::operand_of(shares_),
         kModelRounding, kAim, kPartOfRound, kLeastLeft});
  }

  Tensor run() {
    std::size_t calls = 0;
    for (int round = 0;; ++round) {
      check_interrupt();
      const std::size_t splits = select(measure(round > 0), most_splits(round, calls));
      if (splits == 0) return shares_;
      calls += kCallsToSplit * splits;
    }
  }

 private:
  struct Row {
    Tolerances tolerances;
    std::vector<Segment> pieces{};
    double gap = 0.0;  // of the accepted pieces
  };

  // Gives the kernels this round's pieces, and returns the seed's row for each.
  std::vector<std::int64_t> begin_round() {
    std::vector<QuadraturePiece> pieces;
    std::vector<std::int64_t> seed_rows;
    const auto single = [](double x) { return static_cast<float>(x); };
    for (std::uint32_t i = 0; i < rows_.size(); ++i) {
      for (const Segment& p : rows_[i].pieces) {
        pieces.push_back({i,
                          static_cast<std::uint32_t>(p.line),
                          {single(p.node(0)), single(p.node(1)), single(p.node(2)), single(p.to)},
                          single(p.weight(0)),
                          single(p.weight(1))});
        seed_rows.push_back(first_ + i);
      }
    }
    kernels_->set_pieces(pieces);
    return seed_rows;
  }

  [[nodiscard]] Tensor points_at(std::size_t position, std::int64_t step, std::int64_t count) {
    Tensor out = Tensor::empty(count, path_.cols(), device_);
    kernels_->interpolate(position, step, ops::operand_of(out));
    return out;
  }

  // After a split, the pieces come in pairs. The outputs at the points where they meet are not
  // known yet, and are read together with the reports.
  std::vector<PieceReport> measure(bool are_pairs) {
    const std::vector<std::int64_t> seed_rows = begin_round();
    const std::int64_t count = std::ssize(seed_rows);
    std::vector<std::int64_t> rows_of_pairs;
    for (std::size_t n = 0; are_pairs && n < seed_rows.size(); n += 2) {
      rows_of_pairs.push_back(seed_rows[n]);
    }

    constexpr auto kReported = static_cast<std::int64_t>(sizeof(PieceReport) / sizeof(float));
    Tensor numbers = Tensor::empty(kReported * count + std::ssize(rows_of_pairs), 1, device_);
    if (are_pairs) {
      const Tensor joints = points_at(kNodes.size(), 2, count / 2);
      numbers.assign({.start = kReported * count}, {},
                     outputs_.unchecked_at_rows(joints, rows_of_pairs));
    }
    std::array<Tensor, kNodes.size()> gradients;
    std::array<KernelOperand, kNodes.size()> operands;
    for (std::size_t k = 0; k < kNodes.size(); ++k) {
      gradients[k] = outputs_.unchecked_gradient_of_rows(points_at(k, 1, count), seed_rows);
      operands[k] = ops::operand_of(gradients[k]);
    }
    kernels_->measure(operands, ops::operand_of(numbers));

    // A gradient that is not finite shows in a slope.
    const std::vector<float> read = numbers.data();
    std::vector<PieceReport> reports(seed_rows.size());
    std::memcpy(reports.data(), read.data(), reports.size() * sizeof(PieceReport));
    if (are_pairs) {
      join_pairs(std::span(read).last(rows_of_pairs.size()));
    }
    for (std::size_t k = 0; k < kNodes.size(); ++k) {
      const auto is_finite = [k](const PieceReport& one) { return std::isfinite(one.slopes[k]); };
      if (!std::ranges::all_of(reports, is_finite)) {
        outputs_.check_gradient(gradients[k]);
      }
    }
    return reports;
  }

  void join_pairs(std::span<const float> answers) {
    auto answer = answers.begin();
    for (std::size_t i = 0; i < rows_.size(); ++i) {
      std::vector<Segment>& pieces = rows_[i].pieces;
      for (std::size_t n = 0; n < pieces.size(); n += 2) {
        outputs_.check_output(*answer, first_ + static_cast<std::int64_t>(i));
        pieces[n].after = pieces[n + 1].before = *answer++;
      }
    }
  }

  // Accepts the pieces that are accurate enough, and splits at most `most` pieces of each row.
  // Returns the largest number that a row has split.
  std::size_t select(std::span<const PieceReport> reports, std::size_t most) {
    std::vector<std::uint32_t> accepted(reports.size(), 1);
    std::size_t first = 0, splits = 0;
    for (Row& row : rows_) {
      const std::size_t count = row.pieces.size();
      select_in(row, reports.subspan(first, count), most,
                std::span(accepted).subspan(first, count));
      first += count;
      splits = std::max(splits, row.pieces.size() / 2);
    }
    kernels_->accept(accepted);
    return splits;
  }

  // Does that for one row, and clears the flags of the pieces that it splits.
  static void select_in(Row& row, std::span<const PieceReport> reports, std::size_t most,
                        std::span<std::uint32_t> accepted) {
    double all_gaps = row.gap;
    for (std::size_t n = 0; n < row.pieces.size(); ++n) {
      const auto [first, middle, last] = reports[n].slopes;
      row.pieces[n].set_slopes({first, middle, last}, row.tolerances);
      all_gaps += row.pieces[n].gap;
    }

    // Find the pieces to split, the worst first.
    const double part =
        kPartOfRound / static_cast<double>(std::max<std::size_t>(reports.size(), 1));
    const double gap_limit = part * std::max(1.0 - row.gap, kLeastLeft);
    std::vector<std::size_t> wrong;
    for (std::size_t n = 0; n < row.pieces.size(); ++n) {
      if (reports[n].exceeding > 0 || (all_gaps > 1.0 && row.pieces[n].gap > gap_limit)) {
        wrong.push_back(n);
      }
    }
    if (wrong.size() > most) {
      std::ranges::stable_sort(wrong, std::greater(), [&](std::size_t n) {
        return std::max<double>(row.pieces[n].gap, reports[n].worst);
      });
      wrong.resize(most);
    }

    std::vector<Segment> halves;
    for (const std::size_t n : wrong) {
      accepted[n] = 0;
      for (const Segment& half : row.pieces[n].parts(0.0)) halves.push_back(half);
    }
    for (std::size_t n = 0; n < accepted.size(); ++n) row.gap += accepted[n] * row.pieces[n].gap;
    row.pieces = std::move(halves);
  }

  const ExplainedOutputs& outputs_;
  DeviceId device_;
  std::int64_t first_;
  std::vector<Row> rows_;
  Tensor path_, shares_, allowed_errors_;
  std::unique_ptr<QuadratureKernels> kernels_;
};

}  // namespace

bool integrates_on_gpu(const ExplainedOutputs& outputs, const PathPoints& points) {
  const DeviceId device = points.stacked.device();
  return outputs.takes_batches() && offer_of<OpenQuadrature>(device.type) != nullptr &&
         points.stacked.size() > 0 && elements_of_row(points) <= most_elements_of_round(device);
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
