#include "embed/grow/cap_finder.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <cmath>
#include <random>
#include <vector>

using namespace spiraltorch::construct;

TEST_CASE("the growing index of caps finds what a scan finds") {
  constexpr std::int32_t kCaps = 4000;
  for (const std::size_t dim : {2U, 10U}) {
    std::mt19937 random(0);
    const auto uniform = [&] { return static_cast<float>(random() % 2001) / 1000 - 1; };
    CapBlocks caps(static_cast<std::int64_t>(dim), kCaps);
    CapFinder finder(caps, kCaps);
    std::vector<float> x(dim);
    for (std::int32_t row = 0; row < kCaps; ++row) {
      // Each cap lies near an earlier one, at any scale, and a third of them share one centre.
      const float size = std::exp(5 * uniform() - 5);
      if (row > 0) {
        caps.get_centre(row % 3 == 0 ? 0 : static_cast<std::int64_t>(random() >> 1U) % row,
                        x.data());
      }
      for (float& number : x) {
        number += row > 0 && row % 3 == 0 ? 0 : 2 * size * uniform();
      }
      normalize(x);
      caps.set_centre(row, x.data());
      caps.inner(row) = size;
      finder.add(row);

      std::vector<std::int32_t> expected;
      caps.find(0, row + 1, x.data(), size,
                [&](std::int64_t found) { expected.push_back(static_cast<std::int32_t>(found)); });
      REQUIRE(std::ranges::equal(finder.find(x.data(), size), expected));
    }
  }
}
