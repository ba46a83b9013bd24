#include <cmath>

#include "backend/cpu/simd/level.hpp"
#include "check_error.hpp"
#include "golden.hpp"
#include "spiraltorch/zspace/barycenter.hpp"

using namespace spiraltorch;

namespace {

using Numbers = std::vector<double>;
const BarycenterOptions kMove{.mode = BarycenterMode::transport};

Tensor peak(Shape shape, double row, double col, double deviation) {
  Numbers out;
  for (std::int64_t i = 0; i < shape.size(); ++i) {
    const double y = double(i / shape.cols) - row, x = double(i % shape.cols) - col;
    out.push_back(std::exp(-0.5 * (x * x + y * y) / (deviation * deviation)));
  }
  return {shape.rows, shape.cols, std::span<const double>(out)};
}

Tensor one_hot(Shape shape, std::int64_t row, std::int64_t col) {
  Numbers out(std::size_t(shape.size()), 0.0);
  out[std::size_t(row * shape.cols + col)] = 1;
  return {shape.rows, shape.cols, std::span<const double>(out)};
}

struct Moments {
  double mass = 0, row = 0, col = 0, row_deviation = 0, col_deviation = 0;
};

Moments moments(const Tensor& p) {
  Moments m;
  double rr = 0, cc = 0;
  for (std::int64_t i = 0; i < p.rows(); ++i) {
    for (std::int64_t j = 0; j < p.cols(); ++j) {
      const double v = double(p.at(i, j)), y = double(i), x = double(j);
      m.mass += v, m.row += v * y, m.col += v * x, rr += v * y * y, cc += v * x * x;
    }
  }
  m.row_deviation = std::sqrt(std::max(0.0, rr - m.row * m.row));
  m.col_deviation = std::sqrt(std::max(0.0, cc - m.col * m.col));
  return m;
}

void check_sound(const ZSpaceBarycenter& b) {
  REQUIRE(b.intermediates.size() == 5);
  double before = INFINITY;
  for (const auto& stage : b.intermediates) {
    CHECK(stage.density.sum().item() == doctest::Approx(1).epsilon(1e-5));
    for (const float v : stage.density.data()) REQUIRE(v >= 0);  // and no NaN
    CHECK(stage.kl_energy >= 0);
    CHECK(stage.objective <= before);
    before = stage.objective;
  }
  CHECK(b.intermediates[4].density.data() == b.density.data());
}

}  // namespace

TEST_CASE("a peak travels from the first density to the second and keeps its width") {
  const Shape row{1, 64};
  const std::vector<Tensor> ends{peak(row, 0, 12, 4), peak(row, 0, 52, 4)};
  const auto b = z_space_barycenter(ends, Numbers{0, 1}, kMove);
  check_sound(b);
  for (std::size_t k = 0; k < 5; ++k) {
    const Moments m = moments(b.intermediates[k].density);
    CHECK(std::abs(m.col - (12.0 + 10.0 * double(k))) < 0.1);
    CHECK(m.col_deviation > 3.9);  // the tails beyond the border are cut
    CHECK(m.col_deviation < 4.1);
    const double left = 40.0 - 10.0 * double(k);  // W₂ of a translation is its length
    CHECK(b.intermediates[k].kl_energy == doctest::Approx(left * left).epsilon(0.01));
  }
}

TEST_CASE("on a grid too, where widths meet in their mean") {
  const Shape grid{40, 48};
  // Gaussians with deviations 2 and 4: the barycenter's is 3 (Agueh & Carlier 2011).
  const std::vector<Tensor> ends{peak(grid, 8, 10, 2), peak(grid, 28, 34, 4)};
  const auto b = z_space_barycenter(ends, {}, kMove);
  check_sound(b);
  const Moments m = moments(b.density);
  CHECK(std::abs(m.row - 18) < 0.1);
  CHECK(std::abs(m.col - 22) < 0.1);
  CHECK(std::abs(m.row_deviation - 3) < 0.1);
  CHECK(std::abs(m.col_deviation - 3) < 0.1);
  // Each W₂²: half of the way (20, 24) squared, and 1 for the width in each of two directions.
  CHECK(b.kl_energy == doctest::Approx(2 * (100 + 144 + 2)).epsilon(0.01));
}

