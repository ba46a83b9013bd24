#include "embed/method.hpp"

#include <utility>

#include "base/number_text.hpp"
#include "dist/group.hpp"
#include "embed/goal.hpp"
#include "embed/train/schedule.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/dist/communicator.hpp"
#include "spiraltorch/embed/construction.hpp"
#include "spiraltorch/runtime/backend.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch {
namespace {

constexpr std::int64_t kMostExactDims = 20;

construct::Construction run_construction(NodeRows parents, std::vector<std::int32_t> order,
                                         const EmbeddingOptions& options,
                                         construct::Effort effort) {
  const ScopedThreadCount threads(options.threads);
  return construct::construct(std::move(parents), std::move(order),
                              {options.dim, options.dtype, options.seed}, effort);
}

// Orders parents before children, independently of the order of the edges. Throws `invalid_value`,
// naming the cycle, if there is one.
std::vector<std::int32_t> canonical_order(std::string_view op, const Hierarchy& hierarchy,
                                          const NodeRows& parents) {
  std::vector<std::int32_t> order = placed_order(parents, transpose(parents));
  if (std::ssize(order) < hierarchy.size()) return topological_order(op, hierarchy, parents);
  return order;
}

bool gets_warnings_of_auto(const EmbeddingOptions& options) {
  return options.method == EmbeddingMethod::automatic && distributed::current().rank() == 0;
}

}  // namespace

construct::Construction construct_by_method(NodeRows parents, std::vector<std::int32_t> order,
                                            const EmbeddingOptions& options) {
  const std::size_t nodes = order.size();
  const bool insists = options.method == EmbeddingMethod::construct;
  construct::Construction out =
      run_construction(std::move(parents), std::move(order), options,
                       insists ? construct::Effort::utmost : construct::Effort::economic);
  if (insists && !out.has_points()) {
    fail(Errc::unsupported, "fit",
         text("cannot construct the embedding: ", out.obstacle,
              " (use more dimensions, or fit with the method 'auto', which trains then)"));
  }
  if (insists && out.certificate.inexact > 0 && distributed::current().rank() == 0) {
    warn_model(text("[fit] the construction is not exact: for ", out.certificate.inexact, " of ",
                    nodes, " nodes the ancestors are not the nearest neighbours. Use more than ",
                    options.dim, " dimensions, or the method 'auto', which also tries training"));
  }
  return out;
}

construct::Construction construct_by_method(std::string_view op, const Hierarchy& hierarchy,
                                            const EmbeddingOptions& options) {
  NodeRows parents = rows_of_parents(hierarchy);
  std::vector<std::int32_t> order = canonical_order(op, hierarchy, parents);
  return construct_by_method(std::move(parents), std::move(order), options);
}

EmbeddingState state_of(construct::Construction built, const Hierarchy& hierarchy,
                        const EmbeddingOptions& options) {
  const DeviceId device = resolve_device("fit", options.device);
  EmbeddingState out{std::make_shared<const EmbeddedNodes>(hierarchy), {}};
  if (built.wide.empty()) {
    const std::span<const float> points(built.narrow);
    out.table.narrow = Tensor(hierarchy.size(), options.dim, points, kOnHost).to(device);
  } else {
    out.table = table_on(device, built.wide, options);
  }
  out.hierarchy = std::make_shared<const Hierarchy>(hierarchy);
  out.inexact_nodes = built.certificate.inexact;
  if (out.inexact_nodes > 0) out.counts = ancestor_counts(options, rows_of_parents(hierarchy));
  return out;
}

void warn_of_inexact_nodes(std::int64_t inexact, std::int64_t nodes,
                           const EmbeddingOptions& options) {
  if (100 * inexact <= nodes || !gets_warnings_of_auto(options)) return;
  warn_model(text("[fit] the embedding is approximate: up to ", inexact, " of ", nodes,
                  " nodes get wrong ancestors from the vectors. Use more than ", options.dim,
                  " dimensions, or the exact queries of Hierarchy"));
}

void warn_of_training(std::string_view reason, const EmbeddingOptions& options) {
  if (!gets_warnings_of_auto(options)) return;
  warn_model(text("[fit] using training with the objective '", with_goal(options).objective,
                  "' instead of the exact construction: ", reason));
}

bool is_final(const construct::Construction& built, std::int64_t nodes,
              const EmbeddingOptions& options) {
  return options.method == EmbeddingMethod::construct || built.beats_training(nodes);
}

bool training_wins(double trained, double constructed, const EmbeddingOptions& options) {
  if (constructed >= trained) return false;
  const auto digits = [](double map) { return fixed(map, 4); };
  warn_of_training(text("its MAP is ", digits(trained), " against ", digits(constructed)), options);
  return true;
}

std::optional<EmbeddingState> construct_or_train(const HierarchyEmbedding& embedding,
                                                 const Hierarchy& hierarchy,
                                                 const std::function<bool()>& train) {
  const EmbeddingOptions& options = embedding.options();
  construct::Construction built;
  const auto build = [&] { built = construct_by_method("fit", hierarchy, options); };
  const auto group = distributed::current_group();  // every rank constructs the same points
  group ? group->same(build) : build();
  if (!built.has_points()) {
    warn_of_training(built.obstacle, options);
    (void)train();
    return {};
  }
  const bool skips_training = is_final(built, hierarchy.size(), options);
  EmbeddingState state = state_of(std::move(built), hierarchy, options);
  const auto map_of = [&](const HierarchyEmbedding& one) {
    return one.evaluate(hierarchy, kComparedNodes).map;
  };
  if (!skips_training) {
    const double constructed = map_of(EmbeddingState::embedding(options, state));
    if (!train() || training_wins(map_of(embedding), constructed, options)) return {};
  }
  warn_of_inexact_nodes(state.inexact_nodes.value_or(0), hierarchy.size(), options);
  return state;
}

std::optional<std::int64_t> HierarchyEmbedding::exact_nodes() const noexcept {
  const State now = current_.get();
  if (!now || !now->inexact_nodes) return {};
  return std::ssize(now->nodes->names) - *now->inexact_nodes;
}

HierarchyEmbedding embed_hierarchy(const Hierarchy& hierarchy, EmbeddingOptions options,
                                   const ProgressCallback& progress) {
  if (options.method.empty()) options.method = EmbeddingMethod::automatic;
  HierarchyEmbedding out(std::move(options));
  out.fit(hierarchy, progress);
  return out;
}

std::optional<std::int64_t> smallest_exact_dim(const Hierarchy& hierarchy,
                                               EmbeddingOptions options) {
  constexpr const char* kOp = "smallest_exact_dim";
  options = checked_with_fallback(std::move(options));
  require(hierarchy.size() > 0, Errc::empty_input, kOp, "the hierarchy has no nodes");
  const NodeRows parents = rows_of_parents(hierarchy);
  const std::vector<std::int32_t> order = canonical_order(kOp, hierarchy, parents);
  const auto is_exact = [&](std::int64_t dim) {
    options.dim = dim;
    const auto built = run_construction(parents, order, options, construct::Effort::exact);
    return built.has_points() && built.certificate.inexact == 0;
  };
  std::int64_t too_few = 1, enough = kMostExactDims;
  if (!is_exact(enough)) return {};
  while (enough - too_few > 1) {
    const std::int64_t middle = (too_few + enough) / 2;
    (is_exact(middle) ? enough : too_few) = middle;
  }
  return enough;
}

}  // namespace spiraltorch
