#include "spiraltorch/geometry/group_means.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "geometry/gradient.hpp"
#include "geometry/operands.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/runtime/parallel.hpp"
#include "spiraltorch/tensor/autograd.hpp"

namespace spiraltorch::geometry {
namespace {

constexpr std::string_view kGroupMeans = "group_means";

// The rows of each group: group k has rows[first[k]], …, rows[first[k + 1] − 1].
struct Groups {
  std::vector<std::int64_t> rows;
  std::vector<std::int64_t> first;
  [[nodiscard]] std::int64_t count() const { return std::ssize(first) - 1; }
};

Groups sorted(const std::vector<std::int64_t>& group) {
  const auto [least, largest] = std::ranges::minmax_element(group);
  if (*least < 0) {
    fail(Errc::out_of_range, kGroupMeans,
         text("group of row ", least - group.begin(), ": got ", *least, ", expected >= 0"));
  }
  const auto rows = std::ssize(group);
  if (*largest >= rows) {  // more groups than rows: one is empty, however large the numbers are
    fail(Errc::invalid_value, kGroupMeans,
         text("group of row ", largest - group.begin(), ": got ", *largest, " among ", rows,
              " rows, expected groups that are numbered consecutively from 0"));
  }
  Groups out{std::vector<std::int64_t>(group.size()),
             std::vector<std::int64_t>(static_cast<std::size_t>(*largest) + 2)};
  for (const std::int64_t k : group) ++out.first[static_cast<std::size_t>(k) + 1];
  for (std::size_t k = 1; k < out.first.size(); ++k) {
    if (out.first[k] == 0) {
      fail(Errc::invalid_value, kGroupMeans,
           text("group ", k - 1, " is empty: number the groups consecutively from 0"));
    }
    out.first[k] += out.first[k - 1];
  }
  std::vector<std::int64_t> next = out.first;
  for (std::int64_t i = 0; i < rows; ++i) {
    auto& position = next[static_cast<std::size_t>(group[static_cast<std::size_t>(i)])];
    out.rows[static_cast<std::size_t>(position++)] = i;
  }
  return out;
}

// Rows of a matrix on the host, as an operand of their own.
class Part {
 public:
  Part(const Tensor& x, std::int64_t first, std::int64_t rows)
      : buffer_(Buffer::adopt_host(static_cast<float*>(x.buffer()->native()) + first * x.cols(),
                                   static_cast<std::size_t>(rows * x.cols()) * sizeof(float),
                                   x.buffer())),
        operand_(operand(*buffer_, {rows, x.cols()})) {}
  [[nodiscard]] const KernelOperand& get() const { return operand_; }

