#include "spiraltorch/tensor/autograd.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstring>
#include <map>
#include <unordered_map>
#include <utility>

#include "base/non_copyable.hpp"
#include "base/subnormals.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/runtime/backend.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "spiraltorch/tensor/joint_backward.hpp"
#include "spiraltorch/tensor/origins.hpp"
#include "spiraltorch/tensor/recording.hpp"
#include "tensor/early_gradients.hpp"
#include "tensor/gradient_parts.hpp"
#include "tensor/last_operation.hpp"
#include "tensor/leaf_gradients.hpp"
#include "tensor/object_numbers.hpp"
#include "tensor/operand_devices.hpp"
#include "tensor/recent_passes.hpp"
#include "tensor/same_count.hpp"
#include "tensor/saved_foreign_memory.hpp"

namespace spiraltorch {

namespace detail {

// Where a gradient goes: to the node that made an input, or into a leaf.
struct GraphEdge {
  std::shared_ptr<GraphNode> node;
  std::shared_ptr<TensorImpl> leaf;
  Shape shape;  // of the input, and so of its gradient
  DeviceId device;
};

struct GraphNode : NonCopyable {
  ~GraphNode() { release(); }

  // Passes of several threads may go through one node: each reads it between `enter`, which fails
  // once the node is freed, and `leave`.
  [[nodiscard]] bool enter() noexcept {
    int now = state.load();
    do {
      if ((now & kFreed) != 0) return false;
    } while (!state.compare_exchange_weak(now, now + kReader));
    return true;
  }
  [[nodiscard]] bool is_freed() const noexcept { return (state.load() & kFreed) != 0; }
  void leave(bool frees) noexcept {
    if (frees) state.fetch_or(kFreed);
    if (state.fetch_sub(kReader) == (kReader | kFreed)) forget();  // the last one out
  }

  // Gives up what the backward pass reads.
  void forget() noexcept {
    for (const Tensor& x : saved) x.impl()->storage->kept.fetch_sub(1);
    saved.clear();
    foreign_memory.clear();
    backward = nullptr;
    places.clear();
    joint.reset();
  }

  // The same at the end of life; long chains are unlinked without recursion.
  void release() {
    forget();
    std::vector<std::shared_ptr<GraphNode>> pending;
    const auto take = [&pending](GraphNode& node) {
      for (GraphEdge& edge : node.edges) {
        if (edge.node != nullptr) pending.push_back(std::move(edge.node));
      }
      node.edges.clear();
    };
    take(*this);
    while (!pending.empty()) {
      const std::shared_ptr<GraphNode> node = std::move(pending.back());
      pending.pop_back();
      if (node.use_count() == 1) take(*node);
    }
  }

