#include "train/ranks/buckets.hpp"

#include <cmath>
#include <utility>

#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/ops/rank.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "tensor/early_gradients.hpp"
#include "train/batch.hpp"

namespace spiraltorch::train {
namespace {

constexpr std::int64_t kLargestBucket = std::int64_t{1} << 32;  // bytes: indices have 32 bits

std::size_t bytes_in(const Tensor& x) { return static_cast<std::size_t>(x.size()) * sizeof(float); }

Tensor piece_of(const Tensor& flat, std::size_t offset, const Tensor& like) {
  const Tensor out = Tensor::empty(like.rows(), like.cols(), flat.device());
  copy_bytes(*flat.buffer(), offset, *out.buffer(), 0, bytes_in(out));
  return brought_to(out, like.device());
}

}  // namespace

Buckets::Buckets(distributed::Group& group, Distribution& kept,
                 const nn::NamedParameters& parameters)
    : group_(group), kept_(kept) {
  const std::int64_t room = std::min(kept.options.bucket_bytes, kLargestBucket) / 4;
  for (const auto& [name, parameter] : parameters) {
    if (!parameter.requires_grad() ||
        !by_leaf_.emplace(parameter.identity(), entries_.size()).second)
      continue;
    if (buckets_.empty() || buckets_.back().size + parameter.size() > room) {
      buckets_.push_back({.first = entries_.size()});
    }
    Bucket& last = buckets_.back();
    entries_.push_back(
        {name, parameter, buckets_.size() - 1, static_cast<std::size_t>(4 * last.size)});
    last.end = entries_.size();
    last.size += parameter.size();
    if (kept.options.compression && !std::in_range<std::int32_t>(last.size)) {
      fail(Errc::unsupported, "distribute",
           text("parameter '", name, "': got ", last.size,
                " entries, expected fewer than 2^31 to compress"));
    }
  }
}

std::span<Buckets::Entry> Buckets::entries_of(const Bucket& bucket) {
  return std::span(entries_).subspan(bucket.first, bucket.end - bucket.first);
}

void Buckets::sum(const Tensor& output, const Tensor& gradient, double share, bool compresses) {
  const NoGrad guard;
  share_ = share;
  compresses_ = compresses;
  sent_ = 0;
  for (Bucket& bucket : buckets_) bucket.missing = bucket.end - bucket.first;
  std::exception_ptr refusal;  // rethrown after the other ranks have received their buckets
  try {
    if (output.requires_grad()) {
      detail::backward_by_leaf(output, gradient.scale(share),
                               std::bind_front(&Buckets::take, this));
    }
  } catch (const InvalidArgument&) {
    refusal = std::current_exception();
  }
  for (; sent_ < buckets_.size(); ++sent_) {
    const auto transfer = transfer_of(buckets_[sent_]);
    if (on_the_way_.valid()) on_the_way_.get();
    transfer();
  }
  Packets all = group_.gather_results([&](Packet& own) {
    if (refusal) std::rethrow_exception(refusal);
    for (const Entry& entry : entries_) {
      own.put(entry.is_present);
      if (entry.parameter.tape() != nullptr || !entry.parameter.grad()) continue;
      fail(Errc::unsupported, "train_epoch",
           text("parameter '", entry.name,
                "': got a gradient of an inner backward pass after its "
                "bucket had left, expected bucket_bytes that hold the whole module"));
    }
  });
  for (Packet& from : all) {
    for (Entry& entry : entries_) entry.is_present |= from.take<bool>();
  }
  group_.same([&] {
    for (Bucket& bucket : buckets_) deliver(bucket);
  });
}

// The last bucket has nothing to overlap with, so it needs no thread.
bool Buckets::take(const Tensor& leaf, const Tensor& gradient) {
  const auto found = by_leaf_.find(leaf.identity());
  if (found == by_leaf_.end()) return false;
  entries_[found->second].gradient = gradient;
  --buckets_[entries_[found->second].bucket].missing;
  for (; sent_ + 1 < buckets_.size() && buckets_[sent_].missing == 0; ++sent_) {
    auto transfer = transfer_of(buckets_[sent_]);
    on_the_way_ = std::async(std::launch::async, [before = std::move(on_the_way_),
                                                  transfer = std::move(transfer)]() mutable {
      if (before.valid()) before.get();
      transfer();
    });
    ++kept_.traffic.overlapped_buckets;
  }
  return true;
}

// A loss may have left gradients in parameters before the backward pass.
Tensor Buckets::pack(const Bucket& bucket) {
  const DeviceId device = entries_[bucket.first].parameter.device();
  Tensor flat = Tensor::empty(bucket.size, 1, device);
  for (Entry& entry : entries_of(bucket)) {
    Tensor sum;
    const auto add = [&](const Tensor& part) {
      sum = sum.defined() ? sum + brought_to(part, device) : brought_to(part, device);
    };
    if (entry.gradient.defined()) add(std::exchange(entry.gradient, {}));
    if (const auto earlier = entry.parameter.grad()) add(earlier->scale(share_));
    if (const auto due = kept_.residuals.find(entry.name); due != kept_.residuals.end()) {
      if (due->second.shape() == entry.parameter.shape()) add(due->second);
    }
    entry.parameter.zero_grad();
    entry.is_present = sum.defined();
    if (!entry.is_present) sum = Tensor(entry.parameter.size(), 1, {.device = device});
    copy_bytes(*sum.buffer(), 0, *flat.buffer(), entry.offset, bytes_in(sum));
  }
  return flat;
}

std::function<void()> Buckets::transfer_of(Bucket& bucket) {
  const Tensor flat = pack(bucket);
  const DeviceId memory = group_.memory();
  const std::int64_t ranks = group_.ranks(), whole = 8 * bucket.size * (ranks - 1) / ranks;
  ++kept_.traffic.buckets;
  if (!compresses_) {
    kept_.traffic.bytes_sent += whole;
    bucket.values = brought_to(flat, memory);
    return [this, &bucket] {
      group_.reduce(bucket.values.buffer(), static_cast<std::size_t>(bucket.size),
                    distributed::Fold::sum);
    };
  }
  const auto k = static_cast<std::int64_t>(
      std::ceil(kept_.options.compression->density * static_cast<double>(bucket.size)));
  kept_.traffic.bytes_sent += 8 * k * (ranks - 1);
  kept_.traffic.bytes_saved += whole - 8 * k * (ranks - 1);
  // NaN is selected first, so that every rank rejects the step.
  const IndexTensor above =
      topk(flat.abs().reshape(1, -1), k, {.sorted = false, .nan = NanPolicy::largest}).indices;
  const Tensor chosen = ops::index_select(flat, above);
  bucket.rest = ops::index_add(flat, above, -chosen);
  bucket.values = Tensor::empty(k * ranks, 1, memory);
  bucket.places = IndexTensor::empty(k * ranks, 1, ElementType::i32, memory);
  return [this, &bucket, k, places = above.to(memory), values = brought_to(chosen, memory)] {
    group_.gather(places.buffer(), bucket.places.buffer(), static_cast<std::size_t>(k));
    group_.gather(values.buffer(), bucket.values.buffer(), static_cast<std::size_t>(k));
  };
}

// A tape checks the sum, as it checks the gradient of a single process.
void Buckets::deliver(Bucket& bucket) {
  const DeviceId device = entries_[bucket.first].parameter.device();
  Tensor sum = brought_to(std::exchange(bucket.values, {}), device);
  if (compresses_)
    sum = ops::index_add(Tensor(bucket.size, 1, {.device = device}), bucket.places.to(device), sum);
  for (Entry& entry : entries_of(bucket)) {
    if (!entry.is_present) continue;
    const Tensor gradient = piece_of(sum, entry.offset, entry.parameter);
    entry.parameter.tape() != nullptr ? entry.parameter.backward(gradient)
                                      : entry.parameter.set_grad(gradient);
  }
}

void Buckets::commit() {
  kept_.residuals.clear();
  if (!compresses_) return;
  for (Bucket& bucket : buckets_) {
    const Tensor rest = std::exchange(bucket.rest, {});
    for (const Entry& entry : entries_of(bucket)) {
      if (entry.is_present)
        kept_.residuals[entry.name] = piece_of(rest, entry.offset, entry.parameter);
    }
  }
}

}  // namespace spiraltorch::train
