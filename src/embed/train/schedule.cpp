#include "embed/train/schedule.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

#include "base/checks.hpp"
#include "embed/goal.hpp"
#include "spiraltorch/base/device.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"
#include "spiraltorch/runtime/backend.hpp"

namespace spiraltorch {
namespace {

constexpr const char* kName = "HierarchyEmbedding";
// Below this number of nodes, the settings for small hierarchies apply.
constexpr std::int64_t kLargeHierarchy = 5000;
constexpr std::int64_t kMostGpuDims = 1024;  // the limit of embed_pools on a GPU
constexpr std::int64_t kPoolNodes = 20480;   // from this size on, `focused_rate` is constant
constexpr double kUsualRun = 150;            // the usual number of epochs in the mode "tiles"

void check_choice(std::string_view what, const std::string& got,
                  std::initializer_list<std::string_view> choices) {
  std::string valid;
  for (const std::string_view choice : choices) {
    if (got == choice) return;
    valid += text(valid.empty() ? "'" : ", '", choice, "'");
  }
  fail(Errc::invalid_value, kName, text(what, ": got '", got, "', expected one of ", valid));
}

void check_numbers(const EmbeddingOptions& o) {
  check_count(kName, "dim", o.dim, 1);
  check_count(kName, "epochs", o.epochs.value_or(1), 1);
  check_count(kName, "batch", o.batch.value_or(1), 1);
  check_count(kName, "negatives", o.negatives.value_or(1), 1);
  check_count(kName, "local_negatives", o.local_negatives.value_or(0), 0);
  check_count(kName, "burn_in", o.burn_in.value_or(0), 0);
  check_positive(kName, "lr", o.lr.value_or(1));
  check_positive(kName, "burn_in_factor", o.burn_in_factor.value_or(1));
  check_positive(kName, "init_radius", o.init_radius.value_or(1));
  check_positive(kName, "init_scale", o.init_scale);
  check_positive(kName, "loss_power", o.loss_power.value_or(1));
  if (!std::isfinite(o.sampling_power) || o.sampling_power < 0) {
    fail(Errc::invalid_value, kName,
         text("sampling_power: got ", o.sampling_power, ", expected a finite number >= 0"));
  }
  if (!(o.local_from.value_or(0.0) >= 0 && o.local_from.value_or(0.0) <= 1)) {
    fail(Errc::invalid_value, kName,
         text("local_from: got ", *o.local_from, ", expected 0 to 1, a part of the run"));
  }
  check_range(kName, "loss_power", o.loss_power.value_or(1.0), 1, 4);
  if (o.init_radius.value_or(0.1) >= 1 || o.init_scale >= 1) {
    fail(Errc::invalid_value, kName,
         text("start: got radius ", o.init_radius.value_or(0.1), " and scale ", o.init_scale,
              ", expected less than 1"));
  }
  constexpr int kMostThreads = 1024;  // set_thread_count's own limit
  check_count(kName, "threads", o.threads.value_or(1), 1, kMostThreads);
}

void check_method(const EmbeddingOptions& o) {
  if (!o.method.empty()) check_choice("method", o.method, {"auto", "construct", "train"});
  if (o.method != EmbeddingMethod::construct || can_construct(o)) return;
  fail(Errc::unsupported, kName,
       "method: 'construct' needs the goal 'ancestors', a hyperbolic manifold and the closure "
       "(use the method 'auto' or 'train')");
}

std::string device_of(const EmbeddingOptions& o) {
  return parse_device(kName, o.device).is_auto ? to_text(requested_device(kName, o.device))
                                               : o.device;
}

// Returns whether the device is CUDA or HIP, which have a kernel for the mode "pools". WebGPU has
// none.
bool is_pool_gpu(const std::string& device) {
  return device.starts_with("cuda") || device.starts_with("hip");
}

// Returns whether the device supports the mode "pools". The CPU always does; CUDA and HIP do if a
// row fits a workgroup.
bool has_pools(const EmbeddingOptions& o) {
  const std::string device = device_of(o);
  return device == "cpu" || (is_pool_gpu(device) && o.dim <= kMostGpuDims);
}

bool changes_loss(const EmbeddingOptions& o) {
  return o.objective != "papers" || o.loss_power.value_or(1.0) != 1.0 ||
         o.local_negatives.value_or(0) > 0;
}

// Returns whether the shorter default schedule applies. A burn-in with its own rate and local
// negatives belong to the longer one.
bool has_short_schedule(const EmbeddingOptions& o) {
  const bool is_tuned = o.burn_in_factor || o.local_negatives || o.local_from;
  return o.goal == "ancestors" && o.dim >= 3 && o.closure && o.init == "tree" && !is_tuned &&
         o.grouped && o.manifold != "euclidean" && o.sampling_power == 0 && device_of(o) == "cpu";
}

// Checks the options of a dimension that is too large for the GPU kernel of the mode "pools". It
// requires the mode "batch", and options that this mode supports.
void check_gpu_dims(const EmbeddingOptions& o) {
  const bool batches_do = o.goal == "ancestors" && o.manifold != "euclidean" &&
                          o.dtype == "float32" && !changes_loss(o);
  if (o.dim <= kMostGpuDims || o.mode == "batch" || (o.mode == "auto" && batches_do)) return;
  if (!is_pool_gpu(device_of(o))) return;
  fail(Errc::unsupported, kName,
       text("dim: got ", o.dim, " for training in pools on '", o.device, "', expected at most ",
            kMostGpuDims, " there, or the cpu"));
}

// Checks combinations of options. The mode "batch" supports only the papers' objective, in the ball
// and in float32.
void check_together(const EmbeddingOptions& o) {
  if (o.manifold == "euclidean" && o.curvature != -1.0) {
    fail(Errc::invalid_value, kName,
         text("curvature: got ", o.curvature, " with a euclidean manifold, expected none"));
  }
  if (mode_of(o) != TrainingMode::batch) {
    if (device_of(o) == "cpu" || (has_pools(o) && (o.mode == "auto" || o.mode == "pools"))) return;
    fail(Errc::unsupported, kName,
         text("mode: got '", o.mode, "' on '", o.device, "', expected ",
              has_pools(o) ? "'pools' or " : "", "'batch' there, or the cpu"));
  }
  if (o.manifold == "euclidean" || o.dtype != "float32" || changes_loss(o)) {
    fail(Errc::unsupported, kName,
         text("training in batches: got manifold '", o.manifold, "', dtype '", o.dtype,
              "', objective '", o.objective, "', loss_power ", o.loss_power.value_or(1.0), " and ",
              o.local_negatives.value_or(0),
              " local negatives, expected 'poincare' or 'lorentz' in float32 and the papers' "
              "objective (mode 'pools' on the cpu, cuda or hip has the others)"));
  }
}

// The mode "batch" has only the papers' objective, so it supports no other goal.
void check_goal(const EmbeddingOptions& o) {
  if (o.goal == "ancestors") return;
  (void)parse_device(kName, o.device);
  if (o.goal == "distances") {  // this goal has its own trainer, without modes
    return require(
        o.manifold != "euclidean", Errc::unsupported, kName,
        "manifold: got 'euclidean' with the goal 'distances', expected 'poincare' or 'lorentz'");
  }
  if (mode_of(o) != TrainingMode::batch) return;
  fail(Errc::unsupported, kName,
       text("goal: got '", o.goal, "' with mode '", o.mode, "' on '", o.device,
            "', expected mode 'pools' on the cpu, cuda or hip, or the goal 'ancestors'"));
}

bool is_plane(const EmbeddingOptions& o) { return o.dim == 2 && o.manifold != "euclidean"; }

// Returns the initial radius in 2 dimensions: about log(nodes), so that each leaf has an arc of
// length π, limited to float32's range. Training in tiles needs a larger radius, for nodes with
// parents in two branches.
double plane_radius(const EmbeddingOptions& o, std::int64_t nodes) {
  const bool in_tiles = trains_in_tiles(o), wide = in_tiles && o.dtype == "float64";
  const double factor = wide ? 1.5 : in_tiles && nodes > kLargeHierarchy ? 1.3 : 1.0;
  const double radius = factor * std::log(static_cast<double>(nodes));
  return std::tanh(std::min(radius, wide ? 18.0 : 12.0) / 2);
}

// Returns the learning rate of the objective "focused". Its gradient shrinks when a smaller
// fraction of the nodes is sampled as negatives, so the rate grows with nodes / negatives.
double focused_rate(std::int64_t nodes, std::int64_t negatives) {
  const auto pool = static_cast<double>(std::min(nodes, kPoolNodes));
  const double strangers = std::max(1.0, pool / static_cast<double>(negatives));
  return 0.0083 * std::pow(strangers, 0.7);
}

// Returns the weight of the loss term for direct parents. In that term a parent competes only with
// the node's few ancestors, so the weight must offset the growth of `focused_rate`.
double parent_weight(std::int64_t nodes, std::int64_t negatives) {
  return std::min(3.0, 0.26 / focused_rate(nodes, negatives));
}

// The initial norm of the leaves. The goal "parent" needs a larger one from 8 dimensions on, except
// in a large hierarchy.
double leaf_norm(const EmbeddingOptions& o, std::int64_t nodes) {
  if (is_plane(o)) return plane_radius(o, nodes);
  if (o.dim == 3) return 0.4;
  return o.goal == "parent" && o.dim >= 8 && nodes < 2 * kPoolNodes ? 0.5 : 0.2;
}

// Adapts the schedule of the mode "pools" so that training in tiles reaches the same scores, as
// measured by bench_trees.py and bench_goals.py. Returns a factor for the learning
// rate.
double adapt_to_tiles(const EmbeddingOptions& o, Schedule& s) {
  constexpr double kGentleRate = 0.2;
  if (o.manifold == "euclidean") {  // without a boundary to slow points down, the rate must fall
    s.limits = {.first = 2, .longest = 2};
    s.tail = 1;
    return kGentleRate / 2;
  }
  if (o.init == "uniform") s.limits.first = 0.005;  // the layout forms close to the origin
  if (s.parent > 0) {
    s.limits.rise = 1;
    if (o.dim > 2) s.limits.damping = 0;
    if (o.dim <= 3) s.parent *= 1.3;
    return kGentleRate;
  }
  if (o.local_negatives.value_or(0) <= (s.negatives - 1) / 20) return 1;
  // With many local negatives, as in link prediction, long steps scatter subtrees.
  s.limits = {.first = s.limits.first, .longest = 0.4, .peak = 0.3, .subtree = 4, .damping = 0};
  return kGentleRate;
}

// Returns the default learning rate of the mode "pools". It is higher in 2 dimensions, where points
// can hardly pass each other.
double pool_rate(const EmbeddingOptions& o, std::int64_t nodes, std::int64_t negatives) {
  const double rate = o.objective == "focused" ? focused_rate(nodes, negatives) : 0.05;
  return is_plane(o) ? std::min(0.2, 3 * rate) : rate;
}

// Sets the epochs and the burn-in from the options, or to these defaults if they are unset.
void set_epochs(const EmbeddingOptions& o, std::int64_t epochs, std::int64_t burn_in, Schedule& s) {
  s.epochs = o.epochs.value_or(epochs);
  s.burn_in = o.burn_in.value_or(burn_in);
  if (s.epochs <= std::numeric_limits<std::int64_t>::max() - s.burn_in) return;
  fail(Errc::invalid_value, kName,
       text("epochs: got ", s.epochs, " after ", s.burn_in,
            " of burn-in, expected a sum below 2^63 (the learning rate is scheduled over all "
            "epochs, so give the number that is to run)"));
}

// Sets the schedule of the mode "batch", on any device.
void schedule_batches(const EmbeddingOptions& o, std::int64_t nodes, Schedule& s) {
  const bool large = nodes > kLargeHierarchy;
  set_epochs(o, large ? 400 : 300, large ? 50 : 20, s);
  s.batch = o.batch.value_or(large ? 64 : 32);
  s.lr = o.lr.value_or((large ? !is_plane(o) : !o.grouped) ? 0.1 : 0.05);
  s.burn_in_factor = o.burn_in_factor.value_or(large ? 0.02 : 0.1);
  s.tail = large ? 1.0 : 0.0;
}

// Sets the schedule of the mode "pools" on CUDA and HIP.
void schedule_pools(const EmbeddingOptions& o, std::int64_t nodes, Schedule& s) {
  set_epochs(o, 300, 50, s);
  s.batch = o.batch.value_or(1);
  s.lr = o.lr.value_or(pool_rate(o, nodes, s.negatives));
  // Cancel `focused_rate` during burn-in: the initial loss is large for any number of nodes.
  s.burn_in_factor = o.burn_in_factor.value_or(
      o.objective == "focused" ? 0.005 / focused_rate(nodes, s.negatives) : 0.02);
  s.tail = 0.7;
}

// Sets the schedule of the mode "tiles", and of the mode "pools" on the CPU, which also trains in
// tiles.
void schedule_tiles(const EmbeddingOptions& o, std::int64_t nodes, Schedule& s) {
  const bool as_pools = s.mode == TrainingMode::pools;
  set_epochs(o, as_pools || o.dim < 5 ? 300 : 100, 50, s);
  s.batch = o.batch.value_or(1);

  // `Schedule::reach` limits the first and last steps, so the rate can be high and constant.
  s.lr = o.lr.value_or(pool_rate(o, nodes, s.negatives));
  s.burn_in_factor = o.burn_in_factor.value_or(1.0);
  s.tail = 0.0;

  // Long runs get a lower rate, since the sum of the rates determines the final radii. In the mode
  // "tiles", an explicit `lr` is used unchanged.
  const double shortening = std::min(1.0, kUsualRun / static_cast<double>(s.total()));
  if (as_pools || !o.lr) s.lr *= (o.objective == "focused" ? 20 : 6) * shortening;
  if (as_pools || o.manifold == "euclidean") s.lr *= adapt_to_tiles(o, s);
}

}  // namespace

TrainingMode mode_of(const EmbeddingOptions& o) {
  if (o.mode == "batch") return TrainingMode::batch;
  if (o.mode == "pools") return TrainingMode::pools;
  if (o.mode == "tiles" || has_short_schedule(o)) return TrainingMode::tiles;
  return has_pools(o) ? TrainingMode::pools : TrainingMode::batch;
}

const char* word_of(TrainingMode mode) {
  constexpr const char* kWords[] = {"tiles", "pools", "batch"};
  return kWords[static_cast<std::size_t>(mode)];
}

bool trains_in_tiles(const EmbeddingOptions& o) {
  return mode_of(o) != TrainingMode::batch && device_of(o) == "cpu";
}

Schedule::Schedule(const EmbeddingOptions& o, std::int64_t nodes) : mode(mode_of(o)) {
  // The loss and the initial radius.
  const bool focused = o.objective == "focused";
  negatives = o.negatives.value_or(o.grouped ? 200 : 50);
  local_negatives = o.local_negatives.value_or(
      focused && mode != TrainingMode::tiles ? std::max<std::int64_t>(1, negatives / 200) : 0);
  local_from = o.local_from.value_or(0.0);
  loss_power = o.loss_power.value_or(focused ? 2.5 : 1.0);
  parent = puts_parents_first(o) ? parent_weight(nodes, negatives) : 0.0;
  init_radius = o.init_radius.value_or(leaf_norm(o, nodes));

  // Epochs and learning rates depend on the mode.
  if (mode == TrainingMode::batch) {
    schedule_batches(o, nodes, *this);
  } else if (trains_in_tiles(o)) {
    schedule_tiles(o, nodes, *this);
  } else {
    schedule_pools(o, nodes, *this);
  }
}

double Schedule::rate(std::int64_t epoch) const {
  if (epoch < burn_in) return lr * burn_in_factor;
  const double left = 1.0 - static_cast<double>(epoch - burn_in) / static_cast<double>(epochs);
  return left < tail ? lr * left / tail : lr;
}

// Returns the limit on a step's length. It starts small, so that points find their directions near
// the origin, then grows to perturb them, and shrinks to let them converge.
double Schedule::reach(std::int64_t epoch) const {
  if (total() == 1) return limits.first;  // no later step could correct a long one
  const auto all = static_cast<double>(total());
  const double done = (static_cast<double>(epoch) + 0.5) / all;
  if (done >= limits.peak) return limits.longest;
  const double first =
      std::clamp(limits.first * std::pow(kUsualRun / all, 1.5), limits.first, limits.longest);
  return first + (limits.longest - first) * std::pow(done / limits.peak, limits.rise);
}

double Schedule::remaining(std::int64_t epoch) const {
  const double done = (static_cast<double>(epoch) + 0.5) / static_cast<double>(total());
  return total() == 1 ? 1.0 : std::min(1.0, (1 - done) / (1 - limits.peak));
}

std::int64_t Schedule::local(std::int64_t epoch) const {
  if (epoch < burn_in) return 0;
  const double done = static_cast<double>(epoch - burn_in) / static_cast<double>(epochs);
  return done >= local_from ? local_negatives : 0;
}

void check_embedding_options(const EmbeddingOptions& o) {
  check_curvature(kName, o.curvature);
  check_numbers(o);
  check_choice("manifold", o.manifold, {"poincare", "lorentz", "euclidean"});
  check_choice("dtype", o.dtype, {"float32", "float64"});
  check_choice("init", o.init, {"tree", "uniform"});
  check_choice("mode", o.mode, {"auto", "tiles", "pools", "batch"});
  check_choice("objective", o.objective, {"papers", "focused"});
  check_choice("goal", o.goal, {"ancestors", "parent", "links", "distances"});
  check_method(o);
  check_gpu_dims(o);
  check_goal(o);
  // The goal "parent" needs grouped steps, in which a parent competes with the other ancestors.
  require(o.goal != "parent" || o.grouped, Errc::unsupported, kName,
          "goal: got 'parent' with grouped false, expected grouped true, or the goal 'ancestors'");
  if (o.goal != "distances") check_together(o);
}

EmbeddingOptions checked_with_fallback(EmbeddingOptions options) {
  try {
    check_embedding_options(options);
  } catch (const Error& e) {
    if (e.code() != Errc::unsupported || is_strict()) throw;
    if (!constructs(options) && options.method == EmbeddingMethod::automatic) {
      options.method = EmbeddingMethod::train;  // "auto" on a GPU meant training
    }
    const std::string device = std::exchange(options.device, "cpu");
    check_embedding_options(options);
    warn_device(
        text("device '", device, "' lacks an option, so the CPU trains instead: ", e.what()));
  }
  return options;
}

}  // namespace spiraltorch
