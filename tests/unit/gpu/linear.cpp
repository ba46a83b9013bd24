#include "conformance.hpp"

using namespace conformance;
using spiraltorch::OpId;

namespace {

void check(std::int64_t rows, std::int64_t in, std::int64_t out) {
  CAPTURE(rows);
  CAPTURE(in);
  CAPTURE(out);
  const In x = normal(rows, in, 1);
  const In w = normal(in, out, 2);
  const In b = normal(1, out, 3);
  const In g = normal(rows, out, 4);
  const double slack = 1e-6 * static_cast<double>(in + rows + out);
  for (const bool relu : {false, true}) {
    const std::vector<Out> result{{{rows, out}}};
    const auto y = run(kCpu, OpId::linear, {x, w, b}, result, {}, {relu});
    check_close(as_floats(run(kGpu, OpId::linear, {x, w, b}, result, {}, {relu})[0]),
                as_floats(y[0]), 1e-6, slack);
    check_close(as_floats(run(kGpu, OpId::linear, {x, w}, result, {}, {relu})[0]),
                as_floats(run(kCpu, OpId::linear, {x, w}, result, {}, {relu})[0]), 1e-6, slack);
    std::vector<In> operands{x, w, g};
    if (relu) operands.push_back({rows, out, y[0], out});
    for (const std::int64_t wanted : {1, 2, 4, 6, 7}) {
      std::vector<Out> outs;
      if ((wanted & 1) != 0) outs.push_back({{rows, in}});
      if ((wanted & 2) != 0) outs.push_back({{in, out}});
      if ((wanted & 4) != 0) outs.push_back({{1, out}});
      const auto want = run(kCpu, OpId::linear_grad, operands, outs, {}, {wanted});
      const auto got = run(kGpu, OpId::linear_grad, operands, outs, {}, {wanted});
      for (std::size_t i = 0; i < outs.size(); ++i) {
        check_close(as_floats(got[i]), as_floats(want[i]), 1e-6, slack);
      }
    }
  }
}

}  // namespace

TEST_CASE("linear and its gradients: shapes, with and without bias and cut") {
  if (!adapter_here()) return;
  check(1, 1, 1);
  check(5, 3, 10);
  check(64, 64, 10);
  check(70, 130, 33);
  check(12, 600, 8);    // in pieces
  check(9, 100, 1);     // a workgroup an element
  check(16389, 3, 10);  // narrow tiles
}

TEST_CASE("linear: the cut keeps NaN of either sign") {
  if (!adapter_here()) return;
  const float nan = std::numeric_limits<float>::quiet_NaN();
  const float inf = std::numeric_limits<float>::infinity();
  const std::vector<In> in{floats(1, 1, {2}), floats(1, 5, {nan, -nan, -inf, 1, -1}),
                           floats(1, 5, {0, 0, 0, -3, 3})};
  check_close(as_floats(run(kGpu, OpId::linear, in, {{{1, 5}}}, {}, {1})[0]), {nan, nan, 0, 0, 1},
              0, 0);
}

TEST_CASE("linear: some columns of the weight, aligned or not") {
  if (!adapter_here()) return;
  const std::vector<In> in{normal(5, 70, 1), normal(70, 24, 2), normal(1, 24, 3)};
  for (const auto& columns : {std::pair<std::int64_t, std::int64_t>{8, 16}, {3, 8}, {23, 1}}) {
    const auto on = [&](auto device) {
      const std::vector<Out> result{{{5, columns.second}}};
      return as_floats(run(device, OpId::linear, in, result, {}, {0, columns.first})[0]);
    };
    check_close(on(kGpu), on(kCpu), 1e-5, 1e-5);
  }
}
