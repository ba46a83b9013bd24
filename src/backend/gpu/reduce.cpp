#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <vector>

#include "backend/gpu/kernels.hpp"
#include "backend/gpu/parts.hpp"
#include "backend/gpu/wgsl.hpp"

namespace spiraltorch::gpu {
namespace {

constexpr std::int64_t kThreads = 256;
constexpr std::int64_t kBlocks = 2048;  // workgroups enough to fill a device
constexpr std::int64_t kPiece = 4096;   // fewest elements of a row's piece
constexpr std::int64_t kAcross = 32;    // fewest columns of a workgroup
constexpr std::int64_t kSmallRows = 512, kSmallSize = 1 << 18;

std::int64_t power_above(std::int64_t n) {
  return static_cast<std::int64_t>(std::bit_ceil(static_cast<std::uint64_t>(n)));
}

enum class Load : std::uint8_t { vector, scalar, parts };

// A reduction's text: its accumulator, where terms come from and where results go.
std::vector<std::string_view> accumulator(bool keys, bool last) {
  std::vector<std::string_view> parts{wgsl::bits, wgsl::reduce_params};
  if (keys) {
    parts.insert(parts.end(), {wgsl::order_key, wgsl::reduce_key});
  } else {
    parts.insert(parts.end(), {wgsl::sums, wgsl::reduce_sum});
  }
  const std::string_view put = keys ? wgsl::reduce_key_put : wgsl::reduce_sum_put;
  parts.push_back(last ? put : wgsl::reduce_parts_put);
  return parts;
}

Shader rows_shader(bool keys, Load load, bool last) {
  Shader out{"reduce_rows", accumulator(keys, last)};
  const std::array loads{wgsl::reduce_load_vector, wgsl::reduce_load_scalar,
                         wgsl::reduce_load_parts};
  out.parts.insert(out.parts.end(), {loads[static_cast<std::size_t>(load)], wgsl::reduce_rows});
  return out;
}

Shader columns_shader(bool keys, bool weighted, bool last) {
  Shader out{"reduce_columns", accumulator(keys, last)};
  const std::string_view weights = weighted ? wgsl::reduce_weights : wgsl::reduce_no_weights;
  out.parts.insert(out.parts.end(), {weights, wgsl::reduce_columns});
  return out;
}

struct Shaders {
  std::array<std::array<std::array<Shader, 2>, 3>, 2> rows;     // keys, load, last
  std::array<std::array<std::array<Shader, 2>, 2>, 2> columns;  // keys, weighted, last
  Shaders() {
    for (std::size_t keys = 0; keys < 2; ++keys) {
      for (std::size_t last = 0; last < 2; ++last) {
        for (std::size_t load = 0; load < 3; ++load) {
          rows[keys][load][last] = rows_shader(keys != 0, static_cast<Load>(load), last != 0);
        }
        for (std::size_t weighted = 0; weighted < 2; ++weighted) {
          columns[keys][weighted][last] = columns_shader(keys != 0, weighted != 0, last != 0);
        }
      }
    }
  }
};

const Shaders& shaders() {
  static const Shaders all;
  return all;
}

enum class Kind : std::uint8_t { sum, squares, weighted, max, min };
enum class Result : std::uint8_t { value, root, wide };

struct Reduction {
  Device& device;
  Kind kind;
  Result result = Result::value;
  const Scratch* weights = nullptr;
  std::int64_t exponent = 0;  // of a power of two that scales the result
  TaskList* list = nullptr;   // takes the dispatch, if there is only one
  [[nodiscard]] bool keys() const { return kind == Kind::max || kind == Kind::min; }
  [[nodiscard]] std::uint64_t part_bytes() const { return keys() ? 4 : 24; }
  [[nodiscard]] Task task(const Shader& shader, std::string_view name, std::int64_t team) const {
    return {device,
            shader,
            {{"WG", kThreads},
             {name, team},
             {"KIND", static_cast<std::int64_t>(kind)},
             {"MINIMUM", kind == Kind::min ? 1 : 0},
             {"OUT", static_cast<std::int64_t>(result)}}};
  }
};

// The shape of one dispatch: groups of `count` terms in `splits` pieces of `piece`, and where its
// first term, result and weight are.
struct Plan {
  std::int64_t groups;
  std::int64_t count;
  std::int64_t splits;
  std::int64_t piece;
  std::int64_t term = 0;
  std::int64_t result = 0;
  std::int64_t weight = 0;
};

void run(const Reduction& r, Task& task, const Plan& plan, std::int64_t blocks,
         std::int64_t group_step = 0, std::int64_t term_step = 0) {
  task.u(plan.groups).u(plan.count).u(plan.splits).u(plan.piece).u(blocks);
  task.u(group_step).u(term_step).i(r.exponent);
  task.u(plan.term).u(plan.result).u(plan.weight).u(0);
  if (r.list != nullptr) return r.list->add(task, static_cast<std::uint64_t>(blocks));
  task.run(static_cast<std::uint64_t>(blocks));
}

void finish_parts(const Reduction& r, const Scratch& parts, const Plan& plan,
                  std::int64_t group_step, std::int64_t term_step, const KernelOperand& out) {
  const std::int64_t team = std::min(kThreads, power_above(ceil_div(plan.splits, 4)));
  const auto& shader = shaders().rows[r.keys() ? 1 : 0][static_cast<std::size_t>(Load::parts)][1];
  Task task = r.task(shader, "TEAM", team);
  task.bind(parts).bind(out);
  run(r, task, {plan.groups, plan.splits, 1, plan.splits}, ceil_div(plan.groups, kThreads / team),
      group_step, term_step);
}

// Pieces of equal groups, in dispatches over whole groups or, where one is over the limit, over
// some of its pieces.
class Rows {
 public:
  Rows(const Reduction& r, const KernelOperand& x, std::int64_t groups)
      : r_(r),
        x_(x),
        count_(x.size() / groups),
        team_(std::min(kThreads, power_above(ceil_div(count_, 16)))),
        plan_{groups, count_, 1, count_} {
    if (team_ < kThreads) return;
    const std::int64_t wanted = std::min(ceil_div(count_, kPiece), ceil_div(kBlocks, groups));
    plan_.piece = ceil_div(ceil_div(count_, wanted), 4) * 4;
    plan_.splits = ceil_div(count_, plan_.piece);
  }

