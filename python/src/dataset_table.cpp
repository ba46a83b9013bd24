#include <nanobind/stl/map.h>

#include <algorithm>
#include <map>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/data/table.hpp>
#include <spiraltorch/embed/points.hpp>
#include <string>
#include <utility>
#include <vector>

#include "dataset.hpp"
#include "frames.hpp"
#include "rank.hpp"
#include "sequences.hpp"
#include "table_rows.hpp"

using st::dataset::ColumnKind;
using st::dataset::EncodedColumn;
using st::dataset::EncodedTarget;
using st::dataset::NamedPoints;
using st::dataset::Table;
using st::dataset::TableChoices;
using st::dataset::TableColumn;
using st::dataset::TableEncoding;

namespace {

constexpr const char* kName = "from_table";
constexpr const char* kFromTableDoc =
    "Reads a table, and detects the type of each column from the first 65,536 rows.\n\n"
    "The header is the first row that has the target and all named columns; up to 50\n"
    "title rows may precede it. Below it, a line that starts with # is data only if it\n"
    "has as many cells as the other rows. Comments, ruler lines, repeated headers,\n"
    "further sheets and rows without a target are skipped with a warning. In a target with\n"
    "more than 20 distinct numbers, a word such as 'unknown' counts as missing.\n\n"
    "Classes, categories and names are compared as text: 007 is not 7, and long ids\n"
    "keep every digit. Only in a column of plain integers do 7.0 and 7e0 equal 7.\n\n"
    "Parameters\n----------\n"
    "rows : path, data frame, dict of columns or list of dicts\n"
    "    The unnamed index of a frame is not a feature. A dict of Series or of dicts is\n"
    "    joined by row label.\n"
    "target : str or int\n"
    "    The column to predict, by name or position. An integer is always a position.\n"
    "kinds : dict, optional\n"
    "    The type of a column by its name: 'number', 'category', 'date', 'text' or\n"
    "    'skip'. By default a categorical column is a category. So are integers in an id\n"
    "    column such as parent_id, and in a column with three to six distinct values.\n"
    "skip : list of str, optional\n"
    "    Columns to exclude from the inputs.\n"
    "weight : str, optional\n"
    "    The column of sample weights. `fit_table` divides them by their training mean.\n"
    "task : {'classes', 'number'}, optional\n"
    "    How an integer target is read. A categorical target has classes by default.\n"
    "categories : {'indicators', 'indices'}, default 'indicators'\n"
    "    One-hot columns, or one column of indices for an `Embedding`.\n"
    "points : dict, optional\n"
    "    The embedding of a column whose values are nodes of a hierarchy, by its name.\n"
    "gaps : list of str, optional\n"
    "    Further texts that mean a missing value.\n"
    "dates : {'dmy', 'mdy', 'ymd'}, optional\n"
    "    How 03/04/21 is read. A column that contains 25.12.2021 is day-first in\n"
    "    either of the first two cases.\n"
    "most_columns : int, default 4096\n"
    "    The maximum number of columns of sparse rows.\n"
    "delimiter, header, encoding : optional\n"
    "    How a file is read; detected by default.\n"
    "decimal : {',', '.'}, optional\n"
    "    The decimal mark. By default the column decides, and then the other columns:\n"
    "    next to 85,5 the cell 1.200 is 1200.\n"
    "default_gaps : bool, optional\n"
    "    Whether 'NA', 'null', '?' and the like are missing among classes, categories\n"
    "    and texts too. By default they are, unless `gaps` is an empty list.\n\n"
    "Returns\n-------\n"
    "Table\n"
    "    Print it to see each column's type and the reason. If two readings are equally\n"
    "    plausible, an error shows both.";

std::map<std::string, ColumnKind> kinds_of(const std::map<std::string, std::string>& given) {
  std::map<std::string, ColumnKind> out;
  for (const auto& [name, kind] : given) {
    const auto* known = st::dataset::find_kind(kind);
    if (known == nullptr) {
      st::fail(st::Errc::invalid_value, kName,
               st::text("kinds: got '", kind, "' for '", name,
                        "', expected 'number', 'category', 'date', 'text' or 'skip'"));
    }
    out.emplace(name, *known);
  }
  return out;
}

[[noreturn]] void refuse_points(nb::handle given, const char* expected) {
  raise_type_error("[from_table] points: got a ", nb::type_name(given.type()).c_str(),
                   ", expected ", expected);
}

// Reads an embedding, or a pair of names and a tensor.
NamedPoints points_of(nb::handle given) {
  if (nb::isinstance<st::HierarchyEmbedding>(given)) {
    return st::named_points(nb::cast<const st::HierarchyEmbedding&>(given));
  }
  if (PyTuple_Check(given.ptr()) && nb::len(given) == 2 && nb::isinstance<st::Tensor>(given[1])) {
    return {nb::cast<std::vector<std::string>>(nb::object(given[0])),
            nb::cast<st::Tensor>(nb::object(given[1]))};
  }
  refuse_points(given, "an embedding or a pair (names, tensor) for each column");
}

using GivenPoints = Given<
    "collections.abc.Mapping[str, HierarchyEmbedding | "
    "tuple[collections.abc.Sequence[str], Tensor]]">;

std::map<std::string, NamedPoints> all_points_of(GivenPoints given) {
  std::map<std::string, NamedPoints> out;
  if (given.is_none()) return out;
  if (!nb::hasattr(given, "items")) {
    refuse_points(given, "a dict of columns, such as points={\"breed\": embedding}");
  }
  for (const nb::handle item : given.attr("items")()) {
    out.emplace(nb::cast<std::string>(nb::object(item[0])), points_of(nb::object(item[1])));
  }
  return out;
}

std::vector<std::string> texts_of(const char* what, nb::handle given) {
  if (given.is_none()) return {};
  if (PyUnicode_Check(given.ptr())) return {nb::cast<std::string>(given)};
  std::vector<std::string> out;
  for (nb::handle one : column_items(kName, what, given)) {
    if (!PyUnicode_Check(one.ptr())) {
      raise_type_error("[from_table] ", what, ": expected strings");
    }
    out.push_back(nb::cast<std::string>(one));
  }
  return out;
}

st::dataset::Column target_of(nb::handle rows, nb::handle given) {
  const auto columns = columns_of(kName, "target", given);
  if (columns.size() != 1) throw nb::type_error("[from_table] target: expected one column");
  const auto* position = std::get_if<std::int64_t>(&columns.front());
  if (position == nullptr) return columns.front();
  warn_of_integer_names(kName, "target", rows, columns);
  return nb::cast<std::int64_t>(frames_function("position_from_start")(rows, *position));
}

// Declares a frame's categorical columns in `choices`, because a `ColumnBatch` has no such type.
// Columns that `choices` already covers are left alone.
void declare_categories(nb::handle rows, const std::vector<std::string>& names,
                        const st::dataset::Column& target, TableChoices& choices) {
  const auto is_target = [&](const std::string& name) {
    const auto position = std::ranges::find(names, name) - names.begin();
    using Column = st::dataset::Column;
    return target == Column(name) || target == Column(position) ||
           target == Column(position - std::ssize(names));
  };
  const nb::object found = frames_function("categorical_columns")(rows);
  for (const std::string& name : nb::cast<std::vector<std::string>>(found)) {
    const bool is_decided = std::ranges::count(choices.skip, name) > 0 ||
                            choices.points.contains(name) || name == choices.weight ||
                            (choices.task && is_target(name));
    if (!is_decided) choices.kinds.try_emplace(name, ColumnKind::category);
  }
}

using GivenNames = Given<"str | collections.abc.Iterable[str]">;

// Python's keywords, one each. NOLINTNEXTLINE(readability-function-size)
Table from_table(GivenTable rows, GivenColumn target,
                 const std::optional<std::map<std::string, std::string>>& kinds, GivenNames skip,
                 const std::optional<std::string>& weight, const std::optional<std::string>& task,
                 const std::string& categories, GivenPoints points, GivenNames gaps,
                 const std::optional<std::string>& dates, GivenInteger most_columns,
                 const std::optional<std::string>& delimiter, std::optional<bool> header,
                 const std::optional<std::string>& decimal,
                 const std::optional<std::string>& encoding, std::optional<bool> default_gaps) {
  const nb::object skipped = is_frame(skip) ? nb::object(skip.attr("columns")) : nb::borrow(skip);
  TableChoices choices{.kinds = kinds ? kinds_of(*kinds) : std::map<std::string, ColumnKind>(),
                       .skip = texts_of("skip", skipped),
                       .weight = weight,
                       .task = task,
                       .categories = categories,
                       .points = all_points_of(points),
                       .gaps = texts_of("gaps", gaps),
                       .dates = dates,
                       .most_columns = integer(kName, "most_columns", most_columns),
                       .delimiter = character(kName, "delimiter", delimiter),
                       .header = header,
                       .decimal = character(kName, "decimal", decimal),
                       .encoding = encoding};
  choices.default_gaps = default_gaps.value_or(gaps.is_none() || !choices.gaps.empty());
  const st::dataset::Column column = target_of(rows, target);
  PyRows source = rows_of(kName, rows);
  if (const auto* batch = std::get_if<st::dataset::ColumnBatch>(&source)) {
    declare_categories(rows, batch->names(), column, choices);
  }
  return with_rows(std::move(source), [&](const auto& from) {
    return st::dataset::from_table(from, column, choices);
  });
}

std::pair<PyDataLoader, PyDataLoader> loaders(std::pair<st::DataLoader, st::DataLoader> parts) {
  return {PyDataLoader{std::move(parts.first)}, PyDataLoader{std::move(parts.second)}};
}

void bind_encoding(nb::module_& m) {
  nb::class_<EncodedColumn>(m, "EncodedColumn",
                            "The input columns that one column of a table becomes.")
      .def_ro("name", &EncodedColumn::name)
      .def_prop_ro(
          "kind",
          [](const EncodedColumn& c) { return std::string(st::dataset::kind_name(c.kind)); })
      .def_ro("first", &EncodedColumn::first, "The index of its first input column.")
      .def_ro("width", &EncodedColumn::width)
      .def_ro("categories", &EncodedColumn::categories,
              "The categories of a categorical column, most frequent first.")
      .def_ro("indices", &EncodedColumn::indices,
              "Whether the category is encoded as one column of indices, from 1. Any other value "
              "gets 0.")
      .def("__repr__", [](const EncodedColumn& c) { return to_text(c); });
  nb::class_<EncodedTarget>(m, "EncodedTarget", "The target of a table: what is to be predicted.")
      .def_ro("name", &EncodedTarget::name)
      .def_ro("classes", &EncodedTarget::classes,
              "The names of the classes; empty if the target is a number.")
      .def_ro("mean", &EncodedTarget::mean,
              "The mean of a numeric target in the training rows, weighted if they have weights.")
      .def_ro("deviation", &EncodedTarget::deviation,
              "The standard deviation of a numeric target; 1 if all values are equal.");
  nb::class_<TableEncoding>(m, "TableEncoding",
                            "How the rows of a table become inputs and targets, with all that was "
                            "fitted to its values: scales, categories, classes, points.")
      .def_prop_ro("width", &TableEncoding::width, "The number of input columns.")
      .def_prop_ro("columns", &TableEncoding::columns)
      .def("names", &TableEncoding::names, "A name for each column of the input.")
      .def_prop_ro("target", &TableEncoding::target)
      .def_prop_ro("classes", &TableEncoding::classes, "Names of the classes.")
      .def(
          "encode",
          [](const TableEncoding& e, GivenTable rows, const std::optional<std::string>& encoding,
             const std::optional<std::string>& decimal) {
            return encode_table_rows("encode", e, rows, encoding, decimal);
          },
          "rows"_a, nb::kw_only(), "encoding"_a = nb::none(), "decimal"_a = nb::none(),
          "Encodes new rows as a model's input. `rows` is a path, a data frame, a dict of columns "
          "or a list of dicts, with the columns in any order, and with or without the target. "
          "`encoding` and `decimal` describe the rows if they differ from the training data.")
      .def(
          "with_decimal",
          [](const TableEncoding& e, const std::string& mark) {
            return e.with_decimal(mark.size() == 1 ? mark[0] : '\0');
          },
          "mark"_a, "A copy that reads all numbers of new rows with this decimal mark, '.' or ','.")
      .def("agrees_with", &TableEncoding::agrees_with, "other"_a,
           "Whether `other` has the same input columns, scales, categories and classes.")
      .def("to_json", &TableEncoding::to_json, Unlocked(), "The encoding as JSON.")
      .def_static(
          "from_json", [](const std::string& json) { return TableEncoding::from_json(json); },
          Unlocked(), "json"_a, "Reads the text `json` that `to_json` wrote.")
      .def("__getstate__", &TableEncoding::to_json)
      .def("__setstate__",
           [](TableEncoding& e, const std::string& json) {
             new (&e) TableEncoding(TableEncoding::from_json(json));
           })
      .def("__repr__", &TableEncoding::repr);
}

void bind_table_class(nb::module_& m) {
  nb::class_<TableColumn>(m, "TableColumn", "The detected type and statistics of a column.")
      .def_ro("name", &TableColumn::name)
      .def_prop_ro("kind",
                   [](const TableColumn& c) { return std::string(st::dataset::kind_name(c.kind)); })
      .def_ro("gaps", &TableColumn::gaps, "The number of rows with a missing value.")
      .def_ro("examples", &TableColumn::examples, "The column's first distinct values.")
      .def_ro("why", &TableColumn::why)
      .def("__repr__", [](const TableColumn& c) { return to_text(c); });
  nb::class_<Table>(m, "Table",
                    "A table that was read once. print() shows the detected types of its columns.")
      .def("__len__", &Table::rows, "The number of rows that have a target.")
      .def_prop_ro("left_out", &Table::left_out,
                   "Rows that were left out, with a warning, because their target is missing.")
      .def_prop_ro("columns", by_ref(&Table::columns), "All columns but the target.")
      .def_prop_ro("target", &Table::target)
      .def_prop_ro("weight", &Table::weight,
                   "The name of the column with the rows' weights, or None.")
      .def_prop_ro("classes", by_ref(&Table::classes),
                   "The names of the classes; empty if the target is a number.")
      .def(
          "loader", [](const Table& t) { return PyDataLoader{t.loader()}; }, Unlocked(),
          "Returns a loader of all rows, with an encoding fitted to all of them.")
      .def(
          "holdout",
          [](const Table& t, GivenNumber share, GivenInteger seed, std::optional<bool> stratify) {
            const double part = number("holdout", share);
            const std::uint64_t value = word("holdout", "seed", seed);
            const Unlock unlock;
            return loaders(t.holdout(part, value, stratify));
          },
          "share"_a, "seed"_a = 0, "stratify"_a = nb::none(),
          "Splits the rows at random, with an encoding that is fitted to the training rows\n"
          "alone.\n\n"
          "Parameters\n----------\n"
          "share : float\n"
          "    The fraction of the rows that is held out.\n"
          "seed : int, default 0\n"
          "    The seed of the split.\n"
          "stratify : bool, optional\n"
          "    Whether to hold out the same fraction of each class. This is the default if\n"
          "    the target has classes.\n\n"
          "Returns\n-------\n"
          "(DataLoader, DataLoader)\n"
          "    The training rows and the held-out rows.")
      .def(
          "parts",
          [](const Table& t, const std::vector<std::int64_t>& train) {
            return loaders(t.parts(train));
          },
          Unlocked(), "train"_a,
          "Returns two loaders: the rows whose indices are in `train`, and all other rows.\n"
          "The encoding is fitted to the first loader's rows.")
      .def("__repr__", &Table::repr);
}

}  // namespace

