#include "spiraltorch/data/table.hpp"

#include <doctest/doctest.h>

#include <cmath>
#include <numeric>
#include <string>
#include <vector>

#include "check_error.hpp"
#include "data/table/columns.hpp"
#include "data/table/packed.hpp"
#include "temporary.hpp"

using namespace spiraltorch;
using dataset::ColumnBatch;
using dataset::ColumnKind;
using dataset::from_table;
using dataset::Table;

namespace {

Batch whole(const DataLoader& loader) {
  auto batches = loader.batched(*loader.num_samples()).iter();
  return *batches.next();
}

std::vector<double> column(const Tensor& x, std::int64_t j) {
  std::vector<double> out;
  for (const auto& row : x.tolist()) out.push_back(row[static_cast<std::size_t>(j)]);
  return out;
}

// With mean 0 and deviation 1.
std::vector<double> scaled(std::vector<double> x) {
  const auto n = static_cast<double>(x.size());
  const double mean = std::accumulate(x.begin(), x.end(), 0.0) / n;
  double squares = 0.0;
  for (const double v : x) squares += (v - mean) * (v - mean);
  for (double& v : x) v = (v - mean) / std::sqrt(squares / n);
  return x;
}

void check_close(const std::vector<double>& got, const std::vector<double>& expected) {
  REQUIRE(got.size() == expected.size());
  for (std::size_t i = 0; i < got.size(); ++i) {
    CAPTURE(i);
    CHECK(got[i] == doctest::Approx(expected[i]).epsilon(1e-6));
  }
}

}  // namespace

TEST_CASE("money, shares, gaps and classes by name") {
  const TemporaryFolder folder;
  const Table table = from_table(
      folder.write("a.csv",
                   "price,share,town,y\n\"1,250\",45%,Bonn,yes\n$980,7%,?,no\n$5,,Kiel,yes\n"),
      std::string("y"));
  CHECK(table.rows() == 3);
  CHECK(table.classes() == std::vector<std::string>{"no", "yes"});
  CHECK(table.columns()[2].kind == ColumnKind::category);
  CHECK(table.columns()[2].gaps == 1);
  const DataLoader loader = table.loader();
  const Batch batch = whole(loader);
  CHECK(batch.target.data() == std::vector<float>{1, 0, 1});
  check_close(column(batch.input, 0), scaled({1250, 980, 5}));
  // The gap is filled with the median of .45 and .07, whose own mean and deviation scale it.
  check_close(column(batch.input, 1), {1, -1, 0});
  CHECK(loader.encoding()->names() == std::vector<std::string>{"price", "share", "share is a gap",
                                                               "town=Bonn", "town=Kiel",
                                                               "town is a gap"});
  CHECK(column(batch.input, 5) == std::vector<double>{0, 1, 0});
}

TEST_CASE("an encoding is fitted on the training part alone") {
  std::vector<std::string> x, y;
  for (int i = 0; i < 200; ++i) {
    x.push_back(std::to_string(i * i));
    y.push_back(i % 4 == 0 ? "rare" : "often");
  }
  ColumnBatch rows;
  rows.add("x", x).add("y", y);
  const Table table = from_table(rows, std::string("y"));
  const auto [train, check] = table.holdout(0.2, 3);
  CHECK(train.num_samples() == 160);
  CHECK(check.num_samples() == 40);
  const std::vector<double> first = column(whole(train).input, 0);
  CHECK(std::abs(std::accumulate(first.begin(), first.end(), 0.0)) < 1e-3);
  const auto held = whole(check).target.data();
  CHECK(std::accumulate(held.begin(), held.end(), 0.0F) == 10);  // the shares of the classes
  // The same rows as a loader of the table holds out.
  const auto [other, others] = table.loader().holdout(0.2, 3);
  CHECK(whole(others).target.data() == held);

  const std::vector<std::int64_t> chosen{5, 1, 9};
  const auto [three, rest] = table.parts(chosen);
  check_close(column(whole(three).input, 0), scaled({25, 1, 81}));
  CHECK(rest.num_samples() == 197);
  check_error(Errc::out_of_range, [&] { (void)table.parts(std::vector<std::int64_t>{200}); });
  check_error(Errc::empty_input, [&] { (void)table.parts({}); });
  check_error(Errc::invalid_value, [&] { (void)table.holdout(1.0); });
}

