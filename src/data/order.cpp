#include "data/order.hpp"

#include <algorithm>
#include <cmath>

namespace spiraltorch::data {
namespace {

using Kind = Order::Kind;

std::vector<const Order*> chain(const OrderList& order) {
  std::vector<const Order*> out;
  for (const Order* one = order.get(); one != nullptr; one = one->before.get()) out.push_back(one);
  std::reverse(out.begin(), out.end());
  return out;
}

bool is_shuffle(const Order& o) { return o.kind == Kind::shuffle || o.kind == Kind::window; }

// Which of its orders a shuffle has in this epoch; nothing where it has none.
std::optional<std::uint32_t> epoch_of(const Order& o, std::uint32_t epoch) {
  if (o.epochs == Order::Epochs::later_only && epoch == 0) return {};
  return o.epochs == Order::Epochs::first_only ? 0 : epoch;
}

// m of the first part: the default rounding mode takes halves to even.
std::int64_t first_part(const Order& o, std::int64_t count) {
  return std::min(
      count, static_cast<std::int64_t>(std::nearbyint(o.fraction * static_cast<double>(count))));
}

std::vector<std::int64_t> window_order(const Order& o, std::int64_t count, std::uint32_t epoch) {
  Window<std::int64_t> window(o.n, *o.seed, epoch);
  std::vector<std::int64_t> out;
  out.reserve(static_cast<std::size_t>(count));
  std::int64_t drawn = 0;
  const auto draw = [&]() -> std::optional<std::int64_t> {
    if (drawn == count) return {};
    return drawn++;
  };
  while (const auto item = window.next(draw)) out.push_back(*item);
  return out;
}

// The order that an adapter draws before it cuts.
std::optional<std::vector<std::int64_t>> drawn(const Order& o, std::int64_t count,
                                               std::uint32_t epoch) {
  if (is_shuffle(o)) {
    const auto own = epoch_of(o, epoch);
    if (!own) return {};
    return o.kind == Kind::window ? window_order(o, count, *own)
                                  : permutation(count, *o.seed, *own, PhiloxDomain::loader);
  }
  if (o.seed) return permutation(count, *o.seed, 0, PhiloxDomain::split);
  return {};
}

Positions cut(const Order& o, Positions p) {
  switch (o.kind) {
    case Kind::shuffle:
    case Kind::window:
      break;
    case Kind::take:
      p.keep_first(o.n);
      break;
    case Kind::skip:
      p.drop_first(o.n);
      break;
    case Kind::split_first:
      p.keep_first(first_part(o, p.count));
      break;
    case Kind::split_rest:
      p.drop_first(first_part(o, p.count));
      break;
    case Kind::shard:
      if (o.even) p.keep_first(p.count / o.world * o.world);
      p.keep_every(o.n, o.world);
      break;
    case Kind::chosen:  // stands before all others
      p.table = o.chosen;
      p.count = std::ssize(*o.chosen);
      break;
  }
  return p;
}

// The adapters that need no length.
class AdaptedStream final : public SampleStream {
 public:
  AdaptedStream(const Order& order, std::unique_ptr<SampleStream> inner, std::uint32_t epoch)
      : order_(order), inner_(std::move(inner)) {
    if (const auto own = epoch_of(order, epoch); own && order.kind == Kind::window) {
      window_.emplace(order.n, *order.seed, *own);
    }
  }

  bool skip() override {
    if (window_) return next().has_value();
    return reach() && inner_->skip();
  }

  std::optional<Sample> next() override {
    if (window_) {
      return window_->next([&] { return inner_->next(); });
    }
    if (!reach()) return {};
    return inner_->next();
  }

 private:
  // Goes over what stands before the next sample; false at the end.
  bool reach() {
    for (std::int64_t passed = before_next(); passed != 0; --passed) {
      if (passed < 0 || !inner_->skip()) return false;
    }
    ++drawn_;
    return true;
  }

