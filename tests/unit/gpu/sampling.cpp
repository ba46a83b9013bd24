#include "conformance.hpp"

using namespace conformance;
using spiraltorch::OpId;

TEST_CASE("sampling: running sums of short and long rows") {
  if (!adapter_here()) return;
  for (const auto& [rows, cols] : {std::pair{300, 7}, {3, 65}, {2, 5001}}) {
    for (const std::int64_t reversed : {0, 1}) {
      const auto on = [&, shape = spiraltorch::Shape{rows, cols}](spiraltorch::DeviceId device) {
        const std::vector<In> in{normal(shape.rows, shape.cols, 1)};
        return as_floats(run(device, OpId::cumsum, in, {{shape}}, {}, {reversed})[0]);
      };
      check_close(on(kGpu), on(kCpu), 1e-6, 1e-6);
    }
  }
}

TEST_CASE("sampling: draws from running sums, of which one row has no weight") {
  if (!adapter_here()) return;
  constexpr auto kIndex = spiraltorch::ElementType::i32;
  Words sums, uniforms;
  for (const float sum : {0.0F, 1.0F, 1.0F, 4.0F, 4.0F, 0.0F, 0.0F, 0.0F, 0.0F, 0.0F}) {
    sums.push_back(std::bit_cast<std::uint32_t>(sum));
  }
  for (const float u : {0.0F, 0.25F, 0.99999994F, 0.0F, 0.5F, 0.9F}) {
    uniforms.push_back(std::bit_cast<std::uint32_t>(u));
  }
  std::vector<In> in{{2, 5, sums, 5}, {2, 3, uniforms, 3}};
  const std::uint32_t none = 0xFFFFFFFFU;
  for (const auto device : {kCpu, kGpu}) {
    const auto draw = [&](double top_p) {
      return run(device, OpId::inverse_cdf, in, {{{2, 3}, kIndex}}, {top_p}, {})[0];
    };
    in.resize(2);
    CHECK(draw(1.0) == Words{1, 3, 3, none, none, none});
    in.push_back({2, 5, {9, 8, 7, 6, 5, 4, 3, 2, 1, 0}, 5, 1, kIndex});
    CHECK(draw(0.25) == Words{8, 8, 8, none, none, none});
  }
}
