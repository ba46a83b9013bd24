#include <doctest/doctest.h>

#include <set>
#include <string>

#include "check_error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/data/sources.hpp"
#include "temporary.hpp"

using namespace spiraltorch;
using dataset::Column;

namespace {

std::vector<std::string> reported;

// Collects warnings while it lives.
class Warnings {
 public:
  Warnings() : former_(set_warning_handler([](std::string_view m) { reported.emplace_back(m); })) {
    reported.clear();
  }
  ~Warnings() { (void)set_warning_handler(former_); }
  Warnings(const Warnings&) = delete;
  Warnings& operator=(const Warnings&) = delete;

 private:
  WarningHandler former_;
};

std::vector<Column> numbered(std::initializer_list<std::int64_t> columns) {
  return {columns.begin(), columns.end()};
}

using Rows = std::vector<std::vector<double>>;

// The inputs in order, which must be the same streamed and by number.
Rows inputs_of(const DataLoader& loader) {
  const auto streamed = loader.batched(1000).at_epoch(0).next();
  const auto by_number = loader.skip(0).batched(1000).at_epoch(0).next();
  REQUIRE(streamed);
  CHECK(by_number->input.tolist() == streamed->input.tolist());
  return streamed->input.tolist();
}

class Tables {
 public:
  DataLoader operator()(const std::string& content, std::initializer_list<std::int64_t> inputs,
                        const dataset::TableOptions& options = {}) const {
    return dataset::from_csv(folder_.write("t.csv", content), numbered(inputs), numbered({0}),
                             options);
  }

 private:
  TemporaryFolder folder_;
};

}  // namespace

TEST_CASE("amounts: thousands, currencies, percent signs") {
  const Tables table;
  const auto one = [&](const std::string& cell, const dataset::TableOptions& options = {}) {
    return inputs_of(table("y;x\n0;" + cell + "\n", {1}, options))[0][0];
  };
  CHECK(inputs_of(table("y,p,s\n0,\"1,250\",45%\n1,$980,7%\n", {1, 2})) ==
        Rows{{1250, static_cast<float>(0.45)}, {980, static_cast<float>(0.07)}});
  CHECK(one("1,234,567") == 1234567);
  CHECK(one("1,250.5") == 1250.5);
  CHECK(one("1.250,5") == 1250.5);
  CHECK(one("€ 1.250,50") == 1250.5);
  CHECK(one("-$3.5") == -3.5);
  CHECK(one("$-3.5") == -3.5);
  CHECK(one("12 500") == 12500);
  CHECK(one("12\u00a0500,5 €") == 12500.5);
  CHECK(one("1'250") == 1250);
  CHECK(one("50 %") == 0.5);
  CHECK(one("1,250", {.decimal = '.'}) == 1250);
  CHECK(one("1,250", {.decimal = ','}) == 1.25);
  CHECK(one("1.250", {.decimal = ','}) == 1250);
  // Known from another row.
  CHECK(inputs_of(table("y;x\n0;1,250\n0;0.5\n", {1})) == Rows{{1250}, {0.5}});
  CHECK(inputs_of(table("y;x\n0;1,250\n0;0,5\n", {1})) == Rows{{1.25}, {0.5}});
  CHECK_THROWS_WITH_AS((void)one("1,250"),
                       doctest::Contains("(decimal=\".\" reads 1250, decimal=\",\" reads 1.25)"),
                       FormatError);
  for (const std::string bad : {"1,25,000", "12,3456", "1 2", "%", "$", "5 kg", "0,1,2", "--5",
                                "1,250x", "0x1", "NA", "?", "1e400"}) {
    CAPTURE(bad);
    CHECK_THROWS_AS((void)one(bad, {.decimal = '.'}), FormatError);
  }
  CHECK_THROWS_WITH((void)one("red"), doctest::Contains("from_table also reads text"));
}

TEST_CASE("blanks that align columns, and lines that are remarks") {
  const Tables table;
  const std::string aligned = "18.0   8   307.0\t\"ford a\"\n 9.5   6    98.0\t\"fiat b\"\n";
  const Rows cars{{8, 307}, {6, 98}};
  CHECK(inputs_of(table(aligned, {1, 2}, {.delimiter = ' ', .header = false})) == cars);
  // Equally many single spaces: empty cells stay cells.
  CHECK(inputs_of(table("1  2\n3  4\n", {2}, {.delimiter = ' ', .header = false})) ==
        Rows{{2}, {4}});

  CHECK(inputs_of(table("# by hand\na,b\n1,2\n# checked, twice, again\n3,4\n", {1})) ==
        Rows{{2}, {4}});
  // With the table's number of cells a line is a record, as it was: a header, or a row.
  CHECK(inputs_of(table("# a,b\n1,2\n3,4\n", {1})) == Rows{{2}, {4}});
  CHECK(inputs_of(table("#a,b\n1,2\n", {1})) == Rows{{2}});
  CHECK(inputs_of(table("# a\n1\n2\n", {0})) == Rows{{1}, {2}});
  const std::string colours = "#f00,1\n#0f0,2\n";
  const auto path = TemporaryFolder();
  CHECK(inputs_of(dataset::from_csv(path.write("c.csv", colours), numbered({1}), numbered({1}),
                                    {.header = false})) == Rows{{1}, {2}});
}

TEST_CASE("a name that two columns have") {
  const TemporaryFolder folder;
  const auto path = folder.write("x.csv", "x,x,y, y\n1,2,0,5\n");
  const std::vector<Column> y{std::string("y")};
  CHECK_THROWS_WITH((void)dataset::from_csv(path, std::vector<Column>{std::string("x")}, y),
                    doctest::Contains("got column 'x', which columns 0 and 1 are named"));
  CHECK(inputs_of(dataset::from_csv(path, numbered({1}), y)) == Rows{{2}});
  CHECK(inputs_of(dataset::from_csv(path, std::vector<Column>{std::string(" y")}, y)) == Rows{{5}});
}

