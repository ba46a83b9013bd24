#include "spiraltorch/ops/attention.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <mutex>
#include <numeric>
#include <utility>

#include "base/no_fork.hpp"
#include "ops/attention_parts.hpp"
#include "ops/cached_uploads.hpp"
#include "ops/kv_cache_state.hpp"
#include "ops/launch.hpp"
#include "runtime/calls/attention.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "tensor/operand_devices.hpp"

namespace spiraltorch {
namespace {

thread_local const Sequences* scoped_sequences = nullptr;
thread_local const Sequences* sequences_of_batch = nullptr;
thread_local bool is_in_batch = false;

// Returns the number of sequences in the cache of this thread's step, or −1 without a step.
std::int64_t cached_sequences() {
  const detail::KVCacheState* cache = detail::KVCacheState::current();
  return cache != nullptr ? std::ssize(cache->tokens.lengths) : -1;
}

[[noreturn]] void refuse_rows_without_lengths(std::string_view op, std::int64_t rows) {
  fail(Errc::invalid_value, op,
       text("the input is a matrix of ", rows, " rows, and nothing says which belong to one ",
            "sequence. Give a batch the shape (B, T, D), as x[None] does for one sequence, or ",
            "pass the `lengths` of packed rows (C++: a SequenceScope). ",
            is_in_batch ? "A loader knows them if from_vec got a sample for each sequence. "
                        : "A loader's are batch.lengths. ",
            "A Packed gives them only to the layers inside it"));
}

// Returns the sequences of a (B, T, D) tensor. `stated` are lengths that divide its first axis.
Sequences sequences_along_axes(std::string_view op, const Tensor& x, const Sequences* stated) {
  if (x.ndim() != 3) {
    fail(Errc::shape_mismatch, op,
         text("input: got ", to_text(x.sizes()), ", expected sequences of the shape (B, T, D)"));
  }
  require(x.rows() > 0, Errc::empty_input, op, "the input has no rows");
  if (stated != nullptr && stated->longest() > 1) {
    fail(Errc::shape_mismatch, op,
         text("lengths divide the first axis, but the input of the shape ", to_text(x.sizes()),
              " has a whole sequence at each of its positions. Leave out the lengths, or pack ",
              "the tokens as rows, with their ids as a column. For padded sequences, use Packed"));
  }
  return Sequences::uniform(x.rows(), x.sizes()[1]);
}

// Returns the attention output and the log-sum-exps for queries of `dim` columns. `kv` holds the
// keys and values.
std::array<Tensor, 2> attend_to(const Tensor& q, std::int64_t dim, const Tensor& kv,
                                const IndexTensor& offsets, const AttentionCall& call) {
  using ops::operand_of;
  const Tensor out = Tensor::empty(q.rows(), dim, q.device());
  const Tensor log_sums = Tensor::empty(call.heads, q.rows(), q.device());
  launch(OpId::attention, std::array{operand_of(q), offsets.operand(), operand_of(kv)},
         std::array{operand_of(out), operand_of(log_sums)}, call);
  return {out, log_sums};
}

// The offsets of the queries, of the keys, and of the keys' ends, as the kernel takes them.
IndexTensor offsets_with_keys(const Sequences& queries, const Tensor& k,
                              const ops::AttentionOptions& options) {
  const detail::KVCacheState* cache = detail::KVCacheState::current();
  if (!options.key_lengths && queries.count() > 1) {
    fail(Errc::shape_mismatch, "attention",
         text("k: got ", k.rows(), " rows for ", queries.offsets().back(), " queries of ",
              queries.count(), " sequences, expected as many, or key_lengths"));
  }
  require(k.rows() > 0, Errc::empty_input, "attention", "k has no rows");
  const Sequences keys = options.key_lengths.value_or(Sequences{k.rows()});
  const auto &of_queries = queries.offsets(), &of_keys = keys.offsets();

  // Sequences that get no token in a cached step still have their keys.
  std::vector<std::size_t> owners(static_cast<std::size_t>(keys.count()));
  std::iota(owners.begin(), owners.end(), std::size_t{0});
  if (cache != nullptr && cache->batch_size() == keys.count()) {
    owners = cache->present();
  }
  if (std::ssize(owners) != queries.count() || of_keys.back() != k.rows()) {
    fail(Errc::shape_mismatch, "attention",
         text("key_lengths: got ", keys.count(), " that add up to ", of_keys.back(), ", expected ",
              queries.count(), " that add up to the ", k.rows(), " rows of k"));
  }
  for (std::size_t s = 1; options.causal && s < of_keys.size(); ++s) {
    if (of_keys[s] - of_keys[s - 1] < of_queries[s] - of_queries[s - 1]) {
      fail(Errc::shape_mismatch, "attention",
           text("sequence ", s - 1, " has more queries than keys, so that the first would see ",
                "none: causal attention aligns the last query with the last key"));
    }
  }

  std::vector<std::int64_t> all = of_queries;
  for (const std::size_t end : {0U, 1U}) {
    for (const std::size_t s : owners) {
      all.push_back(of_keys[s + end]);
    }
    all.push_back(of_keys.back());
  }
  return IndexTensor::from_values(3, queries.count() + 1, all, ElementType::i32, k.device());
}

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
  if (scoped_sequences == nullptr) {
    const bool is_one = rows == 1 || cached_sequences() == 0 || cached_sequences() == 1 ||
                        (detail::runs_matrix_program() && !is_in_batch);
    if (!is_one) refuse_rows_without_lengths(op, rows);
    return {rows};
  }
  if (const std::int64_t total = scoped_sequences->offsets().back(); total != rows) {
    fail(Errc::shape_mismatch, op,
         text("the lengths add up to ", total, " tokens, but the input has ", rows, " rows"));
  }
  return *scoped_sequences;
}

Sequences Sequences::of(std::string_view op, const Tensor& tokens) {
  if (tokens.ndim() <= 2) return current(op, tokens.rows());
  Sequences out = sequences_along_axes(op, tokens, scoped_sequences);
  const std::int64_t count = out.count();
  if (out.longest() == 1 && count > 1 && scoped_sequences == nullptr &&
      cached_sequences() != count) {
    fail(Errc::invalid_value, op,
         text("input: got ", to_text(tokens.sizes()), ", which may be a column of one sequence. ",
              "Give a sequence's ids as a row, as in [[3, 1, 4]], or pass `lengths`: [", count,
              "] for one sequence, and 1 for sequences of one token"));
  }
  return out;
}

std::vector<std::int64_t> Sequences::lengths() const {
  std::vector<std::int64_t> out(state_->offsets.begin() + 1, state_->offsets.end());
  std::adjacent_difference(out.begin(), out.end(), out.begin());
  return out;
}

std::int64_t Sequences::longest() const noexcept { return state_->longest; }
const std::vector<std::int64_t>& Sequences::offsets() const& noexcept { return state_->offsets; }

IndexTensor Sequences::offsets(DeviceId device) const {
  {
    const ForkSafeLock lock(state_->mutex);
    if (state_->cached && state_->cached->device() == device) return *state_->cached;
  }
  IndexTensor made = detail::constant_indices(offsets(), device);
  const ForkSafeLock lock(state_->mutex);
  state_->cached = made;
  return made;
}

SequenceScope::SequenceScope(std::optional<Sequences> lengths)
    : lengths_(std::move(lengths)), before_(scoped_sequences) {
  if (lengths_) scoped_sequences = &*lengths_;
}

SequenceScope::~SequenceScope() { scoped_sequences = before_; }

const Sequences* detail::surrounding_sequences() noexcept { return scoped_sequences; }

bool& detail::runs_matrix_program() noexcept {
  thread_local bool runs = false;
  return runs;
}

detail::AttendedSequences detail::attended_sequences(std::string_view op, const Tensor& q,
                                                     const Tensor& k,
                                                     const std::optional<Sequences>& key_lengths,
                                                     bool is_cross) {
  if (k.ndim() <= 2) return {Sequences::of(op, q), key_lengths};
  const Sequences keys = sequences_along_axes(op, k, key_lengths ? &*key_lengths : nullptr);

  // Keys of several tokens each show that (B, 1, D) queries are a batch.
  const bool is_batch = q.ndim() == 3 && keys.longest() > 1;
  const Sequences queries =
      is_batch ? sequences_along_axes(op, q, scoped_sequences) : Sequences::of(op, q);
  const bool are_same_tokens = !is_cross && !key_lengths && keys.offsets() == queries.offsets();
  return {queries, are_same_tokens ? std::nullopt : std::optional(keys)};
}

detail::BatchScope::BatchScope(const std::optional<Sequences>& lengths)
    : has_own_lengths_(lengths && scoped_sequences == nullptr),
      known_(has_own_lengths_ ? lengths : std::nullopt),
      was_in_batch_(std::exchange(is_in_batch, true)),
      outer_(std::exchange(sequences_of_batch, has_own_lengths_ ? scoped_sequences : nullptr)) {}

detail::BatchScope::~BatchScope() {
  sequences_of_batch = outer_;
  is_in_batch = was_in_batch_;
}

const Sequences* detail::BatchScope::samples() noexcept {
  return sequences_of_batch == scoped_sequences ? sequences_of_batch : nullptr;
}

std::int64_t detail::checked_kv_heads(std::string_view op, std::int64_t dim, std::int64_t heads,
                                      std::optional<std::int64_t> kv_heads) {
  if (dim == 0 || heads < 1 || dim % heads != 0) {
    fail(Errc::invalid_value, op, text("cannot divide ", dim, " columns among ", heads, " heads"));
  }
  if (kv_heads && (*kv_heads < 1 || heads % *kv_heads != 0)) {
    fail(Errc::invalid_value, op,
         text("kv_heads: got ", *kv_heads, ", expected a divisor of the ", heads, " heads"));
  }
  return kv_heads.value_or(heads);
}

Tensor ops::attention(const Tensor& q, const Tensor& k, const Tensor& v,
                      const AttentionOptions& options) {
  if (const auto gpu = detail::gpu_to_follow("attention", {&q, &k, &v})) {
    return attention(q.to(*gpu), k.to(*gpu), v.to(*gpu), options);
  }
  if (q.ndim() != 2 || k.ndim() != 2 || v.ndim() != 2) {
    detail::check_same_sizes("attention", "v", v.sizes(), k.sizes());
    const SequenceScope scope(options.lengths);
    auto [queries, keys] =
        detail::attended_sequences("attention", q, k, options.key_lengths, false);
    const AttentionOptions of_rows{options.heads, queries, options.causal, keys, options.kv_heads};
    return detail::unfolded(
        attention(detail::folded(q), detail::folded(k), detail::folded(v), of_rows), q.sizes());
  }

  std::int64_t key_dim = q.cols();
  if (options.kv_heads) {
    const auto kv_heads =
        detail::checked_kv_heads("attention", q.cols(), options.heads, options.kv_heads);
    key_dim = q.cols() / options.heads * kv_heads;
  }
  check_same_shape("attention", "k", k.shape(), {k.rows(), key_dim});
  check_same_shape("attention", "v", v.shape(), k.shape());
  if (k.rows() == q.rows() && !options.key_lengths) {
    return attention(Tensor::cat_cols(std::array{q, k, v}), options);
  }
  return detail::attention_to(q, Tensor::cat_cols(std::array{k, v}), options);
}

Tensor detail::attention_to(const Tensor& q, const Tensor& kv,
                            const ops::AttentionOptions& options) {
  if (const auto gpu = gpu_to_follow("attention", {q.device(), kv.device()})) {
    return attention_to(q.to(*gpu), kv.to(*gpu), options);
  }

  // Cross-attention keys are not appended to the cache, so they must not depend on earlier tokens.
  KVCacheState* cache = KVCacheState::current();
  require(cache == nullptr || (options.key_lengths && !options.causal), Errc::invalid_value,
          "attention",
          "with a cache, attention is either causal self-attention without key_lengths, or "
          "cross-attention with key_lengths that is not causal");
  if (cache != nullptr) {
    const bool has_gaps = std::ssize(cache->present()) < cache->batch_size();
    require(!has_gaps || !is_recorded({&q, &kv}), Errc::graph, "attention",
            "a cache has no gradients: call the model without it");
    cache->has_cross_attention = true;
  }

  (void)checked_kv_heads("attention", q.cols(), options.heads, options.kv_heads);
  const SequenceScope scope(options.lengths);
  const Sequences sequences = Sequences::current("attention", q.rows());
  const IndexTensor offsets = offsets_with_keys(sequences, kv, options);
  const AttentionCall call{options.heads, options.causal, sequences.longest()};
  const auto [out, log_sums] = attend_to(q, q.cols(), kv, offsets, call);
  const auto backward = [offsets, call](const BackwardContext& c) {
    const auto like = [](const Tensor& x) { return Tensor::empty(x.rows(), x.cols(), x.device()); };
    const Tensor by_q = like(c.saved[0]), by_kv = like(c.saved[1]);
    launch(OpId::attention_grad,
           std::array{operand_of(c.saved[0]), offsets.operand(), operand_of(c.saved[2]),
                      operand_of(c.saved[3]), operand_of(c.gradient), operand_of(c.saved[1])},
           std::array{operand_of(by_q), operand_of(by_kv)}, call);
    return ops::Gradients{by_q, by_kv};
  };
  return record(out, "attention", {q, kv}, {q, kv, out, log_sums}, backward);
}

Tensor ops::attention(const Tensor& qkv, const AttentionOptions& options) {
  if (qkv.ndim() != 2) {
    const SequenceScope scope(options.lengths);
    AttentionOptions of_rows = options;
    of_rows.lengths = Sequences::of("attention", qkv);
    return detail::unfolded(attention(detail::folded(qkv), of_rows), qkv.sizes());
  }

  const std::int64_t heads = options.heads;
  const std::int64_t sharing =
      options.kv_heads
          ? heads / detail::checked_kv_heads("attention", heads, heads, options.kv_heads)
          : 1;
  if (qkv.cols() == 0 || qkv.cols() % (sharing + 2) != 0) {
    fail(Errc::shape_mismatch, "attention",
         text("cannot divide ", qkv.cols(), " columns among q, k and v"));
  }
  const std::int64_t dim = qkv.cols() / (sharing + 2) * sharing;
  (void)detail::checked_kv_heads("attention", dim, heads, options.kv_heads);
  require(!options.key_lengths, Errc::invalid_value, "attention",
          "key_lengths needs q, k and v as three tensors");
  const SequenceScope scope(options.lengths);
  const Sequences sequences = Sequences::current("attention", qkv.rows());
  const AttentionCall call{options.heads, options.causal, sequences.longest()};
  if (detail::KVCacheState* cache = detail::KVCacheState::current()) {
    require(options.causal, Errc::invalid_value, "attention",
            "a cache needs causal self-attention, or else new tokens would change the earlier "
            "ones. Run an encoder without the cache, and give cross-attention its key_lengths");
    require(!is_recorded({&qkv}), Errc::graph, "attention",
            "a cache has no gradients: call the model without it");
    const auto [kv, cached_offsets] = cache->append(qkv, qkv.cols() - dim, sequences);
    return attend_to(qkv, dim, kv, cached_offsets, call)[0];
  }

  const IndexTensor offsets = sequences.offsets(qkv.device());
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
