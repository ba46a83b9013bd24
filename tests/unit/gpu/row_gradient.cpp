// Gradients of tables of which few rows were read, on a GPU.
#include "spiraltorch/tensor/row_gradient.hpp"

#include <map>

#include "conformance.hpp"
#include "spiraltorch/nn/parameter.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/optim/clip.hpp"
#include "spiraltorch/optim/optimizer.hpp"

using namespace conformance;
using namespace spiraltorch;

namespace {

constexpr std::int64_t kRows = 6000;
constexpr std::int64_t kCols = 5;

// Points of norms below 0.9.
Tensor table_on(DeviceId device) {
  return Tensor::rand(kRows, kCols, 3, kOnHost).scale(0.4).to(device);
}

// Rows of which many are read more than once.
IndexTensor rows_on(DeviceId device, std::uint32_t seed) {
  std::mt19937 engine(seed);
  std::vector<std::int64_t> rows(600);
  for (std::int64_t& row : rows) row = 7 * static_cast<std::int64_t>(engine() % 200);
  return IndexTensor::from_values(1, std::ssize(rows), rows, ElementType::i64, device);
}

void look_up(const Tensor& table, std::uint32_t seed) {
  const Tensor weights = Tensor::randn(600, kCols, seed, kOnHost).to(table.device());
  ops::index_select(table, rows_on(table.device(), seed)).hadamard(weights).sum().backward();
}

Tensor trained(DeviceId device, const Manifold& manifold, bool adam, bool dense) {
  nn::Parameter table(table_on(device), manifold);
  std::unique_ptr<optim::Optimizer> optimizer;
  if (adam) {
    optimizer = std::make_unique<optim::Adam>(std::vector{table},
                                              optim::AdamOptions{.lr = 0.01, .lazy = true});
  } else {
    optimizer = std::make_unique<optim::SGD>(std::vector{table}, optim::SgdOptions{.lr = 0.01});
  }
  for (std::uint32_t step = 0; step < 3; ++step) {
    optimizer->zero_grad();
    look_up(table, step);
    look_up(table, step + 10);
    CHECK(detail::row_gradient(table) != nullptr);
    if (dense) (void)table.grad();
    std::vector<nn::Parameter> all{table};
    (void)optim::clip_grad_norm_(all, 5.0);
    optimizer->step();
  }
  return table.detach().to(kCpu);
}

}  // namespace

TEST_CASE("few rows of a long table stay rows on a GPU, the same ones each time") {
  if (!adapter_here()) return;
  const auto found = [](DeviceId device) {
    Tensor table = table_on(device);
    table.requires_grad_(true);
    look_up(table, 1);
    look_up(table, 2);
    const auto rows = detail::row_gradient(table);
    REQUIRE(rows != nullptr);
    CHECK(rows->values.device() == device);
    CHECK(rows->rows.device() == device);
    return *rows;
  };
  const auto expected = found(kCpu);
  const auto got = found(kGpu);

  // A GPU pads the distinct rows to the number that were read, with the last row and zeros.
  std::vector<std::int64_t> rows = expected.rows.data();
  std::vector<float> values = expected.values.data();
  rows.resize(static_cast<std::size_t>(got.rows.size()), rows.back());
  values.resize(rows.size() * kCols);
  CHECK(got.rows.data() == rows);
  check_close(got.values.data(), values, 1.2e-7, 1e-7);
  CHECK(found(kGpu).values.data() == got.values.data());
}

TEST_CASE("a GPU's rows join a dense gradient, and become one where somebody reads it") {
  if (!adapter_here()) return;
  Tensor table = Tensor::zeros(100, 2, {.requires_grad = true, .device = kGpu});
  const auto rows = IndexTensor::from_values(1, 3, {9, 3, 9}, ElementType::i32, kGpu);
  ops::index_select(table, rows).sum().backward();
  CHECK(table.grad()->device() == kGpu);
  CHECK(detail::row_gradient(table) == nullptr);
  ops::index_select(table, rows).sum().backward();
  CHECK(table.grad()->at(9, 1) == 4.0);
  CHECK(table.grad()->at(3, 0) == 2.0);
  CHECK(table.grad()->sum().item() == 12.0);
}

TEST_CASE("steps of few rows on a GPU") {
  if (!adapter_here()) return;
  for (const Manifold& manifold : {Manifold(Euclidean()), Manifold(PoincareBall(-1.0))}) {
    for (const bool adam : {false, true}) {
      CAPTURE(adam);
      const Tensor got = trained(kGpu, manifold, adam, false);
      CHECK(got.data() == trained(kGpu, manifold, adam, true).data());
      check_close(got.data(), trained(kCpu, manifold, adam, false).data(), 1e-6, 1e-6);
    }
  }
}

TEST_CASE("steps after a look-up without rows") {
  if (!adapter_here()) return;
  for (const DeviceId device : {kCpu, kGpu}) {
    for (const Manifold& manifold : {Manifold(Euclidean()), Manifold(PoincareBall(-1.0))}) {
      nn::Parameter table(table_on(device), manifold);
      const auto before = table.data();
      optim::SGD plain(std::vector{table}, optim::SgdOptions{.lr = 0.1});
      optim::Adam lazy(std::vector{table}, optim::AdamOptions{.lr = 0.1, .lazy = true});
      const auto none = IndexTensor::from_values(1, 0, {}, ElementType::i32, device);
      ops::index_select(table, none).sum().backward();
      REQUIRE(detail::row_gradient(table) != nullptr);
      CHECK(optim::gradient_norm(std::vector{table}) == 0.0);
      plain.step();
      lazy.step();
      CHECK(table.data() == before);
      CHECK(table.grad()->squared_l2_norm() == 0.0);
    }
  }
}

TEST_CASE("rows are grouped, and written back without their padding") {
  if (!adapter_here()) return;
  for (const std::int64_t count : {1, 50, 5000}) {  // the last has three tiles
    CAPTURE(count);
    std::mt19937 engine(1);
    In rows{1, count, {}, count, 1, ElementType::i32};
    std::map<std::uint32_t, float> sums;
    std::vector<float> values;
    for (std::int64_t i = 0; i < count; ++i) {
      rows.words.push_back(static_cast<std::uint32_t>(engine() % static_cast<unsigned>(count)));
      values.push_back(static_cast<float>(1 + engine() % 9));
      sums[rows.words.back()] += values.back();
    }
    Words distinct;
    std::vector<float> grouped, table(values.size(), std::bit_cast<float>(kSentinel));
    for (const auto& [row, sum] : sums) {
      distinct.push_back(row);
      grouped.push_back(table[row] = sum);
    }
    distinct.resize(values.size(), distinct.back());
    grouped.resize(values.size());

    for (const DeviceId device : {kCpu, kGpu}) {
      const auto got = run(device, OpId::group_rows, {floats(count, 1, values), rows},
                           {{{count, 1}}, {{1, count}, ElementType::i32}});
      CHECK(as_floats(got[0]) == grouped);
      CHECK(got[1] == distinct);
      const In listed{1, count, distinct, count, 1, ElementType::i32};
      CHECK(as_floats(run(device, OpId::put_rows, {floats(count, 1, grouped), listed},
                          {{{count, 1}}})[0]) == table);
    }
  }
}