void bind_dataset_table(nb::module_& m) {
  nb::borrow<nb::class_<PyDataLoader>>(m.attr("DataLoader"))
      .def_prop_ro(
          "encoding",
          [](const PyDataLoader& d) -> std::optional<TableEncoding> {
            const auto& encoding = d.loader.encoding();
            return encoding ? std::optional(*encoding) : std::nullopt;
          },
          "The encoding that turned a table's rows into these samples; None for other sources.")
      .def(
          "encoded_as",
          [](const PyDataLoader& d, const TableEncoding& encoding) {
            return PyDataLoader{unlocked([&] { return d.loader.encoded_as(encoding); }),
                                d.functions};
          },
          "encoding"_a,
          "Returns a loader of this table's rows in another encoding, such as a trained "
          "model's.\n\n"
          "Trainers do this themselves, so it is for custom training loops. It raises "
          "InvalidArgument\n"
          "for a missing column or an unknown class.");
  bind_encoding(m);
  bind_table_class(m);
  m.def("from_table", from_table, "rows"_a, "target"_a, nb::kw_only(), "kinds"_a = nb::none(),
        "skip"_a = nb::none(), "weight"_a = nb::none(), "task"_a = nb::none(),
        "categories"_a = "indicators", "points"_a = nb::none(), "gaps"_a = nb::none(),
        "dates"_a = nb::none(), "most_columns"_a = 4096, "delimiter"_a = nb::none(),
        "header"_a = nb::none(), "decimal"_a = nb::none(), "encoding"_a = nb::none(),
        "default_gaps"_a = nb::none(), kFromTableDoc);
}