  std::string_view op;
  std::vector<GraphEdge> edges;  // one an input
  std::vector<bool> needed;
  std::vector<Tensor> saved;
  std::uint64_t changes_at_save = 0;  // the result of `change_count(saved)` when they were saved
  BackwardFunction backward;
  std::vector<std::optional<GradientPlace>> places;  // see `record_parts`; empty for `record`
  // An operation with several results has a node for each, whose only edge leads to a joint node.
  std::optional<JointBackward> joint;
  std::vector<std::weak_ptr<GraphNode>> results;   // of a joint node
  std::optional<std::size_t> position;             // among them
  std::vector<SavedForeignMemory> foreign_memory;  // of those saved that others may write
  std::optional<Shape> computed_shape;             // of the result, if it has another one now
  std::optional<Tensor> as_recorded;     // the result, where others may write its memory unseen
  std::atomic<bool> overwritten{false};  // the result, through another handle of its memory
  static constexpr int kFreed = 1;
  static constexpr int kReader = 2;
  std::atomic<int> state{0};
};

}  // namespace detail

namespace {

using detail::GradientSum;
using detail::GraphEdge;
using detail::GraphNode;

thread_local bool recording = true;

void check_defined(std::string_view op, const Tensor& x) {
  require(x.defined(), Errc::empty_input, op,
          "the tensor has no shape: it was made by Tensor(), or moved from");
}

[[noreturn]] void refuse_devices(std::string_view op, DeviceId a, DeviceId b,
                                 std::string_view remedy = {}) {
  fail(Errc::device, op,
       text("operands: got devices ", to_text(a), " and ", to_text(b), ", expected one device",
            remedy));
}

// Returns the GPU among two different devices, or throws if no copy between them is allowed.
DeviceId gpu_of_two(std::string_view op, DeviceId a, DeviceId b) {
  if (!a.is_cpu() && !b.is_cpu()) refuse_devices(op, a, b, ": move one of them with `to`");
  if (is_strict()) {
    refuse_devices(op, a, b,
                   ". Strict mode copies no operand: move it with `to`, or create it inside `with "
                   "session:` (C++: session.enter())");
  }
  return a.is_cpu() ? b : a;
}

bool is_tracked(const Tensor& x) { return x.impl()->requires_grad || x.impl()->node != nullptr; }

using Leaf = std::shared_ptr<detail::TensorImpl>;

[[noreturn]] void fail_freed(std::string_view op) {
  fail(Errc::graph, "backward",
       text("graph at '", op,
            "': got a freed graph, expected a live one (retain_graph keeps it for a second pass)"));
}

std::uint64_t change_count(const std::vector<Tensor>& tensors) {
  std::uint64_t count = 0;
  for (const Tensor& x : tensors) {
    count += x.impl()->storage->changes.load(std::memory_order_relaxed);
  }
  return count;
}

// Of the saved tensors, only parameters can be changed: see `check_change`.
void check_saved_unchanged(const GraphNode& node) {
  if (change_count(node.saved) == node.changes_at_save) return;
  fail(Errc::graph, "backward",
       text("graph at '", node.op,
            "': a parameter was changed in place after the forward pass, as by an optimiser's "
            "step. Call backward before the step, or run the forward pass again"));
}

// Checks a gradient, and brings it to its input's device. A user's backward function may return
// anything, and kernels trust the shapes of gradients.
void accept_gradient(const GraphNode& node, std::vector<std::optional<Tensor>>& parts,
                     std::size_t i) {
  if (i >= parts.size()) {
    fail(Errc::length_mismatch, node.op,
         text("backward returned ", parts.size(), " gradients for ", node.edges.size(),
              " inputs: return one for each"));
  }
  const GraphEdge& edge = node.edges[i];
  std::optional<Tensor>& part = parts[i];
  const bool has_place = !node.places.empty() && node.places[i];  // only the library's own do
  if (!part || has_place) return;
  if (part->shape() != edge.shape || part->device() != edge.device) {
    const std::string what = text("gradient that backward returned for tensor input ", i);
    check_same_shape(node.op, what, part->shape(), edge.shape);
    part = detail::brought_to(node.op, edge.device, *part);
  }
  part = detail::with_ndim(*std::move(part), 2);
}

Tensor gradient_of_result(const GraphNode& node, GradientSum& found) {
  Tensor gradient = found.take_dense();
  const Sizes computed(node.computed_shape.value_or(gradient.shape()));
  return detail::relabelled(std::move(gradient), computed);
}

// Gradients found by one backward pass, added to the leaves only when all of it succeeded.
class Pass : NonCopyable {
 public:
  Pass(GraphNode* root, Tensor gradient) {
    try {
      find_order(root);
      at_node_.resize(order_.size());
      at_node_[numbers_.of(root)].add(std::move(gradient));
    } catch (...) {
      leave(false);
      throw;
    }
  }
  ~Pass() { leave(frees_); }

  void run() {
    for (GraphNode* node : order_) {
      visit(*node, node->needed);
    }
    deliver();
  }

  // A leaf's gradient is complete once all nodes that read the leaf are visited.
  void run(const detail::GradientTaker& taker) {
    const auto is_taken = [&](const Leaf& leaf) {
      return leaf != nullptr && taker.wants(Tensor(leaf));
    };
    std::unordered_map<const detail::TensorImpl*, int> readers;
    for (const GraphNode* node : order_) {
      for (const GraphEdge& edge : node->edges) ++readers[edge.leaf.get()];
    }
    for (GraphNode* node : order_) {
      visit(*node, node->needed);
      for (const GraphEdge& edge : node->edges) {
        if (--readers[edge.leaf.get()] > 0 || !is_taken(edge.leaf)) continue;
        ReachedLeaf& found = at_leaf(edge.leaf);
        if (!found.sum.empty()) taker.take(Tensor(edge.leaf), found.sum.take_dense());
      }
    }
    deliver();
  }

