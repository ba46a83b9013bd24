#include "spiraltorch/nn/sequence.hpp"

#include <algorithm>
#include <cmath>

#include "nn/init.hpp"
#include "ops/attention_parts.hpp"
#include "ops/cached_uploads.hpp"
#include "ops/kv_cache_state.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/tensor/samples.hpp"
#include "tensor/host_copy.hpp"
#include "zspace/seed_padding.hpp"

namespace spiraltorch::nn {
namespace {

using detail::constant_indices;

// Returns `count` rows of zeros with row i of x added to row rows[i].
Tensor sum_into(std::int64_t count, const std::vector<std::int64_t>& rows, const Tensor& x) {
  const Tensor zeros(count, x.cols(), {.requires_grad = false, .device = x.device()});
  return ops::index_add(zeros, constant_indices(rows, x.device()), x);
}

Shape position_shape(std::string_view op, std::int64_t max_len, std::int64_t dim) {
  check_size(op, "max_len", max_len);
  check_size(op, "dim", dim);
  return {max_len, dim};
}

Tensor add_positions(std::string_view op, const Tensor& x, const Tensor& table) {
  check_tokens(op, x, table.cols());
  const SequenceScope scope(Sequences::of(op, x));
  const std::vector<std::int64_t> positions = detail::token_positions(op, x.rows());
  const bool is_cached = detail::KVCacheState::current() != nullptr;
  if (const std::int64_t longest = std::ranges::max(positions) + 1; longest > table.rows()) {
    fail(Errc::out_of_range, op,
         text("a sequence has ", longest, " tokens", is_cached ? " with the cache's" : "",
              ", but max_len is ", table.rows()));
  }
  Tensor added = ops::index_select(table, constant_indices(positions, table.device()));
  return x + detail::like(std::move(added), x);
}

thread_local std::uint64_t poolings = 0;  // forward passes of pooling layers

// A vector is one token, and gives a vector.
Tensor pooled_like(Tensor rows, const Tensor& input) {
  return input.ndim() < 2 ? detail::like(std::move(rows), input) : rows;
}

void refuse_cache(std::string_view op) {
  require(detail::KVCacheState::current() == nullptr, Errc::invalid_value, op,
          "it needs the earlier tokens, which a cache does not hold: use LastTokenPooling");
}

// Allows a cache without an attention layer if it is bound directly to this positional layer. Such
// a cache only counts tokens.
void allow_own_cache(const Module& layer) {
  detail::KVCacheState* cache = detail::KVCacheState::current();
  if (cache != nullptr && cache->tokens.module == &layer) {
    cache->needs_attention = false;
  }
}

// Returns the rows that are not all padding. A GPU sends the host one number for each token.
std::vector<std::int64_t> unpadded_rows(const Tensor& tokens, float padding) {
  const Tensor given = detail::HostCopy::or_same(tokens);
  if (!given.device().is_cpu() && given.cols() > 1) {
    const Tensor pad = Tensor::full(1, 1, padding, {.device = given.device()});
    return ops::any_along(ops::not_equal(given, pad), Axis::cols).positions().data();
  }
  const auto values = given.host();
  std::vector<std::int64_t> rows;
  for (std::int64_t i = 0; i < tokens.rows(); ++i) {
    const float* token = values.get() + i * tokens.cols();
    if (std::count(token, token + tokens.cols(), padding) != tokens.cols()) rows.push_back(i);
  }
  return rows;
}

// Warns if a nested `Packed` treats each outer token as a sequence. This is not an error, because a
// model of words and their characters nests sequences on purpose.
void warn_if_sequences_are_cut(std::int64_t rows) {
  const Sequences* outer = detail::surrounding_sequences();
  if (outer != nullptr && outer->longest() > 1 && outer->offsets().back() == rows) {
    warn_model(
        "[Packed] it takes each token of the surrounding Packed or `lengths` as a sequence of its "
        "own, so no token sees another. To keep the sequences, use its `module` in its place");
  }
}

// Throws if a `Packed` would cut the samples of a batch into single tokens, or join parts of them.
void check_samples(const PackedOptions& options, const Tensor& input) {
  const Sequences* samples = detail::BatchScope::samples();
  if (samples == nullptr || samples->longest() == 1 || samples->offsets().back() != input.rows()) {
    return;
  }
  const auto is_cut = [&](std::int64_t start) {
    return options.seq_len ? start % *options.seq_len != 0 : input.cols() == options.token_dim;
  };
  require(std::ranges::none_of(samples->offsets(), is_cut), Errc::invalid_value, "Packed",
          "its sequences are not those of the batch, whose samples have a row for each token. "
          "Leave out Packed: such a batch passes its lengths to the layers");
}

}  // namespace

Tensor SequenceModule::operator()(const Tensor& input, const Sequences& lengths) {
  check_not_moved_from();
  const SequenceScope scope(lengths);
  return forward(input);
}

Tensor positions(const Tensor& tokens) {
  const bool may_be_ids = tokens.ndim() <= 2 && tokens.cols() > 1 &&
                          detail::surrounding_sequences() == nullptr &&
                          !detail::runs_matrix_program();
  require(!may_be_ids, Errc::invalid_value, "positions",
          "tokens: got a matrix without `lengths`, whose rows may be tokens or sequences of ids. "
          "Give it the shape (B, T, D), as ids[..., None] does, or pass the lengths");
  return detail::by_tokens("positions", tokens, [](const Tensor& x) {
    const std::vector<std::int64_t> all = detail::token_positions("positions", x.rows());
    const std::vector<double> numbers(all.begin(), all.end());
    const Tensor column = detail::constant_tensor({x.rows(), 1}, numbers, x.device());
    return x.device().is_cpu() ? column : column.clone();
  });
}

// The default deviation equals that of an `Embedding`, whose token vectors would dominate smaller
// position vectors.
LearnedPositions::LearnedPositions(std::int64_t max_len, std::int64_t dim, std::string name,
                                   double deviation)
    : name_(std::move(name)),
      deviation_(deviation),
      weight_(normal_weight("LearnedPositions", position_shape("LearnedPositions", max_len, dim),
                            deviation)) {
  register_parameter(name_ + "::weight", weight_);
}

Tensor LearnedPositions::forward(const Tensor& input) {
  allow_own_cache(*this);
  return add_positions("LearnedPositions", input, weight_);
}

std::string LearnedPositions::repr() const {
  return text("LearnedPositions(", weight_.rows(), ", ", weight_.cols(), ", name='", name_, "'",
              shown_deviation(deviation_), ")");
}

SinusoidalPositions::SinusoidalPositions(std::int64_t max_len, std::int64_t dim) {
  const Shape shape = position_shape("SinusoidalPositions", max_len, dim);
  const auto entry = [dim](std::int64_t t, std::int64_t j) {
    const double power = static_cast<double>(j - j % 2) / static_cast<double>(dim);
    const double angle = static_cast<double>(t) / std::pow(10000.0, power);
    return j % 2 == 0 ? std::sin(angle) : std::cos(angle);
  };
  register_buffer("table", initial_buffer(shape, entry));
}

Tensor SinusoidalPositions::forward(const Tensor& input) {
  allow_own_cache(*this);
  const Tensor table = named_buffers().at(0).second;
  return add_positions("SinusoidalPositions", input, table.to(input.device()));
}

std::string SinusoidalPositions::repr() const {
  return text("SinusoidalPositions", to_text(named_buffers().at(0).second.shape()));
}

RotaryPositions::RotaryPositions(std::int64_t head_dim, double base)
    : head_dim_(head_dim), base_(base) {
  detail::check_rotation("RotaryPositions", {head_dim, base});
}

Tensor RotaryPositions::forward(const Tensor& input) {
  allow_own_cache(*this);
  if (input.cols() == 0 || input.cols() % head_dim_ != 0) {
    fail(Errc::shape_mismatch, "RotaryPositions",
         text("cannot divide ", input.cols(), " columns into heads of ", head_dim_));
  }
  return detail::by_tokens("RotaryPositions", input, [this](const Tensor& x) {
    return detail::rotated("RotaryPositions", x, x.cols(), {head_dim_, base_});
  });
}

std::string RotaryPositions::repr() const {
  return text("RotaryPositions(", head_dim_, ", base=", base_, ")");
}

Tensor MeanPooling::forward(const Tensor& input) {
  refuse_cache("MeanPooling");
  ++poolings;
  const Sequences sequences = Sequences::of("MeanPooling", input);
  if (input.ndim() == 3) return ops::mean(input, 1);
  const auto& offsets = sequences.offsets();
  std::vector<std::int64_t> owners;
  std::vector<double> lengths;
  for (std::size_t s = 1; s < offsets.size(); ++s) {
    owners.resize(static_cast<std::size_t>(offsets[s]), std::ssize(lengths));
    lengths.push_back(static_cast<double>(offsets[s] - offsets[s - 1]));
  }
  const Tensor counts = detail::constant_tensor({sequences.count(), 1}, lengths, input.device());
  return pooled_like(sum_into(sequences.count(), owners, detail::folded(input)) / counts, input);
}

Tensor FirstTokenPooling::forward(const Tensor& input) {
  refuse_cache("FirstTokenPooling");
  ++poolings;
  auto starts = Sequences::of("FirstTokenPooling", input).offsets();
  starts.pop_back();
  return pooled_like(
      ops::index_select(detail::folded(input), constant_indices(starts, input.device())), input);
}

Tensor LastTokenPooling::forward(const Tensor& input) {
  ++poolings;
  auto ends = Sequences::of("LastTokenPooling", input).offsets();
  ends.erase(ends.begin());
  for (std::int64_t& end : ends) {
    --end;
  }
  return pooled_like(
      ops::index_select(detail::folded(input), constant_indices(ends, input.device())), input);
}

Packed::Packed(const ModulePtr& module, PackedOptions options) : options_(options) {
  check_size("Packed", "token_dim", options.token_dim);
  check_size("Packed", "seq_len", options.seq_len.value_or(1));
  require(!options.seq_len || options.token_dim == 1, Errc::invalid_value, "Packed",
          "give token_dim if rows are sequences or seq_len if rows are tokens, but not both");
  require(std::isfinite(options.padding.value_or(0.0)), Errc::non_finite, "Packed",
          "padding must be a finite number");
  register_module("module", module);
}

Tensor Packed::forward(const Tensor& input) {
  if (input.ndim() != 2) {
    const bool has_sequences = input.ndim() == 3 && options_.seq_len == input.sizes()[1];
    if (options_.seq_len && !has_sequences) detail::check_matrices("Packed", input);
    if (input.ndim() == 3 && !options_.seq_len && input.cols() != options_.token_dim) {
      fail(Errc::shape_mismatch, "Packed",
           text("input: got ", to_text(input.sizes()), ", expected tokens of ", options_.token_dim,
                " columns. Pass token_dim=", input.cols(), ", or x.flatten(1) for other tokens"));
    }
    return forward(detail::folded(has_sequences ? input : detail::sample_rows(input)));
  }
  if (input.cols() % options_.token_dim != 0) {
    fail(Errc::shape_mismatch, "Packed",
         text("cannot divide ", input.cols(), " columns into tokens of ", options_.token_dim));
  }
  const std::int64_t length = options_.seq_len.value_or(input.cols() / options_.token_dim);
  check_samples(options_, input);
  if (!options_.seq_len && length == 1) {
    warn_if_sequences_are_cut(input.rows());
  }

  const Tensor tokens = options_.seq_len ? input : input.reshape(-1, options_.token_dim);
  const SequenceScope scope(Sequences::uniform(tokens.rows(), length));
  if (!options_.padding) return detail::as_samples(module()->forward(tokens));
  const detail::HostCopy on_host(tokens, detail::HostCopy::or_same(input));
  return without_padding(tokens, length, static_cast<float>(*options_.padding));
}

Tensor Packed::without_padding(const Tensor& tokens, std::int64_t length, float padding) {
  const std::vector<std::int64_t> rows =
      zspace::unpadded_tokens(tokens, [&] { return unpadded_rows(tokens, padding); });
  std::vector<std::int64_t> lengths(static_cast<std::size_t>(tokens.rows() / length));
  for (const std::int64_t row : rows) ++lengths[static_cast<std::size_t>(row / length)];

  // In a cached step, a sequence that has ended gets no token.
  detail::KVCacheState* cache = detail::KVCacheState::current();
  const auto empty = std::ranges::find(lengths, 0);
  if (empty != lengths.end() && (cache == nullptr || rows.empty())) {
    fail(Errc::invalid_value, "Packed",
         cache == nullptr
             ? text("sequence ", empty - lengths.begin(), " has only padding; leave it out")
             : "every sequence has only padding: stop once all have ended");
  }
  const std::int64_t count = std::ssize(lengths);
  std::vector<std::int64_t> present;
  if (empty != lengths.end()) {
    cache->set_batch("Packed", lengths);
    present.assign(cache->present().begin(), cache->present().end());
    std::erase(lengths, 0);
  }

  const SequenceScope scope(lengths);
  const std::uint64_t before = poolings;
  Tensor out = detail::as_samples(
      module()->forward(ops::index_select(tokens, constant_indices(rows, tokens.device()))));
  const auto spread = [&out](std::int64_t all, const std::vector<std::int64_t>& places) {
    Tensor spaced = sum_into(all, places, detail::sample_rows(out));
    return detail::marked(detail::with_sample_axes(std::move(spaced), out.sizes()),
                          detail::mark_of(out));
  };

  // With one token per sequence, the number of rows does not show whether pooling took place.
  const bool has_pooled = rows.size() == lengths.size() && poolings != before;
  if (detail::sample_count(out) == std::ssize(rows) && !has_pooled) {
    return spread(tokens.rows(), rows);
  }
  return detail::sample_count(out) == std::ssize(present) && !present.empty()
             ? spread(count, present)
             : out;
}

std::string Packed::repr() const {
  return text("Packed(", module()->repr(),
              options_.token_dim == 1 ? "" : text(", token_dim=", options_.token_dim),
              options_.seq_len ? text(", seq_len=", *options_.seq_len) : "",
              options_.padding ? text(", padding=", *options_.padding) : "", ")");
}

}  // namespace spiraltorch::nn
