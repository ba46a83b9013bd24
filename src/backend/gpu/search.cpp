#include <algorithm>
#include <bit>
#include <cmath>
#include <optional>

#include "backend/gpu/kernels.hpp"
#include "backend/gpu/parts.hpp"
#include "backend/gpu/temporary.hpp"
#include "backend/gpu/wgsl.hpp"
#include "runtime/calls/reduce.hpp"

// Kernels that look for elements: extrema, differences and invalid values.
namespace spiraltorch::gpu {
namespace {

constexpr std::int64_t kThreads = 256;
constexpr std::int64_t kEach = 4;       // elements per thread
constexpr std::int64_t kBlocks = 4096;  // most workgroups of a grid-stride kernel

const Shader kFill{"fill", {wgsl::fill}};
const Shader kFind{"extremum_find", {wgsl::extremum_params, wgsl::extremum_find}};
const Shader kPut{"extremum_put", {wgsl::extremum_params, wgsl::extremum_put}};
const Shader kAllClose{"all_close", {wgsl::bits, wgsl::sums, wgsl::all_close}};
const Shader kFirstNonFinite{"first_non_finite", {wgsl::first_non_finite}};
const Shader kRangeProbe{"range_probe", {wgsl::order_key, wgsl::value_key, wgsl::range_probe}};
const Shader kIndexBounds{"index_bounds", {wgsl::index_bounds}};

template <class Memory>
void set_words(Device& device, const Memory& to, std::int64_t count, std::uint32_t value) {
  Task task(device, kFill);
  task.bind(to).u(count).u(value).run((static_cast<std::uint64_t>(count) + 1023) / 1024);
}

// Runs a shader over the elements of `matrix`, which has the shape of the first operand. `first`
// has a position for each group of the reduction.
template <class Memory>
void over_groups(const KernelArgs& args, const Shader& shader, const KernelOperand& matrix,
                 const KernelOperand& of_groups, const Memory& first) {
  Device& device = device_of(args);
  const std::int64_t axis = args.ints[0] < 0 ? 2 : args.ints[0];
  in_runs(device, matrix.size(), 4, [&](std::int64_t begin, std::int64_t count) {
    const std::int64_t blocks = (count + kThreads * kEach - 1) / (kThreads * kEach);
    Task task(device, shader, {{"AXIS", axis}, {"WG", kThreads}, {"EACH", kEach}});
    bind_run(task, matrix, begin, count).bind(of_groups).bind(first);
    task.u(count).u(matrix.cols).u(blocks).u(begin);
    task.run(static_cast<std::uint64_t>(blocks));
  });
}

// Finds the first element of each group that equals its extremum, then writes the gradient.
void extremum_grad(const KernelArgs& args) {
  Device& device = device_of(args);
  const std::int64_t groups = args.in[1].size();
  const Scratch first(device, static_cast<std::uint64_t>(groups) * 4);
  set_words(device, first, groups, 0xFFFFFFFFU);
  over_groups(args, kFind, args.in[0], args.in[1], first);
  over_groups(args, kPut, args.out[0], args.in[2], first);
}

void extremum_index(const KernelArgs& args) {
  const KernelOperand& out = args.out[0];
  const Temporary extrema(out, {out.rows, out.cols});
  run_op(args.ints[1] != 0 ? OpId::min : OpId::max, {args.in[0]}, {extrema.operand},
         {args.ints[0]});
  set_words(device_of(args), out, out.size(), 0xFFFFFFFFU);
  over_groups(args, kFind, args.in[0], extrema.operand, out);
}

void range_probe(const KernelArgs& args) {
  const std::int64_t blocks = ceil_div(args.out[0].size(), kThreads);
  Task task(device_of(args), kRangeProbe, {{"WG", kThreads}});
  task.bind(args.in[0]).bind(args.out[0]).u(args.in[0].size()).u(args.out[0].size()).u(blocks);
  task.f(args.scalars[0]).f(args.scalars[1]).run(static_cast<std::uint64_t>(blocks));
}

// Each workgroup writes two bounds. If there are several, a second launch takes their bounds.
void index_bounds(const KernelArgs& args) {
  const auto reduce = [&](const KernelOperand& x, const KernelOperand& out) {
    Task task(device_of(args), kIndexBounds, {{"WG", kThreads}});
    task.bind(x).bind(out).u(x.size()).u(out.rows).u(size_of(x.type) / 4);
    task.run(static_cast<std::uint64_t>(out.rows));
  };
  const std::int64_t blocks = std::min(kBlocks, ceil_div(args.in[0].size(), 32 * kThreads));
  if (blocks == 1) return reduce(args.in[0], args.out[0]);
  const Temporary parts(args.in[0], {blocks, 2}, ElementType::i32);
  reduce(args.in[0], parts.operand);
  reduce(parts.operand, args.out[0]);
}

// Holds an operand whose last group of four can be read as a vec4, making a padded copy if needed.
class InFours {
 public:
  explicit InFours(const KernelOperand& x) : x_(x) {
    if (has_whole_fours(x)) return;
    copy_.emplace(x, Shape{1, ceil_div(x.size(), 4) * 4});
    copy_bytes(*x.buffer, 0, *copy_->buffer, 0, x.buffer->bytes());
  }
  [[nodiscard]] const KernelOperand& get() const { return copy_ ? copy_->operand : x_; }

