#include "train/unread_batches.hpp"

#include <utility>

#include "spiraltorch/runtime/buffer.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "train/batch.hpp"

namespace spiraltorch::train {

void UnreadBatches::add(const Tensor& words, Take take) {
  detail::DeferredChecks::if_passed(
      words, [this, words, take = std::move(take)]() mutable { append(words, std::move(take)); });
}

void UnreadBatches::append(const Tensor& words, Take take) {
  constexpr std::int64_t kMostWords = 1 << 24;
  constexpr std::size_t kMostEntries = 1 << 14;
  const bool is_full = words_ + words.size() > kMostWords || entries_.size() == kMostEntries;
  if (!entries_.empty() && (is_full || entries_.back().words.device() != words.device())) read();

  if (words.device().is_cpu()) {
    const auto host = words.host();
    take(std::as_bytes(std::span(host.get(), static_cast<std::size_t>(words.size()))));
    return;
  }
  entries_.push_back({words, std::move(take)});
  words_ += words.size();
}

void UnreadBatches::read() const {
  const std::lock_guard lock(mutex_);
  if (entries_.empty()) return;
  const auto bytes_of = [](const Entry& entry) {
    return static_cast<std::size_t>(entry.words.size()) * sizeof(float);
  };
  const auto room_of = [&](const Entry& entry) { return (bytes_of(entry) + 7) / 8 * 8; };

  // Join the results on their device, and download them together.
  std::size_t total = 0;
  for (const Entry& entry : entries_) total += room_of(entry);
  std::vector<std::byte> bytes(total);
  if (!bytes.empty()) {
    const auto joined = Buffer::allocate(entries_.front().words.device(), bytes.size());
    std::size_t offset = 0;
    for (const Entry& entry : entries_) {
      if (bytes_of(entry) > 0)
        copy_bytes(*entry.words.buffer(), 0, *joined, offset, bytes_of(entry));
      offset += room_of(entry);
    }
    download(*joined, 0, bytes.data(), bytes.size());
  }

  words_ = 0;
  std::span<const std::byte> rest = bytes;
  for (const Entry& entry : std::exchange(entries_, {})) {
    entry.take(rest.first(bytes_of(entry)));
    rest = rest.subspan(room_of(entry));
  }
}

MetricOperands::MetricOperands(const Tensor& given, const Batch& from)
    : prediction(given.detach()), batch(beside(given, {}, from)) {}

std::vector<KernelOperand> MetricOperands::list() const {
  std::vector out{detail::operand_of(prediction), detail::operand_of(batch.target)};
  if (batch.weight) out.push_back(detail::operand_of(*batch.weight));
  return out;
}

}  // namespace spiraltorch::train
