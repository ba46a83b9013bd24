#include "data/iterator.hpp"

#include <chrono>
#include <condition_variable>
#include <deque>
#include <exception>
#include <mutex>
#include <system_error>
#include <thread>

#include "base/interruptions.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"

namespace spiraltorch {
namespace data {
namespace {

[[noreturn]] void fail_inside() {
  fail(Errc::invalid_value, "next",
       "an iterator cannot be called from within its own map function");
}

}  // namespace

// What the producer and the consumer share. The thread holds it too, so that an iterator dropped on
// the producer's own thread (inside a map) can leave it behind.
struct Prefetcher::Queue {
  explicit Queue(std::unique_ptr<BatchMaker> m, std::size_t d) : maker(std::move(m)), depth(d) {}

  std::unique_ptr<BatchMaker> maker;
  const std::size_t depth;
  std::mutex mutex;
  std::condition_variable room;
  std::condition_variable ready;
  std::deque<Batch> batches;
  std::exception_ptr failure;
  bool stop = false;
  bool done = false;

  // False once stopped.
  bool push(Batch batch) {
    std::unique_lock lock(mutex);
    room.wait(lock, [&] { return stop || batches.size() < depth; });
    if (stop) return false;
    batches.push_back(std::move(batch));
    ready.notify_one();
    return true;
  }

  void produce() noexcept {
    std::exception_ptr caught;
    try {
      // A batch that nobody waits for is not worth its end.
      struct Stopped {};
      const InterruptScope scope([this] {
        if (maker->stopped()) throw Stopped();
      });
      while (auto batch = maker->next()) {
        if (!push(std::move(*batch))) break;
      }
    } catch (...) {
      caught = std::current_exception();
    }
    const std::lock_guard lock(mutex);
    failure = std::move(caught);
    done = true;
    ready.notify_all();
  }
};

Prefetcher::Prefetcher(std::unique_ptr<BatchMaker> maker, std::int64_t depth)
    : queue_(std::make_shared<Queue>(std::move(maker), static_cast<std::size_t>(depth))),
      thread_([queue = queue_, device = default_device()] {
        const DeviceScope scope(device);
        queue->produce();
      }),
      producer_(thread_.get_id()) {}

Prefetcher::~Prefetcher() {
  if (process_ != process_number()) {  // a forked child has neither the thread nor its locks
    thread_.detach();
    new std::shared_ptr<Queue>(std::move(queue_));
    return;
  }
  close();
  if (thread_.joinable()) thread_.detach();  // dropped inside a map
}

std::optional<Batch> Prefetcher::next() {
  if (process_ != process_number()) {
    fail(Errc::invalid_value, "next",
         "this iterator prefetches in the parent process: start a new one in this process");
  }
  if (producer_ == std::this_thread::get_id()) fail_inside();
  std::unique_lock lock(queue_->mutex);
  const auto is_ready = [&] { return queue_->stop || queue_->done || !queue_->batches.empty(); };
  while (is_interruptible() &&
         !queue_->ready.wait_for(lock, std::chrono::milliseconds(100), is_ready)) {
    lock.unlock();
    check_interrupt();  // the batch stays for the next call
    lock.lock();
  }
  queue_->ready.wait(lock, is_ready);
  if (queue_->stop) return {};
  if (!queue_->batches.empty()) {
    Batch batch = std::move(queue_->batches.front());
    queue_->batches.pop_front();
    queue_->room.notify_one();
    return batch;
  }
  const std::exception_ptr failure = std::exchange(queue_->failure, nullptr);
  lock.unlock();
  if (failure) std::rethrow_exception(failure);
  return {};
}

void Prefetcher::close() noexcept {
  if (process_ != process_number()) return;
  std::deque<Batch> drained;
  {
    const std::lock_guard lock(queue_->mutex);
    queue_->stop = true;
    queue_->maker->stop();
    drained.swap(queue_->batches);
    queue_->room.notify_all();
    queue_->ready.notify_all();
  }
  if (producer_ == std::this_thread::get_id()) return;
  const std::lock_guard joining(join_);
  if (thread_.joinable()) thread_.join();
}

}  // namespace data

DataIterator::State::State(std::shared_ptr<const DataLoader::Plan> plan, std::uint32_t epoch) {
  const std::uint64_t seed = data::seed_of_pass(*plan);
  if (plan->depth > 0) {
    try {
      prefetcher_ = std::make_unique<data::Prefetcher>(
          std::make_unique<data::BatchMaker>(plan, epoch, seed), plan->depth);
      return;
    } catch (const std::system_error&) {
      // The system allows no more threads: batches are made when they are asked for.
    }
  }
  maker_ = std::make_unique<data::BatchMaker>(std::move(plan), epoch, seed);
}

std::optional<Batch> DataIterator::State::next() {
  if (prefetcher_) return prefetcher_->next();
  if (inside_.load() == std::this_thread::get_id()) data::fail_inside();
  std::unique_lock lock(mutex_, std::defer_lock);
  while (!lock.try_lock_for(std::chrono::milliseconds(100))) check_interrupt();
  inside_ = std::this_thread::get_id();
  struct Leave {
    std::atomic<std::thread::id>& inside;
    ~Leave() { inside = std::thread::id(); }
  } const leave{inside_};
  if (interrupted_) {
    fail(Errc::invalid_value, "DataIterator",
         "next: got an iterator that was interrupted amid a batch, expected a new one");
  }
  if (ended_) return {};
  std::optional<Batch> batch;
  const std::uint64_t before = interruptions();
  try {
    batch = maker_->next();
  } catch (...) {
    ended_ = true;
    interrupted_ = interruptions() != before;
    throw;
  }
  ended_ = !batch || closed_;
  return batch;
}

void DataIterator::State::close() noexcept {
  if (prefetcher_) {
    prefetcher_->close();
  } else {
    closed_ = true;
    maker_->stop();
  }
}

// One that was moved from has ended.
std::optional<Batch> DataIterator::next() {
  if (state_ == nullptr) return {};
  return state_->next();
}

void DataIterator::close() noexcept {
  if (state_ != nullptr) state_->close();
}

}  // namespace spiraltorch
