#include <doctest/doctest.h>

#include <cstring>

#include "base/safetensors.hpp"
#include "check_error.hpp"
#include "some_points.hpp"
#include "spiraltorch/search/index.hpp"
#include "temporary.hpp"

using namespace spiraltorch;
using search::Index;
using search::PointRows;

TEST_CASE("an index from its file answers the same, also when the file is replaced") {
  const TemporaryFolder folder;
  const std::string path = folder.file("index");
  for (const bool wide : {false, true}) {
    const plain::Rows x = plain::points(plain::Kind::spread, 3000, 4, wide, 2);
    Index index(PointRows({x.begin(), x.begin() + 2000 * 4}, 2000));
    index.add(PointRows({x.begin() + 2000 * 4, x.end()}, 1000));
    index.save(path);
    const Index back = Index::load(path);
    const PointRows asked({x.begin(), x.begin() + 50 * 4}, 50);
    const auto want = index.nearest(asked, 9), got = back.nearest(asked, 9);
    back.save(path);
    Index(PointRows({0.5}, 1)).save(path);
    CHECK(got.rows.tolist() == want.rows.tolist());
    CHECK(got.distances.data() == want.distances.data());
    CHECK(back.nearest(asked, 9).rows.tolist() == want.rows.tolist());
    CHECK(Index::load(path).size() == 1);
  }
  const Index named(PointRows({0.1, 0.2}, 2), {.curvature = -2.0, .names = {"a", "b"}});
  named.save(path);
  const Index back = Index::load(path);
  CHECK(back.curvature() == -2.0);
  CHECK(back.nearest("a") == named.nearest("a"));
  CHECK(Index::from_bytes(named.to_bytes()).nearest("a") == named.nearest("a"));
  check_error(Errc::io,
              [] { (void)Index::from_bytes(pack_safetensors("test", {}, {{"format", "x"}})); });
}

TEST_CASE("a file whose numbers lead out of its arrays is refused") {
  const TemporaryFolder folder;
  const std::string path = folder.file("index");
  Index(PointRows(plain::points(plain::Kind::spread, 3000, 2, false, 2), 3000)).save(path);
  const SafetensorsFile good = read_safetensors(path);
  for (const char* name : {"search.children", "search.places"}) {
    for (const std::int32_t wrong : {5'000'000, -5'000'000}) {
      CAPTURE(name);
      SafetensorsFile bad = good;
      std::vector<std::byte> bytes;
      for (SafetensorsEntry& entry : bad.entries) {
        if (entry.name != name) continue;
        bytes.assign(entry.bytes.begin(), entry.bytes.end());
        std::memcpy(bytes.data() + 8, &wrong, sizeof wrong);
        entry.bytes = bytes;
      }
      write_safetensors("test", path, bad.entries, bad.metadata);
      check_error(Errc::io, [&] { (void)Index::load(path); });
    }
  }
  SafetensorsFile twice = good;
  std::vector<std::byte> bytes;
  for (SafetensorsEntry& entry : twice.entries) {
    if (entry.name != "search.children") continue;
    bytes.assign(entry.bytes.begin(), entry.bytes.end());
    std::copy_n(bytes.begin(), 4, bytes.begin() + 4);  // two parts of a node are one
    entry.bytes = bytes;
  }
  write_safetensors("test", path, twice.entries, twice.metadata);
  check_error(Errc::io, [&] { (void)Index::load(path); });
  write_safetensors("test", path, {}, {});
  check_error(Errc::io, [&] { (void)Index::load(path); });
  check_error(Errc::io, [&] { (void)Index::load(folder.file("none")); });
}