TEST_CASE("rows without a target are left out, weights go along") {
  ColumnBatch rows;
  rows.add("x", Tensor(4, 1, {1, 2, 3, NAN}))
      .add("w", Tensor(4, 1, {1, 0.5, 2, 1}))
      .add("y", std::vector<std::string>{"a", "", "b", "a"});
  const Table table = from_table(rows, std::string("y"), {.weight = "w"});
  CHECK(table.rows() == 3);
  CHECK(table.left_out() == 1);
  const Batch batch = whole(table.loader());
  REQUIRE(batch.weight);
  CHECK(batch.weight->data() == std::vector<float>{1, 2, 1});
  CHECK(batch.input.cols() == 2);
  check_error(Errc::invalid_value,
              [&] { (void)from_table(rows, std::string("y"), {.weight = "x"}); });
}

TEST_CASE("a table with two equally good readings is refused") {
  const TemporaryFolder folder;
  const auto read = [&](const std::string& text, const dataset::TableChoices& choices = {}) {
    return whole(from_table(folder.write("a.csv", text), std::string("y"), choices).loader());
  };
  const std::string dates = "day,y\n03/04/2021,0\n05/06/2021,1\n";
  check_error(Errc::io, [&] { (void)read(dates); });
  CHECK(read(dates, {.dates = "dmy"}).input.rows() == 2);
  const std::string numbers = "x;y\n1,234;0\n5,678;1\n9,999;1\n";
  check_error(Errc::io, [&] { (void)read(numbers); });
  check_close(column(read(numbers, {.decimal = ','}).input, 0), scaled({1.234, 5.678, 9.999}));
  check_error(Errc::io, [&] { (void)read("x,x,y\n1,2,0\n3,4,1\n"); });
  check_error(Errc::invalid_value, [&] { (void)read("x,y\n1,0\n2,0\n"); });
  check_error(Errc::empty_input, [&] { (void)read("x,y\n1,\n2,\n"); });
  check_error(Errc::empty_input, [&] { (void)read("x,y\n1,0\n1,1\n"); });
  check_error(Errc::out_of_range, [&] { (void)read("x,z\n1,0\n2,1\n"); });
}

TEST_CASE("records in a file are those in memory") {
  ColumnBatch rows;
  std::vector<std::int64_t> x(5000);
  std::iota(x.begin(), x.end(), 0);
  std::vector<std::string> names;
  for (const std::int64_t i : x) names.push_back(std::to_string(i % 7));
  rows.add("x", IndexTensor::from_values(std::ssize(x), 1, x)).add("name", names);
  const TemporaryFolder folder;
  std::string text = "x,name\n";
  for (const std::int64_t i : x) text += std::to_string(i) + ",n" + names[i % 7] + "\n";
  const std::string path = folder.write("a.csv", text);
  const auto store = [&](std::size_t in_memory) {
    table::NamedRows named("test", path, io::open_table("test", path), 10);
    named.take_names(0);
    std::vector<table::Field> fields{{.name = "x", .place = 0}, {.name = "name", .place = 1}};
    fields[0].format.kind = ColumnKind::number;
    fields[1].format.kind = ColumnKind::category;
    table::Packer packer(named, fields, -1);
    return std::make_unique<table::RecordStore>("test", packer, in_memory);
  };
  const auto held = store(std::size_t{1} << 20);
  const auto filed = store(1000);
  REQUIRE(held->rows() == 5000);
  REQUIRE(filed->rows() == 5000);
  const std::size_t bytes = held->record() * 5000;
  CHECK(std::string_view(held->row(0), bytes) == std::string_view(filed->row(0), bytes));
}