 private:
  std::shared_ptr<Buffer> buffer_;
  KernelOperand operand_;
};

float* floats(const Tensor& x) { return static_cast<float*>(x.buffer()->native()); }

// Returns the rows of x, ordered by group.
Tensor gathered(const Tensor& x, const Groups& groups) {
  Tensor out = Tensor::empty(x.rows(), x.cols());
  const auto from = x.host();
  float* to = floats(out);
  for (const std::int64_t i : groups.rows) {
    to = std::copy_n(from.get() + i * x.cols(), x.cols(), to);
  }
  return out;
}

// Restores the row order that `gathered` changed, and multiplies each row by its factor.
Tensor scattered(const Tensor& x, const Groups& groups, const std::vector<double>& factors) {
  Tensor out = Tensor::empty(x.rows(), x.cols());
  const float* from = floats(x);
  for (std::size_t at = 0; at < groups.rows.size(); ++at) {
    const double factor = factors.empty() ? 1.0 : factors[at];
    std::transform(from, from + x.cols(), floats(out) + groups.rows[at] * x.cols(),
                   [factor](float v) { return static_cast<float>(factor * v); });
    from += x.cols();
  }
  return out;
}

// Weights ordered by group, and their scale factors. Each group's largest weight is scaled to 1, so
// that none overflows float32.
struct GroupWeights {
  Tensor column;
  std::vector<double> factors;
};
GroupWeights group_weights(const Weights& weights, const Groups& groups) {
  const auto rows = std::ssize(groups.rows);
  if (std::holds_alternative<std::monostate>(weights)) {
    return {Tensor::ones(rows, 1, {.requires_grad = false, .device = DeviceId{}}), {}};
  }
  const std::vector<double> values = checked_weights(kGroupMeans, weights, rows);
  GroupWeights out{Tensor::empty(rows, 1), std::vector<double>(values.size())};
  const auto value = [&](std::int64_t at) {
    return values[static_cast<std::size_t>(groups.rows[static_cast<std::size_t>(at)])];
  };
  for (std::size_t k = 0; k + 1 < groups.first.size(); ++k) {
    double largest = 0.0;
    for (auto at = groups.first[k]; at < groups.first[k + 1]; ++at) {
      largest = std::max(largest, value(at));
    }
    if (!(largest > 0)) {
      fail(Errc::invalid_value, kGroupMeans,
           text("weights of group ", k, ": got all 0, expected a positive sum"));
    }
    for (auto at = groups.first[k]; at < groups.first[k + 1]; ++at) {
      floats(out.column)[at] = static_cast<float>(value(at) / largest);
      out.factors[static_cast<std::size_t>(at)] = 1.0 / largest;
    }
  }
  return out;
}

// Calls body(k, first row, number of rows) for each group. If there is only one large group, its
// own computation uses all threads.
template <class F>
void each_group(const Groups& groups, F&& body) {
  parallel_blocks(groups.count(), 1, [&](std::int64_t k, std::int64_t, std::int64_t) {
    const std::int64_t first = groups.first[static_cast<std::size_t>(k)];
    body(k, first, groups.first[static_cast<std::size_t>(k) + 1] - first);
  });
}

std::vector<Tensor> inputs_of_means(const Tensor& x, const Weights& weights) {
  std::vector<Tensor> inputs{x};
  if (const auto* given = std::get_if<Tensor>(&weights)) inputs.push_back(*given);
  return inputs;
}

// On a GPU, one launch iterates for all groups. The host handles only their numbers and weights.
Tensor means_on_gpu(const Tensor& x, const Groups& groups, const PoincareBall& ball,
                    const GroupMeansOptions& options) {
  const DeviceId device = x.device();
  const auto [column, factors] = group_weights(options.weights, groups);
  const Tensor weights =
      factors.empty() ? Tensor::ones(x.rows(), 1, {.device = device}) : column.to(device);
  const Tensor points = ops::index_select(x.detach(), IndexTensor(groups.rows).to(device));
  const std::vector<std::int32_t> firsts(groups.first.begin(), groups.first.end());
  const auto memory = Buffer::allocate(device, firsts.size() * sizeof(std::int32_t));
  upload(*memory, 0, firsts.data(), memory->bytes());
  const KernelOperand offsets = operand(*memory, {1, std::ssize(firsts)}, ElementType::i32);
  const BallFrechetMeanCall call{
      .ball = space_of(ball), .tol = options.tol, .max_iter = options.max_iter};
  const std::array in{detail::operand_of(points), detail::operand_of(weights), offsets};
  const Tensor means = frechet_means(in, groups.count(), call);

  const auto backward = [rows = groups.rows, scales = factors, memory, offsets,
                         space = call.ball](const BackwardContext& c) {
    using detail::operand_of;
    const DeviceId home = c.gradient.device();
    const Tensor by_x = Tensor::empty(c.saved[0].rows(), c.saved[0].cols(), home);
    const Tensor by_w = Tensor::empty(by_x.rows(), 1, home);
    const std::array operands{operand_of(c.saved[0]), operand_of(c.saved[1]),
                              operand_of(c.saved[2]), operand_of(c.gradient), offsets};
    launch(OpId::ball_frechet_mean_grad, operands, std::array{operand_of(by_x), operand_of(by_w)},
           space);

    // Restore the order of the rows.
    std::vector<std::size_t> places(rows.size());
    for (std::size_t at = 0; at < rows.size(); ++at)
      places[static_cast<std::size_t>(rows[at])] = at;
    const IndexTensor back = IndexTensor(places).to(home);
    std::vector<std::optional<Tensor>> gradients(c.needed.size());
    if (c.needed[0]) gradients[0] = ops::index_select(by_x, back);
    if (c.needed.size() > 1 && c.needed[1]) {
      const Tensor scale(by_w.rows(), 1, std::span<const double>(scales), {.device = home});
      gradients[1] = ops::index_select(by_w * scale, back);
    }
    return gradients;
  };
  return record(points_of(ball, means), kGroupMeans, inputs_of_means(x, options.weights),
                {points, weights, means}, backward);
}

}  // namespace

Tensor group_means(const Tensor& x, const IndexTensor& groups, const PoincareBall& ball,
                   const GroupMeansOptions& options) {
  spiraltorch::detail::check_matrices(kGroupMeans, x, groups);
  check_mean_options(kGroupMeans, options.tol, options.max_iter);
  const bool is_list = groups.rows() == 1 || groups.cols() == 1;
  if (!is_list || groups.size() != x.rows()) {
    fail(Errc::length_mismatch, kGroupMeans,
         text("groups: got ", to_text(groups.shape()), ", expected one for each row: ", x.rows()));
  }
  if (x.rows() == 0) return Tensor::empty(0, x.cols(), x.device());
  const auto order = std::make_shared<const Groups>(sorted(groups.data()));
  if (!x.device().is_cpu()) return means_on_gpu(x, *order, ball, options);
  const Tensor points = gathered(x, *order);
  auto [column, factors] = group_weights(options.weights, *order);
  const BallFrechetMeanCall call{
      .ball = space_of(ball), .tol = options.tol, .max_iter = options.max_iter};
  const Tensor means = Tensor::empty(order->count(), x.cols());
  each_group(*order, [&, &weights = column](std::int64_t k, std::int64_t first, std::int64_t rows) {
    const Part out(means, k, 1);
    const std::array in{Part(points, first, rows), Part(weights, first, rows)};
    const std::array operands{in[0].get(), in[1].get()};
    launch(OpId::ball_frechet_mean, operands, {&out.get(), 1}, call);
  });

  const auto backward = [order, factors = std::move(factors),
                         space = call.ball](const BackwardContext& c) {
    const Tensor& saved_points = c.saved[0];
    const Tensor& g = c.gradient;
    const Tensor by_x = Tensor::empty(saved_points.rows(), saved_points.cols());
    const Tensor by_w = Tensor::empty(saved_points.rows(), 1);
    each_group(*order, [&](std::int64_t k, std::int64_t first, std::int64_t rows) {
      const std::array in{Part(saved_points, first, rows), Part(c.saved[1], first, rows),
                          Part(c.saved[2], k, 1), Part(g, k, 1)};
      const std::array out{Part(by_x, first, rows), Part(by_w, first, rows)};
      const std::array operands{in[0].get(), in[1].get(), in[2].get(), in[3].get()};
      const std::array results{out[0].get(), out[1].get()};
      launch(OpId::ball_frechet_mean_grad, operands, results, space);
    });
    std::vector<std::optional<Tensor>> gradients(c.needed.size());
    if (c.needed[0]) gradients[0] = scattered(by_x, *order, {});
    if (c.needed.size() > 1 && c.needed[1]) gradients[1] = scattered(by_w, *order, factors);
    return gradients;
  };
  return record(points_of(ball, means), kGroupMeans, inputs_of_means(x, options.weights),
                {points, column, means}, backward);
}

}  // namespace spiraltorch::geometry