  // How many that are; -1: there is no next one.
  [[nodiscard]] std::int64_t before_next() const {
    if (order_.kind == Kind::window) return 0;
    if (order_.kind == Kind::take) return drawn_ < order_.n ? 0 : -1;
    if (order_.kind == Kind::chosen) {
      const auto& chosen = *order_.chosen;
      if (drawn_ == std::ssize(chosen)) return -1;
      const auto i = static_cast<std::size_t>(drawn_);
      return chosen[i] - (i == 0 ? 0 : chosen[i - 1] + 1);
    }
    if (drawn_ == 0) return order_.n;  // skip, shard
    return order_.kind == Kind::shard ? order_.world - 1 : 0;
  }

  Order order_;
  std::unique_ptr<SampleStream> inner_;
  std::optional<Window<Sample>> window_;
  std::int64_t drawn_ = 0;
};

}  // namespace

void Positions::keep_first(std::int64_t n) { count = std::min(n, count); }

void Positions::drop_first(std::int64_t n) {
  n = std::min(n, count);
  start += n * step;
  count -= n;
}

void Positions::keep_every(std::int64_t rank, std::int64_t world) {
  drop_first(rank);
  if (count > 0) count = (count - 1) / world + 1;
  step = count > 1 ? step * world : 1;  // world alone may be more than a step can be
}

void Positions::reorder(std::vector<std::int64_t> places) {
  for (std::int64_t& place : places) place = at(place);
  *this = {.table = std::make_shared<const std::vector<std::int64_t>>(std::move(places)),
           .count = count};
}

const Order* last_shuffle(const OrderList& order) noexcept {
  const Order* one = order.get();
  while (one != nullptr && !is_shuffle(*one)) one = one->before.get();
  return one;
}

bool is_part(const OrderList& order) noexcept {
  for (const Order* one = order.get(); one != nullptr; one = one->before.get()) {
    const bool is_cut = one->kind == Kind::take || one->kind == Kind::skip;
    if (is_shuffle(*one) ? one->epochs != Order::Epochs::all : !is_cut) return true;
  }
  return false;
}

OrderList with_cut(const OrderList& order, Order cut) {
  const auto behind = [](const OrderList& before, Order one) {
    one.before = before;
    return std::make_shared<const Order>(std::move(one));
  };
  const Order* shuffled = last_shuffle(order);
  if (shuffled == nullptr) return behind(order, std::move(cut));
  OrderList out;
  for (const Order* one : chain(order)) {
    if (one->epochs == Order::Epochs::later_only) continue;  // as the first epoch is
    Order kept = *one;
    if (is_shuffle(kept)) kept.epochs = Order::Epochs::first_only;
    out = behind(out, std::move(kept));
  }
  Order again = *shuffled;
  again.epochs = Order::Epochs::later_only;
  return behind(behind(out, std::move(cut)), std::move(again));
}

std::int64_t length(const OrderList& order, std::int64_t size) {
  Positions out;
  out.count = size;
  for (const Order* one : chain(order)) out = cut(*one, std::move(out));
  return out.count;
}

Positions positions(const OrderList& order, std::int64_t size, std::uint32_t epoch) {
  Positions out;
  out.count = size;
  for (const Order* one : chain(order)) {
    if (auto places = drawn(*one, out.count, epoch)) out.reorder(std::move(*places));
    out = cut(*one, std::move(out));
  }
  return out;
}

bool streams(const OrderList& order) noexcept {
  for (const Order* one = order.get(); one != nullptr; one = one->before.get()) {
    const bool cheap =
        one->kind == Kind::take || one->kind == Kind::window || one->kind == Kind::chosen;
    if (!cheap) return false;
  }
  return true;
}

std::unique_ptr<SampleStream> streamed(const OrderList& order, std::unique_ptr<SampleStream> source,
                                       std::uint32_t epoch) {
  for (const Order* one : chain(order)) {
    source = std::make_unique<AdaptedStream>(*one, std::move(source), epoch);
  }
  return source;
}

}  // namespace spiraltorch::data
