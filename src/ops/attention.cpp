#include "spiraltorch/ops/attention.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <mutex>

#include "ops/launch.hpp"
#include "runtime/calls/attention.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/autograd.hpp"

namespace spiraltorch {
namespace {

thread_local const Sequences* scoped_sequences = nullptr;

}  // namespace

struct Sequences::State {
  std::vector<std::int64_t> offsets{0};
  std::int64_t longest = 0;
  std::mutex mutex;
  std::optional<IndexTensor> cached;
};

Sequences::Sequences(const std::vector<std::int64_t>& lengths) : state_(std::make_shared<State>()) {
  require(!lengths.empty(), Errc::empty_input, "Sequences", "lengths must not be empty");
  for (const std::int64_t length : lengths) {
    const std::int64_t start = state_->offsets.back();
    if (length < 1 || length > std::numeric_limits<std::int32_t>::max() - start) {
      fail(Errc::invalid_value, "Sequences",
           text("sequence ", count(), " has length ", length,
                ", but lengths must be at least 1 and add up to less than 2^31"));
    }
    state_->offsets.push_back(start + length);
    state_->longest = std::max(state_->longest, length);
  }
}

Sequences Sequences::uniform(std::int64_t rows, std::int64_t length) {
  if (length < 1 || rows < 1 || rows % length != 0) {
    fail(Errc::shape_mismatch, "Sequences",
         text("cannot divide ", rows, " rows into sequences of length ", length));
  }
  return std::vector(static_cast<std::size_t>(rows / length), length);
}

Sequences Sequences::current(std::string_view op, std::int64_t rows) {
  require(rows > 0, Errc::empty_input, op, "the input has no rows");
  if (scoped_sequences == nullptr) return {rows};
  if (const std::int64_t total = scoped_sequences->offsets().back(); total != rows) {
    fail(Errc::shape_mismatch, op,
         text("the lengths add up to ", total, " tokens, but the input has ", rows, " rows"));
  }
  return *scoped_sequences;
}

std::int64_t Sequences::longest() const noexcept { return state_->longest; }
const std::vector<std::int64_t>& Sequences::offsets() const& noexcept { return state_->offsets; }

IndexTensor Sequences::offsets(DeviceId device) const {
  {
    const std::lock_guard lock(state_->mutex);
    if (state_->cached && state_->cached->device() == device) return *state_->cached;
  }
  IndexTensor made = IndexTensor::from_values(1, count() + 1, offsets(), ElementType::i32, device);
  const std::lock_guard lock(state_->mutex);
  state_->cached = made;
  return made;
}

SequenceScope::SequenceScope(std::optional<Sequences> lengths)
    : lengths_(std::move(lengths)), before_(scoped_sequences) {
  if (lengths_) scoped_sequences = &*lengths_;
}

SequenceScope::~SequenceScope() { scoped_sequences = before_; }

Tensor ops::attention(const Tensor& q, const Tensor& k, const Tensor& v,
                      const AttentionOptions& options) {
  check_same_device("attention", {&q, &k, &v});
  check_same_shape("attention", "k", k.shape(), q.shape());
  check_same_shape("attention", "v", v.shape(), q.shape());
  return attention(Tensor::cat_cols(std::array{q, k, v}), options);
}

Tensor ops::attention(const Tensor& qkv, const AttentionOptions& options) {
  const std::int64_t dim = qkv.cols() / 3;
  if (dim == 0 || qkv.cols() % 3 != 0) {
    fail(Errc::shape_mismatch, "attention",
         text("cannot divide ", qkv.cols(), " columns among q, k and v"));
  }
  if (options.heads < 1 || dim % options.heads != 0) {
    fail(Errc::invalid_value, "attention",
         text("cannot divide ", dim, " columns among ", options.heads, " heads"));
  }
  const SequenceScope scope(options.lengths);
  const Sequences sequences = Sequences::current("attention", qkv.rows());
  const IndexTensor offsets = sequences.offsets(qkv.device());
  const AttentionCall call{options.heads, options.causal, sequences.longest()};
  const Tensor out = Tensor::empty(qkv.rows(), dim, qkv.device());
  const Tensor log_sums = Tensor::empty(options.heads, qkv.rows(), qkv.device());
  launch(OpId::attention, std::array{operand_of(qkv), offsets.operand()},
         std::array{operand_of(out), operand_of(log_sums)}, call);
  const auto backward = [offsets, call](const BackwardContext& c) {
    const Tensor& x = c.saved[0];
    return Gradients{run_new(OpId::attention_grad, x.shape(), x.device(),
                             {operand_of(x), offsets.operand(), operand_of(c.saved[1]),
                              operand_of(c.saved[2]), operand_of(c.gradient)},
                             call)};
  };
  return record(out, "attention", {qkv}, {qkv, out, log_sums}, backward);
}

}  // namespace spiraltorch