  // What `run` would add to one leaf, by way of the nodes between it and the root alone.
  std::optional<Tensor> run_to(const detail::TensorImpl& leaf) {
    std::vector<std::vector<bool>> ways(order_.size());  // by number; empty where none leads there
    for (auto node = order_.rbegin(); node != order_.rend(); ++node) {
      std::vector<bool> way;
      for (const GraphEdge& edge : (*node)->edges) {
        way.push_back(edge.node != nullptr ? !ways[numbers_.of(edge.node.get())].empty()
                                           : edge.leaf.get() == &leaf);
      }
      if (std::find(way.begin(), way.end(), true) != way.end()) {
        ways[numbers_.of(*node)] = std::move(way);
      }
    }
    for (GraphNode* node : order_) {
      const std::vector<bool>& way = ways[numbers_.of(node)];
      if (!way.empty()) visit(*node, way);
    }
    if (leaves_.empty() || leaves_.front().sum.empty()) return std::nullopt;
    return leaves_.front().sum.take_dense();
  }

  // Frees the graph once the pass ends.
  void free_after() { frees_ = true; }

 private:
  struct ReachedLeaf {
    Leaf leaf;
    GradientSum sum{};
  };

  // Nodes reachable from `root`, every node before the nodes of its inputs.
  void find_order(GraphNode* root) {
    std::vector<std::pair<GraphNode*, std::size_t>> stack;
    const auto push = [&](GraphNode* node) {
      stack.emplace_back(node, 0);
      entered_.push_back(node);
      if (node->enter()) return;
      entered_.pop_back();
      fail_freed(node->op);
    };
    std::size_t known = numbers_.of(root) + 1;
    push(root);
    while (!stack.empty()) {
      auto& [node, next] = stack.back();
      if (next == node->edges.size()) {
        order_.push_back(node);
        stack.pop_back();
        continue;
      }
      GraphNode* child = node->edges[next++].node.get();
      if (child == nullptr || numbers_.of(child) < known) continue;
      ++known;
      push(child);
    }
    std::reverse(order_.begin(), order_.end());
  }

  void visit(GraphNode& node, const std::vector<bool>& needed) {
    GradientSum& found = at_node_[numbers_.of(&node)];
    if (found.empty()) return;
    check_saved_unchanged(node);
    const GraphEdge& first = node.edges.front();
    if (node.position) {
      auto& gradients = at_results_[first.node.get()];
      gradients.resize(first.node->results.size());
      gradients[*node.position] = gradient_of_result(node, found);
      GradientSum& joint = sum_at(first);  // any term marks the joint node as reached
      if (joint.empty()) joint.add(*gradients[*node.position]);
      return;
    }

    // The node's gradient is released before its inputs' are summed, which may then reuse it.
    std::optional<detail::RowGradient> rows;
    const bool offered = needed[0] && (first.node != nullptr || first.leaf != nullptr);
    auto parts =
        node.joint ? node.joint->function(std::exchange(at_results_[&node], {}), node.saved, needed)
                   : node.backward({gradient_of_result(node, found), node.saved, needed,
                                    offered ? &rows : nullptr});
    if (node.joint) found = {};

    if (rows) add_part(first, std::move(rows->values), detail::ListedRows{rows->rows});
    for (std::size_t i = 0; i < node.edges.size(); ++i) {
      if (needed[i]) accept_gradient(node, parts, i);
      if (!needed[i] || !parts[i]) continue;
      Tensor part = *std::exchange(parts[i], std::nullopt);
      const GraphEdge& edge = node.edges[i];
      if (edge.node == nullptr && edge.leaf == nullptr) {
        if (part.squared_l2_norm() == 0.0) continue;  // all of it was replaced since
        fail(Errc::graph, "backward",
             text("graph at '", node.op,
                  "': got a tensor whose other elements come from a freed graph, expected new ones "
                  "(fill_ a buffer before it is used again)"));
      }
      if (!node.places.empty() && node.places[i]) {
        add_part(edge, std::move(part), *node.places[i]);
      } else {
        sum_at(edge).add(std::move(part));
      }
    }
  }

