#include "runtime/calls/metrics.hpp"

#include <cstring>

#include "conformance.hpp"

namespace {

template <class Record>
std::vector<Record> records_of(const conformance::Words& words) {
  std::vector<Record> out(words.size() * sizeof words[0] / sizeof(Record));
  std::memcpy(static_cast<void*>(out.data()), words.data(), out.size() * sizeof(Record));
  return out;
}

}  // namespace

TEST_CASE("metrics: rows of class scores") {
  using namespace conformance;
  using spiraltorch::ScoredRow;
  if (!adapter_here()) return;
  for (const std::int64_t cols : {1, 3, 70}) {
    CAPTURE(cols);
    const std::vector<In> in{normal(5, cols, 1, 4.0F), floats(5, 1, {0, 1, 1, 0.5F, 0}),
                             floats(5, 1, {1, 0, 2.5F, 1, -1})};
    const auto on = [&](spiraltorch::DeviceId device) {
      return run(device, spiraltorch::OpId::scored_rows, in, {{{5, 6}}, {{5, 1}}}, {}, {0, 0, 1});
    };
    const auto got = on(kGpu), expected = on(kCpu);
    CHECK(got[1] == expected[1]);
    const auto ours = records_of<ScoredRow>(got[0]), theirs = records_of<ScoredRow>(expected[0]);
    for (std::size_t i = 0; i < ours.size(); ++i) {
      CHECK(ours[i].said == theirs[i].said);
      CHECK(ours[i].truth == theirs[i].truth);
      CHECK(ours[i].weight == theirs[i].weight);
      CHECK(std::abs(ours[i].loss - theirs[i].loss) <= 1e-6 * theirs[i].loss);
    }
  }
}

TEST_CASE("metrics: moments of columns") {
  using namespace conformance;
  if (!adapter_here()) return;
  for (const std::int64_t cols : {1, 19}) {
    CAPTURE(cols);
    const std::vector<In> in{normal(301, cols, 1), normal(301, cols, 2, 1.0F, 50.0F)};
    const auto on = [&](spiraltorch::DeviceId device) {
      const std::vector<Out> out{{{2 * cols, 10}}, {{2, cols}}};
      return records_of<double>(
          run(device, spiraltorch::OpId::column_moments, in, out, {}, {1})[0]);
    };
    const auto got = on(kGpu), expected = on(kCpu);
    for (std::size_t i = 0; i < got.size(); ++i) {
      CHECK(std::abs(got[i] - expected[i]) <= 1e-11 * expected[i]);
    }
  }
}
