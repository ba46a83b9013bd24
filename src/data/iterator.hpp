#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>

#include "base/non_copyable.hpp"
#include "base/per_process.hpp"
#include "data/batches.hpp"

namespace spiraltorch {
namespace data {

/// One thread that makes batches ahead of the consumer into a queue of `depth`.
class Prefetcher : NonCopyable {
 public:
  Prefetcher(std::unique_ptr<BatchMaker> maker, std::int64_t depth);
  ~Prefetcher();
  [[nodiscard]] std::optional<Batch> next();
  void close() noexcept;

 private:
  struct Queue;
  std::shared_ptr<Queue> queue_;
  std::mutex join_;
  std::thread thread_;
  std::thread::id producer_;
  std::uint32_t process_ = process_number();
};

}  // namespace data

class DataIterator::State {
 public:
  State(std::shared_ptr<const DataLoader::Plan> plan, std::uint32_t epoch);
  [[nodiscard]] std::optional<Batch> next();
  void close() noexcept;

 private:
  std::unique_ptr<data::Prefetcher> prefetcher_;
  // Without prefetch:
  std::unique_ptr<data::BatchMaker> maker_;
  ForkMutex mutex_;
  std::atomic<std::thread::id> inside_{};  // the thread that makes a batch
  bool ended_ = false;
  bool interrupted_ = false;  // amid a batch, whose samples are lost
  std::atomic<bool> closed_{false};
};

}  // namespace spiraltorch
