#include <cstring>
#include <functional>
#include <memory>
#include <utility>

#include "base/checks.hpp"
#include "data/batches.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/data/sources.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/tensor/mark.hpp"
#include "spiraltorch/tensor/samples.hpp"

namespace spiraltorch {
namespace {

constexpr std::int64_t kThreadFloats = 65536;  // a copy of so many is an operation on all threads

Tensor rows_of(const Tensor& x, std::span<const std::int64_t> numbers) {
  if (x.ndim() > 2) {
    Tensor rows = rows_of(detail::sample_rows(x), numbers);
    return detail::marked(detail::with_sample_axes(std::move(rows), x.sizes()), detail::mark_of(x));
  }
  if (!data::is_plain(x) || std::ssize(numbers) * x.cols() >= kThreadFloats) {
    const std::vector<std::int64_t> values(numbers.begin(), numbers.end());
    return ops::index_select(
        x, IndexTensor::from_values(1, std::ssize(values), values, ElementType::i64, x.device()));
  }
  const std::int64_t cols = x.cols();
  Tensor out = Tensor::empty(std::ssize(numbers), cols);
  auto* to = static_cast<float*>(host_view(*out.buffer()));
  const auto* from = static_cast<const float*>(host_view(*x.buffer()));
  const std::size_t bytes = static_cast<std::size_t>(cols) * sizeof(float);
  for (const std::int64_t number : numbers) {
    std::memcpy(to, from + number * cols, bytes);
    to += cols;
  }
  return detail::marked(detail::flat_like(std::move(out), x), detail::mark_of(x));
}

class VectorSource final : public SampleSource {
 public:
  explicit VectorSource(std::vector<Sample> samples) : samples_(std::move(samples)) {}
  [[nodiscard]] std::int64_t size() const override { return std::ssize(samples_); }
  [[nodiscard]] Sample at(std::int64_t i) const override {
    return samples_[static_cast<std::size_t>(i)];
  }
  // No sample changes while the batch is joined, so none needs a copy of its own.
  [[nodiscard]] Batch gather(std::span<const std::int64_t> indices) const override {
    data::SampleJoin out;
    for (const std::int64_t i : indices) out.add(at(i));
    return out.take();
  }

 private:
  std::vector<Sample> samples_;
};

class FunctionSource final : public SampleSource {
 public:
  FunctionSource(std::int64_t size, std::function<Sample(std::int64_t)> sample)
      : size_(size), sample_(std::move(sample)) {}
  [[nodiscard]] std::int64_t size() const override { return size_; }
  [[nodiscard]] Sample at(std::int64_t i) const override { return sample_(i); }

 private:
  std::int64_t size_;
  std::function<Sample(std::int64_t)> sample_;
};

class TensorSource final : public SampleSource {
 public:
  TensorSource(Tensor inputs, Tensor targets, std::optional<Tensor> weights)
      : inputs_(std::move(inputs)), targets_(std::move(targets)), weights_(std::move(weights)) {}
  [[nodiscard]] std::int64_t size() const override { return detail::sample_count(inputs_); }
  [[nodiscard]] Sample at(std::int64_t i) const override { return gather({&i, 1}); }
  [[nodiscard]] Batch gather(std::span<const std::int64_t> indices) const override {
    Batch out{rows_of(inputs_, indices), rows_of(targets_, indices)};
    if (weights_) out.weight = rows_of(*weights_, indices);
    return out;
  }
  [[nodiscard]] std::optional<Tensor> targets(
      std::span<const std::int64_t> indices) const override {
    return rows_of(targets_, indices);
  }

 private:
  Tensor inputs_;
  Tensor targets_;
  std::optional<Tensor> weights_;
};

}  // namespace

SampleStream::~SampleStream() = default;
SampleSource::~SampleSource() = default;

bool SampleStream::skip() { return next().has_value(); }

std::unique_ptr<SampleStream> SampleSource::stream() const { return nullptr; }

std::optional<std::int64_t> SampleSource::known_size() const {
  if (!sized()) return {};
  return size();
}

std::optional<Tensor> SampleSource::targets(std::span<const std::int64_t>) const { return {}; }

Batch SampleSource::gather(std::span<const std::int64_t> indices) const {
  data::SampleJoin out;
  for (const std::int64_t i : indices) out.add(data::unshared(at(i)));
  return out.take();
}

namespace dataset {

DataLoader from_vec(std::vector<Sample> samples) {
  for (std::size_t i = 0; i < samples.size(); ++i) {
    samples[i] = data::stacked(std::move(samples[i]));
    if (samples[i].weight) data::check_weights("from_vec", samples[i], text(" of sample ", i));
  }
  return DataLoader(std::make_shared<VectorSource>(std::move(samples)));
}

DataLoader from_fn(std::int64_t size, std::function<Sample(std::int64_t)> sample) {
  check_count("from_fn", "size", size, 0);
  require(sample != nullptr, Errc::invalid_value, "from_fn", "sample must be a function, not null");
  return DataLoader(std::make_shared<FunctionSource>(size, std::move(sample)));
}

DataLoader from_tensors(const Tensor& inputs, const Tensor& targets,
                        const std::optional<Tensor>& weights) {
  const std::int64_t count = detail::sample_count(inputs);
  if (detail::sample_count(targets) != count) {
    fail(Errc::shape_mismatch, "from_tensors",
         text("targets: got ", to_text(targets.sizes()), ", expected ", count,
              " rows, as many as inputs"));
  }
  Sample all{detail::as_samples(inputs), detail::as_samples(targets), weights};
  if (weights) all.weight = detail::as_samples(*weights);
  data::check_weights("from_tensors", all, "");
  return DataLoader(std::make_shared<TensorSource>(all.input, all.target, all.weight));
}

}  // namespace dataset
}  // namespace spiraltorch