  void reduce(const KernelOperand& out) const {
    if (plan_.splits == 1)
      return each([&](Task& task, Plan& plan) {
        plan.result -= bind_elements(r_.device, task, out, plan.result, plan.result + plan.groups);
      });
    const Scratch parts(r_.device,
                        static_cast<std::uint64_t>(plan_.groups * plan_.splits) * r_.part_bytes());
    each([&](Task& task, Plan&) { task.bind(parts); });
    finish_parts(r_, parts, plan_, plan_.splits, 1, out);
  }

 private:
  template <class BindResult>
  void each(const BindResult& bind_result) const {
    const std::int64_t most = most_part_bytes(r_.device) / 4;
    in_row_ranges(r_.device, plan_.groups, count_ * 4,
                  [&](std::int64_t first, std::int64_t groups) {
                    const std::int64_t begin = first * count_;
                    const std::int64_t result = first * plan_.splits;
                    if (groups > 1 || fits_whole(r_.device, x_) || count_ <= most) {
                      return dispatch({groups, count_, plan_.splits, plan_.piece, begin, result},
                                      bind_result);
                    }
                    const std::int64_t step = std::max<std::int64_t>(1, most / plan_.piece);
                    for (std::int64_t s = 0; s < plan_.splits; s += step) {
                      const std::int64_t splits = std::min(step, plan_.splits - s);
                      const std::int64_t done = s * plan_.piece;
                      dispatch({1, std::min(count_ - done, splits * plan_.piece), splits,
                                plan_.piece, begin + done, result + s},
                               bind_result);
                    }
                  });
  }

  template <class BindResult>
  void dispatch(Plan plan, const BindResult& bind_result) const {
    const bool last = plan_.splits == 1;
    const Load load = count_ % 4 == 0 ? Load::vector : Load::scalar;
    const auto& shader =
        shaders().rows[r_.keys() ? 1 : 0][static_cast<std::size_t>(load)][last ? 1 : 0];
    Task task = r_.task(shader, "TEAM", team_);
    plan.term -=
        bind_elements(r_.device, task, x_, plan.term, plan.term + plan.groups * plan.count);
    bind_result(task, plan);
    run(r_, task, plan, ceil_div(plan.groups * plan.splits, kThreads / team_));
  }