  GradientSum& sum_at(const GraphEdge& edge) {
    return edge.node != nullptr ? at_node_[numbers_.of(edge.node.get())] : at_leaf(edge.leaf).sum;
  }

  void add_part(const GraphEdge& edge, Tensor values, const detail::GradientPlace& place) {
    sum_at(edge).add(std::move(values), place, edge.shape, edge.node == nullptr);
  }

  void deliver() {
    std::vector<detail::FoundGradient> found;
    found.reserve(leaves_.size());
    for (auto& [leaf, sum] : leaves_) {
      if (sum.empty()) continue;
      found.push_back({leaf, std::nullopt, sum.take_rows()});
      if (!sum.empty()) found.back().dense = sum.take_dense();
    }
    detail::record_pass(found);
    detail::add_to_leaves(found);
  }

  // A joint node lives as long as one of its results can be differentiated.
  void leave(bool frees) noexcept {
    for (GraphNode* node : entered_) {
      if (node->results.empty()) node->leave(frees);
    }
    const auto is_done = [](const std::weak_ptr<GraphNode>& result) {
      const auto node = result.lock();
      return node == nullptr || node->is_freed();
    };
    for (GraphNode* node : entered_) {
      if (!node->results.empty()) node->leave(frees && std::ranges::all_of(node->results, is_done));
    }
  }

  ReachedLeaf& at_leaf(const Leaf& leaf) {
    const std::size_t i = leaf_numbers_.of(leaf.get());
    if (i == leaves_.size()) leaves_.push_back({leaf});
    return leaves_[i];
  }

