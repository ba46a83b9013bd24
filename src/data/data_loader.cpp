#include "spiraltorch/data/data_loader.hpp"

#include <atomic>
#include <cmath>

#include "data/batches.hpp"
#include "data/holdout.hpp"
#include "data/iterator.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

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

void check_disjoint(const char* op, const Plan& plan) {
  require(!plan.has_overlaps, Errc::invalid_value, op,
          "the windows overlap, so both parts would have the same tokens. Divide the tokens first, "
          "and call from_tokens for each part");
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
  if (window) {
    at_least("shuffle", "window", *window, 1);
  } else {
    check_sized("shuffle", *plan_, "a window");
  }
  return DataLoader(ordered(plan_, {.kind = window ? Order::Kind::window : Order::Kind::shuffle,
                                    .seed = seed,
                                    .n = window.value_or(0)}));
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
  if (seed) check_disjoint("split", *plan_);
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
  check_disjoint("holdout", *plan_);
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
  require(plan_->batch == 1 && plan_->batch_maps == nullptr, Errc::invalid_value, "map",
          "the loader is batched already. Call map before batched for a function of single "
          "samples, or call map_batches for a function of batches");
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

DataLoader DataLoader::map_batches(SampleMap f) const {
  require(static_cast<bool>(f), Errc::invalid_value, "map_batches",
          "fn must be a function, not null");
  auto out = std::make_shared<Plan>(*plan_);
  out->batch_maps = std::make_shared<const MapList>(MapList{std::move(f), plan_->batch_maps});
  out->encoding = nullptr;
  return DataLoader(std::shared_ptr<const Plan>(std::move(out)));
}

DataLoader DataLoader::prefetch(std::int64_t depth) const {
  at_least("prefetch", "depth", depth, 0);
  auto out = std::make_shared<Plan>(*plan_);
  out->depth = depth;
  return DataLoader(std::shared_ptr<const Plan>(std::move(out)));
}

std::optional<std::int64_t> DataLoader::num_samples() const {
  if (!plan_->source->sized()) return {};
  return length(plan_->order, plan_->ordered_rows(plan_->source->size()));
}

std::optional<std::int64_t> DataLoader::num_batches() const {
  return batches_of(*plan_, num_samples());
}

std::optional<std::int64_t> DataLoader::known_num_batches() const {
  const auto size = plan_->source->known_size();
  if (!size) return {};
  return batches_of(*plan_, length(plan_->order, plan_->ordered_rows(*size)));
}

bool DataLoader::is_empty() const {
  const auto samples = num_samples();
  require(samples.has_value(), Errc::dtype, "is_empty", "this needs a source with a length");
  return *samples == 0;
}

std::int64_t DataLoader::batch_size() const noexcept { return plan_->batch; }
bool DataLoader::drop_last() const noexcept { return plan_->drop_last; }
std::int64_t DataLoader::prefetch_depth() const noexcept { return plan_->depth; }
std::uint64_t DataLoader::epoch() const noexcept { return *plan_->epoch; }

const std::shared_ptr<const dataset::TableEncoding>& DataLoader::encoding() const noexcept {
  return plan_->encoding;
}

DataLoader DataLoader::with_encoding(std::shared_ptr<const dataset::TableEncoding> encoding) const {
  auto out = std::make_shared<Plan>(*plan_);
  out->encoding = std::move(encoding);
  return DataLoader(std::shared_ptr<const Plan>(std::move(out)));
}

std::string DataLoader::repr() const {
  const auto samples = num_samples();
  return text("DataLoader(num_samples=", samples ? text(*samples) : std::string("None"),
              ", batch_size=", plan_->batch, ")");
}

DataIterator DataLoader::iter() const {
  std::uint64_t epoch = *plan_->epoch;
  do {
    (void)checked_epoch("iter", static_cast<std::int64_t>(epoch));
  } while (!plan_->epoch->compare_exchange_weak(epoch, epoch + 1));
  return DataIterator(
      std::make_shared<DataIterator::State>(plan_, static_cast<std::uint32_t>(epoch)));
}

void DataLoader::set_epoch(std::int64_t epoch) const {
  *plan_->epoch = checked_epoch("set_epoch", epoch);
}

DataIterator DataLoader::at_epoch(std::int64_t epoch) const {
  return DataIterator(
      std::make_shared<DataIterator::State>(plan_, checked_epoch("at_epoch", epoch)));
}

}  // namespace spiraltorch
