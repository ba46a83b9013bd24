#include "spiraltorch/ops/rank_into.hpp"

#include <array>
#include <memory>
#include <optional>
#include <vector>

#include "ops/launch.hpp"
#include "ops/rank_device.hpp"
#include "rank/native_layout.hpp"
#include "runtime/sharing.hpp"
#include "spiraltorch/rank/call.hpp"
#include "spiraltorch/runtime/stream.hpp"

namespace spiraltorch {
namespace {

std::optional<RankElement> rank_element_of(NumberType type) {
  if (type == NumberType::float32) return RankElement::float32;
  if (type == NumberType::float16) return RankElement::float16;
  if (type == NumberType::bfloat16) return RankElement::bfloat16;
  return {};
}

}  // namespace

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
