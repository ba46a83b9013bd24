#include "data/batches.hpp"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <iterator>
#include <span>
#include <utility>

#include "base/own_generator.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/axes.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/tensor/mark.hpp"
#include "spiraltorch/tensor/samples.hpp"

namespace spiraltorch {
namespace data {
namespace {

using detail::sample_count;

// Whether two tensors differ only in their first axis.
bool are_joinable(const Tensor& a, const Tensor& b) {
  if (a.ndim() <= 2 && b.ndim() <= 2) return a.cols() == b.cols();
  return a.ndim() == b.ndim() && a.sizes().part(1, a.ndim()) == b.sizes().part(1, b.ndim());
}

void check_joinable(const char* name, std::int64_t number, const Tensor& got, const Tensor& first) {
  if (are_joinable(got, first)) return;
  fail(Errc::shape_mismatch, "batch",
       text(name, " ", number, " of the batch: got ", to_text(got.sizes()), ", expected ",
            got.ndim() > 2 || first.ndim() > 2
                ? text(to_text(first.sizes().replaced(0, 1, {1})), ". Give all samples one size")
                : text(first.cols(), " columns. A sequence needs a row for each token, so give ",
                       "token ids as a column")));
}

// `side` gives a sample's tensor.
template <class Side>
Tensor joined(std::span<const Sample> samples, const char* name, Side side) {
  const Tensor& first = side(samples[0]);
  const std::int64_t cols = first.cols();
  std::int64_t rows = 0, count = 0;
  bool plain = true;
  detail::Mark mark = detail::mark_of(first);
  for (std::size_t i = 0; i < samples.size(); ++i) {
    const Tensor& part = side(samples[i]);
    check_joinable(name, static_cast<std::int64_t>(i), part, first);
    rows += part.rows();
    count += sample_count(part);
    plain = plain && is_plain(part);
    if (mark.content != detail::Content::unknown) {
      mark = mark.joined(detail::mark_of(part));
    }
  }
  if (!plain) {
    std::vector<Tensor> parts;
    for (const Sample& sample : samples) parts.push_back(side(sample));
    return first.ndim() > 2 ? ops::cat(parts, 0) : Tensor::cat_rows(parts);
  }
  check_shape("batch", rows, cols);
  Tensor out = Tensor::empty(rows, cols);
  auto* to = static_cast<float*>(host_view(*out.buffer()));
  for (const Sample& sample : samples) {
    check_interrupt();
    const Tensor& part = side(sample);
    std::memcpy(to, host_view(*part.buffer()),
                static_cast<std::size_t>(part.size()) * sizeof(float));
    to += part.size();
  }
  if (first.ndim() > 2)
    out = detail::relabelled(std::move(out), first.sizes().replaced(0, 1, {count}));
  return detail::marked(detail::flat_like(std::move(out), first), mark);
}

std::optional<Tensor> joined_weights(std::span<const Sample> samples) {
  const auto has = [](const Sample& sample) { return sample.weight.has_value(); };
  if (std::none_of(samples.begin(), samples.end(), has)) return {};
  const auto without = std::find_if_not(samples.begin(), samples.end(), has);
  if (without != samples.end()) {
    fail(Errc::shape_mismatch, "batch",
         text("weight ", without - samples.begin(),
              " of the batch is missing, although other samples have one"));
  }
  return joined(samples, "weight",
                [](const Sample& sample) -> const Tensor& { return *sample.weight; });
}

// Refuses targets that would pass for those of the batch's tokens, although some belong to another
// sample. Targets of one size are no such case: they belong to whole samples.
void check_token_targets(std::span<const Sample> samples) {
  std::int64_t surplus = 0;
  bool have_one_size = true;
  for (const Sample& sample : samples) {
    // A batch's samples were checked, and stacked ones have no tokens.
    if (sample.lengths || sample.input.ndim() > 2 || sample.target.ndim() > 2) return;
    surplus += sample.target.rows() - sample.input.rows();
    have_one_size = have_one_size && sample.target.rows() == samples[0].target.rows();
  }
  if (have_one_size || surplus != 0) return;
  const auto odd = std::ranges::find_if(
      samples, [](const Sample& sample) { return sample.target.rows() != sample.input.rows(); });
  if (odd == samples.end()) return;
  fail(Errc::shape_mismatch, "batch",
       text("target ", odd - samples.begin(), " of the batch: got ", odd->target.rows(),
            " rows for ", odd->input.rows(),
            " tokens. Give each token a target, or give all targets one size"));
}

// Returns nothing if a sample has no rows.
std::optional<Sequences> joined_lengths(std::span<const Sample> samples) {
  std::vector<std::int64_t> all;
  all.reserve(samples.size());
  for (const Sample& sample : samples) {
    if (sample.input.rows() == 0) return {};
    if (sample.lengths) {
      std::ranges::copy(sample.lengths->lengths(), std::back_inserter(all));
    } else {
      all.push_back(sample.input.ndim() > 2 ? sample_count(sample.input) : sample.input.rows());
    }
  }
  return all;
}

void copy_if_shared(Tensor& x) {
  if (x.size() == 0) return;
  const auto& storage = x.impl()->storage;
  if (x.impl().use_count() > 1 || storage.use_count() > 1 || storage->writers > 0) x = x.clone();
}

std::vector<const SampleMap*> in_order(const MapList* last) {
  std::vector<const SampleMap*> out;
  for (; last != nullptr; last = last->before.get()) out.push_back(&last->f);
  std::ranges::reverse(out);
  return out;
}

Sample mapped(const char* op, const std::vector<const SampleMap*>& maps, Sample sample,
              bool is_batch) {
  for (const SampleMap* f : maps) {
    std::optional<Tensor> weight = sample.weight;
    const std::optional<Sequences> lengths = sample.lengths;
    sample = (*f)(std::move(sample));
    if (is_batch) {
      sample.input = detail::as_samples(std::move(sample.input));
      sample.target = detail::as_samples(std::move(sample.target));
    } else {
      sample = stacked(std::move(sample));
    }
    if (!sample.lengths) sample.lengths = lengths;
    if (sample.lengths && sample.lengths->offsets().back() != sample_count(sample.input)) {
      sample.lengths.reset();
    }
    if (!sample.weight) sample.weight = std::exchange(weight, std::nullopt);
    sample = unshared(std::move(sample));
  }
  check_weights(op, sample, "");
  return sample;
}

std::uint64_t seed_at(PhiloxState place) {
  const PhiloxBlock words = philox_block(place.seed, place.block);
  return words[0] | (std::uint64_t{words[1]} << 32U);
}

// Copies shared samples, because a shuffle buffer holds them while the stream produces more.
class UnsharedStream final : public SampleStream {
 public:
  explicit UnsharedStream(std::unique_ptr<SampleStream> stream) : stream_(std::move(stream)) {}
  [[nodiscard]] std::optional<Sample> next() override {
    std::optional<Sample> sample = stream_->next();
    if (!sample) return {};
    return unshared(*std::move(sample));
  }
  bool skip() override { return stream_->skip(); }