  BackwardScope scope_{true};
  std::vector<GraphNode*> entered_;
  std::vector<GraphNode*> order_;
  bool frees_ = false;
  detail::ObjectNumbers numbers_;
  std::vector<GradientSum> at_node_;
  std::map<const GraphNode*, std::vector<std::optional<Tensor>>> at_results_;  // by joint node
  detail::ObjectNumbers leaf_numbers_;
  std::vector<ReachedLeaf> leaves_;
};

// Results in shared memory are compared with what they were up to this size: after each change one
// copy, at each use one comparison.
constexpr std::int64_t kComparedBytes = std::int64_t{1} << 16;

bool is_shared(const Tensor& x) { return x.impl()->storage->writers.load() > 0; }
std::int64_t bytes_of(const Tensor& x) {
  return x.size() * static_cast<std::int64_t>(sizeof(float));
}

// A recorded result that was written since, but by no recorded operation, is not what its graph
// says.
void check_unwritten(std::string_view op, const Tensor& x) {
  const GraphNode* node = x.impl()->node.get();
  if (node == nullptr || node->is_freed()) return;
  bool is_same = !node->overwritten.load();
  if (is_same && node->as_recorded) {
    const auto now = x.host();
    const auto then = node->as_recorded->host();
    is_same = std::memcmp(now.get(), then.get(), static_cast<std::size_t>(bytes_of(x))) == 0;
  }
  if (is_same) return;
  fail(Errc::graph, op,
       "an operand was overwritten through another handle or array after it was recorded: write "
       "into a clone");
}

// Of a result whose memory a change of `target`, another handle of it, has replaced.
void mark_overwritten(const Tensor& target) {
  const auto result = target.impl()->storage->result.lock();
  if (result != nullptr && result != target.impl() && result->node != nullptr) {
    result->node->overwritten = true;
  }
}

// Saves what a backward pass will read: handles of its own, as one of the result itself would be a
// cycle. Small memory that others may write meanwhile is copied, once.
void save(GraphNode& node, const std::vector<Tensor>& saved) {
  node.saved.reserve(saved.size());
  for (const Tensor& x : saved) {
    const auto same = std::find_if(saved.begin(), saved.begin() + std::ssize(node.saved),
                                   [&x](const Tensor& other) { return other.is_same(x); });
    const bool copies = is_shared(x) && (bytes_of(x) <= detail::kCopiedBytes ||
                                         x.impl()->storage->always_copied.load());
    if (is_shared(x) && !copies) node.foreign_memory.emplace_back(x);
    Tensor kept = !copies ? x.detach()
                  : same != saved.begin() + std::ssize(node.saved)
                      ? node.saved[static_cast<std::size_t>(same - saved.begin())].detach()
                      : x.detach().clone();
    kept.impl()->resize(Sizes(x.shape()));
    kept.impl()->storage->kept.fetch_add(1);
    node.saved.push_back(std::move(kept));
  }
  node.changes_at_save = change_count(node.saved);
}

// For `check_unwritten`.
void remember(const Tensor& result) {
  if (bytes_of(result) > kComparedBytes) return;
  result.impl()->node->as_recorded = result.detach().clone();
}

std::shared_ptr<GraphNode> node_for(const Tensor& result, std::string_view op,
                                    const std::vector<Tensor>& inputs, BackwardFunction backward) {
  auto node = std::make_shared<GraphNode>();
  node->op = op;
  node->backward = std::move(backward);
  node->edges.reserve(inputs.size());
  for (const Tensor& x : inputs) {
    const std::shared_ptr<GraphNode>& from = x.impl()->node;
    // What a changed tensor was before, once its graph is freed: an edge to nowhere, along which
    // no gradient may go.
    const bool is_past = x.is_same(result) && from != nullptr && from->is_freed();
    node->needed.push_back(is_tracked(x));
    node->edges.push_back({is_past ? nullptr : from, x.impl()->requires_grad ? x.impl() : nullptr,
                           x.shape(), x.device()});
  }
  return node;
}

// Makes `result` the outcome of an operation on inputs of which some are tracked.
void connect(const Tensor& result, std::string_view op, const std::vector<Tensor>& inputs,
             const std::vector<Tensor>& saved, BackwardFunction backward) {
  std::shared_ptr<GraphNode> node = node_for(result, op, inputs, std::move(backward));
  save(*node, saved);
  result.impl()->node = std::move(node);
  result.impl()->storage->result = result.impl();
  if (is_shared(result)) remember(result);
}

}  // namespace

void detail::add_outside_writer(const Tensor& x) {
  x.impl()->storage->writers.fetch_add(1);
  const auto result = x.impl()->storage->result.lock();
  if (result == nullptr || result->node == nullptr || result->node->is_freed()) return;
  if (!result->node->as_recorded) remember(Tensor(result));
}

bool detail::relabel_result(const Tensor& result) {
  const std::shared_ptr<GraphNode>& node = result.impl()->node;
  if (node.use_count() != 1) return false;
  node->computed_shape = node->computed_shape.value_or(result.shape());
  return true;
}

Tensor detail::viewed(const Tensor& x, const Sizes& sizes) {
  if (!x.defined() || (sizes == x.sizes() && !is_flat_column(x))) return x;
  check_same_count(x.size(), sizes);
  Tensor out = marked(x.detach(), mark_with_sizes(x, sizes));
  out.impl()->resize(sizes);
  if (!is_recorded({&x})) return out;
  if (!x.is_leaf() && out.shape() == x.shape()) {  // their gradients are the same matrix
    out.impl()->node = x.impl()->node;
    return out;
  }

  check_unwritten("reshape", x);
  const auto backward = [before = Sizes(x.shape())](const BackwardContext& c) {
    return std::vector<std::optional<Tensor>>{relabelled(c.gradient, before)};
  };
  out.impl()->node = node_for(out, "reshape", {x}, backward);
  return out;
}

std::string_view detail::last_operation(const Tensor& x) {
  constexpr std::array<std::string_view, 6> kSkipped{"reshape", "transpose", "slice",
                                                     "clone",   "to",        "clamp"};
  const GraphNode* node = x.impl()->node.get();
  while (node != nullptr && std::ranges::contains(kSkipped, node->op)) {
    node = node->edges.front().node.get();
  }
  return node != nullptr ? node->op : std::string_view();
}

bool grad_enabled() noexcept { return recording; }
void set_grad_enabled(bool enabled) noexcept { recording = enabled; }

bool is_recorded(std::initializer_list<const Tensor*> inputs) {
  return recording &&
         std::any_of(inputs.begin(), inputs.end(), [](const Tensor* x) { return is_tracked(*x); });
}

Tensor record(Tensor result, std::string_view op, const std::vector<Tensor>& inputs,
              const std::vector<Tensor>& saved, BackwardFunction backward) {
  if (!recording || std::none_of(inputs.begin(), inputs.end(), is_tracked)) return result;
  for (const Tensor& x : inputs) check_unwritten(op, x);
  // An input or a parameter that is returned as it is keeps its own place in the graph.
  const auto is_result = [&result](const Tensor& x) { return x.is_same(result); };
  if (result.impl()->requires_grad || std::ranges::any_of(inputs, is_result))
    result = result.detach().clone();
  connect(result, op, inputs, saved, std::move(backward));
  return result;
}

Tensor detail::record_parts(Tensor result, std::string_view op, const std::vector<Tensor>& inputs,
                            std::vector<std::optional<GradientPlace>> places,
                            const std::vector<Tensor>& saved, BackwardFunction backward) {
  result = record(std::move(result), op, inputs, saved, std::move(backward));
  if (result.impl()->node != nullptr) result.impl()->node->places = std::move(places);
  return result;
}

void detail::record_results(const std::vector<Tensor>& results, std::string_view op,
                            const std::vector<Tensor>& inputs, const std::vector<Tensor>& saved,
                            JointBackward backward) {
  const Tensor joint = record(Tensor(1, 1, {.device = DeviceId()}), op, inputs, saved, {});
  GraphNode* node = joint.impl()->node.get();
  if (node == nullptr) return;
  node->joint = std::move(backward);
  for (const Tensor& result : results) {
    connect(result, op, {joint}, {}, {});
    result.impl()->node->position = node->results.size();
    node->results.push_back(result.impl()->node);
  }
}

std::vector<void*> detail::exclusive_owners(const Tensor& x, std::size_t most) {
  if (x.impl().use_count() != 1 || x.impl()->node.use_count() != 1) return {};
  std::vector<void*> out;
  std::vector<const GraphNode*> pending{x.impl()->node.get()};
  std::unordered_map<const GraphNode*, std::int64_t> uses;  // by the nodes that only x keeps alive
  for (std::size_t i = 0; i < std::min(pending.size(), most); ++i) {
    const GraphNode* node = pending[i];
    if (node->joint && node->joint->owner != nullptr) out.push_back(node->joint->owner);
    for (const GraphEdge& edge : node->edges) {
      if (edge.node != nullptr && ++uses[edge.node.get()] == edge.node.use_count())
        pending.push_back(edge.node.get());
    }
  }
  return out;
}

void record_change(const Tensor& target, std::string_view op, const std::vector<Tensor>& inputs,
                   BackwardFunction backward) {
  mark_overwritten(target);
  if (recording && std::any_of(inputs.begin(), inputs.end(), is_tracked)) {
    connect(target, op, inputs, {}, std::move(backward));
  } else {
    target.impl()->node.reset();  // a constant now
  }
}

bool has_live_graph(const Tensor& x) {
  const GraphNode* node = x.impl()->node.get();
  if (node == nullptr) return x.impl()->requires_grad;
  return !node->is_freed() &&
         std::none_of(node->edges.begin(), node->edges.end(), [](const GraphEdge& edge) {
           return edge.node != nullptr && edge.node->is_freed();
         });
}

bool has_history(const Tensor& target, const Tensor* source) {
  if (source != nullptr && is_recorded({source})) {
    check_unwritten("in-place change", *source);
    return true;
  }
  return target.impl()->node != nullptr || !target.impl()->storage->result.expired();
}

void check_change(std::string_view op, const Tensor& target, Extent extent) {
  check_defined(op, target);
  const auto refuse = [op](std::string_view what, std::string_view remedy = {}) {
    fail(Errc::graph, op, text("in-place change: got ", what, ", expected a free tensor", remedy));
  };
  // A model is trained on while its results exist, such as a validation loss. Their backward pass
  // is refused instead.
  const bool is_needed = target.is_kept_by_graph() && !target.impl()->storage->is_of_parameter;
  if (is_needed || (is_shared(target) && detail::overlaps_saved_memory(target))) {
    refuse("a tensor saved by a live graph",
           ". A result that was computed from it still exists, and needs it for backward. Make a "
           "new tensor, as in `h = h + layer(h)`. If that result needs no gradient, compute it "
           "under no_grad (C++: NoGrad), or keep its detach() instead");
  }
  const bool is_lost = detail::WritingThrough::is_active()
                           ? target.impl()->storage->is_read_only_copy
                           : detail::is_dependent_copy(target);
  require(!is_lost, Errc::invalid_value, op,
          "this is a read-only copy, such as a value of a state_dict, or a selection whose origin "
          "this change cannot reach. Change the original, or a `clone()`");
  if (target.impl()->requires_grad && recording) refuse("a tracked leaf outside no_grad");
  detail::unshare(target);
  target.impl()->storage->changes.fetch_add(1, std::memory_order_relaxed);
  if (target.impl()->mark.content != detail::Content::unknown && target.impl()->sink == nullptr) {
    target.impl()->mark = {};
  }
  if (extent == Extent::whole) return;
  check_unwritten(op, target);
  if (target.impl()->node != nullptr && !recording) {
    refuse("the result of a recorded operation inside no_grad");
  }
}

void check_inplace(std::string_view op, const Tensor& target) {
  check_change(op, target, Extent::part);
  mark_overwritten(target);
  if (target.impl()->node == nullptr) return;
  fail(Errc::graph, op,
       "in-place change: got the result of a recorded operation, expected a free tensor");
}

void check_same_device(std::string_view op, std::initializer_list<const Tensor*> tensors) {
  const DeviceId first = (*tensors.begin())->device();
  for (const Tensor* x : tensors) {
    check_defined(op, *x);
    if (x->device() != first) refuse_devices(op, first, x->device());
  }
}

std::optional<DeviceId> detail::gpu_to_follow(std::string_view op,
                                              std::initializer_list<DeviceId> devices) {
  std::optional<DeviceId> gpu;
  for (const DeviceId device : devices) {
    const DeviceId so_far = gpu.value_or(*devices.begin());
    if (device != so_far) gpu = gpu_of_two(op, so_far, device);
  }
  return gpu;
}

std::optional<DeviceId> detail::gpu_to_follow(std::string_view op,
                                              std::initializer_list<const Tensor*> tensors) {
  DeviceId so_far = (*tensors.begin())->device();
  bool is_mixed = false;
  for (const Tensor* x : tensors) {
    if (x == nullptr) continue;
    check_defined(op, *x);
    if (x->device() == so_far) continue;
    so_far = gpu_of_two(op, so_far, x->device());
    is_mixed = true;
  }
  if (!is_mixed) return {};
  return so_far;
}

std::vector<Tensor> detail::on_one_device(std::string_view op,
                                          std::initializer_list<const Tensor*> tensors) {
  const std::optional<DeviceId> gpu = gpu_to_follow(op, tensors);
  std::vector<Tensor> out;
  out.reserve(tensors.size());
  for (const Tensor* x : tensors) {
    if (x != nullptr) out.push_back(gpu ? x->to(*gpu) : *x);
  }
  return out;
}

Tensor detail::brought_to(std::string_view op, DeviceId device, const Tensor& x) {
  check_defined(op, x);
  if (x.device() == device) return x;
  (void)gpu_of_two(op, device, x.device());
  return x.to(device);
}

bool Tensor::requires_grad() const noexcept { return is_tracked(*this); }

void Tensor::requires_grad_(bool flag) {
  if (impl()->node != nullptr) {
    require(flag, Errc::graph, "requires_grad_",
            "tensor: got the result of a recorded operation, expected a leaf (use detach)");
    return;
  }
  own().requires_grad = flag;
}

bool Tensor::is_leaf() const noexcept { return impl()->node == nullptr; }
bool Tensor::is_kept_by_graph() const noexcept { return impl()->storage->kept.load() > 0; }
std::optional<Tensor> Tensor::grad() const {
  if (detail::has_sink(*impl())) return detail::relabelled(detail::sink_gradient(*impl()), sizes());
  detail::make_gradient_dense(*this);
  std::optional<Tensor> stored = detail::stored_gradient(*impl()).dense;
  return stored ? detail::relabelled(*std::move(stored), sizes()) : stored;
}

void Tensor::set_grad(std::optional<Tensor> grad) {
  if (grad) {
    detail::check_same_sizes("grad", "gradient", grad->sizes(), sizes());
    grad = detail::brought_to("grad", device(), detail::with_ndim(grad->detach(), 2));
  }
  if (detail::has_sink(*impl())) return detail::assign_to_sink(*impl(), grad);
  detail::store_gradient(own(), {std::move(grad), nullptr});
}

void Tensor::zero_grad() {
  if (!defined()) return;
  if (detail::has_sink(*impl())) return detail::assign_to_sink(*impl(), {});
  detail::store_gradient(own(), {});
}

void Tensor::backward(const std::optional<Tensor>& gradient, bool retain_graph) const {
  require(requires_grad(), Errc::graph, "backward",
          "the tensor is not tracked: it must be computed from tensors that require gradients");
  check_unwritten("backward", *this);
  if (!gradient && size() != 1) {
    fail(Errc::shape_mismatch, "backward",
         text("the tensor has shape ", to_text(sizes()),
              ": pass a gradient of that shape, or reduce it to one element first"));
  }
  if (gradient) {
    detail::check_same_sizes("backward", "gradient", gradient->sizes(), sizes());
    if (gradient->requires_grad() && recording) {
      fail(Errc::unsupported, "backward",
           "gradient: got a tracked tensor, expected a constant: derivatives of derivatives are "
           "not available");
    }
  }
  const NoGrad guard;
  const Tensor start =
      gradient ? detail::brought_to("backward", device(), detail::folded(*gradient).detach())
               : Tensor::full(1, 1, 1.0, {.device = device()});
  if (impl()->node == nullptr) {
    const detail::FoundGradient found{impl(), start, {}};
    return detail::add_to_leaves({&found, 1});
  }
  Pass pass(impl()->node.get(), start);
  pass.run();
  if (!retain_graph) pass.free_after();
}

void detail::backward_by_leaf(const Tensor& result, const Tensor& gradient,
                              const GradientTaker& taker) {
  check_same_shape("backward", "gradient", gradient.shape(), result.shape());
  if (gpu_to_follow("backward", {&result, &gradient})) {
    return backward_by_leaf(result, gradient.detach().to(result.device()), taker);
  }
  check_unwritten("backward", result);
  const NoGrad guard;
  if (result.is_leaf()) {
    return taker.wants(result) ? taker.take(result, gradient) : result.backward(gradient);
  }
  Pass pass(result.impl()->node.get(), gradient.detach());
  pass.run(taker);
  pass.free_after();
}

std::optional<Tensor> gradient_by(const Tensor& leaf, const Tensor& result, const Tensor& weights) {
  check_same_shape("gradient_by", "weights", weights.shape(), result.shape());
  if (detail::gpu_to_follow("gradient_by", {&result, &weights})) {
    return gradient_by(leaf, result, weights.detach().to(result.device()));
  }
  check_unwritten("gradient_by", result);
  const NoGrad guard;
  if (result.is_same(leaf)) return weights.clone();
  if (result.impl()->node == nullptr) return std::nullopt;
  auto found = Pass(result.impl()->node.get(), weights.detach()).run_to(*leaf.impl());
  return found ? detail::relabelled(*std::move(found), leaf.sizes()) : found;
}

}  // namespace spiraltorch
