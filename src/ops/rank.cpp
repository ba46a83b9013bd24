#include "spiraltorch/ops/rank.hpp"

#include <array>
#include <memory>
#include <optional>
#include <vector>

#include "ops/launch.hpp"
#include "ops/rank_device.hpp"
#include "rank/call.hpp"
#include "rank/native_layout.hpp"
#include "runtime/sharing.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/rank_into.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/runtime/backend.hpp"
#include "spiraltorch/runtime/stream.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/detail.hpp"

namespace spiraltorch {
namespace {

constexpr std::int64_t kNarrowColumns = std::int64_t{1} << 31;

void check_k(std::string_view op, const Tensor& x, std::int64_t k) {
  if (k >= 0 && k <= x.cols()) return;
  fail(Errc::invalid_value, op, text("k: got ", k, ", expected 0 to ", x.cols(), ", the columns"));
}

[[noreturn]] void fail_plan(std::string_view op, std::string_view what, const std::string& got,
                            const std::string& expected) {
  fail(Errc::invalid_value, op, text("plan's ", what, ": got ", got, ", expected ", expected));
}

void check_shape_of(std::string_view op, const RankPlanFields& p, const Tensor& x) {
  const Shape planned{p.problem.rows, p.problem.cols};
  if (planned == x.shape()) return;
  fail_plan(op, "shape", to_text(planned), text(to_text(x.shape()), ", the tensor's"));
}

// Returns whether a tensor is to be copied from the CPU to its plan's GPU. In strict mode,
// `check_device` refuses it with the plan's own error class.
bool follows_plan(const RankPlanFields& p, const Tensor& x) {
  return x.device().is_cpu() && !p.device.is_cpu() && !p.simulated && !is_strict() &&
         device_status(p.device).available;
}

// A plan serves only the device and the capabilities it was made for.
void check_device(std::string_view op, const RankPlanFields& p, const Tensor& x,
                  const DeviceCaps& caps) {
  const auto refuse = [&](const std::string& got, const std::string& expected) {
    throw PlanDeviceMismatch(Errc::device,
                             text("[", op, "] plan: got ", got, ", expected ", expected));
  };
  if (p.simulated) {
    refuse(text("a simulated one for ", to_text(p.device)), "one for a device that is present");
  }
  if (p.device != x.device()) {
    refuse(text("one for ", to_text(p.device)), text("one for the tensor's ", to_text(x.device()),
                                                     ". Plan for that device, move the tensor with "
                                                     "`to`, or create it inside `with session:`"));
  }
  if (p.fingerprint != fingerprint(caps)) {
    refuse(text("one made for capabilities ", p.fingerprint),
           text("the device's present ones, ", fingerprint(caps)));
  }
}

void check_first_nan(std::string_view op, const Tensor& x, std::int64_t at) {
  if (at < 0) return;
  fail(Errc::non_finite, op,
       text("element (", at / x.cols(), ", ", at % x.cols(),
            "): got NaN, expected numbers (nan=\"raise\")"));
}

// A selected element's gradient goes to the column it came from.
Tensor recorded(std::string_view op, const Tensor& x, Tensor values, const IndexTensor& indices) {
  if (!is_recorded({&x})) return values;
  return record(std::move(values), op, {x}, {}, [shape = x.shape(), indices](auto& context) {
    return ops::Gradients{ops::run_new(OpId::rank_grad, shape, context.gradient.device(),
                                       {detail::operand_of(context.gradient), indices.operand()})};
  });
}

RankResult execute(std::string_view op, SharedPlan plan, const Tensor& x, bool sorted,
                   NanPolicy nan) {
  const RankPlanFields& p = **plan;
  const Shape shape{p.problem.rows, p.problem.k};
  const ElementType type = x.cols() < kNarrowColumns ? ElementType::i32 : ElementType::i64;
  RankResult result{Tensor::empty(shape.rows, shape.cols, x.device()),
                    IndexTensor::empty(shape.rows, shape.cols, type, x.device()), plan};
  if (p.algorithm == RankAlgorithm::none) {
    if (nan == NanPolicy::raise && x.size() > 0) {
      check_first_nan(op, x, ops::first_non_finite(x, true));
    }
    result.values = recorded(op, x, std::move(result.values), result.indices);
    return result;
  }
  std::shared_ptr<Buffer> workspace;
  std::vector<KernelOperand> out{detail::operand_of(result.values), result.indices.operand()};
  if (p.workspace_bytes > 0) {
    workspace = Buffer::allocate(x.device(), static_cast<std::size_t>(p.workspace_bytes));
    out.push_back(operand(*workspace, {1, p.workspace_bytes / 4}, ElementType::i32));
  }
  const std::array in{detail::operand_of(x)};
  RankCall call{plan.get(), sorted, nan};
  launch(OpId::rank_select, {.in = in, .out = out, .scalars = {}, .ints = {}, .rank = &call});
  check_first_nan(op, x, call.first_nan);
  result.trace = std::move(call.trace);
  result.values = recorded(op, x, std::move(result.values), result.indices);
  return result;
}

RankResult select(std::string_view op, RankKind kind, const Tensor& tensor, std::int64_t k,
                  const RankOptions& options) {
  if (tensor.ndim() != 2 || options.axis != -1) {
    RankOptions of_rows = options;
    of_rows.axis = -1;
    return detail::rank_along(tensor, options.axis, [&](const Tensor& rows) {
      return select(op, kind, rows, k, of_rows);
    });
  }
  check_k(op, tensor, k);
  if (options.plan != nullptr && !options.device && follows_plan(**options.plan, tensor)) {
    return select(op, kind, tensor.to((*options.plan)->device), k, options);
  }
  const Tensor x = options.device ? tensor.to(resolve_device(op, *options.device)) : tensor;
  const DeviceCaps caps = ranking::caps_of(x.device());
  if (options.plan == nullptr) {
    const RankProblem problem{kind, x.rows(), x.cols(), k};
    return execute(op, ranking::memo_plan(problem, caps, to_text(x.device())), x, options.sorted,
                   options.nan);
  }
  const RankPlanFields& p = **options.plan;
  check_device(op, p, x, caps);
  check_shape_of(op, p, x);
  if (p.problem.kind != kind) {
    fail_plan(op, "kind", std::string(to_text(p.problem.kind)), std::string(to_text(kind)));
  }
  if (p.problem.k != k) fail_plan(op, "k", text(p.problem.k), text(k));
  return execute(op, options.plan, x, options.sorted, options.nan);
}

std::optional<RankElement> rank_element_of(NumberType type) {
  if (type == NumberType::float32) return RankElement::float32;
  if (type == NumberType::float16) return RankElement::float16;
  if (type == NumberType::bfloat16) return RankElement::bfloat16;
  return {};
}

}  // namespace

RankResult topk(const Tensor& x, std::int64_t k, const RankOptions& options) {
  return select("topk", RankKind::topk, x, k, options);
}
RankResult midk(const Tensor& x, std::int64_t k, const RankOptions& options) {
  return select("midk", RankKind::midk, x, k, options);
}
RankResult bottomk(const Tensor& x, std::int64_t k, const RankOptions& options) {
  return select("bottomk", RankKind::bottomk, x, k, options);
}

RankResult rank(const SharedPlan& plan, const Tensor& x, bool sorted, NanPolicy nan) {
  require(plan != nullptr, Errc::invalid_value, "rank", "plan must be a plan, not null");
  if (x.ndim() != 2) {
    return detail::rank_along(x, -1,
                              [&](const Tensor& rows) { return rank(plan, rows, sorted, nan); });
  }
  const RankPlanFields& p = **plan;
  if (follows_plan(p, x)) return rank(plan, x.to(p.device), sorted, nan);
  check_device("rank", p, x, ranking::caps_of(x.device()));
  check_shape_of("rank", p, x);
  check_k("rank", x, p.problem.k);
  return execute("rank", plan, x, sorted, nan);
}

bool select_into(RankKind kind, const ArrayView& x, DeviceId device, std::int64_t k,
                 const SelectionArrays& out, bool sorted) {
  constexpr const char* kOp = "select_into";
  constexpr std::uintptr_t kWidestLoad = 16;
  require(StreamScope::current(device) != nullptr, Errc::invalid_value, kOp,
          "the device has no StreamScope: open one around the call");
  const auto element = rank_element_of(x.type);
  if (!element || k < 1 || k > x.cols || x.rows < 1 || !x.is_contiguous() ||
      reinterpret_cast<std::uintptr_t>(x.data) % kWidestLoad != 0) {
    return false;
  }
  const SharedPlan plan = ranking::memo_plan({kind, x.rows, x.cols, k}, device);
  if (!ranking::is_native((*plan)->algorithm)) return false;

  const Sharing& sharing = sharing_of(kOp, device);
  const auto borrow = [&](const void* first, std::int64_t bytes) {
    return sharing.borrow(device, {std::shared_ptr<void>(), const_cast<void*>(first)},
                          static_cast<std::size_t>(bytes));
  };
  const auto input = borrow(x.data, x.rows * x.cols * byte_size(x.type));
  const auto values = borrow(out.values, x.rows * k * byte_size(x.type));
  const auto indices = borrow(out.indices, x.rows * k * byte_size(NumberType::int64));
  const std::array in{operand(*input, {x.rows, x.cols})};
  std::vector results{operand(*values, {x.rows, k}),
                      operand(*indices, {x.rows, k}, ElementType::i64)};
  std::shared_ptr<Buffer> workspace;
  if (const std::int64_t bytes = (*plan)->workspace_bytes; bytes > 0) {
    workspace = Buffer::allocate(device, static_cast<std::size_t>(bytes));
    results.push_back(operand(*workspace, {1, bytes / 4}, ElementType::i32));
  }
  RankCall call{
      .plan = plan.get(), .sorted = sorted, .nan = NanPolicy::largest, .element = *element};
  launch(OpId::rank_select, {.in = in, .out = results, .scalars = {}, .ints = {}, .rank = &call});
  return true;
}

}  // namespace spiraltorch
