#include "io/archive.hpp"

#include <fstream>
#include <iterator>

#include "check_error.hpp"
#include "io/zip.hpp"
#include "spiraltorch/base/text.hpp"
#include "tables.hpp"

using namespace spiraltorch;
using tables::Rows;

namespace {

std::string form(const std::string& name) {
  std::ifstream file(std::string(SPIRALTORCH_SOURCE_DIR "/tests/files/formats/") + name,
                     std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

io::TableOptions part(const std::string& name) {
  io::TableOptions out;
  out.part = name;
  return out;
}

void put(std::string& bytes, std::size_t position, std::uint64_t value, std::size_t size) {
  for (std::size_t i = 0; i < size; ++i) {
    bytes[position + i] = static_cast<char>(value >> (8 * i) & 0xFF);
  }
}

void check_says(const std::string& message, std::initializer_list<const char*> parts) {
  CAPTURE(message);
  for (const char* said : parts) {
    CAPTURE(said);
    CHECK(message.find(said) != std::string::npos);
  }
}

const Rows kNames{{"id", "name"}, {"1", "animal"}, {"2", "mammal"},
                  {"3", "dog"},   {"4", "cat"},    {"4", "pussycat"}};

}  // namespace

TEST_CASE("part names a file of an archive") {
  const std::string zip = form("archive_tables.zip");
  CHECK(tables::rows(zip, part("animals/names.csv")) == kNames);
  CHECK(tables::rows(zip, part("names.csv")) == kNames);
  CHECK(tables::rows(zip, part("nodes.csv")).size() == 5);
  CHECK(tables::rows(zip, part("README.txt")).size() == 1);
  check_says(tables::failure(zip, part("edges.csv")),
             {"t: got the unknown file 'edges.csv'", "'animals/nodes.csv', 'animals/names.csv'"});
}

TEST_CASE("several tables in an archive are named") {
  check_says(tables::failure(form("archive_tables.zip")),
             {"got 2 files, 'animals/names.csv', 'animals/nodes.csv', expected one", "part="});
}

TEST_CASE("the only file with data needs no name, and tar's names are of any length") {
  const Rows edges{{"dog", "mammal"}, {"mammal", "animal"}};
  CHECK(tables::rows(form("archive_long_name.tar.gz")) == edges);
}

TEST_CASE("names tell which files hold data") {
  const std::vector<std::string> names{"a.csv",   "b/README.md", "LICENSE",    "b/.DS_Store",
                                       "pic.png", "b/c.TSV.gz",  "license.csv"};
  CHECK(io::data_files(names) == std::vector<std::size_t>{0, 5, 6});
  CHECK(io::data_files({"nodes.dat", "readme.txt"}) == std::vector<std::size_t>{0});
  CHECK(io::is_table_name("x/animals.XLSX"));
  CHECK(!io::is_table_name("x.csv/animals"));
  CHECK(!io::is_table_name("animals.zip"));
}

TEST_CASE("every truncation of an archive is detected") {
  const std::string zip = form("archive_tables.zip");
  for (std::size_t n = 4; n < zip.size(); n += 7) {
    check_says(tables::failure(zip.substr(0, n), part("names.csv")), {"got", "expected"});
  }
}

TEST_CASE("a changed byte of an archive gives an error or the original data") {
  const std::string zip = form("archive_tables.zip");
  for (std::size_t i = 4; i < zip.size(); ++i) {
    for (const int change : {1, 0x80, 0xFF}) {
      std::string bytes = zip;
      bytes[i] = static_cast<char>(bytes[i] ^ change);
      try {
        const auto table = tables::open(bytes, part("animals/names.csv"));
        CHECK(tables::rows(*table) == kNames);
      } catch (const Error& e) {
        CHECK(e.code() == Errc::io);
      }
    }
  }
}

TEST_CASE("what a directory says of a file is checked") {
  const std::string zip = form("archive_tables.zip");
  const std::size_t entry = zip.find("PK\x01\x02", zip.find("4,pussycat"));
  const auto names = zip.rfind("animals/names.csv") - 46;  // the file's record in the directory
  REQUIRE(entry != std::string::npos);
  REQUIRE(zip.compare(names, 4, "PK\x01\x02") == 0);
  const auto changed = [&](std::size_t position, std::uint64_t value, std::size_t size) {
    std::string bytes = zip;
    put(bytes, names + position, value, size);
    return tables::failure(bytes, part("names.csv"));
  };
  check_says(changed(8, 1, 2), {"t: animals/names.csv: got a file with a password"});
  check_says(changed(10, 12, 2), {"data compressed by bzip2 (method 12)", "unpack it first"});
  check_says(changed(10, 77, 2), {"an unusual method (method 77)"});
  check_says(changed(16, 1, 4), {"another checksum"});
  check_says(changed(24, 3, 4), {"more data than the archive's directory says"});
  check_says(changed(24, 500, 4), {"its end, too early"});
  check_says(changed(24, 0xFFFFFFF0, 4), {"bytes that become 4294967280, expected at most"});
  check_says(changed(42, 0xFFFFFFF0, 4), {"its end, too early"});
}

TEST_CASE("an archive in an archive is refused") {
  const std::string inner = form("archive_tables.zip");
  std::string header(512, '\0');  // of tar
  const std::string size = text("0000000", inner.size() / 512 % 8, inner.size() / 64 % 8,
                                inner.size() / 8 % 8, inner.size() % 8);
  header.replace(0, 5, "a.zip").replace(124, 11, size).replace(156, 1, "0");
  header.replace(257, 8, std::string("ustar\0", 6) + "00").replace(148, 8, "        ");
  unsigned sum = 0;
  for (const char c : header) sum += static_cast<unsigned char>(c);
  header.replace(148, 6,
                 text('0', sum / 4096 % 8, sum / 512 % 8, sum / 64 % 8, sum / 8 % 8, sum % 8));
  const std::string tar = header + inner + std::string(2048 - inner.size() % 512, '\0');
  check_says(tables::failure(tar), {"t: a.zip: got an archive in an archive"});
  check_says(tables::failure(header + inner.substr(0, 100)), {"got its end, too early"});
}
