#include "spiraltorch/data/table_encoding.hpp"

#include <doctest/doctest.h>

#include <cmath>
#include <string>
#include <vector>

#include "check_error.hpp"
#include "spiraltorch/data/table.hpp"
#include "temporary.hpp"

using namespace spiraltorch;
using dataset::ColumnBatch;
using dataset::from_table;
using dataset::TableEncoding;
using Texts = std::vector<std::string>;

namespace {

ColumnBatch animals() {
  ColumnBatch out;
  out.add("weight", Tensor(6, 1, {8, 30, 4, NAN, 25, 5}))
      .add("born", Texts{"2020-01-01", "2020-05-01", "2020-07-01", "2021-01-01", "", "2021-05-01"})
      .add("breed", Texts{"pug", "boxer", "siamese", "pug", "boxer", "siamese"})
      .add("kind", Texts{"dog", "dog", "cat", "dog", "dog", "cat"});
  return out;
}

}  // namespace

TEST_CASE("an encoding reads back from JSON, and encodes new rows without the target") {
  const DataLoader loader = from_table(animals(), std::string("kind")).loader();
  const Tensor input = loader.batched(6).iter().next()->input;
  const TableEncoding again = TableEncoding::from_json(loader.encoding()->to_json());
  CHECK(again.encode(animals()).data() == input.data());
  CHECK(again.classes() == Texts{"cat", "dog"});
  CHECK(again.names() == loader.encoding()->names());

  ColumnBatch fresh;  // another order, a breed that was never seen
  fresh.add("breed", Texts{"pug", "tabby"})
      .add("born", Texts{"2020-01-01", "2020-01-01"})
      .add("weight", Tensor(2, 1, {8, 8}));
  const auto rows = again.encode(fresh).tolist();
  CHECK(rows[0] == input.tolist()[0]);
  const auto& breed = again.columns().back();
  CHECK(breed.name == "breed");
  for (std::int64_t i = 0; i < breed.width; ++i) {
    CHECK(rows[1][static_cast<std::size_t>(breed.first + i)] == 0.0);
  }
  ColumnBatch lacking;
  lacking.add("breed", Texts{"pug"});
  check_error(Errc::out_of_range, [&] { (void)again.encode(lacking); });
  check_error(Errc::empty_input, [&] { (void)again.encode(ColumnBatch()); });
  for (const std::string text :
       {"", "{}", "[1]", R"({"version":1,"columns":[]})", R"({"version":9})"}) {
    CAPTURE(text);
    check_error(Errc::io, [&] { (void)TableEncoding::from_json(text); });
  }
}

TEST_CASE("one row is written as names and values") {
  const DataLoader loader = from_table(animals(), std::string("kind")).loader();
  const auto& encoding = *loader.encoding();
  const Tensor row =
      encoding.encode({{"weight", 30}, {"born", "2020-05-01"}, {"breed", std::string("boxer")}});
  CHECK(row.data() == encoding.encode(animals())[1].data());
  check_error(Errc::invalid_value, [] { (void)ColumnBatch{{"weight", 30}, {"weight", 30}}; });
}

TEST_CASE("numbers among texts have a point, and new rows can be given a decimal mark") {
  ColumnBatch rows;
  rows.add("x", Texts{"1.200", "85,5", "1.200"}, {false, false, true})
      .add("y", Texts{"NA", "EU", "NA"});
  const auto table = from_table(rows, std::string("y"), {.default_gaps = false});
  CHECK(table.classes() == Texts{"EU", "NA"});
  const TableEncoding encoding = *table.loader().encoding();
  const Tensor input = encoding.encode(rows);
  CHECK(input.at(0, 0) == encoding.encode({{"x", 1200}}).item());
  CHECK(input.at(2, 0) == encoding.encode({{"x", 1.2}}).item());
  CHECK(input.at(2, 0) == encoding.with_decimal('.').encode({{"x", "1.200"}}).item());
  CHECK(encoding.agrees_with(encoding.with_decimal('.')));
  CHECK_FALSE(encoding.agrees_with(*table.parts({0, 1}).first.encoding()));
  check_error(Errc::invalid_value, [&] { (void)encoding.with_decimal(';'); });
  check_error(Errc::shape_mismatch, [&] { rows.add("z", Texts{"1", "2", "3"}, {true}); });
}