  const Reduction& r_;
  const KernelOperand& x_;
  std::int64_t count_;
  std::int64_t team_;
  Plan plan_;
};

// Whether a matrix is so small that one dispatch for its columns is quicker than two.
bool is_small(const KernelOperand& x) { return x.rows <= kSmallRows && x.size() <= kSmallSize; }

// Columns of a workgroup: more where rows are few, or columns enough for every workgroup. A small
// matrix has fewer, so that a thread adds at most 16 rows.
std::int64_t threads_across(const KernelOperand& x) {
  const std::int64_t fewest = is_small(x) && x.rows > 128 ? kAcross / 4 : kAcross;
  std::int64_t across = std::max(fewest, kThreads / power_above(x.rows));
  while (across < kThreads && x.cols >= kBlocks * across) across *= 2;
  return std::min(across, power_above(x.cols));
}

// The matrix begins at element `first` of x's buffer.
void reduce_columns(const Reduction& r, const KernelOperand& x, const KernelOperand& out,
                    std::int64_t first = 0) {
  const std::int64_t across = threads_across(x);
  const std::int64_t tiles = ceil_div(x.cols, across);
  const std::int64_t down = kThreads / across;
  const std::int64_t wanted =
      is_small(x) ? 1 : std::min(ceil_div(x.rows, 8 * down), ceil_div(kBlocks, tiles));
  const std::int64_t most = fits_whole(r.device, x)
                                ? x.rows  // of a dispatch
                                : std::max<std::int64_t>(1, most_part_bytes(r.device) / 4 / x.cols);
  Plan plan{x.cols, x.rows, 1, std::min(most, ceil_div(x.rows, wanted))};
  plan.splits = ceil_div(x.rows, plan.piece);
  const bool last = plan.splits == 1;
  const auto& shader =
      shaders().columns[r.keys() ? 1 : 0][r.weights != nullptr ? 1 : 0][last ? 1 : 0];
  const Scratch parts(r.device,
                      last ? 4 : static_cast<std::uint64_t>(x.cols * plan.splits) * r.part_bytes());
  const std::int64_t step = most == x.rows ? plan.splits : most / plan.piece;
  for (std::int64_t s = 0; s < plan.splits; s += step) {
    const std::int64_t row = s * plan.piece;
    const std::int64_t rows = std::min(x.rows - row, step * plan.piece);
    Plan part{x.cols,     rows, ceil_div(rows, plan.piece), plan.piece, first + row * x.cols,
              s * x.cols, row};
    Task task = r.task(shader, "TX", across);
    part.term -= bind_elements(r.device, task, x, part.term, part.term + rows * x.cols);
    last ? task.bind(out) : task.bind(parts);
    if (r.weights != nullptr) task.bind(*r.weights);
    run(r, task, part, tiles * part.splits);
  }
  if (!last) finish_parts(r, parts, plan, 1, x.cols, out);
}

template <Kind kind, Result result>
void reduce(const KernelArgs& args) {
  const Reduction r{device_of(args), kind, result};
  const KernelOperand& x = args.in[0];
  const std::int64_t axis = args.ints.empty() ? -1 : args.ints[0];
  if (axis == 0) return reduce_columns(r, x, args.out[0]);
  Rows(r, x, axis == 1 ? x.rows : 1).reduce(args.out[0]);
}

// Weights go to the device divided by a power of two above them all.
void weighted_sum(const KernelArgs& args) {
  double largest = 0.0;
  for (const double w : args.scalars) {
    if (std::isfinite(w)) largest = std::max(largest, std::abs(w));
  }
  const int exponent = largest > 0.0 ? std::ilogb(largest) + 1 : 0;
  std::vector<float> weights(args.scalars.size());
  std::transform(args.scalars.begin(), args.scalars.end(), weights.begin(),
                 [&](double w) { return static_cast<float>(std::scalbn(w, -exponent)); });
  Device& device = device_of(args);
  const Scratch scratch(device, weights.size() * sizeof(float));
  device.upload(scratch.block(), 0, weights.data(), scratch.bytes());
  reduce_columns({device, Kind::weighted, Result::value, &scratch, exponent}, args.in[0],
                 args.out[0]);
}

}  // namespace

void sum_stacked_columns(const KernelOperand& x, std::span<const KernelOperand> results) {
  Device& device = Device::get(x.buffer->device(), "sum");
  KernelOperand one = x;
  one.rows /= std::ssize(results);
  TaskList list;
  const bool is_listed = results.size() > 1 && is_small(one) && fits_whole(device, x);
  const Reduction r{.device = device, .kind = Kind::sum, .list = is_listed ? &list : nullptr};
  std::int64_t first = 0;
  for (const KernelOperand& out : results) {
    reduce_columns(r, one, out, first);
    first += one.size();
  }
  list.run();
}

void register_reduce(KernelTable& table) {
  set_kernel(table, OpId::sum, reduce<Kind::sum, Result::value>);
  set_kernel(table, OpId::max, reduce<Kind::max, Result::value>);
  set_kernel(table, OpId::min, reduce<Kind::min, Result::value>);
  set_kernel(table, OpId::norm, reduce<Kind::squares, Result::root>);
  set_kernel(table, OpId::squared_norm, reduce<Kind::squares, Result::wide>);
  set_kernel(table, OpId::weighted_sum, weighted_sum);
}

}  // namespace spiraltorch::gpu
