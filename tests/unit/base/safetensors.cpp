#include "base/safetensors.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "base/safetensors_header.hpp"
#include "base/safetensors_reader.hpp"
#include "base/verified_files.hpp"
#include "check_error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "temporary.hpp"

using namespace spiraltorch;

namespace {

std::string refusal(const std::string& header) {
  std::vector<std::byte> bytes(8 + header.size());
  const std::uint64_t length = header.size();
  std::memcpy(bytes.data(), &length, 8);
  std::memcpy(bytes.data() + 8, header.data(), header.size());
  try {
    (void)parse_safetensors("load", "the/path", std::move(bytes));
  } catch (const FormatError& e) {
    return e.what();
  }
  return "nothing thrown";
}

}  // namespace

TEST_CASE("a hostile header is refused in a short message") {
  const std::string open(100'000, '[');
  const std::string close(100'000, ']');
  const std::string deep = "nesting deeper than 512 levels";
  const std::string tail = R"(,"shape":[1],"data_offsets":[0,4]}})";
  const std::pair<std::string, std::string> cases[]{
      {"{\"a\":" + open, deep},
      {"{\"a\":" + open + close + "}", deep},
      {"{\"a\":{\"dtype\":" + open + close + tail, deep},
      {"{\"a\":{\"dtype\":\"" + open + "\"" + tail, "unknown dtype"},
      {"{\"" + open + "\":1}", "not an object"},
      {"{\"" + open + "\":1,\"" + open + "\":2}", "duplicate name"},
      {"{\"" + open, "missing closing quote"}};
  for (const auto& [header, reason] : cases) {
    const std::string what = refusal(header);
    CAPTURE(what);
    CHECK(what.find("the/path") != std::string::npos);
    CHECK(what.find(reason) != std::string::npos);
    CHECK(what.size() < 300);
  }
}

TEST_CASE("a name given twice is refused, whatever the types") {
  const TemporaryFolder folder;
  const std::vector<std::byte> bytes(8);
  const std::span<const std::byte> wide(bytes);
  const std::vector<SafetensorsEntry> entries{
      {"a", "F32", {1}, wide.first(4)}, {"a", "F64", {1}, wide}, {"b", "F64", {1}, wide}};
  check_error(Errc::invalid_value,
              [&] { write_safetensors("test", folder.file("x"), entries, {}); });
}

TEST_CASE("a checksum that metadata ask for is made anew on writing and compared on reading") {
  const std::array<float, 3> values{1, 2, 3};
  const std::vector<SafetensorsEntry> entries{{"x", "F32", {3}, std::as_bytes(std::span(values))}};
  const SafetensorsMetadata metadata{{"a", "b"}, {kSafetensorsChecksum, "of former contents"}};
  std::vector<std::byte> bytes = pack_safetensors("test", entries, metadata);
  const SafetensorsFile file = parse_safetensors("test", "f", bytes);
  CHECK(file.metadata.at("a") == "b");
  CHECK(file.metadata.at(kSafetensorsChecksum).size() == 16);
  CHECK(pack_safetensors("test", file.entries, file.metadata) == bytes);
  for (const std::size_t at : {bytes.size() - 1, bytes.size() - 12}) {
    bytes[at] ^= std::byte{1};
    check_error(Errc::io, [&] { (void)parse_safetensors("test", "f", bytes); });
    bytes[at] ^= std::byte{1};
  }
}

TEST_CASE("a header is read without the checksum, and gives no access to the values") {
  const TemporaryFolder folder;
  const std::array<float, 3> values{1, 2, 3};
  std::vector<std::byte> bytes =
      pack_safetensors("test", {{"x", "F32", {3}, std::as_bytes(std::span(values))}},
                       {{"a", "b"}, {kSafetensorsChecksum, ""}});
  bytes.back() ^= std::byte{1};
  const std::string path = folder.file("damaged");
  write_file("test", path, std::array{std::span<const std::byte>(bytes)});

  const SafetensorsFile header = detail::read_safetensors_header("test", path);
  CHECK(header.metadata.at("a") == "b");
  CHECK(header.entries.at(0).shape == std::vector<std::int64_t>{3});
  CHECK(header.entries.at(0).bytes.empty());
  check_fails(Errc::io, {"damaged"}, [&] { (void)map_safetensors("test", path); });
}

TEST_CASE("a file is verified once, unless a change might not have altered its stamp") {
  const auto verifications = [](std::int64_t changed, std::uint64_t header) {
    int count = 0;
    for (int i = 0; i < 3; ++i) verify_once({.changed = changed}, header, [&] { ++count; });
    return count;
  };
  CHECK(verifications(1, 7) == 1);
  CHECK(verifications(1, 7) == 0);
  CHECK(verifications(2, 7) == 1);
  CHECK(verifications(1, 8) == 1);

  // Whole seconds are from a file system that may count in steps of two.
  const auto now = std::chrono::ceil<std::chrono::seconds>(std::chrono::system_clock::now());
  CHECK(verifications(std::chrono::nanoseconds(now.time_since_epoch()).count(), 7) == 3);
}

TEST_CASE("a file that is cut or rewritten while it is read is refused, and a renamed one is not") {
  const TemporaryFolder folder;
  const std::string path = folder.file("changing");
  const std::vector<float> ones(200'001, 1.0F), twos(ones.size(), 2.0F);
  const auto file_of = [](const std::vector<float>& values, bool has_checksum) {
    return pack_safetensors(
        "test", {{"x", "F32", {std::ssize(values)}, std::as_bytes(std::span(values))}},
        has_checksum ? SafetensorsMetadata{{kSafetensorsChecksum, ""}} : SafetensorsMetadata{});
  };
  const auto store = [&](const std::vector<std::byte>& bytes) {
    write_file("test", path, std::array{std::span<const std::byte>(bytes)});
  };

  for (const bool has_checksum : {false, true}) {
    // Changes the file after the first piece, and returns all that was read.
    const auto read_during = [&](const auto& change) {
      store(file_of(ones, has_checksum));
      std::filesystem::last_write_time(
          path, std::filesystem::last_write_time(path) - std::chrono::seconds(5));
      std::vector<std::byte> all;
      SafetensorsReader("test", path).read([&](const SafetensorsEntry&) {
        return [&](std::span<const std::byte> piece) {
          if (all.empty()) change();
          all.insert(all.end(), piece.begin(), piece.end());
        };
      });
      return all;
    };
    const std::vector<std::byte> other = file_of(twos, has_checksum);
    const auto cut = [&] { std::filesystem::resize_file(path, 1000); };
    const auto rewrite = [&] {
      std::fstream(path, std::ios::in | std::ios::out | std::ios::binary)
          .write(reinterpret_cast<const char*>(other.data()), std::ssize(other));
    };
    CHECK_THROWS_AS(read_during(cut), FormatError);
    CHECK_THROWS_AS(read_during(rewrite), FormatError);
    CHECK(std::ranges::equal(read_during([&] { store(other); }), std::as_bytes(std::span(ones))));
  }
}