TEST_CASE("transport ignores the order and scale of densities, and those of weight 0") {
  for (const Shape shape : {Shape{1, 33}, Shape{9, 1}, Shape{9, 12}, Shape{2, 2}}) {
    std::vector<Tensor> all;
    for (unsigned u = 0; u < 3; ++u) {
      all.push_back(Tensor::rand(shape.rows, shape.cols, 40 + u).pow(6.0));
    }
    const auto b = z_space_barycenter(all, Numbers{1, 2, 0.5}, kMove);
    check_sound(b);
    const std::vector<Tensor> turned{all[2] * 1e-6, all[0] * 1e6, all[1]};
    const auto other = z_space_barycenter(turned, Numbers{2, 4, 8}, kMove);
    CHECK(other.density.allclose(b.density, 1e-4, 1e-6));
    CHECK(other.kl_energy == doctest::Approx(4 * b.kl_energy).epsilon(1e-4));
    const auto two = z_space_barycenter(std::span(all).first(2), Numbers{1, 2}, kMove);
    CHECK(
        z_space_barycenter(all, Numbers{1, 2, 0}, kMove).density.allclose(two.density, 1e-4, 1e-6));
    const Tensor smooth = peak(shape, 4, 5, 3);
    const std::vector<Tensor> equal(3, smooth);
    const auto same = z_space_barycenter(equal, {}, kMove);
    CHECK(same.density.allclose(smooth / smooth.sum(), 0.05, 1e-4));
    CHECK(same.kl_energy < 1e-3);
  }
}

TEST_CASE("single cells far apart, long and short grids stay finite") {
  for (const Shape shape :
       {Shape{1, 1}, Shape{1, 5000}, Shape{2, 150}, Shape{90, 3}, Shape{20, 20}}) {
    const Shape last{shape.rows - 1, shape.cols - 1};
    const std::vector<Tensor> corners{one_hot(shape, 0, 0), one_hot(shape, last.rows, last.cols),
                                      Tensor::ones(shape.rows, shape.cols)};
    const auto b = z_space_barycenter(std::span(corners).first(2), {}, kMove);
    check_sound(b);
    const Moments m = moments(b.density);
    CHECK(std::abs(m.row - 0.5 * double(last.rows)) < 0.02);
    CHECK(std::abs(m.col - 0.5 * double(last.cols)) < 0.02);
    check_sound(z_space_barycenter(corners, Numbers{1e-200, 0, 1e-200}, kMove));
  }
  // Rows closer than the kernel is wide do not mix.
  const Shape flat{2, 150};
  const std::vector<Tensor> above{one_hot(flat, 0, 20), one_hot(flat, 0, 130)};
  CHECK(moments(z_space_barycenter(above, {}, kMove).density).row < 1e-3);
}

TEST_CASE("mass moves between shapes that lie apart") {
  const Shape grid{32, 32};
  const Tensor first = one_hot(grid, 4, 4);
  const Tensor last = one_hot(grid, 27, 27);
  const std::vector<Tensor> ends{first * 0.5 + last * 0.5, first * 0.2 + last * 0.8};
  const auto b = z_space_barycenter(ends, {}, kMove);
  check_sound(b);
  CHECK(b.density.at(4, 4) == doctest::Approx(0.2).epsilon(1e-3));
  CHECK(b.density.at(27, 27) == doctest::Approx(0.5).epsilon(1e-3));
  CHECK(b.density.at(15, 16) == doctest::Approx(0.3 / 4).epsilon(1e-3));
  // Along each axis and to each end, half of the moved mass goes 11 cells and half goes 12.
  CHECK(b.kl_energy == doctest::Approx(0.3 * 2 * (11 * 11 + 12 * 12)).epsilon(1e-3));
  check_sound(z_space_barycenter(ends, Numbers{1, 1e-300}, kMove));
}