TEST_CASE("keys within keys") {
  const TemporaryFolder folder;
  const auto path = folder.write("n.jsonl",
                                 "{\"size\": {\"w\": 1, \"a.b\": {\"c\": 7}}, \"y\": 0}\n"
                                 "{\"size.w\": 2, \"size\": {\"w\": 3, \"a.b\": {\"c\": 8}}, "
                                 "\"y\": 1}\n");
  CHECK(inputs_of(dataset::from_jsonl(path, "size.w", "y")) == Rows{{1}, {2}});
  CHECK(inputs_of(dataset::from_jsonl(path, "size.a.b.c", "y")) == Rows{{7}, {8}});
  check_error(Errc::io, [&] { (void)dataset::from_jsonl(path, "size.h", "y").iter().next(); });
}

TEST_CASE("bad rows are skipped and counted where that is asked for") {
  const TemporaryFolder folder;
  const auto path = folder.write("gaps.csv", "x,y\n1,0\n?,1\n2,1\n3\n4,0,0\n5,NA\n6,0\n,\n7,red\n");
  const std::vector<Column> x{std::string("x")};
  const std::vector<Column> y{std::string("y")};
  const Warnings warnings;
  const auto loader = dataset::from_csv(path, x, y, {.bad_rows = dataset::BadRows::skip});
  CHECK_FALSE(loader.known_num_batches());
  CHECK(inputs_of(loader) == Rows{{1}, {2}, {6}});
  CHECK(loader.num_samples() == 3);
  CHECK(loader.known_num_batches() == 3);
  CHECK(inputs_of(loader.skip(1)) == Rows{{2}, {6}});
  CHECK(inputs_of(loader.shard(1, 2)) == Rows{{2}});
  REQUIRE(reported.size() == 4);  // of the first pass, and of the one that indexes the rows
  CHECK(reported[0].find("gaps.csv, line 9: ") != std::string::npos);  // the one without values
  CHECK(reported[1].find("gaps.csv: 5 of 8 rows are skipped") != std::string::npos);
  CHECK(reported[1].find("line 3, column 1: got '?'") != std::string::npos);

  const auto lines =
      folder.write("gaps.jsonl",
                   "{\"input\": 1, \"target\": 0}\n{\"input\": nope}\n"
                   "{\"input\": null, \"target\": 0}\n{\"input\": 2, \"target\": 0}\n");
  CHECK(inputs_of(dataset::from_jsonl(lines, "input", "target", dataset::BadRows::skip)) ==
        Rows{{1}, {2}});
  CHECK(reported.back().find("gaps.jsonl: 2 of 4 rows are skipped") != std::string::npos);
  check_error(Errc::io, [&] { (void)dataset::from_jsonl(lines).batched(9).iter().next(); });
}

TEST_CASE("numbers that float32 cannot distinguish warn once per column") {
  const TemporaryFolder folder;
  const auto path = folder.write("days.csv", "day,n\n20230114,5\n20230115,7\n20230117,9\n");
  const std::vector<Column> day{std::string("day")};
  const std::vector<Column> n{std::string("n")};
  const Warnings warnings;
  const auto loader = dataset::from_csv(path, day, n).batched(2);
  for (int epoch = 0; epoch < 3; ++epoch) {
    for (const Batch& batch : loader.iter()) (void)batch;
  }
  REQUIRE(reported.size() == 1);
  CHECK(reported[0].find("days.csv, column 'day': 20230115 becomes 20230116") != std::string::npos);
  const auto lines = folder.write("ids.jsonl", "{\"input\": 16777217, \"target\": 0.1}\n");
  (void)dataset::from_jsonl(lines).iter().next();
  REQUIRE(reported.size() == 2);
  CHECK(reported[1].find("ids.jsonl, 'input': 16777217 becomes 16777216") != std::string::npos);
  // Fractions are rounded without a word, and so is what float32 holds.
  (void)dataset::from_csv(folder.write("f.csv", "day,n\n0.1,16777216\n1e30,20230116\n"), day, n)
      .batched(2)
      .iter()
      .next();
  CHECK(reported.size() == 2);
}

TEST_CASE("parts of a shuffled loader keep their rows in every epoch") {
  const Tensor x = Tensor::from_fn(9, 1, [](std::int64_t i, std::int64_t) { return i; });
  const auto rows = [](const DataLoader& loader) {
    std::set<float> out;
    for (const Batch& batch : loader.iter()) out.insert(static_cast<float>(batch.input.item()));
    return out;
  };
  const DataLoader shuffled = dataset::from_tensors(x, x).shuffle(1);
  const DataLoader retained = shuffled.take(5);
  const DataLoader rest = shuffled.skip(5);
  const std::set<float> first = rows(retained);
  for (int epoch = 0; epoch < 4; ++epoch) {
    if (epoch > 0) CHECK(rows(retained) == first);
    for (const float row : rows(rest)) CHECK_FALSE(first.contains(row));
  }
}

TEST_CASE("a file that ends in a lone CR reads the same by number") {
  const TemporaryFolder folder;
  const std::vector<Column> first{std::int64_t{0}};
  for (const std::string content :
       {"x\n1\n2\r", "x\r1\r2\r", "x\r\n1\r\n2\r", "x\r\n1\r\n2", "x\r1\r2"}) {
    CAPTURE(content);
    const auto loader = dataset::from_csv(folder.write("cr.csv", content), first, first);
    CHECK(inputs_of(loader) == Rows{{1}, {2}});
    CHECK(loader.num_samples() == 2);
  }
}
