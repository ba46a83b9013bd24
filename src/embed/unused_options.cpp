#include "embed/unused_options.hpp"

#include <string>
#include <utility>
#include <vector>

#include "embed/goal.hpp"
#include "embed/train/schedule.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/embed/detail.hpp"
#include "spiraltorch/runtime/backend.hpp"

namespace spiraltorch {
namespace {

// Issues one warning that lists those of the given options that are set.
void warn_if_set(std::string_view op, std::string_view reason,
                 const std::vector<std::pair<const char*, bool>>& options) {
  std::string names;
  int count = 0;
  for (const auto& [name, is_set] : options) {
    if (is_set) names += text(count++ == 0 ? "" : ", ", name);
  }
  if (count > 0)
    warn_usage(text('[', op, "] ", names, count == 1 ? " is" : " are", " ignored ", reason));
}

void warn_for_distances(std::string_view op, EmbeddingOptions o) {
  const EmbeddingOptions usual;
  EmbeddingOptions automatic = o;  // files store the resolved mode, not "auto"
  automatic.mode = usual.mode;
  if (mode_of(o) == mode_of(automatic)) o.mode = usual.mode;
  if (o.burn_in == 0) o.burn_in.reset();
  std::vector<std::pair<const char*, bool>> ignored;
  detail::for_each_embedding_option([&](const auto& field) {
    if ((field.traits & detail::kRankingOnly) == 0) return;
    ignored.emplace_back(field.name, o.*field.member != usual.*field.member);
  });
  warn_if_set(op, "with the goal 'distances'", ignored);
}

void warn_for_construction(std::string_view op, const EmbeddingOptions& o) {
  const EmbeddingOptions usual;
  std::vector<std::pair<const char*, bool>> ignored;
  detail::for_each_embedding_option([&](const auto& field) {
    ignored.emplace_back(field.name,
                         field.is_for_training() && o.*field.member != usual.*field.member);
  });
  warn_if_set(op, "with the method 'construct'", ignored);
}

}  // namespace

void warn_of_unused_options(std::string_view op, const EmbeddingOptions& o) {
  if (constructs(o)) return warn_for_construction(op, o);
  if (o.goal == "distances") return warn_for_distances(op, o);
  const Schedule schedule(with_goal(o), 1);  // nothing below depends on the number of nodes
  if (schedule.mode != TrainingMode::batch) {
    warn_if_set(op, text("in the mode '", word_of(schedule.mode), "': it is for the mode 'batch'"),
                {{"batch", o.batch.has_value()}});
  }
  if (trains_in_tiles(o) && with_goal(o).negatives) {
    warn_if_set(op, "on the CPU with a number of negatives: only the mode 'batch' steps by pair",
                {{"grouped", !o.grouped}});
  }
  if (o.init == "tree") {
    warn_if_set(op, "with init 'tree': it is for init 'uniform'",
                {{"init_scale", o.init_scale != EmbeddingOptions().init_scale}});
  } else {
    warn_if_set(op, "with init 'uniform': it is for init 'tree'",
                {{"init_radius", o.init_radius.has_value()}});
  }
  if (schedule.burn_in == 0) {
    warn_if_set(op, "with burn_in 0",
                {{"burn_in_factor", o.burn_in_factor.has_value()},
                 {"sampling_power", o.sampling_power > 0}});
  }
  if (schedule.local_negatives == 0) {
    warn_if_set(op, "without local negatives", {{"local_from", o.local_from.has_value()}});
  } else if (schedule.local_from == 1.0) {
    warn_if_set(op, "with local_from 1", {{"local_negatives", o.local_negatives.has_value()}});
  }
}

void warn_of_unused_device(std::string_view op, const EmbeddingOptions& o, DeviceId used) {
  if (o.goal != "distances" || !used.is_cpu() || o.device == "auto") return;
  if (is_strict() && !o.device.starts_with("cpu")) {
    fail(Errc::unsupported, op,
         text("the goal 'distances' cannot train on '", o.device, "' here: use the device 'cpu'"));
  }
  warn_if_set(op,
              text("with the goal 'distances', which cannot train on '", o.device,
                   "' here: the CPU is used"),
              {{"device", !o.device.starts_with("cpu")}});
}

}  // namespace spiraltorch