TEST_CASE("positions say where cells lie") {
  // Four places on a line in an order of their own; 0 and 6 meet at 3.
  const Tensor places(4, 1, {6, 0, 3, 100});
  BarycenterOptions options = kMove;
  options.positions = places;
  const std::vector<Tensor> ends{Tensor(2, 2, {1, 0, 0, 0}), Tensor(2, 2, {0, 1, 0, 0})};
  const auto b = z_space_barycenter(ends, {}, options);
  check_sound(b);
  CHECK(b.density.at(1, 0) > 0.95);
  options.positions = Tensor::ones(4, 3);  // all in one place
  check_sound(z_space_barycenter(ends, {}, options));
}

TEST_CASE("two blobs in three dimensions meet halfway, on a grid and off it") {
  constexpr std::int64_t kSide = 9, kCells = kSide * kSide * kSide;
  for (const double jitter : {0.0, 0.01}) {
    Numbers places, first, second;
    for (std::int64_t i = 0; i < kCells; ++i) {
      double to_first = 0, to_second = 0;
      for (const std::int64_t index : {i / (kSide * kSide), i / kSide % kSide, i % kSide}) {
        places.push_back(double(index) + jitter * std::sin(double(places.size())));
        to_first += std::pow(double(index) - 2, 2), to_second += std::pow(double(index) - 6, 2);
      }
      first.push_back(std::exp(-to_first)), second.push_back(std::exp(-to_second));
    }
    const Tensor positions(kCells, 3, std::span<const double>(places));
    const std::vector<Tensor> ends{{1, kCells, std::span<const double>(first)},
                                   {1, kCells, std::span<const double>(second)}};
    const auto b = z_space_barycenter(
        ends, {},
        {.mode = BarycenterMode::transport, .positions = positions, .intermediates = false});
    for (const float mean : b.density.matmul(positions).data()) {
      CHECK(mean == doctest::Approx(4).epsilon(0.01));
    }
    CHECK(b.kl_energy ==
          doctest::Approx(2 * 3 * 2 * 2).epsilon(0.02));  // two cells along each axis
  }
}

TEST_CASE("without intermediates only the barycenter is computed") {
  const std::vector<Tensor> ends{peak({12, 14}, 3, 3, 1), peak({12, 14}, 8, 9, 2)};
  for (const auto mode : {BarycenterMode::geometric, BarycenterMode::transport}) {
    const auto all = z_space_barycenter(ends, {}, {.mode = mode});
    const auto last = z_space_barycenter(ends, {}, {.mode = mode, .intermediates = false});
    REQUIRE(last.intermediates.size() == 1);
    CHECK(last.intermediates[0].interpolation == 1);
    CHECK(last.density.data() == all.density.data());
    CHECK(last.objective == all.objective);
  }
}

TEST_CASE("without energies, those that need further solves are NaN") {
  const std::vector<Tensor> near{peak({16, 16}, 6, 7, 1), peak({16, 16}, 8, 7, 1)};
  const std::vector<Tensor> far{peak({16, 40}, 7, 6, 1), peak({16, 40}, 7, 32, 1)};
  const BarycenterOptions quick{.mode = BarycenterMode::transport, .energies = false};
  const auto all = z_space_barycenter(near, {}, kMove);
  const auto some = z_space_barycenter(near, {}, quick);
  CHECK(all.kl_energy == doctest::Approx(2).epsilon(0.01));  // each peak moves by one cell
  CHECK(some.density.data() == all.density.data());
  CHECK(std::isnan(some.kl_energy));
  CHECK(std::isnan(some.objective));

  // Stage α lies 13α cells from the first peak, and 26 − 13α from the second.
  const auto stages = z_space_barycenter(far, {}, quick).intermediates;
  for (std::size_t k = 1; k < stages.size(); ++k) {
    const double way = 13 * stages[k].interpolation;
    CHECK(stages[k].kl_energy ==
          doctest::Approx(way * way + (26 - way) * (26 - way)).epsilon(0.01));
  }
}

