#include "zspace/explained_outputs.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <utility>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/tensor/recording.hpp"
#include "zspace/seed_padding.hpp"

namespace spiraltorch::zspace {
namespace {

using Numbers = std::vector<double>;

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

// Calls visit(part of x, part of rows) for consecutive batches of at most `most` rows.
template <class Visit>
void each_batch_of_rows(const Tensor& x, std::span<const std::int64_t> rows, std::int64_t most,
                        const Visit& visit) {
  if (x.rows() <= most) return visit(x.detach(), rows);
  for (std::int64_t first = 0; first < x.rows(); first += most) {
    const std::int64_t count = std::min(most, x.rows() - first);
    visit(x.slice({first, first + count}, {}).detach(),
          rows.subspan(static_cast<std::size_t>(first), static_cast<std::size_t>(count)));
  }
}

}  // namespace

ExplainedOutputs::ExplainedOutputs(TensorFunction model, const Tensor& seed,
                                   std::optional<std::int64_t> output, std::string_view op,
                                   std::int64_t row_wise_width)
    : model_(with_first_padding(std::move(model))), op_(op) {
  const Tensor answer = model_(seed.clone());
  require(answer.size() > 0, Errc::empty_input, op_,
          "model: got an output without elements, expected some");
  shape_ = answer.shape();
  const Numbers all = host_numbers(answer);
  const auto cols = static_cast<std::size_t>(shape_.cols);
  for (std::size_t i = 0; i < all.size(); i += cols) {
    columns_.push_back(column_for(op_, std::span(all).subspan(i, cols), output));
  }
  if (row_wise_width == 0) return;

  // A batch stays in the CPU's caches, but is large enough for matrix products. It fills a GPU.
  const bool on_cpu = seed.device().is_cpu();
  batch_rows_ = std::max<std::int64_t>(256, (on_cpu ? 1 << 16 : 1 << 24) / row_wise_width);
  Numbers ones(all.size());
  for (std::size_t i = 0; i < columns_.size(); ++i) {
    ones[i * cols + static_cast<std::size_t>(columns_[i])] = 1.0;
  }
  selection_ = Tensor(shape_.rows, shape_.cols, std::span<const double>(ones),
                      {.requires_grad = false, .device = answer.device()});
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

void ExplainedOutputs::check_output(double value, std::int64_t row) const {
  if (std::isfinite(value)) return;
  fail(Errc::non_finite, op_,
       text("model's output: got ", value, " at (", row, ", ", columns_.data()[row],
            "), expected finite numbers along the path"));
}

Numbers ExplainedOutputs::at(const Tensor& x) const {
  Numbers out = unchecked(x);
  for (std::int64_t i = 0; i < std::ssize(out); ++i) check_output(out.data()[i], i);
  return out;
}

Numbers ExplainedOutputs::at_rows(const Tensor& x, std::span<const std::int64_t> rows) const {
  Numbers out = host_numbers(unchecked_at_rows(x, rows));
  for (std::size_t i = 0; i < out.size(); ++i) check_output(out[i], rows[i]);
  return out;
}

Tensor ExplainedOutputs::unchecked_at_rows(const Tensor& x,
                                           std::span<const std::int64_t> rows) const {
  std::vector<Tensor> parts;
  each_batch_of_rows(x, rows, batch_rows_, [&](const Tensor& batch, auto own) {
    const Tensor answer = model_(batch);
    std::vector<std::int64_t> places;
    places.reserve(own.size());
    for (const std::int64_t row : own) {
      places.push_back(std::ssize(places) * shape_.cols + columns_.data()[row]);
    }
    parts.push_back(
        ops::index_select(answer.reshape(-1, 1), IndexTensor(places).to(answer.device())));
  });
  return parts.size() == 1 ? parts[0] : Tensor::cat_rows(parts);
}

Tensor ExplainedOutputs::gradient_of_rows(const Tensor& x,
                                          std::span<const std::int64_t> rows) const {
  Tensor out = unchecked_gradient_of_rows(x, rows);
  check_gradient(out);
  return out;
}

Tensor ExplainedOutputs::unchecked_gradient_of_rows(const Tensor& x,
                                                    std::span<const std::int64_t> rows) const {
  std::vector<Tensor> parts;
  each_batch_of_rows(x, rows, batch_rows_, [&](Tensor leaf, auto own) {
    const IndexTensor listed(std::vector<std::int64_t>(own.begin(), own.end()));
    const Tensor weights = ops::index_select(selection_, listed.to(selection_.device()));
    const Recording recording;
    leaf.requires_grad_();
    parts.push_back(gradient_through(leaf, model_(leaf), weights));
  });
  return parts.size() == 1 ? parts[0] : Tensor::cat_rows(parts);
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
  const Tensor found = gradient_through(leaf, answer, weighted);
  check_gradient(found);
  return found.clone();  // a custom backward function may reuse its result
}

Tensor ExplainedOutputs::gradient_through(const Tensor& leaf, const Tensor& answer,
                                          const Tensor& weights) const {
  const auto found = gradient_by(leaf, answer, weights);
  if (!found) return {leaf.rows(), leaf.cols(), {.requires_grad = false, .device = leaf.device()}};
  has_gradient_ = true;
  return found->detach();
}

void ExplainedOutputs::check_gradient(const Tensor& gradient) const {
  if (const std::int64_t at = ops::first_non_finite(gradient); at >= 0) {
    fail(Errc::non_finite, op_,
         text("model's gradient: got ", gradient.at(at / gradient.cols(), at % gradient.cols()),
              ", expected finite numbers along the path"));
  }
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

}  // namespace spiraltorch::zspace
