#include "spiraltorch/data/data_loader.hpp"

#include <atomic>
#include <chrono>
#include <cmath>
#include <condition_variable>
#include <deque>
#include <exception>
#include <memory>
#include <mutex>
#include <optional>
#include <system_error>
#include <thread>

#include "base/interruptions.hpp"
#include "base/per_process.hpp"
#include "data/batches.hpp"
#include "data/holdout.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

namespace data {

/// One thread that makes batches ahead of the consumer into a queue of `depth`.
class Prefetcher {
 public:
  Prefetcher(std::unique_ptr<BatchMaker> maker, std::int64_t depth);
  ~Prefetcher();
  Prefetcher(const Prefetcher&) = delete;
  Prefetcher& operator=(const Prefetcher&) = delete;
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
  if (plan->depth > 0) {
    try {
      prefetcher_ = std::make_unique<data::Prefetcher>(
          std::make_unique<data::BatchMaker>(plan, epoch), plan->depth);
      return;
    } catch (const std::system_error&) {
      // The system allows no more threads: batches are made when they are asked for.
    }
  }
  maker_ = std::make_unique<data::BatchMaker>(std::move(plan), epoch);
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

using data::Order;
using Plan = DataLoader::Plan;

void at_least(const char* op, const char* what, std::int64_t got, std::int64_t least) {
  if (got < least) {
    fail(Errc::invalid_value, op, text(what, ": got ", got, ", expected a value >= ", least));
  }
}

void check_sized(const char* op, const Plan& plan, const char* hint) {
  if (!plan.source->sized()) {
    fail(Errc::invalid_value, op, text("the source has no length; this needs ", hint));
  }
}

std::shared_ptr<const Plan> ordered(const std::shared_ptr<const Plan>& plan, Order order) {
  auto out = std::make_shared<Plan>(*plan);
  order.before = plan->order;
  out->order = std::make_shared<const Order>(std::move(order));
  return out;
}

std::shared_ptr<const Plan> cut(const std::shared_ptr<const Plan>& plan, Order order) {
  auto out = std::make_shared<Plan>(*plan);
  out->order = data::with_cut(plan->order, std::move(order));
  return out;
}

std::optional<std::int64_t> batches_of(const Plan& plan, std::optional<std::int64_t> samples) {
  if (!samples) return {};
  return *samples / plan.batch + (!plan.drop_last && *samples % plan.batch != 0 ? 1 : 0);
}

std::uint32_t checked_epoch(const char* op, std::int64_t epoch) {
  if (epoch < 0 || epoch >> 32 != 0) {
    fail(Errc::invalid_value, op, text("epoch: got ", epoch, ", expected a value in [0, 2**32)"));
  }
  return static_cast<std::uint32_t>(epoch);
}

}  // namespace

DataLoader::DataLoader(std::shared_ptr<const SampleSource> source) {
  auto plan = std::make_shared<Plan>();
  plan->source = std::move(source);
  plan_ = std::move(plan);
}

DataLoader::DataLoader(std::shared_ptr<const Plan> plan) noexcept : plan_(std::move(plan)) {}

DataLoader DataLoader::shuffle(std::uint64_t seed, std::optional<std::int64_t> window) const {
  if (!window) {
    check_sized("shuffle", *plan_, "a window");
    return DataLoader(ordered(plan_, {.kind = Order::Kind::shuffle, .seed = seed}));
  }
  at_least("shuffle", "window", *window, 1);
  return DataLoader(ordered(plan_, {.kind = Order::Kind::window, .seed = seed, .n = *window}));
}

DataLoader DataLoader::take(std::int64_t n) const {
  at_least("take", "n", n, 0);
  return DataLoader(cut(plan_, {.kind = Order::Kind::take, .n = n}));
}

DataLoader DataLoader::skip(std::int64_t n) const {
  at_least("skip", "n", n, 0);
  return DataLoader(cut(plan_, {.kind = Order::Kind::skip, .n = n}));
}

std::pair<DataLoader, DataLoader> DataLoader::split(double fraction,
                                                    std::optional<std::uint64_t> seed) const {
  if (!(fraction >= 0.0 && fraction <= 1.0)) {
    fail(Errc::invalid_value, "split",
         text("fraction: got ", fraction, ", expected a value in [0, 1]"));
  }
  check_sized("split", *plan_, "one with a length");
  require(data::last_shuffle(plan_->order) == nullptr, Errc::invalid_value, "split",
          "order: got a shuffled loader, whose parts would mix between epochs, expected split "
          "before shuffle");
  const auto part = [&](Order::Kind kind) {
    return DataLoader(ordered(plan_, {.kind = kind, .seed = seed, .fraction = fraction}));
  };
  return {part(Order::Kind::split_first), part(Order::Kind::split_rest)};
}

std::pair<DataLoader, DataLoader> DataLoader::holdout(double share, std::uint64_t seed,
                                                      std::optional<bool> stratify) const {
  if (!(share > 0.0 && share < 1.0)) {
    fail(Errc::invalid_value, "holdout",
         text("share: got ", share, ", expected a value between 0 and 1, such as 0.2"));
  }
  check_sized("holdout", *plan_, "one with a length, such as a file or tensors");
  const auto part = [&](std::vector<std::int64_t> places) {
    auto out = std::make_shared<Plan>(*plan_);
    out->order = std::make_shared<const Order>(
        Order{.kind = Order::Kind::chosen,
              .chosen = std::make_shared<const std::vector<std::int64_t>>(std::move(places))});
    return std::shared_ptr<const Plan>(std::move(out));
  };
  // The order before has no say in what is held out; a shuffle goes on with the rest.
  const Order* shuffled = data::last_shuffle(plan_->order);
  const std::shared_ptr<const Plan> all = plan_->order == nullptr
                                              ? std::shared_ptr<const Plan>(plan_)
                                              : part(data::sorted_places(*plan_));
  auto [rest, held] = data::holdout_positions(all, share, seed, stratify);
  std::shared_ptr<const Plan> first = part(std::move(rest));
  if (shuffled != nullptr) {
    Order again = *shuffled;
    again.epochs = Order::Epochs::all;
    first = ordered(first, std::move(again));
  }
  return {DataLoader(std::move(first)), DataLoader(part(std::move(held)))};
}

DataLoader DataLoader::shard(std::int64_t rank, std::int64_t world, bool even) const {
  at_least("shard", "world", world, 1);
  if (rank < 0 || rank >= world) {
    fail(Errc::invalid_value, "shard",
         text("rank: got ", rank, ", expected a value in [0, ", world, ")"));
  }
  if (even) check_sized("shard", *plan_, "one with a length for even shards");
  return DataLoader(
      ordered(plan_, {.kind = Order::Kind::shard, .n = rank, .world = world, .even = even}));
}

DataLoader DataLoader::map(SampleMap f) const {
  require(static_cast<bool>(f), Errc::invalid_value, "map", "fn must be a function, not null");
  auto out = std::make_shared<Plan>(*plan_);
  out->maps = std::make_shared<const MapList>(MapList{std::move(f), plan_->maps});
  out->encoding = nullptr;  // new rows would lack what f does
  return DataLoader(std::shared_ptr<const Plan>(std::move(out)));
}

DataLoader DataLoader::batched(std::int64_t n, bool drop_last) const {
  at_least("batched", "n", n, 1);
  auto out = std::make_shared<Plan>(*plan_);
  out->batch = n;
  out->drop_last = drop_last;
  return DataLoader(std::shared_ptr<const Plan>(std::move(out)));
}

DataLoader DataLoader::prefetch(std::int64_t depth) const {
  at_least("prefetch", "depth", depth, 0);
  auto out = std::make_shared<Plan>(*plan_);
  out->depth = depth;
  return DataLoader(std::shared_ptr<const Plan>(std::move(out)));
}

std::optional<std::int64_t> DataLoader::len() const {
  if (!plan_->source->sized()) return {};
  return length(plan_->order, plan_->source->size());
}

std::optional<std::int64_t> DataLoader::num_batches() const { return batches_of(*plan_, len()); }

std::optional<std::int64_t> DataLoader::known_num_batches() const {
  const auto size = plan_->source->known_size();
  if (!size) return {};
  return batches_of(*plan_, length(plan_->order, *size));
}

std::int64_t DataLoader::size() const {
  const auto samples = len();
  require(samples.has_value(), Errc::dtype, "size", "this needs a source with a length");
  return *samples;
}

bool DataLoader::is_empty() const {
  const auto samples = len();
  require(samples.has_value(), Errc::dtype, "is_empty", "this needs a source with a length");
  return *samples == 0;
}

std::int64_t DataLoader::batch_size() const noexcept { return plan_->batch; }
bool DataLoader::drop_last() const noexcept { return plan_->drop_last; }
std::int64_t DataLoader::prefetch_depth() const noexcept { return plan_->depth; }
std::uint64_t DataLoader::epoch() const noexcept { return plan_->epoch; }

const std::shared_ptr<const dataset::TableEncoding>& DataLoader::encoding() const noexcept {
  return plan_->encoding;
}

DataLoader DataLoader::with_encoding(std::shared_ptr<const dataset::TableEncoding> encoding) const {
  auto out = std::make_shared<Plan>(*plan_);
  out->encoding = std::move(encoding);
  return DataLoader(std::shared_ptr<const Plan>(std::move(out)));
}

std::string DataLoader::repr() const {
  const auto samples = len();
  return text("DataLoader(len=", samples ? text(*samples) : std::string("None"),
              ", batch_size=", plan_->batch, ")");
}

DataIterator DataLoader::iter() const {
  std::uint64_t epoch = plan_->epoch;
  do {
    (void)checked_epoch("iter", static_cast<std::int64_t>(epoch));
  } while (!plan_->epoch.compare_exchange_weak(epoch, epoch + 1));
  return DataIterator(
      std::make_shared<DataIterator::State>(plan_, static_cast<std::uint32_t>(epoch)));
}

void DataLoader::set_epoch(std::int64_t epoch) const {
  plan_->epoch = checked_epoch("set_epoch", epoch);
}

DataIterator DataLoader::at_epoch(std::int64_t epoch) const {
  return DataIterator(
      std::make_shared<DataIterator::State>(plan_, checked_epoch("at_epoch", epoch)));
}

}  // namespace spiraltorch