 private:
  const KernelOperand& x_;
  std::optional<Temporary> copy_;
};

// Returns the number of workgroups for `count` elements that are read four at a time.
std::int64_t blocks_of(std::int64_t count) {
  return std::min(kBlocks, (count + 4 * kThreads - 1) / (4 * kThreads));
}

// Keeps the leading 12 bits of v, so that its product with a 12-bit half of a float is exact.
float leading_half(double v) {
  return std::bit_cast<float>(std::bit_cast<std::uint32_t>(static_cast<float>(v)) & 0xFFFFF000U);
}

void all_close(const KernelArgs& args) {
  constexpr double kWide = 0x1p66;  // exceeds any scaled difference of two elements
  Device& device = device_of(args);
  const auto call = read_call<AllCloseCall>(args);
  const bool unordered = std::isnan(call.rtol) || std::isnan(call.atol);
  const bool unlimited = std::isinf(call.rtol);
  const double rtol = std::clamp(call.rtol, -0x1p62, 0x1p62);
  const auto first = static_cast<double>(leading_half(rtol));
  const auto second = static_cast<double>(leading_half(rtol - first));
  set_words(device, args.out[0], 1, 1);
  const InFours a(args.in[0]), b(args.in[1]);
  in_runs(device, args.in[0].size(), 4, [&](std::int64_t begin, std::int64_t count) {
    const std::int64_t blocks = blocks_of(count);
    Task task(device, kAllClose, {{"WG", kThreads}});
    for (const InFours* in : {&a, &b}) bind_run(task, in->get(), begin, count);
    task.bind(args.out[0]).u(count).u(blocks).u(blocks * kThreads).u(0);
    task.u(call.equal_nan ? 1 : 0).u(unordered ? 1 : (unlimited ? 2 : 0));
    task.f(first).f(second).f(rtol - first - second);
    for (const double scale : {0x1p-64, 1.0, 0x1p64}) {
      task.pair(std::clamp(call.atol * scale, -kWide, kWide));
    }
    task.run(static_cast<std::uint64_t>(blocks));
  });
}

void first_non_finite(const KernelArgs& args) {
  Device& device = device_of(args);
  set_words(device, args.out[0], 2, 0xFFFFFFFFU);
  const InFours x(args.in[0]);
  in_runs(device, args.in[0].size(), 4, [&](std::int64_t begin, std::int64_t count) {
    const std::int64_t blocks = blocks_of(count);
    Task task(device, kFirstNonFinite, {{"WG", kThreads}});
    bind_run(task, x.get(), begin, count).bind(args.out[0]);
    task.u(count).u(args.ints[0] != 0 ? 0x7F800000U : 0x7F7FFFFFU);
    task.u(blocks).u(blocks * kThreads).u(begin).run(static_cast<std::uint64_t>(blocks));
  });
}

}  // namespace

void register_search(KernelTable& table) {
  set_kernel(table, OpId::extremum_grad, extremum_grad);
  set_kernel(table, OpId::extremum_index, extremum_index);
  set_kernel(table, OpId::range_probe, range_probe);
  set_kernel(table, OpId::index_bounds, index_bounds);
  set_kernel(table, OpId::all_close, all_close);
  set_kernel(table, OpId::first_non_finite, first_non_finite);
}

}  // namespace spiraltorch::gpu
