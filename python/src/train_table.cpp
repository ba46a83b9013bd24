#include <optional>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/base/warning.hpp>
#include <spiraltorch/nn/detail.hpp>
#include <spiraltorch/train/fit_table.hpp>
#include <string>
#include <vector>

#include "aliases.hpp"
#include "arrays.hpp"
#include "dimensions.hpp"
#include "metrics.hpp"
#include "nn.hpp"
#include "rank.hpp"
#include "stored.hpp"
#include "table_rows.hpp"
#include "train.hpp"
#include "train_rows.hpp"

using st::FitTableOptions;
using st::Prediction;
using st::TableFit;
using st::TableModel;
using st::TableReport;
using st::dataset::Table;
using st::dataset::TableEncoding;

namespace {

constexpr const char* kFitTableDoc =
    "Trains a model on a table, and evaluates it on held-out rows.\n\n"
    "An option that has no effect gives a warning.\n\n"
    "Parameters\n----------\n"
    "rows : Table, or what `dataset.from_table` takes\n"
    "    The data.\n"
    "target : str or int\n"
    "    The column to predict, by name or number.\n"
    "holdout : float, default 0.2\n"
    "    The fraction of the rows in the stratified test set; 0 trains on all rows.\n"
    "    Preprocessing is fitted on the training rows only.\n"
    "test_rows : list of int, optional\n"
    "    The test rows instead, numbered from 0 among the rows with a target. An empty\n"
    "    list holds out no rows.\n"
    "hidden : int or list of int or None, default (64,)\n"
    "    The sizes of the layers beside the linear part. None gives logistic or ridge\n"
    "    regression.\n"
    "dropout : float, default 0.5\n"
    "    The dropout probability of the hidden layers.\n"
    "epochs : int, optional\n"
    "    By default as many as make 2,000 steps, from 10 to 200.\n"
    "batch_size : int, optional\n"
    "    By default it grows with the table, from 16 to 256 rows.\n"
    "lr : float, default 0.01\n"
    "    The initial learning rate, which decays to 0.\n"
    "penalty : float, default 1.0\n"
    "    The L2 penalty λ of the linear part: scikit-learn's 1/C for classes, and\n"
    "    Ridge's alpha for numbers. Hidden layers add 5λ/2·Σw² to the summed loss.\n"
    "balanced : bool, default False\n"
    "    Whether every class gets the same total weight.\n"
    "seed, random_state : int, default 0\n"
    "    The random seed, under either name. Results do not depend on the number of\n"
    "    threads.\n"
    "progress : bool or callable, default False\n"
    "    As in `ModuleTrainer.fit`.\n"
    "**columns\n"
    "    The options of `dataset.from_table`, such as `kinds` and `skip`.\n\n"
    "Returns\n-------\n"
    "TableFit\n"
    "    With `model` and `report`.";

// Reads the hidden sizes. A single integer is one layer, and None or 0 means no layers.
std::vector<std::int64_t> sizes_of(const char* op, nb::handle given) {
  if (given.is_none()) return {};
  if (PySequence_Check(given.ptr()) == 0) {
    const std::int64_t size = integer(op, "hidden", given);
    return size == 0 ? std::vector<std::int64_t>() : std::vector<std::int64_t>{size};
  }
  std::vector<std::int64_t> out;
  for (const nb::handle one : given) out.push_back(integer(op, "hidden", one));
  return out;
}

using GivenSizes = Given<"int | spiraltorch.typing.ListLike[int]">;

// Whether a list begins with a number, or with a row that is neither a record nor a batch.
bool is_list_of_numbers(nb::handle list) {
  if (nb::len(list) == 0) return false;
  const nb::object first = list[0];
  if (PyList_Check(first.ptr()) != 0 || PyTuple_Check(first.ptr()) != 0) {
    return nb::len(first) == 0 || tensor_in(nb::object(first[0])) == nullptr;
  }
  return tensor_in(first) == nullptr && is_array(first);
}

// An array could hold the table's raw numbers or encoded rows, and its values cannot tell which.
void refuse_bare_array(nb::handle object) {
  if (tensor_in(object) != nullptr) return;
  const bool is_list = PyList_Check(object.ptr()) != 0 || PyTuple_Check(object.ptr()) != 0;
  const bool has_names =
      nb::hasattr(object, "columns") || nb::hasattr(object, "__arrow_c_stream__");
  if (is_list ? !is_list_of_numbers(object) : has_names || !is_array(object)) return;
  raise_type_error(
      "[predict] rows: got an array without the names of its columns, which may hold raw or "
      "encoded numbers. Pass raw rows as a data frame, a dict of columns or a path, and encoded "
      "rows as a Tensor");
}

Prediction predict(const TableModel& model, Given<"Tensor | spiraltorch.typing.TableRows"> rows,
                   const std::optional<std::string>& encoding,
                   const std::optional<std::string>& decimal) {
  refuse_bare_array(rows);
  if (const st::Tensor* encoded = tensor_in(rows)) {
    if (encoding || decimal) {
      st::warn_usage(st::text("[predict] ", encoding ? "encoding" : "decimal",
                              " has no effect: the rows are encoded already"));
    }
    const Unlock unlock;
    return model.predict(as_rows(*encoded));
  }

  // The rows are encoded for the same weights that predict. A load may need the interpreter.
  using st::detail::ModelLock;
  std::optional<ModelLock> lock;
  unlocked([&] { lock.emplace(model, ModelLock::Purpose::read); });
  const st::Tensor encoded =
      encode_table_rows("predict", model.encoding(), rows, encoding, decimal);
  const Unlock unlock;
  return model.predict(encoded);
}

void bind_model(nb::module_& m) {
  nb::class_<TableModel, st::nn::Module>(
      m, "TableModel", nb::is_final(),
      "A model for the rows of a table: a linear part and hidden layers whose outputs are\n"
      "summed. Its file holds all that a prediction needs.\n\n"
      "Parameters\n----------\n"
      "encoding : TableEncoding\n"
      "    How rows become inputs, as in `dataset.from_table(...).loader().encoding`.\n"
      "hidden : int or list of int or None, default (64,)\n"
      "    The sizes of the hidden layers. None gives a linear model.\n"
      "dropout : float, default 0.5\n"
      "    The dropout probability of the hidden layers.")
      .def(
          "__init__",
          [](TableModel* self, const TableEncoding& encoding, GivenSizes hidden, double dropout) {
            construct_layer(self, encoding,
                            st::TableModelOptions{sizes_of("TableModel", hidden), dropout});
          },
          "encoding"_a, nb::kw_only(), "hidden"_a.none().sig("(64,)") = nb::make_tuple(64),
          "dropout"_a = 0.5)
      .def_static("open", on_file(&TableModel::open), "path"_a,
                  "Reads the model that `save` wrote to `path`.")
      .def("predict", predict, "rows"_a, nb::kw_only(), "encoding"_a = nb::none(),
           "decimal"_a = nb::none(),
           "Predicts each row, in order and independently of the others.\n\n"
           "Rows with only missing values get a prediction, as do empty lines of a one-column\n"
           "file; trailing empty rows are ignored. Types may differ from the training's: True\n"
           "is 1, and the number 7 matches the category 007 if that is unambiguous.\n\n"
           "Parameters\n----------\n"
           "rows : path, data frame, dict of columns, list of dicts, or an encoded Tensor\n"
           "    Columns are matched by name, in any order. The header determines a file's\n"
           "    delimiter. An empty table is an error, so skip empty partitions.\n"
           "encoding : str, optional\n"
           "    By default that of the training, or UTF-8.\n"
           "decimal : {',', '.'}, optional\n"
           "    By default the training's mark, or the other if only that can parse a cell. An\n"
           "    ambiguous cell such as 1,143 gets the other only if the delimiter has changed\n"
           "    to one that goes with it, and the stored mark would give a value more than 30\n"
           "    times outside the training range. Doubtful cells give a warning.\n\n"
           "Returns\n-------\n"
           "Prediction\n"
           "    Labels and probabilities, or values.")
      .def_prop_ro("encoding", &TableModel::encoding, "How rows become inputs.")
      .def_prop_ro("classes", &TableModel::classes,
                   "The names of the classes; empty if the target is a number.");
}

void bind_report(nb::module_& m) {
  nb::class_<TableReport>(m, "TableReport",
                          "How a table's model was trained, and its scores on held-out rows.")
      .def_ro("table", &TableReport::table, "The table, with the detected types of its columns.")
      .def_ro("trained", &TableReport::trained, "The number of training rows.")
      .def_ro("tested", &TableReport::tested, "The number of held-out rows.")
      .def_prop_ro(
          "metrics", [](const TableReport& r) { return dict_of(r.metrics); },
          "The metrics of the held-out rows, by name.")
      .def_ro("baseline", &TableReport::baseline,
              "The accuracy of always predicting the held-out rows' most frequent class, weighted "
              "if the rows have weights.")
      .def_ro("weight", &TableReport::weight,
              "The column whose weights count in metrics, baseline and confusion, or None.")
      .def_ro("positive_class", &TableReport::positive_class,
              "With two classes, the positive class of f1. With more, f1 is the macro average.")
      .def_ro("untested_classes", &TableReport::untested_classes,
              "Classes without a test row of positive weight.")
      .def_ro("untrained_classes", &TableReport::untrained_classes,
              "Classes without a training row of positive weight.")
      .def_ro("confusion", &TableReport::confusion,
              "The ConfusionMatrix of the held-out rows, or None.")
      .def_ro("history", &TableReport::history, "The training history.")
      .def_ro("seconds", &TableReport::seconds, "Time taken.")
      .def("__str__", &TableReport::text)
      .def("__repr__", &TableReport::text);
  nb::class_<TableFit>(m, "TableFit", "A table's trained model and its report.")
      .def_ro("model", &TableFit::model)
      .def_ro("report", &TableFit::report)
      .def("__repr__", &TableFit::repr);
}

// Returns `rows` if it is a Table, and otherwise converts it with `from_table`.
const Table& table_of(nb::handle rows, nb::handle target, const nb::kwargs& columns,
                      nb::object& retained) {
  if (nb::isinstance<Table>(rows)) {
    if (!target.is_none() || columns.size() > 0) {
      throw nb::type_error("[fit_table] rows: got a Table and choices for one, expected either");
    }
    return nb::cast<const Table&>(rows);
  }
  if (target.is_none()) throw nb::type_error("[fit_table] target: got None, expected a column");
  retained = nb::module_::import_("spiraltorch._core").attr("from_table")(rows, target, **columns);
  return nb::cast<const Table&>(retained);
}

using GivenTestRows = Given<"collections.abc.Sequence[int]">;

// Python's keywords, one each. NOLINTNEXTLINE(readability-function-size)
TableFit fit_table(Given<"Table | spiraltorch.typing.TableRows"> rows, GivenColumn target,
                   GivenNumber holdout, GivenTestRows test_rows, GivenSizes hidden, double dropout,
                   std::optional<std::int64_t> epochs, std::optional<std::int64_t> batch_size,
                   double lr, double penalty, bool balanced, GivenInteger seed,
                   GivenFitProgress progress, std::optional<std::uint64_t> random_state,
                   const nb::kwargs& columns) {
  FitTableOptions options{.holdout = number("holdout", holdout),
                          .model = {sizes_of("fit_table", hidden), dropout},
                          .epochs = epochs,
                          .batch_size = batch_size,
                          .lr = lr,
                          .penalty = penalty,
                          .balanced = balanced,
                          .seed = seed_of(random_state, word("fit_table", "seed", seed)),
                          .progress = fit_progress_of(progress)};
  if (!test_rows.is_none()) {
    if (!nb::try_cast(test_rows, options.test_rows)) {
      throw nb::type_error("[fit_table] test_rows: expected a sequence of row numbers");
    }
    if (options.test_rows.empty()) options.holdout = 0.0;
  }
  nb::object retained;
  const Table& table = table_of(rows, target, columns, retained);
  const Unlock unlock;
  return st::fit_table(table, options);
}

bool has_columns(nb::handle rows) {
  if (PyUnicode_Check(rows.ptr()) != 0 || PyDict_Check(rows.ptr()) != 0) return true;
  if (nb::hasattr(rows, "__fspath__")) return true;
  return PyList_Check(rows.ptr()) != 0 && nb::len(rows) > 0 &&
         PyDict_Check(nb::object(rows[0]).ptr()) != 0;
}

}  // namespace

std::optional<st::Tensor> encoded_rows(const st::nn::Module& module, nb::handle object) {
  // A numeric frame is read as a table if the module has a table encoding, otherwise as an array.
  const bool has_encoding = st::detail::has_table_encoding(module);
  if (has_encoding) refuse_bare_array(object);
  if (!(has_encoding && nb::hasattr(object, "columns")) && !has_columns(object)) return {};
  return encode_table_rows("predict", st::table_encoding_of(module), object, {}, {});
}

void bind_train_table(nb::module_& m) {
  bind_model(m);
  bind_report(m);
  m.def("fit_table", fit_table, "rows"_a, "target"_a = nb::none(), nb::kw_only(), "holdout"_a = 0.2,
        "test_rows"_a = nb::none(), "hidden"_a.none().sig("(64,)") = nb::make_tuple(64),
        "dropout"_a = 0.5, "epochs"_a = nb::none(), "batch_size"_a = nb::none(), "lr"_a = 0.01,
        "penalty"_a = 1.0, "balanced"_a = false, "seed"_a = 0, "progress"_a = false,
        "random_state"_a = nb::none(), "columns: typing.Any"_a, kFitTableDoc);
}