TEST_CASE("every instruction set moves a peak halfway, on a grid and off it") {
  const Shape grid{13, 15};
  const std::vector<Tensor> ends{peak(grid, 4, 4, 1), peak(grid, 8, 10, 1)};
  const Tensor middle = peak(grid, 6, 7, 1);
  const Tensor jittered = Tensor::from_fn(grid.size(), 2, [&](std::int64_t i, std::int64_t axis) {
    return double(axis == 0 ? i / grid.cols : i % grid.cols) + 0.003 * std::sin(double(i + axis));
  });
  const cpu::SimdLevel before = cpu::simd_level();
  for (const cpu::SimdLevel level : cpu::simd_levels()) {
    cpu::set_simd_level(level);
    CAPTURE(cpu::simd_level_name(level));
    for (const auto& positions : {std::optional<Tensor>(), std::optional(jittered)}) {
      const auto b = z_space_barycenter(
          ends, {},
          {.mode = BarycenterMode::transport, .positions = positions, .intermediates = false});
      CHECK((b.density - middle / middle.sum()).abs().sum().item() < (positions ? 0.2 : 0.01));
      CHECK(b.kl_energy == doctest::Approx(2 * (2 * 2 + 3 * 3)).epsilon(0.01));
    }
  }
  cpu::set_simd_level(before);
}

TEST_CASE("coupling adds a constant") {
  const std::vector<Tensor> two{Tensor(1, 3, {1, 2, 3}), Tensor(1, 3, {5, 1, 1})};
  const auto plain = z_space_barycenter(two, {}, kMove);
  BarycenterOptions options = kMove;
  options.beta_j = 2;
  options.coupling = Tensor::ones(2, 2);
  const auto coupled = z_space_barycenter(two, {}, options);
  CHECK(coupled.coupling_energy > 0);
  CHECK(coupled.density.data() == plain.density.data());
  CHECK(coupled.objective == doctest::Approx(plain.objective + coupled.coupling_energy));
}

TEST_CASE("the transport mode refuses invalid arguments") {
  const std::vector<Tensor> two{Tensor(1, 2, {1, 1}), Tensor(1, 2, {1, 3})};
  const auto with = [&](double gamma, BarycenterMode mode, std::optional<Tensor> positions) {
    (void)z_space_barycenter(
        two, {}, {.entropy_weight = gamma, .mode = mode, .positions = std::move(positions)});
  };
  constexpr auto kModeMove = BarycenterMode::transport;
  check_error(Errc::invalid_value, [&] { with(0.1, kModeMove, {}); });
  check_error(Errc::invalid_value, [&] { with(0, BarycenterMode::geometric, Tensor(2, 1)); });
  check_error(Errc::shape_mismatch, [&] { with(0, kModeMove, Tensor(3, 1)); });
  check_error(Errc::non_finite, [&] { with(0, kModeMove, Tensor(2, 1, {NAN, 1})); });
  const std::vector<Tensor> long_one{Tensor::ones(1, 4097)};
  check_error(Errc::invalid_value, [&] {
    (void)z_space_barycenter(long_one, {}, {.mode = kModeMove, .positions = Tensor(4097, 1)});
  });
  CHECK(parse_barycenter_mode("transport") == kModeMove);
  check_error(Errc::invalid_value, [] { (void)parse_barycenter_mode("median"); });
  const auto b = z_space_barycenter(two);
  check_error(Errc::shape_mismatch, [&] { b.view("/nowhere/a.svg", Tensor(2, 2)); });
  check_error(Errc::invalid_value, [&] { b.view("/nowhere/a.svg", Tensor::full(2, 3, 2)); });
  check_error(Errc::io, [&] { b.view("/nowhere/a.svg"); });
}
