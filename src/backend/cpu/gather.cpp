#include <algorithm>
#include <vector>

#include "backend/cpu/copy_rows.hpp"
#include "backend/cpu/cpu.hpp"
#include "backend/cpu/simd/row_sums.hpp"
#include "runtime/row_groups.hpp"
#include "spiraltorch/runtime/parallel.hpp"

// Rows by number: gather_rows, scatter_add_rows, group_rows and put_rows.
namespace spiraltorch::cpu {
namespace {

constexpr std::int64_t kAhead = 16;  // rows between a prefetch and its use

std::int64_t rows_grain(std::int64_t cols) {
  return std::max<std::int64_t>(1, kParallelGrain / cols);
}

template <class I>
void gather(const KernelArgs& args) {
  const std::int64_t cols = args.in[0].cols;
  const auto* x = data<const float>(args.in[0]);
  const auto* rows = data<const I>(args.in[1]);
  auto* out = data<float>(args.out[0]);
  parallel_for(args.out[0].rows, rows_grain(cols), [&](std::int64_t begin, std::int64_t end) {
    if (cols == 1) {
      std::transform(rows + begin, rows + end, out + begin, [x](I row) { return x[row]; });
      return;
    }
    for (std::int64_t i = begin; i < end; ++i) {
      if (i + kAhead < end) prefetch_row(x + rows[i + kAhead] * cols, cols);
      copy_row(x + static_cast<std::int64_t>(rows[i]) * cols, cols, out + i * cols);
    }
  });
}

void gather_rows(const KernelArgs& args) {
  args.in[1].type == ElementType::i64 ? gather<std::int64_t>(args) : gather<std::int32_t>(args);
}

// Narrow rows of a table that is not much longer than the list: summed in a copy of the table in
// double, which is quicker than sorting. Each thread takes a range of the table.
template <class I>
void scatter_narrow(const KernelArgs& args) {
  const std::int64_t cols = args.in[0].cols;
  const auto* x = data<const float>(args.in[0]);
  const auto* source = data<const float>(args.in[1]);
  const auto* rows = data<const I>(args.in[2]);
  const std::int64_t length = args.in[0].rows;
  const std::int64_t share = std::max(rows_grain(cols), (length - 1) / thread_count() + 1);
  parallel_blocks(length, share, [&](std::int64_t, std::int64_t begin, std::int64_t end) {
    std::vector<double> sums(x + begin * cols, x + end * cols);
    for (std::int64_t i = 0; i < args.in[1].rows; ++i) {
      if (rows[i] < begin || rows[i] >= end) continue;
      double* to = sums.data() + (rows[i] - begin) * cols;
      to[0] += source[i * cols];  // a single column then skips the vectorised loop's setup
      for (std::int64_t j = 1; j < cols; ++j) to[j] += source[i * cols + j];
    }
    store_floats(sums, data<float>(args.out[0]) + begin * cols);
  });
}

template <class I>
void scatter_add(const KernelArgs& args) {
  const KernelOperand& table = args.in[0];
  const std::int64_t cols = table.cols;
  const std::int64_t count = args.in[1].rows;
  if (cols < 8 && table.rows <= 4 * count) return scatter_narrow<I>(args);

  const auto* x = data<const float>(table);
  const auto* source = data<const float>(args.in[1]);
  auto* out = data<float>(args.out[0]);
  const RowGroups groups = group_by_row(data<const I>(args.in[2]), count);
  if (out != x) {
    parallel_for(table.size(), kParallelGrain, [&](std::int64_t begin, std::int64_t end) {
      std::copy(x + begin, x + end, out + begin);
    });
  }

  const auto add = row_sums_table().add;
  const std::int64_t* targets = groups.rows.data();
  const std::int64_t grain = std::max<std::int64_t>(1, rows_grain(cols) * groups.size() / count);
  parallel_for(groups.size(), grain, [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t g = begin; g < end; ++g) {
      const auto listed = groups.positions(g);
      const std::int64_t* last = listed.data() + listed.size();
      const std::int64_t ahead = std::min<std::int64_t>(kAhead, std::ssize(listed));
      if (groups.order.data() + count - listed.data() >= kAhead + ahead) {
        for (std::int64_t i = 0; i < ahead; ++i) {
          prefetch_row(source + listed.data()[kAhead + i] * cols, cols);
        }
      }
      if (g + kAhead < end) prefetch_row(out + targets[g + kAhead] * cols, cols);
      const std::int64_t at = targets[g] * cols;
      add({out + at, source, listed.data(), last, cols, out + at});
    }
  });
}

void scatter_add_rows(const KernelArgs& args) {
  args.in[2].type == ElementType::i64 ? scatter_add<std::int64_t>(args)
                                      : scatter_add<std::int32_t>(args);
}

std::vector<std::int64_t> row_numbers_of(const KernelOperand& rows) {
  if (rows.type == ElementType::i64) {
    return {data<const std::int64_t>(rows), data<const std::int64_t>(rows) + rows.size()};
  }
  return {data<const std::int32_t>(rows), data<const std::int32_t>(rows) + rows.size()};
}

void group_rows(const KernelArgs& args) {
  const std::int64_t count = args.in[0].rows, cols = args.in[0].cols;
  const RowGroups groups = group_by_row(row_numbers_of(args.in[1]).data(), count);
  auto* sums = data<float>(args.out[0]);
  std::fill_n(sums, count * cols, 0.0F);
  for (std::int64_t g = 0; g < count; ++g) {
    const auto own = static_cast<std::size_t>(std::min(g, groups.size() - 1));
    data<std::int32_t>(args.out[1])[g] = static_cast<std::int32_t>(groups.rows[own]);
    if (g >= groups.size()) continue;
    const auto listed = groups.positions(g);
    row_sums_table().add({sums + g * cols, data<const float>(args.in[0]), listed.data(),
                          listed.data() + listed.size(), cols, sums + g * cols});
  }
}

void put_rows(const KernelArgs& args) {
  const std::int64_t cols = args.in[0].cols;
  const std::vector<std::int64_t> rows = row_numbers_of(args.in[1]);
  parallel_for(std::ssize(rows), rows_grain(cols), [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t i = begin; i < end; ++i) {
      const std::int64_t* row = rows.data() + i;
      if (i > 0 && row[0] == row[-1]) continue;
      std::copy_n(data<const float>(args.in[0]) + i * cols, cols,
                  data<float>(args.out[0]) + *row * cols);
    }
  });
}

}  // namespace

void register_gather(KernelTable& table) {
  set_kernel(table, OpId::gather_rows, gather_rows);
  set_kernel(table, OpId::scatter_add_rows, scatter_add_rows);
  set_kernel(table, OpId::group_rows, group_rows);
  set_kernel(table, OpId::put_rows, put_rows);
  offer_of<SampledKernelsOf>(DeviceType::cpu) = [] { return row_sums_table().sampled; };
}

}  // namespace spiraltorch::cpu
