#include <algorithm>
#include <cctype>
#include <cmath>
#include <span>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/nn/detail.hpp>
#include <spiraltorch/train/confusion.hpp>
#include <spiraltorch/train/learning_curve.hpp>
#include <spiraltorch/train/prediction.hpp>
#include <spiraltorch/train/text_model.hpp>
#include <spiraltorch/train/trainer.hpp>
#include <string>
#include <utility>
#include <variant>

#include "arrays.hpp"
#include "cached.hpp"
#include "dataset.hpp"
#include "drawing.hpp"
#include "lists.hpp"
#include "objects.hpp"
#include "sequences.hpp"
#include "stated.hpp"
#include "tables.hpp"
#include "train.hpp"
#include "train_rows.hpp"

using st::ConfusionMatrix;
using st::LearningCurve;
using st::ModuleTrainer;
using st::Prediction;
using st::Tensor;

namespace {

constexpr const char* kPredictDoc =
    "Runs a module in evaluation mode, without recording gradients.\n\n"
    "Parameters\n----------\n"
    "module : Module\n"
    "    The model.\n"
    "rows : array, list of arrays, DataLoader or iterable of batches\n"
    "    The inputs, with the samples along the first axis. An array in a list is one\n"
    "    sequence or image. A loader gives its epoch 0. A module that was trained with a\n"
    "    table's loader also takes a path, a data frame, a dict of columns or a list of\n"
    "    dicts. One that was trained with a loader of `from_text` takes a list of texts.\n"
    "    An empty table is an error, so skip empty partitions.\n\n"
    "Returns\n-------\n"
    "Prediction\n"
    "    The outputs, with classes and probabilities where they apply.";

// Returns (label, probability) pairs. Without class names, the label is the class index.
Result<"list[list[tuple[str | int, float]]]"> choices_of(const Prediction& prediction,
                                                         std::int64_t count) {
  const auto all = unlocked([&] { return prediction.top(count); });
  nb::list out;
  for (const auto& row : all) {
    nb::list choices;
    for (const st::Choice& choice : row) {
      const nb::object label =
          prediction.names().empty() ? nb::cast(choice.class_number) : nb::cast(choice.label);
      choices.append(nb::make_tuple(label, choice.probability));
    }
    out.append(choices);
  }
  return out;
}

using GivenClassNames = Given<"collections.abc.Sequence[str]">;

std::vector<std::string> class_names(nb::handle given) {
  const nb::object listed = is_frame(given) ? nb::object(given.attr("columns")) : nb::borrow(given);
  std::vector<std::string> out;
  if (!nb::try_cast(listed, out)) fail_type("Prediction", given, "a sequence of str", "names");
  return out;
}

nb::typed<nb::list, nb::float_> values_of(const Prediction& p) {
  const auto numbers = p.values();
  if (p.names().empty()) return NumberLists<nb::float_>().flat(std::span(numbers));

  // The names are all integers, or all "true" and "false".
  const bool are_booleans = std::isalpha(p.names().front().front()) != 0;
  nb::list out;
  for (const double number : numbers) {
    are_booleans ? out.append(number != 0) : out.append(static_cast<std::int64_t>(number));
  }
  return out;
}

void bind_prediction(nb::module_& m) {
  nb::class_<Prediction>(
      m, "Prediction", nb::is_weak_referenceable(),
      "A module's predictions: classes with names and probabilities, or numbers.\n\n"
      "An attribute that has no meaning for the outputs raises Unsupported. Each is computed\n"
      "once, and lists are read-only.\n\n"
      "Parameters\n----------\n"
      "outputs : array\n"
      "    One row for each sample, and for classes one column for each class.\n"
      "names : list of str, optional\n"
      "    The names of the classes. A data frame gives those of its columns.\n"
      "scores : {'logits', 'independent_logits', 'probabilities', 'log_probabilities'}, optional\n"
      "    What the outputs are. Logits get a softmax, and independent logits a sigmoid.\n"
      "    By default they are logits, and outputs that could be probabilities are refused.\n\n"
      "Examples\n--------\n"
      ">>> Prediction([[0.0, 2.0], [3.0, 1.0]], [\"cat\", \"dog\"]).labels\n"
      "['dog', 'cat']")
      .def(
          "__init__",
          [](Prediction* self, GivenArray outputs, GivenClassNames names,
             const std::optional<std::string>& scores) {
            new (self) Prediction(rows_or_column(outputs), class_names(names),
                                  scores ? st::scores_named(*scores) : st::Scores::unstated);
          },
          "outputs"_a, "names"_a = nb::list(), "scores"_a = nb::none())
      .def_prop_ro("outputs", &Prediction::outputs, "The module's raw outputs, on the CPU.")
      .def("top", choices_of, "count"_a = 3,
           "The `count` most likely classes of each row as (label, probability), the best\n"
           "first.")
      .def("__len__", &Prediction::rows)
      .def("__repr__", &Prediction::repr);
}

// Each access gets a tensor of its own, which shares the cached elements until it is changed.
st::Tensor probabilities_of(const Prediction& p) {
  const auto kept =
      nb::cast<st::Tensor>(cached(p, "probabilities", [&p] { return p.probabilities(); }));
  return st::detail::reshaped(kept, kept.sizes());
}

void bind_predicted_values() {
  auto c = class_of<Prediction>();
  const auto classes = [](const Prediction& p) {
    const auto numbers = p.classes();
    return NumberLists<nb::int_>().flat(std::span(numbers));
  };
  def_cached(
      c, "names", [](const Prediction& p) { return p.names(); },
      "The names of the classes; empty if they are not known.");
  def_cached(c, "classes", classes, "The index of each row's most likely class.");
  def_cached(c, "labels", &Prediction::labels, "The name of each row's most likely class.");
  c.def_prop_ro(
      "probabilities", probabilities_of,
      "A column for each class: the softmax of logits, or the sigmoid of independent ones.");
  def_cached(
      c, "values", values_of,
      "The predicted value of each row: a number for a regression, and for classes that are\n"
      "integers or Booleans, the target's own value.");
}

using GivenRows = Given<"spiraltorch.typing.AnyRows | spiraltorch.typing.ListLike[str]">;

bool has_names(nb::handle targets) {
  if (nb::isinstance<Tensor>(targets) || !nb::hasattr(targets, "__len__")) return false;
  if (nb::len(targets) == 0) return false;
  for (const nb::handle first : nb::iter(targets)) return PyUnicode_Check(first.ptr()) != 0;
  return false;
}

// Reads a list, an array or a column of texts, for a module that was trained on texts.
std::optional<std::vector<std::string>> texts_for(const st::nn::Module& module, nb::handle rows) {
  if (!st::detail::has_text_encoding(module) || nb::isinstance<PyDataLoader>(rows)) return {};
  if (nb::isinstance<nb::str>(rows) && !st::detail::has_table_encoding(module)) {
    raise_type_error("[predict] rows: got a str, expected a list of texts, such as [text]");
  }
  const bool is_table = nb::isinstance<nb::str>(rows) || nb::isinstance<nb::dict>(rows) ||
                        nb::hasattr(rows, "columns");
  const nb::object listed = without_arrow(rows);
  if (is_table || !has_names(listed)) return {};

  std::vector<std::string> texts;
  for (const nb::handle item : nb::iter(listed)) {
    if (!nb::isinstance<nb::str>(item)) fail_type("predict", item, "a str for each text", "rows");
    texts.push_back(utf8_bytes("predict", "text", item));
  }
  return texts;
}

// Applies the module's stored encoding to texts or a table. Returns nothing for other rows.
std::optional<Tensor> encoded_input(const st::nn::Module& module, nb::handle rows) {
  if (nb::isinstance<Tensor>(rows)) return {};
  const auto texts = texts_for(module, rows);
  if (!texts) return encoded_rows(module, rows);
  return unlocked([&] { return st::encode_texts(module, *texts); });
}

std::variant<Tensor, st::EpochSource> source_to_predict(const st::nn::Module& module,
                                                        nb::handle rows) {
  if (nb::isinstance<Tensor>(rows)) return rows_to_predict(rows);
  if (const auto texts = texts_for(module, rows)) {
    return unlocked([&] { return st::detail::texts_to_predict(module, *texts); });
  }
  const auto encoded = encoded_rows(module, rows);
  return encoded ? *encoded : rows_to_predict(rows);
}

template <class Predict>
Prediction predicted(const st::nn::ModulePtr& module, nb::handle rows, Predict&& predict) {
  // The rows are encoded for the same model that predicts. A load may need the interpreter.
  using st::detail::ModelLock;
  std::optional<ModelLock> lock;
  unlocked([&] { lock.emplace(*module, ModelLock::Purpose::read); });
  const auto source = source_to_predict(*module, rows);
  const Unlock unlock;
  return std::visit(predict, source);
}

// Rejects ambiguous numeric targets: with classes "1", "2" and "3", a 2 may be a name or an index.
// A Tensor, such as a loader's targets, is always read as indices.
void check_meaning(const Prediction& prediction, nb::handle targets) {
  const auto& names = prediction.names();
  if (names.empty() || nb::isinstance<Tensor>(targets)) return;
  bool positions = true;
  for (std::size_t i = 0; i < names.size(); ++i) {
    const bool number =
        !names[i].empty() && names[i].find_first_not_of("-0123456789") == std::string::npos;
    if (!number) return;
    positions = positions && names[i] == std::to_string(i);
  }
  if (positions) return;
  st::fail(st::Errc::invalid_value, "confusion_matrix",
           st::text("targets: got numbers for classes that have numbers as names, '", names[0],
                    "' and so on, expected the names as texts, or a Tensor of class indices"));
}

using GivenTruth =
    Given<"spiraltorch.typing.ArrayLike | spiraltorch.typing.ListLike[str] | DataLoader">;

ConfusionMatrix confusion(const Prediction& prediction, GivenTruth targets,
                          std::int64_t ignore_index) {
  if (nb::isinstance<PyDataLoader>(targets)) {
    const auto& loader = nb::cast<const PyDataLoader&>(targets).loader;
    const Unlock unlock;
    return st::confusion_matrix(prediction, loader, ignore_index);
  }
  if (const nb::object listed = without_arrow(targets); has_names(listed)) {
    std::vector<std::string> names;
    for (const nb::handle name : nb::iter(listed)) {
      names.push_back(nb::cast<std::string>(nb::str(name)));
    }
    return st::confusion_matrix(prediction, names);
  }
  check_meaning(prediction, targets);
  return st::confusion_matrix(prediction, rows_or_column(targets), ignore_index);
}

void bind_confusion(nb::module_& m) {
  nb::class_<ConfusionMatrix> c(m, "ConfusionMatrix",
                                "Counts of rows by true and predicted class.");
  def_drawing(c, "The plot as SVG.", "Writes the plot as an SVG file at `path`.");
  c.def_prop_ro("names", by_ref(&ConfusionMatrix::names), "The names of the classes.")
      .def_prop_ro("rows", &ConfusionMatrix::rows, "How many rows were compared.")
      .def_prop_ro("counts", &ConfusionMatrix::counts, "`counts[true class][predicted class]`.")
      .def_prop_ro("weighted", &ConfusionMatrix::weighted,
                   "Whether accuracy, precision and recall count rows by their weights.")
      .def_prop_ro("weighted_counts", &ConfusionMatrix::weighted_counts,
                   "The sums of the rows' weights, laid out as counts.")
      .def_prop_ro("accuracy", &ConfusionMatrix::accuracy,
                   "The fraction of rows that were classified correctly.")
      .def_prop_ro("precision", &ConfusionMatrix::precision,
                   "For each class, the fraction of the rows predicted as it that belong to it.")
      .def_prop_ro("recall", &ConfusionMatrix::recall,
                   "For each class, the fraction of its rows that were predicted as it.")
      .def(
          "most_confused",
          [](const ConfusionMatrix& matrix, std::int64_t count)
              ->Result<"list[tuple[str, str, int]]"> {
                nb::list out;
                for (const st::Confusion& pair : matrix.most_confused(count)) {
                  out.append(nb::make_tuple(matrix.names()[static_cast<std::size_t>(pair.truth)],
                                            matrix.names()[static_cast<std::size_t>(pair.said)],
                                            pair.rows));
                }
                return out;
              },
          "count"_a = 10,
          "The `count` most frequent errors, as (true class, predicted class, rows).")

      .def("__str__", &ConfusionMatrix::text)
      .def("__repr__", &ConfusionMatrix::text);
  m.def("confusion_matrix", confusion, "prediction"_a, "targets"_a, nb::kw_only(),
        "ignore_index"_a = -100,
        "Counts rows by their true and their predicted class.\n\n"
        "Parameters\n----------\n"
        "prediction : Prediction\n"
        "    As from `predict`.\n"
        "targets : array, list of str or DataLoader\n"
        "    The true class indices, which may be a (B, T) array of tokens, or the class\n"
        "    names, or the loader that was predicted.\n"
        "ignore_index : int, default -100\n"
        "    Rows with this class number are left out.\n\n"
        "Returns\n-------\n"
        "ConfusionMatrix\n"
        "    The counts, with accuracy, precision and recall.");
}

// Converts a history to a table, with the column names that Keras uses.
st::ResultTable table_of(const st::History& history) {
  using Type = st::ResultTable::Type;
  st::ResultTable table{{{"epoch", Type::integer}}};
  std::vector<std::vector<double>> columns;
  const auto add = [&](const std::string& name, const std::vector<double>& values) {
    table.columns.push_back({name, Type::number});
    columns.push_back(values);
  };
  const auto& epochs = history.epochs;
  const bool is_validated = std::any_of(epochs.begin(), epochs.end(),
                                        [](const auto& e) { return e.validation.has_value(); });
  for (const auto& series : st::learning_curve(history).series()) {
    add(series.name, series.training);
    if (is_validated) add("val_" + series.name, series.validation);
  }
  for (const auto& [name, field] : {std::pair("learning_rate", &st::EpochStats::learning_rate),
                                    std::pair("grad_norm", &st::EpochStats::grad_norm),
                                    std::pair("seconds", &st::EpochStats::seconds)}) {
    add(name, {});
    for (const st::HistoryEntry& entry : epochs) columns.back().push_back(entry.train.*field);
  }

  table.for_each_row = [columns](const st::ResultTable::Visitor& visit) {
    for (std::size_t epoch = 0; epoch < columns.back().size(); ++epoch) {
      st::ResultTable::Row row{static_cast<std::int64_t>(epoch)};
      for (const auto& column : columns) {
        row.emplace_back(std::string_view());
        if (!std::isnan(column[epoch])) row.back() = column[epoch];
      }
      visit(row);
    }
  };
  return table;
}

void bind_curve(nb::module_& m) {
  nb::class_<LearningCurve> c(
      m, "LearningCurve",
      "The loss and each metric of a fit by epoch, with the best epoch marked.");
  def_drawing(c, "The plot as SVG.", "Writes the plot as an SVG file at `path`.");
  c.def_prop_ro("best_epoch", &LearningCurve::best_epoch, "The best epoch, or None.")
      .def_prop_ro(
          "series",
          [](const LearningCurve& curve)->Result<"dict[str, tuple[list[float], list[float]]]"> {
            nb::dict out;
            for (const auto& s : curve.series()) {
              out[nb::str(s.name.c_str())] = nb::make_tuple(s.training, s.validation);
            }
            return out;
          },
          "The (training, validation) values of each series by name, one per epoch; NaN where a "
          "value is missing.")

      .def("__str__", &LearningCurve::text)
      .def("__repr__", &LearningCurve::text);
  m.def("learning_curve", st::learning_curve, "history"_a,
        "Returns the learning curve of the `history` that `fit` returned.");
  class_of<st::History>()
      .def("curve", st::learning_curve,
           "The learning curve. str() draws it for a terminal, and view() writes it to a file.")
      .def(
          "to_pandas", [](const st::History& h) { return frame_of(table_of(h)); },
          "A data frame with a row for each epoch: the loss and each metric, those of the\n"
          "validation with the prefix val_, and learning_rate, grad_norm and seconds.")
      .def(
          "to_columns", [](const st::History& h) { return columns_of(table_of(h)); }, kColumnsDoc)
      .def("_repr_svg_", [](const st::History& h) { return st::learning_curve(h).svg(); });
}

}  // namespace

void bind_train_predictions(nb::module_& m) {
  m.def("_encoded_input", encoded_input);
  bind_prediction(m);
  bind_predicted_values();
  m.def(
      "predict",
      [](const st::nn::ModulePtr& module, GivenRows rows) {
        return predicted(module, rows,
                         [&module](const auto& source) { return st::predict(module, source); });
      },
      "module"_a, "rows"_a, kPredictDoc);
  class_of<ModuleTrainer>().def(
      "predict",
      [](ModuleTrainer& self, const st::nn::ModulePtr& module, GivenRows rows) {
        const TrainerUse use(self, "predict");
        return predicted(module, rows,
                         [&](const auto& source) { return self.predict(module, source); });
      },
      "module"_a, "rows"_a, kPredictDoc);
  bind_confusion(m);
  bind_curve(m);
}
