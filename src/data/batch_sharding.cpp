#include "data/batch_sharding.hpp"

#include <array>
#include <tuple>
#include <utility>

#include "base/checksum.hpp"
#include "data/batches.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::data {
namespace {

// A stream whose first sample has been read ahead.
class PeekedStream final : public SampleStream {
 public:
  PeekedStream(std::optional<Sample> first, std::unique_ptr<SampleStream> rest)
      : first_(std::move(first)), rest_(first_ ? std::move(rest) : nullptr) {}
  std::optional<Sample> next() override {
    if (first_ || !rest_) return std::exchange(first_, {});
    return rest_->next();
  }
  bool skip() override { return std::exchange(first_, {}) || (rest_ && rest_->skip()); }

 private:
  std::optional<Sample> first_;
  std::unique_ptr<SampleStream> rest_;
};

// A source of unknown length whose next pass continues a stream that is already open.
class PeekedSource final : public SampleSource {
 public:
  PeekedSource(std::shared_ptr<const SampleSource> source, std::unique_ptr<SampleStream> begun)
      : source_(std::move(source)), begun_(std::move(begun)) {}
  [[nodiscard]] bool sized() const noexcept override { return false; }
  [[nodiscard]] std::int64_t size() const override { return source_->size(); }
  [[nodiscard]] Sample at(std::int64_t index) const override { return source_->at(index); }
  [[nodiscard]] std::unique_ptr<SampleStream> stream() const override {
    return begun_ ? std::move(begun_) : source_->stream();
  }

 private:
  std::shared_ptr<const SampleSource> source_;
  mutable std::unique_ptr<SampleStream> begun_;
};

}  // namespace

DataLoader shard_batches(const DataLoader& loader, BatchSharding sharding) {
  auto plan = std::make_shared<DataLoader::Plan>(DataLoader::Plan::of(loader));
  plan->first_batch = sharding.first;
  plan->batch_stride = sharding.every;
  return DataLoader::Plan::loader(std::move(plan));
}

bool is_shard(const DataLoader& loader) {
  for (const Order* o = DataLoader::Plan::of(loader).order.get(); o != nullptr;
       o = o->before.get()) {
    if (o->kind == Order::Kind::shard && o->world > 1) return true;
  }
  return false;
}

std::string describe_order(const DataLoader& loader) {
  constexpr std::array kAdapters{"shuffle",    "window",      "take",  "skip",
                                 "first part", "second part", "shard", "holdout"};
  std::string out =
      text("batches of ", loader.batch_size(), loader.drop_last() ? " with drop_last\n" : "\n");
  for (const Order* o = DataLoader::Plan::of(loader).order.get(); o != nullptr;
       o = o->before.get()) {
    out += text("a loader's ", kAdapters.at(static_cast<std::size_t>(o->kind)));
    if (o->n != 0 || o->fraction != 0) out += text(" of ", static_cast<double>(o->n) + o->fraction);
    if (o->seed) out += text(" with the seed ", *o->seed);
    if (o->chosen)
      out += text(' ', hex_digits(checksum_of(std::as_bytes(std::span(*o->chosen)), 0)));
    out += '\n';
  }
  return out;
}

std::optional<Sample> peek_sample(DataLoader& loader) {
  const SourcePtr source = current_version(DataLoader::Plan::of(loader).source);
  auto stream = source->stream();
  if (!stream)
    return source->sized() && source->size() > 0 ? source->at(0) : std::optional<Sample>();
  std::optional<Sample> first = stream->next();
  if (source->sized()) return first;
  auto plan = std::make_shared<DataLoader::Plan>(DataLoader::Plan::of(loader));
  plan->source = std::make_shared<PeekedSource>(
      source, std::make_unique<PeekedStream>(first, std::move(stream)));
  loader = DataLoader::Plan::loader(std::move(plan));
  return first;
}

bool have_same_source(const DataLoader& a, const DataLoader& b) {
  return DataLoader::Plan::of(a).source == DataLoader::Plan::of(b).source;
}

bool repeats_shuffle(const DataLoader& earlier, const DataLoader& next) {
  const DataLoader::Plan& a = DataLoader::Plan::of(earlier);
  const DataLoader::Plan& b = DataLoader::Plan::of(next);
  if (&a == &b || a.source != b.source || *a.epoch != *b.epoch + 1) return false;
  const auto settings = [](const Order& o) {
    return std::tie(o.kind, o.seed, o.n, o.world, o.fraction, o.chosen);
  };
  const Order* x = a.order.get();
  const Order* y = b.order.get();
  for (; x != nullptr && y != nullptr; x = x->before.get(), y = y->before.get()) {
    if (settings(*x) != settings(*y)) return false;
  }
  return x == y && last_shuffle(b.order) != nullptr;
}

bool are_same(const DataLoader& a, const DataLoader& b) {
  return &DataLoader::Plan::of(a) == &DataLoader::Plan::of(b);
}

bool has_fixed_samples(const DataLoader& loader) {
  const DataLoader::Plan& plan = DataLoader::Plan::of(loader);
  return !plan.has_maps() && plan.source->sized();
}

}  // namespace spiraltorch::data
