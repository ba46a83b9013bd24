#include "embed/goal.hpp"

#include "spiraltorch/embed/detail.hpp"
#include "spiraltorch/runtime/backend.hpp"

namespace spiraltorch {
namespace {

constexpr std::int64_t kFewDims = 5;  // up to this dim, links need a softer loss and more epochs
constexpr std::int64_t kFocusedDims = 8;  // from this dim on, "focused" beats "papers"

template <class T, class U>
void choose(std::optional<T>& option, U value) {
  if (!option) option = value;
}

void choose_for_links(EmbeddingOptions& o) {
  const bool few = o.dim <= kFewDims;
  o.objective = "focused";
  choose(o.negatives, 100);
  // On the CPU, half as many local negatives give better scores.
  const bool on_cpu =
      o.device == "cpu" || (o.device == "auto" && resolve_device("fit", o.device).is_cpu());
  const bool is_halved = on_cpu && o.mode != "tiles";
  choose(o.local_negatives, (few ? 20 : 10) / (is_halved ? 2 : 1));
  choose(o.burn_in, few ? 300 : 100);
  choose(o.init_radius, few ? 0.02 : 0.1);
  if (!few) return;
  choose(o.loss_power, 2.0);
  choose(o.epochs, 900);
}

}  // namespace

bool can_construct(const EmbeddingOptions& options) {
  return options.goal == EmbeddingGoal::ancestors && options.closure &&
         options.manifold != EmbeddingManifold::euclidean;
}

bool constructs(const EmbeddingOptions& options) {
  if (options.method != EmbeddingMethod::automatic) {
    return options.method == EmbeddingMethod::construct;
  }
  const EmbeddingOptions usual;
  bool requests_training = options.device != usual.device;
  detail::for_each_embedding_option([&](const auto& field) {
    if (field.is_for_training() && options.*field.member != usual.*field.member) {
      requests_training = true;
    }
  });
  return can_construct(options) && !requests_training;
}

EmbeddingOptions with_goal(EmbeddingOptions options) {
  if (options.dim >= kFocusedDims && constructs(options)) options.objective = "focused";
  if (options.goal == "parent") options.objective = "focused";
  if (options.goal == "links") choose_for_links(options);
  return options;
}

}  // namespace spiraltorch
