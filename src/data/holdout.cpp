#include "data/holdout.hpp"

#include <algorithm>
#include <cmath>
#include <queue>
#include <unordered_map>

#include "base/index.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/data/table_encoding.hpp"

namespace spiraltorch::data {
namespace {

using Numbers = std::vector<std::int64_t>;
using Plan = DataLoader::Plan;
constexpr std::int64_t kChunk = 4096;  // number of targets read at once

/// Each sample's class, numbered in order of first appearance.
struct Classes {
  std::vector<std::int32_t> of;
  Numbers sizes;
  std::unordered_map<double, std::int32_t> numbers;  // maps a target to its class number

  /// Counts a target. Returns false if it is not a valid class label.
  [[nodiscard]] bool add(double target) {
    if (target != std::floor(target) || !std::isfinite(target)) return false;
    const auto [at, is_new] = numbers.try_emplace(target, static_cast<std::int32_t>(sizes.size()));
    if (is_new) sizes.push_back(0);
    ++sizes[static_cast<std::size_t>(at->second)];
    of.push_back(at->second);
    return true;
  }

  [[nodiscard]] std::int64_t count() const noexcept { return std::ssize(of); }
};

// Counts all targets. Returns a description of the first one that is not a class label, or an empty
// string.
std::string count_targets(const std::shared_ptr<const Plan>& plan, const Positions& places,
                          Classes& counter) {
  const auto add = [&](const Tensor& targets, std::int64_t rows) -> std::string {
    if (targets.rows() != rows || targets.cols() != 1) {
      return text("a target of shape ", to_text(targets.shape()));
    }
    for (const float target : targets.data()) {
      if (!counter.add(target)) return text("target ", target);
    }
    return {};
  };
  std::string bad;
  if (!plan->has_maps()) {
    Numbers numbers;
    while (bad.empty() && counter.count() < places.count) {
      check_interrupt();
      numbers.clear();
      const std::int64_t end = std::min(counter.count() + kChunk, places.count);
      for (std::int64_t i = counter.count(); i < end; ++i) numbers.push_back(places.at(i));
      const auto targets = plan->source->targets(numbers);
      if (!targets) break;
      bad = add(*targets, std::ssize(numbers));
    }
  }
  if (!bad.empty() || counter.count() > 0) return bad;
  BatchMaker samples(plan, 0);
  while (bad.empty()) {
    check_interrupt();
    const auto sample = samples.next_sample();
    if (!sample) break;
    bad = add(sample->target, 1);
  }
  return bad;
}

// Returns the classes to stratify by, or nullopt for an unstratified split.
std::optional<Classes> classes_of(const std::shared_ptr<const Plan>& plan, const Positions& places,
                                  std::optional<bool> stratify) {
  if (stratify == false) return {};
  Classes out;
  const std::string bad = count_targets(plan, places, out);
  if (!bad.empty()) {
    if (!stratify) return {};
    fail(
        Errc::invalid_value, "holdout",
        text("stratify: got ", bad, " in sample ", out.count(), ", expected a class, one integer"));
  }
  // If many target values occur only once, the task is regression. If few do, they are rare
  // classes.
  const auto unique = std::count(out.sizes.begin(), out.sizes.end(), 1);
  const bool few = 2 * unique <= std::ssize(out.sizes) && 10 * unique <= std::ssize(out.of);
  const bool known = plan->encoding != nullptr && !plan->encoding->classes().empty();
  if (!stratify && !few && !known) return {};
  return out;
}

}  // namespace

Numbers sorted_places(const Plan& plan) {
  const Positions places =
      positions(plan.order, rows_to_divide(*plan.source, plan.source->size()), 0);
  Numbers out;
  out.reserve(static_cast<std::size_t>(places.count));
  for (std::int64_t i = 0; i < places.count; ++i) out.push_back(places.at(i));
  std::sort(out.begin(), out.end());
  return out;
}

Numbers held_of_classes(const Numbers& sizes, std::int64_t held) {
  std::int64_t all = 0;
  std::int64_t pairs = 0;  // number of classes with at least two samples
  for (const std::int64_t size : sizes) {
    all += size;
    pairs += size > 1 ? 1 : 0;
  }
  const std::int64_t least = held >= pairs ? 1 : 0;
  const std::int64_t spared = all - held >= pairs ? 1 : 0;
  struct Share {
    double lacks;  // the class's exact share of samples minus its current count
    std::size_t one;
    bool operator<(const Share& o) const {
      return lacks != o.lacks ? lacks < o.lacks : one > o.one;
    }
  };
  Numbers out;
  std::int64_t left = held;
  const auto exact = [&](std::size_t i) {
    return static_cast<double>(held) * static_cast<double>(sizes[i]) / static_cast<double>(all);
  };
  for (std::size_t i = 0; i < sizes.size(); ++i) {
    const auto whole = static_cast<std::int64_t>(exact(i));
    const bool pair = sizes[i] > 1;
    out.push_back(pair ? std::clamp(whole, least, sizes[i] - spared) : whole);
    left -= out.back();
  }
  // Largest remainder method: add a sample to the class furthest below its exact share, or remove
  // one from the class furthest above it.
  const std::int64_t step = left > 0 ? 1 : -1;
  std::priority_queue<Share> queue;
  const auto enqueue = [&](std::size_t i) {
    const std::int64_t limit = sizes[i] < 2 ? (step > 0 ? sizes[i] : 0)
                               : step > 0   ? sizes[i] - spared
                                            : least;
    if (out[i] == limit) return;
    queue.push({static_cast<double>(step) * (exact(i) - static_cast<double>(out[i])), i});
  };
  for (std::size_t i = 0; left != 0 && i < sizes.size(); ++i) enqueue(i);
  for (; left != 0; left -= step) {
    const std::size_t one = queue.top().one;
    queue.pop();
    out[one] += step;
    enqueue(one);
  }
  return out;
}

std::pair<Numbers, Numbers> holdout_positions(const std::shared_ptr<const Plan>& plan, double share,
                                              std::uint64_t seed, std::optional<bool> stratify,
                                              const Numbers& first_copies) {
  const Positions places =
      positions(plan->order, rows_to_divide(*plan->source, plan->source->size()), 0);
  const std::int64_t count = places.count;
  if (count < 2) {
    fail(Errc::invalid_value, "holdout",
         text("source: got ", count, " samples, expected at least 2"));
  }
  const auto rounded =
      static_cast<std::int64_t>(std::nearbyint(share * static_cast<double>(count)));
  const std::int64_t held = std::clamp<std::int64_t>(rounded, 1, count - 1);
  const auto classes = classes_of(plan, places, stratify);
  Numbers left = classes ? held_of_classes(classes->sizes, held) : Numbers{held};

  // The first of several copies stands for all. They are held out if their class has room for them,
  // or if nothing else is.
  const auto first_of = [&](std::int64_t i) {
    return first_copies.empty() ? i : first_copies[at(i)];
  };
  std::vector<std::int32_t> copies(at(count));
  for (std::int64_t i = 0; i < count; ++i) ++copies[at(first_of(i))];
  const auto order = permutation(count, seed, 0, PhiloxDomain::split);
  std::vector<bool> is_held(at(count));
  for (const std::int64_t i : order) {
    std::int64_t& of_class = left[classes ? at(classes->of[at(i)]) : 0];
    is_held[at(i)] = copies[at(i)] > 0 && copies[at(i)] <= of_class;
    if (is_held[at(i)]) of_class -= copies[at(i)];
  }
  if (std::ranges::count(is_held, true) == 0) is_held[at(first_of(order[0]))] = true;

  std::pair<Numbers, Numbers> out;
  out.first.reserve(static_cast<std::size_t>(count - held));
  out.second.reserve(static_cast<std::size_t>(held));
  for (std::int64_t i = 0; i < count; ++i) {
    (is_held[at(first_of(i))] ? out.second : out.first).push_back(places.at(i));
  }
  return out;
}

}  // namespace spiraltorch::data
