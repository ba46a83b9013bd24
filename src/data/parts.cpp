#include <algorithm>
#include <array>
#include <numeric>
#include <string_view>
#include <utility>
#include <vector>

#include "base/json.hpp"
#include "data/batches.hpp"
#include "data/table/reencoding.hpp"
#include "data/text_encoding.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/data/data_loader.hpp"
#include "spiraltorch/data/sources.hpp"
#include "spiraltorch/data/table_encoding.hpp"
#include "spiraltorch/tensor/samples.hpp"

// Splits a loader into samples and settings, from which another process can rebuild it.
namespace spiraltorch {
namespace {

using data::Order;

// The names in the settings, indexed by `Order::Kind` and `Order::Epochs`.
constexpr std::array<const char*, 8> kKinds{"shuffle",     "window",     "take",  "skip",
                                            "split_first", "split_rest", "shard", "chosen"};
constexpr std::array<const char*, 3> kEpochs{"all", "first_only", "later_only"};

template <class Word, std::size_t N>
Word word_of(const Json& settings, std::string_view key, const std::array<const char*, N>& words) {
  const std::string given = settings.at(key).get<std::string>();
  const auto found = std::find(words.begin(), words.end(), given);
  if (found == words.end()) throw JsonError(text("'", given, "' as ", key));
  return static_cast<Word>(found - words.begin());
}

std::size_t count_of(const MapList* last) {
  std::size_t count = 0;
  for (; last != nullptr; last = last->before.get()) ++count;
  return count;
}

Json json_of(const Order& order) {
  Json out{{"kind", kKinds[static_cast<std::size_t>(order.kind)]},
           {"n", order.n},
           {"world", order.world},
           {"even", order.even},
           {"epochs", kEpochs[static_cast<std::size_t>(order.epochs)]},
           {"fraction", order.fraction}};
  if (order.seed) out.set("seed", *order.seed);
  if (order.chosen) out.set("chosen", *order.chosen);
  return out;
}

Order order_of(const Json& settings) {
  Order out;
  out.kind = word_of<Order::Kind>(settings, "kind", kKinds);
  out.epochs = word_of<Order::Epochs>(settings, "epochs", kEpochs);
  settings.at("n").get_to(out.n);
  settings.at("world").get_to(out.world);
  settings.at("even").get_to(out.even);
  settings.at("fraction").get_to(out.fraction);
  if (const Json* seed = settings.find("seed")) out.seed = seed->get<std::uint64_t>();
  if (const Json* chosen = settings.find("chosen")) {
    out.chosen =
        std::make_shared<const std::vector<std::int64_t>>(chosen->get<std::vector<std::int64_t>>());
  }
  return out;
}

}  // namespace

DataLoader::Parts DataLoader::parts() const {
  const data::SourcePtr version = data::current_version(plan_->source);
  const SampleSource& source = *version;
  require(source.sized(), Errc::unsupported, "parts",
          "the source has no length, and this needs samples that fit into memory");
  Parts out;
  std::vector<std::int64_t> numbers(static_cast<std::size_t>(plan_->ordered_rows(source.size())));
  std::iota(numbers.begin(), numbers.end(), 0);
  if (!numbers.empty()) {
    Batch all = source.gather(numbers);
    out.by_row = detail::sample_count(all.input) == std::ssize(numbers) &&
                 detail::sample_count(all.target) == std::ssize(numbers);
    if (out.by_row) out.samples.push_back(std::move(all));
  }
  if (!out.by_row) {
    for (const std::int64_t i : numbers) out.samples.push_back(source.at(i));
  }
  out.maps = count_of(plan_->maps.get());
  out.batch_maps = count_of(plan_->batch_maps.get());
  Json order = Json::array();
  for (const Order* one = plan_->order.get(); one != nullptr; one = one->before.get()) {
    order.push_back(json_of(*one));
  }
  Json settings{{"order", std::move(order)},
                {"batch", plan_->batch},
                {"drop_last", plan_->drop_last},
                {"prefetch", plan_->depth},
                {"epoch", epoch()}};
  if (plan_->has_overlaps) settings.set("overlaps", true);
  if (const auto encoding = table::encoding_of_rows(*this))
    settings.set("encoding", encoding->to_json());
  if (const data::TextEncoding* texts = data::text_encoding_of(*this)) {
    const bool is_stored = !Json::parse(texts->to_json()).contains("custom");
    if (is_stored) settings.set("text_encoding", texts->to_json());
  }
  out.settings = settings.dump();
  return out;
}

DataLoader DataLoader::from_parts(const Parts& parts) {
  auto plan = std::make_shared<Plan>();
  try {
    const Json settings = Json::parse(parts.settings);
    const Json& order = settings.at("order");  // lists the last adapter first
    for (std::size_t i = order.size(); i-- > 0;) {
      Order next = order_of(order[i]);
      next.before = plan->order;
      plan->order = std::make_shared<const Order>(std::move(next));
    }
    settings.at("batch").get_to(plan->batch);
    settings.at("drop_last").get_to(plan->drop_last);
    settings.at("prefetch").get_to(plan->depth);
    plan->has_overlaps = settings.value<bool>("overlaps", false);
    *plan->epoch = settings.at("epoch").get<std::uint32_t>();
    if (const Json* encoding = settings.find("encoding")) {
      plan->encoding = std::make_shared<const dataset::TableEncoding>(
          dataset::TableEncoding::from_json(encoding->string()));
    }
    if (const Json* texts = settings.find("text_encoding")) {
      plan->text_encoding = data::TextEncoding::from_json(texts->string());
    }
  } catch (const JsonError& e) {
    fail(Errc::invalid_value, "from_parts",
         text("settings: got ", e.what(), ", expected those of a loader's parts"));
  }
  if (plan->batch < 1 || plan->depth < 0) {
    fail(Errc::invalid_value, "from_parts",
         text("settings: got batches of ", plan->batch, ", expected at least one sample"));
  }
  if (parts.by_row) {
    const Sample& all = parts.samples.at(0);
    const Tensor inputs = plan->encoding ? table::as_rows_of(plan->encoding, all.input) : all.input;
    plan->source = dataset::from_tensors(inputs, all.target, all.weight).plan_->source;
  } else {
    plan->source = dataset::from_vec(parts.samples).plan_->source;
  }
  return DataLoader(std::shared_ptr<const Plan>(std::move(plan)));
}

}  // namespace spiraltorch