TEST_CASE("a long id in one row keeps its digits") {
  ColumnBatch rows;
  rows.add("shop_id", Texts{"1234567890123456701", "1234567890123456702"})
      .add("y", Texts{"a", "b"});
  const TableEncoding encoding = *from_table(rows, std::string("y")).loader().encoding();
  CHECK(encoding.encode({{"shop_id", 1234567890123456702}}).data() == std::vector<float>{0, 1});
}

TEST_CASE("names become the points of a hierarchy") {
  const dataset::NamedPoints points{{"dog", "pug", "boxer", "siamese"},
                                    Tensor(4, 2, {0, 0.125, 0.3, 0.1, 0.25, -0.5, -0.7, 0})};
  const DataLoader loader = from_table(animals(), std::string("kind"),
                                       {.skip = {"weight", "born"}, .points = {{"breed", points}}})
                                .loader();
  CHECK(loader.encoding()->width() == 2);
  const TableEncoding again = TableEncoding::from_json(loader.encoding()->to_json());
  ColumnBatch fresh;
  fresh.add("breed", Texts{"dog", "boxer", "tabby"});  // a name that no row had, and an unknown one
  CHECK(again.encode(fresh).data() == std::vector<float>{0, 0.125, 0.25, -0.5, 0, 0});
  const dataset::NamedPoints others{{"oak"}, Tensor(1, 2, {0.1F, 0.2F})};
  check_error(Errc::invalid_value, [&] {
    (void)from_table(animals(), std::string("kind"), {.points = {{"breed", others}}});
  });
}

TEST_CASE("categories as numbers for an embedding") {
  const DataLoader loader = from_table(animals(), std::string("kind"),
                                       {.skip = {"weight", "born"}, .categories = "indices"})
                                .loader();
  const auto& column = loader.encoding()->columns().at(0);
  CHECK(column.indices);
  CHECK(column.categories == Texts{"boxer", "pug", "siamese"});  // equally frequent: by name
  CHECK(loader.batched(6).iter().next()->input.data() == std::vector<float>{2, 1, 3, 2, 1, 3});
}

TEST_CASE("columns without names are found by their place, the target there or not") {
  const TemporaryFolder folder;
  const auto path = folder.write("a.csv", "5.0,blue,1.4\n6.1,red,4.5\n5.9,red,4.2\n");
  const DataLoader loader = from_table(path, std::int64_t{1}).loader();
  const Tensor input = loader.batched(3).iter().next()->input;
  const TableEncoding& encoding = *loader.encoding();
  CHECK(encoding.encode(path).data() == input.data());
  CHECK(encoding.encode(folder.write("b.csv", "5.0,1.4\n6.1,4.5\n5.9,4.2\n")).data() ==
        input.data());
  check_error(Errc::shape_mismatch,
              [&] { (void)encoding.encode(folder.write("c.csv", "1\n2\n")); });
}

TEST_CASE("a column that is there twice, or of another length, is refused") {
  ColumnBatch rows;
  rows.add("a", Texts{"1", "2"});
  check_error(Errc::invalid_value, [&] { rows.add("a", Texts{"1", "2"}); });
  check_error(Errc::shape_mismatch, [&] { rows.add("b", Texts{"1"}); });
  check_error(Errc::shape_mismatch, [&] { rows.add("b", Tensor(2, 2)); });
  check_error(Errc::out_of_range, [&] { (void)rows["b"]; });
  CHECK(rows.names() == Texts{"a"});
}

TEST_CASE("a scaled text has half the number of classes as its norm") {
  ColumnBatch rows;
  rows.add("note", Texts{"late", "lost", "torn", "fine"}).add("kind", Texts{"a", "b", "c", "d"});
  dataset::TableChoices choices{.kinds = {{"note", dataset::ColumnKind::text}}};
  const Tensor input = from_table(rows, "kind", choices).loader().batched(1).iter().next()->input;
  CHECK(input.squared_l2_norm() == doctest::Approx(2 * 2));
}