 private:
  std::unique_ptr<SampleStream> stream_;
};

}  // namespace

Sample unshared(Sample sample) {
  copy_if_shared(sample.input);
  copy_if_shared(sample.target);
  if (sample.weight) copy_if_shared(*sample.weight);
  return sample;
}

Sample stacked(Sample sample) {
  const bool is_stacked = sample.input.ndim() > 2;
  for (Tensor* x : {&sample.input, &sample.target}) {
    const bool lacks_first =
        x->ndim() < 2 || ((x->ndim() > 2 || is_stacked) && sample_count(*x) != 1);
    if (!lacks_first) continue;
    const Sizes sizes = x->ndim() < 2 ? Sizes(x->shape()) : x->sizes().replaced(0, 0, {1});
    *x = detail::relabelled(std::move(*x), sizes);
  }
  return sample;
}

void check_weights(const char* op, const Sample& sample, std::string_view which) {
  if (!sample.weight) return;
  const Shape wanted{sample_count(sample.target), 1};
  if (sample.weight->shape() != wanted) {
    fail(Errc::shape_mismatch, op,
         text("weights", which, ": got ", to_text(sample.weight->shape()), ", expected ",
              to_text(wanted), ", one a target"));
  }
  const std::vector<float> weights = sample.weight->data();
  const auto bad = std::find_if_not(weights.begin(), weights.end(),
                                    [](float w) { return w >= 0.0F && std::isfinite(w); });
  if (bad == weights.end()) return;
  fail(Errc::invalid_value, op,
       text("weights", which, ": got ", *bad, " in row ", bad - weights.begin(),
            ", expected finite numbers >= 0"));
}

bool is_plain(const Tensor& x) { return !x.requires_grad() && host_view(*x.buffer()) != nullptr; }

void SampleJoin::add(Sample sample) {
  check_interrupt();
  samples_.push_back(stacked(std::move(sample)));
  if (!is_joining_ || std::ssize(samples_) < kPart) return;
  is_joining_ = std::all_of(samples_.begin(), samples_.end(),
                            [this](const Sample& one) { return fits(one); });
  if (!is_joining_) return;  // `take` joins them, or reports the error
  parts_.push_back(concatenate(samples_));
  samples_.clear();
}

bool SampleJoin::fits(const Sample& sample) const {
  const Sample& first = parts_.empty() ? samples_.front() : parts_.front();
  return is_plain(sample.input) && is_plain(sample.target) &&
         sample.weight.has_value() == first.weight.has_value() &&
         are_joinable(sample.input, first.input) && are_joinable(sample.target, first.target);
}

void SampleJoin::check_columns(Tensor Sample::* side, const char* name) const {
  std::int64_t number = std::ssize(parts_) * kPart;
  for (const Sample& sample : samples_) {
    check_joinable(name, number++, sample.*side, parts_.front().*side);
  }
}

Batch SampleJoin::take() {
  if (parts_.empty()) return concatenate(samples_);
  check_columns(&Sample::input, "input");
  check_columns(&Sample::target, "target");
  std::move(samples_.begin(), samples_.end(), std::back_inserter(parts_));
  return concatenate(parts_);
}

std::uint64_t seed_of_pass(const DataLoader::Plan& plan) {
  return plan.has_maps() ? seed_at(reserve_random_words(2)) : 0;
}

BatchMaker::BatchMaker(std::shared_ptr<const DataLoader::Plan> plan, std::uint32_t epoch,
                       std::uint64_t seed)
    : plan_(std::move(plan)),
      epoch_(epoch),
      seed_(seed),
      maps_(in_order(plan_->maps.get())),
      batch_maps_(in_order(plan_->batch_maps.get())) {}

void BatchMaker::start() {
  started_ = true;
  source_ = current_version(plan_->source);
  const SampleSource& source = *source_;
  if (!source.sized() || streams(plan_->order)) {
    if (auto stream = source.stream()) {
      stream = std::make_unique<UnsharedStream>(std::move(stream));
      if (!source.sized()) stream = plan_->row_order->watch(plan_->order, std::move(stream));
      // A part of a file leaves out added rows, and raises here if rows were lost.
      if (source.sized() && is_part(plan_->order)) {
        const Order first_rows{.kind = Order::Kind::take, .n = plan_->ordered_rows(source.size())};
        stream = streamed(std::make_shared<const Order>(first_rows), std::move(stream), epoch_);
      }
      stream_ = streamed(plan_->order, std::move(stream), epoch_);
      return;
    }
  }
  positions_ = positions(plan_->order, plan_->ordered_rows(source.size()), epoch_);
  const auto* blocks = dynamic_cast<const BlockSource*>(&source);
  if (blocks != nullptr && blocks->block_rows() > 0 &&
      (positions_.table || blocks->is_column_major())) {
    // Samples that are mapped would be read one by one, so theirs is at least one batch.
    const std::int64_t fewest = maps_.empty() ? 0 : 1;
    block_rows_ = std::max(fewest, blocks->block_rows() / plan_->batch) * plan_->batch;
  }
}

std::optional<Sample> BatchMaker::next_sample() {
  if (!started_) start();
  if (stopped_) return {};
  std::optional<Sample> sample;
  if (stream_) {
    sample = stream_->next();
  } else if (drawn_ < positions_.count) {
    sample = block_rows_ > 0 ? draw_from_block(1) : unshared(source_->at(positions_.at(drawn_++)));
  }
  if (sample && !maps_.empty()) sample = mapped("map", maps_, stacked(std::move(*sample)), false);
  return sample;
}

bool BatchMaker::pass_over(std::int64_t batches) {
  for (; batches > 0; --batches) {
    if (!stream_ && drawn_ == positions_.count) return false;
    if (!stream_) drawn_ += std::min(plan_->batch, positions_.count - drawn_);
    for (std::int64_t i = 0; stream_ && i < plan_->batch; ++i) {
      if (stopped_ || !stream_->skip()) return false;
    }
  }
  return true;
}

std::optional<Batch> BatchMaker::next() {
  if (!plan_->has_maps()) return next_unmapped();
  const std::int64_t place = plan_->first_batch + plan_->batch_stride * made_++;
  const OwnGenerator of_maps(seed_at({seed_, static_cast<std::uint64_t>(place)}));
  std::optional<Batch> batch = next_unmapped();
  if (!batch || batch_maps_.empty()) return batch;
  return mapped("map_batches", batch_maps_, unshared(*std::move(batch)), true);
}

std::optional<Batch> BatchMaker::next_unmapped() {
  const std::int64_t of_others = started_ ? plan_->batch_stride - 1 : plan_->first_batch;
  if (!started_) start();
  if (!pass_over(of_others)) return {};
  const std::int64_t least = plan_->drop_last ? plan_->batch : 1;
  if (!stream_ && positions_.count - drawn_ < least) return {};
  if (!stream_ && maps_.empty()) return gathered();
  SampleJoin samples;
  while (samples.size() < plan_->batch) {
    std::optional<Sample> sample = next_sample();
    if (!sample) break;
    samples.add(std::move(*sample));
  }
  if (stopped_ || samples.size() < least) return {};
  return samples.take();
}

// Without a tensor for each sample.
std::optional<Batch> BatchMaker::gathered() {
  if (stopped_) return {};
  const std::int64_t count = std::min(plan_->batch, positions_.count - drawn_);
  if (block_rows_ > 0) return draw_from_block(count);
  Batch out = gather_next(count);
  drawn_ += count;
  return out;
}

// The next batches, until they have `count` samples, without those of other ranks.
Batch BatchMaker::gather_next(std::int64_t count) const {
  std::vector<std::int64_t> numbers;
  numbers.reserve(static_cast<std::size_t>(std::min(count, positions_.count - drawn_)));
  for (std::int64_t i = drawn_; i < positions_.count && std::ssize(numbers) < count;) {
    const std::int64_t rows = std::min(plan_->batch, positions_.count - i);
    for (std::int64_t j = 0; j < rows; ++j) numbers.push_back(positions_.at(i + j));
    i += rows * plan_->batch_stride;
  }
  return source_->gather(numbers);
}

Batch BatchMaker::draw_from_block(std::int64_t count) {
  if (!block_ || drawn_of_block_ == sample_count(block_->input)) {
    // The first block is one batch, so that a look at the data stays cheap.
    const std::int64_t rows = block_ ? block_rows_ : plan_->batch;
    block_.reset();
    block_ = gather_next(rows);
    drawn_of_block_ = 0;
  }
  const std::int64_t first = std::exchange(drawn_of_block_, drawn_of_block_ + count);
  drawn_ += count;
  const auto rows_of = [&](const Tensor& x) {
    const auto values = x.host();
    const std::int64_t width = detail::sample_rows(x).cols();
    const std::span part(values.get() + first * width, static_cast<std::size_t>(count * width));
    return detail::with_sample_axes(detail::flat_like(Tensor(count, width, part, kOnHost), x),
                                    x.sizes());
  };
  return {rows_of(block_->input), rows_of(block_->target)};
}

}  // namespace data

Batch concatenate(List<Sample> samples) {
  require(!samples.empty(), Errc::empty_input, "batch", "samples must not be empty");
  data::check_token_targets(samples);
  return {data::joined(samples, "input",
                       [](const Sample& sample) -> const Tensor& { return sample.input; }),
          data::joined(samples, "target",
                       [](const Sample& sample) -> const Tensor& { return sample.target; }),
          data::joined_weights(samples), data::joined_lengths(samples)};
}

}  // namespace spiraltorch
