// Sums and scalings of lists of tensors, such as all gradients of a step.
#include <algorithm>
#include <bit>
#include <limits>
#include <vector>

#include "backend/gpu/kernels.hpp"
#include "backend/gpu/task.hpp"
#include "backend/gpu/temporary.hpp"
#include "backend/gpu/wgsl.hpp"
#include "runtime/calls/optim.hpp"

namespace spiraltorch::gpu {
namespace {

constexpr std::int64_t kListThreads = 256;
constexpr std::int64_t kMostSumGroups = 1024;  // of one tensor; they fill a large GPU
constexpr std::int64_t kSummedByThread = 16;   // elements, before another workgroup is worthwhile

const Shader kListSums{"list_sums", {wgsl::bits, wgsl::sums, wgsl::list_sums}};
const Shader kListScale{"list_scale", {wgsl::list_scale}};

// The kinds of list_sums.wgsl.
enum class SumKind : std::uint8_t { of_elements, of_rows, of_parts };

// One tensor of a list, and how its workgroups share it.
struct SummedTensor {
  const KernelOperand* values;
  const KernelOperand* weights;  // null if there are none
  std::int64_t lanes = 1;        // threads of a row
  std::int64_t groups = 1;
  std::int64_t first_part = 0;
};

bool fits_binding(const Device& device, const KernelOperand& x) {
  return bytes_of(x) <= device.limits().binding_bytes;
}

std::vector<SummedTensor> summed_tensors(const KernelArgs& args) {
  std::vector<SummedTensor> out;
  const KernelOperand* next = args.in.data();
  std::int64_t parts = 0;
  for (const std::int64_t has_weights : args.ints) {
    SummedTensor& one = out.emplace_back(SummedTensor{next, has_weights != 0 ? next + 1 : nullptr});
    next += has_weights != 0 ? 2 : 1;
    const KernelOperand& x = *one.values;
    one.groups = std::min(ceil_div(x.size(), kListThreads * kSummedByThread), kMostSumGroups);
    if (one.weights != nullptr) {
      const auto width =
          static_cast<std::int64_t>(std::bit_ceil(static_cast<std::uint64_t>(x.cols)));
      one.lanes = std::clamp<std::int64_t>(width / 4, 1, kListThreads);
      one.groups = std::min(one.groups, ceil_div(x.rows, kListThreads / one.lanes));
    }
    one.first_part = parts;
    parts += one.groups;
  }
  return out;
}

// A tensor that exceeds the largest binding is reported as bad, so that the caller measures it by
// the kernels that work in parts.
void list_sums(const KernelArgs& args) {
  Device& device = device_of(args);
  const std::vector<SummedTensor> all = summed_tensors(args);
  const Scratch parts(
      device,
      static_cast<std::uint64_t>(all.back().first_part + all.back().groups) * sizeof(ListedSums));
  TaskList first_stage, second_stage;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const auto& [x, weights, lanes, groups, first_part] = all[i];
    if (!fits_binding(device, *x)) {
      const ListedSums bad{.squares = {std::numeric_limits<float>::quiet_NaN(), 0.0F}};
      device.upload(block_of(args.out[0]), i * sizeof bad, &bad, sizeof bad);
      continue;
    }
    Task first(device, kListSums, {{"WG", kListThreads}});
    first.bind(*x).bind(weights != nullptr ? *weights : *x).bind(parts).bind(args.out[0]);
    Task second = first;
    first.u(weights != nullptr ? SumKind::of_rows : SumKind::of_elements).u(x->rows).u(x->cols);
    first.u(lanes).u(groups).u(0).u(groups > 1 ? static_cast<std::size_t>(first_part) : i).u(0);
    first_stage.add(first, static_cast<std::uint64_t>(groups));
    second.u(SumKind::of_parts).u(groups).u(1).u(1).u(1).u(first_part).u(i).u(0);
    second_stage.add(second, groups > 1 ? 1 : 0);
  }
  first_stage.run();
  second_stage.run();
}

void list_scale(const KernelArgs& args) {
  constexpr std::int64_t kScaledByThread = 4;
  Device& device = device_of(args);
  TaskList list;
  for (const KernelOperand& x : args.out) {
    if (!fits_binding(device, x)) {
      const Temporary factor(x, {1, 1});
      run_op(OpId::fill, {}, {factor.operand}, {}, {args.scalars[0]});
      run_op(OpId::mul, {x, {factor.buffer.get(), x.rows, x.cols, 0, 0}}, {x});
      continue;
    }
    const std::int64_t groups = ceil_div(x.size(), kListThreads * kScaledByThread);
    Task task(device, kListScale, {{"WG", kListThreads}, {"EACH", kScaledByThread}});
    task.bind(x).u(x.size()).u(groups).f(args.scalars[0]);
    list.add(task, static_cast<std::uint64_t>(groups));
  }
  list.run();
}

}  // namespace

void register_lists(KernelTable& table) {
  set_kernel(table, OpId::list_sums, list_sums);
  set_kernel(table, OpId::list_scale, list_scale);
}

}  // namespace spiraltorch::gpu
