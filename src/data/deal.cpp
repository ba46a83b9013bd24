#include "data/deal.hpp"

#include <array>

#include "base/checksum.hpp"
#include "data/batches.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::data {

DataLoader dealt(const DataLoader& loader, Deal deal) {
  auto plan = std::make_shared<DataLoader::Plan>(DataLoader::Plan::of(loader));
  plan->deal = deal;
  return DataLoader::Plan::loader(std::move(plan));
}

bool is_shard(const DataLoader& loader) {
  for (const Order* o = DataLoader::Plan::of(loader).order.get(); o != nullptr;
       o = o->before.get()) {
    if (o->kind == Order::Kind::shard && o->world > 1) return true;
  }
  return false;
}

std::string order_of(const DataLoader& loader) {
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

std::optional<Sample> first_sample(const DataLoader& loader) {
  const SampleSource& source = *DataLoader::Plan::of(loader).source;
  if (!source.sized()) return {};
  if (const auto stream = source.stream()) return stream->next();
  if (source.size() == 0) return {};
  return source.at(0);
}

}  // namespace spiraltorch::data
