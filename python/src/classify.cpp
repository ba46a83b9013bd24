#include "classify.hpp"

#include <nanobind/stl/map.h>

#include <optional>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/classify/classifier.hpp>
#include <string>
#include <tuple>
#include <unordered_map>
#include <vector>

#include "aliases.hpp"
#include "arrays.hpp"
#include "cells.hpp"
#include "objects.hpp"
#include "rank.hpp"
#include "semantic.hpp"
#include "stored.hpp"
#include "tables.hpp"

using st::PathAnswer;
using st::PathClassifier;
using st::PathReport;

namespace {

using GivenRow =
    Given<"str | collections.abc.Sequence[str | None] | collections.abc.Mapping[str, typing.Any]">;
using GivenRows = Given<
    "collections.abc.Iterable[str | int | None | collections.abc.Sequence[str | int | None]]">;
using GivenLabels = Given<"collections.abc.Iterable[typing.Any]">;
using GivenNames = Given<"str | collections.abc.Sequence[str]">;
using GivenFeatures = Given<"spiraltorch.typing.TensorLike">;
using MaybeText = std::optional<std::string>;
using Class = nb::class_<PathClassifier>;

struct PathAnswers : st::PathAnswers {
  nb::object index;  ///< of the pandas object that held the texts, or None
};

[[noreturn]] void refuse_type(const char* op, const char* what, nb::handle got,
                              const char* wanted) {
  st::fail(st::Errc::dtype, op,
           st::text(what, ": got ", nb::inst_name(got).c_str(), ", expected ", wanted));
}

// What has items in an order, and is no text.
bool is_listing(nb::handle object) {
  return !nb::isinstance<nb::str>(object) && !nb::isinstance<nb::bytes>(object) &&
         !nb::isinstance<nb::dict>(object) && PyAnySet_Check(object.ptr()) == 0 &&
         nb::hasattr(object, "__iter__");
}

// A missing value is the empty text, and True and False are "1" and "0".
std::string cell_of(const char* op, const char* what, nb::handle value) {
  using Kind = PyCell::Kind;
  const PyCell cell(value);
  if (cell.kind() == Kind::boolean) return nb::cast<bool>(value) ? "1" : "0";
  if (cell.kind() == Kind::other_float || cell.kind() == Kind::other ||
      (cell.kind() == Kind::integer && is_listing(value))) {
    refuse_type(op, what, value, "a string, an integer or None");
  }
  if (cell.is_rounded()) {
    st::fail(st::Errc::invalid_value, op,
             st::text(what, ": got the float ", PyFloat_AsDouble(value.ptr()),
                      ", too large to be exact, expected a string or an integer (pandas: read the "
                      "column with dtype=str or 'Int64')"));
  }
  const nb::bytes bytes(
      owned(PyUnicode_AsEncodedString(cell.name().ptr(), "utf-8", "surrogatepass")));
  return {bytes.c_str(), bytes.size()};
}

// The usual rows, which have no names.
bool is_plain_row(nb::handle row) {
  PyObject* o = row.ptr();
  return PyUnicode_Check(o) != 0 || PyTuple_CheckExact(o) != 0 || PyList_CheckExact(o) != 0 ||
         PyLong_Check(o) != 0 || PyFloat_Check(o) != 0 || row.is_none();
}

// A string, or the items of a row, as texts.
std::vector<std::string> cells_of(const char* op, const char* what, nb::handle row) {
  if (!is_listing(row)) return {cell_of(op, what, row)};
  std::vector<std::string> out;
  for (nb::handle cell : row) out.push_back(cell_of(op, what, cell));
  return out;
}

/// Reads one argument of a classifier's call. Frames and rows with names go through
/// spiraltorch._columns, which puts their columns in the order of the training.
class InputReader {
 public:
  InputReader(const char* op, const char* what, const st::PathClassifier& classifier,
              std::vector<std::string> st::PathColumnNames::*trained)
      : op_(op), what_(what), classifier_(classifier), trained_(trained) {}

  [[nodiscard]] std::vector<std::string> row(nb::handle given) {
    if (is_plain_row(given)) return cells_of(op_, what_, given);
    return cells_of(op_, what_, arranged("row", given));
  }

  [[nodiscard]] st::TextRows rows(nb::handle given) {
    const nb::object all = arranged("rows", given);
    if (!is_listing(all)) refuse_type(op_, what_, given, "a list with an item for each text");
    st::TextRows out;
    for (nb::handle one : all) {
      if (PyErr_CheckSignals() != 0) nb::raise_python_error();
      out.add_row();
      for (const std::string& cell : row(one)) out.add_cell(cell);
    }
    return out;
  }

  [[nodiscard]] std::optional<st::Tensor> numbers(nb::handle given) {
    if (given.is_none()) return {};
    if (const st::Tensor* tensor = tensor_in(given)) return *tensor;
    auto out = try_tensor_like(arranged("numbers", given));
    if (!out) fail_type(op_, given, "features as a Tensor, an array or a data frame");
    return out;
  }

  /// The names of the columns that were read, in order; empty if they had none.
  [[nodiscard]] std::vector<std::string> names() const {
    if (!matcher_.is_valid()) return {};
    return cells_of(op_, what_, matcher_.attr("names"));
  }

 private:
  [[nodiscard]] nb::object arranged(const char* method, nb::handle given) {
    if (!matcher_.is_valid()) {
      const st::PathColumnNames names = classifier_.column_names();
      matcher_ = nb::module_::import_("spiraltorch._columns")
                     .attr("ColumnMatcher")(op_, what_, names.*trained_);
    }
    return matcher_.attr(method)(given);
  }

  const char *op_, *what_;
  st::PathClassifier classifier_;
  std::vector<std::string> st::PathColumnNames::*trained_;
  nb::object matcher_;  // created on first use
};

struct Inputs {
  Inputs(const char* op, const st::PathClassifier& classifier)
      : texts(op, "texts", classifier, &st::PathColumnNames::text),
        labels(op, "labels", classifier, &st::PathColumnNames::label),
        features(op, "features", classifier, &st::PathColumnNames::features) {}
  InputReader texts, labels, features;
};

std::vector<std::string> column_names(const char* op, const char* what, nb::handle names) {
  return names.is_none() ? std::vector<std::string>() : cells_of(op, what, names);
}

double threshold_of(const std::optional<double>& threshold, double sure) {
  return either_keyword("threshold", threshold, "sure", sure);
}

// Without the interpreter's lock a copy works, so that threads may ask while one trains.
template <class F>
auto asked(PathClassifier copy, F&& f) {
  const Unlock unlock;
  return f(copy);
}

template <class F>
st::PathReport trained(PathClassifier& self, F&& f) {
  auto [report, after] = asked(self, [&](PathClassifier& copy) {
    st::PathReport made = f(copy);
    return std::pair(std::move(made), copy);
  });
  self = std::move(after);
  return std::move(report);
}

st::TextRows rows_or_none(InputReader& reader, nb::handle given) {
  return given.is_none() ? st::TextRows() : reader.rows(given);
}

st::TextRows label_rows(InputReader& reader, const PathClassifier& classifier, nb::handle labels,
                        bool is_training) {
  if (!classifier.options().multilabel || labels.is_none()) return rows_or_none(reader, labels);
  return reader.rows(
      nb::module_::import_("spiraltorch._columns").attr("label_lists")(labels, is_training));
}

void bind_making(Class& c) {
  const st::PathClassifierOptions usual;
  c.def(
      "__init__",
      [](PathClassifier* self, std::int64_t dim, std::optional<std::int64_t> epochs, double lr,
         double dropout, double soft, const std::string& head, std::optional<double> hold,
         std::int64_t ngrams, const std::optional<std::vector<double>>& column_weights,
         double feature_weight, const std::string& separator, std::uint64_t seed,
         std::optional<std::uint64_t> random_state, GivenEncoder encoder, bool multilabel,
         const std::string& label_separator) {
        new (self) PathClassifier({dim, epochs, lr, dropout, soft, head, hold, ngrams,
                                   column_weights.value_or(std::vector<double>()), feature_weight,
                                   separator, seed_of(random_state, seed), encoder_in(encoder),
                                   multilabel, label_separator});
      },
      nb::kw_only(), "dim"_a = usual.dim, "epochs"_a = nb::none(), "lr"_a = usual.lr,
      "dropout"_a = usual.dropout, "soft"_a = usual.soft, "head"_a = usual.head,
      "hold"_a = nb::none(), "ngrams"_a = usual.ngrams, "column_weights"_a = nb::none(),
      "feature_weight"_a = usual.feature_weight, "separator"_a = usual.separator,
      "seed"_a = usual.seed, "random_state"_a = nb::none(), "encoder"_a = nb::none(),
      "multilabel"_a = false, "label_separator"_a = "",
      "Creates an untrained classifier.\n\n"
      "- `dim`: the dimension of the text vectors: 32, 64, … 1024.\n"
      "- `epochs`: by default 5, with the tree head 15, and more for few texts.\n"
      "- `lr`: Adagrad's initial learning rate, which decays to 0.\n"
      "- `dropout`: the n-gram dropout probability. For documents the default rises, unless "
      "`epochs` is given.\n"
      "- `soft`: label smoothing towards sibling classes, with the flat head.\n"
      "- `head`: 'flat' is one softmax, 'tree' one for each parent, 'auto' flat up to 5,000 "
      "classes.\n"
      "- `hold`: the fraction of the texts held out for calibration and the report; by default "
      "about 5 %.\n"
      "- `ngrams`: the maximum vocabulary size; the most frequent n-grams are used.\n"
      "- `column_weights`: one for each column of text; by default equal.\n"
      "- `feature_weight`: the weight of all features, relative to the texts.\n"
      "- `separator`: between the levels of a label that is one string.\n"
      "- `random_state`, or `seed`: the random seed.\n"
      "- `encoder`: a SentenceEncoder, a model's name or folder, or True for the default model. It "
      "replaces the n-grams, and needs few examples or none.\n"
      "- `multilabel`: a text may have several labels.\n"
      "- `label_separator`: between the labels of one string; by default ';' or '|'.");
}

void bind_properties(Class& c) {
  c.def_prop_ro(
      "options",
      [](const PathClassifier& self) {
        const st::PathClassifierOptions o = self.options();
        Result<"dict[str, typing.Any]"> out(nb::dict().type()(
            "dim"_a = o.dim, "epochs"_a = o.epochs, "lr"_a = o.lr, "dropout"_a = o.dropout,
            "soft"_a = o.soft, "head"_a = o.head, "hold"_a = o.hold, "ngrams"_a = o.ngrams,
            "column_weights"_a = o.column_weights, "feature_weight"_a = o.feature_weight,
            "separator"_a = o.separator, "seed"_a = o.seed));
        if (o.encoder) out["encoder"] = nb::cast(*o.encoder);
        if (o.multilabel) out["multilabel"] = true;
        if (!o.label_separator.empty()) out["label_separator"] = o.label_separator;
        return out;
      },
      "The options of its constructor.");
  c.def_prop_ro(
      "classes",
      [](const PathClassifier& self) {
        nb::list out;
        for (const auto& path : self.classes()) out.append(nb::tuple(nb::cast(path)));
        return Result<"list[tuple[str, ...]]">(out);
      },
      "The paths of all classes.");
  c.def_prop_ro(
      "column_names",
      [](const PathClassifier& self) {
        const st::PathColumnNames names = self.column_names();
        return Result<"dict[str, list[str]]">(nb::dict().type()(
            "text"_a = names.text, "label"_a = names.label, "features"_a = names.features));
      },
      "The columns of `text`, `label` and `features` that it was trained on, if they had names.");
  c.def_prop_ro("is_fitted", &PathClassifier::is_fitted, "Whether it is trained.");
  c.def_prop_ro("temperature", &PathClassifier::temperature,
                "The divisor of the scores that calibrates confidences on held-out texts.");
  c.def_prop_ro("is_calibrated", &PathClassifier::is_calibrated,
                "Whether enough texts were held out to calibrate the confidences.");
  c.def_prop_ro("threshold", &PathClassifier::threshold,
                "Of a multi-label classifier: the confidence from which a label is predicted.");
  c.def("__repr__", &PathClassifier::repr);
}

void bind_learning(Class& c) {
  const st::PathFitOptions usual;
  c.def(
      "fit",
      [](PathClassifier& self, GivenRows texts, GivenLabels labels, GivenNumbers weights,
         GivenFeatures features, const std::optional<st::Hierarchy>& hierarchy, bool update,
         GivenPath checkpoint, double checkpoint_seconds, std::int64_t suspects,
         GivenRows unlabelled, std::optional<bool> inner_nodes) {
        Inputs in("fit", update ? self : PathClassifier());
        const auto rows = rows_or_none(in.texts, texts),
                   paths = label_rows(in.labels, self, labels, true);
        st::PathFitOptions options{optional_numbers("fit", weights),
                                   in.features.numbers(features),
                                   hierarchy,
                                   update,
                                   optional_path(checkpoint),
                                   checkpoint_seconds,
                                   suspects};
        options.unlabelled = rows_or_none(in.texts, unlabelled);
        options.inner_nodes = inner_nodes;
        options.column_names = {in.texts.names(), in.labels.names(), in.features.names()};
        return trained(self, [&](PathClassifier& copy) { return copy.fit(rows, paths, options); });
      },
      "texts"_a = nb::none(), "labels"_a = nb::none(), nb::kw_only(), "weights"_a = nb::none(),
      "features"_a = nb::none(), "hierarchy"_a = nb::none(), "update"_a = false,
      "checkpoint"_a = nb::none(), "checkpoint_seconds"_a = usual.checkpoint_seconds,
      "suspects"_a = usual.suspects, "unlabelled"_a = nb::none(), "inner_nodes"_a = nb::none(),
      "Trains the classifier, and returns a report on held-out texts. A failure leaves it "
      "unchanged.\n\n"
      "- `texts`: strings, or rows with one for each column; a data frame too, whose columns are "
      "later matched by name.\n"
      "- `labels`: the names of each path's levels, or one string with separators. With "
      "`multilabel`, a list of such labels for each text.\n"
      "- `weights`, `features`: a number, and a row of numbers, for each text.\n"
      "- `hierarchy`: labels name its nodes by id, label or path; a leaf without texts is trained "
      "on its name.\n"
      "- `update`: continues the training, with new words and classes.\n"
      "- `checkpoint`: a checkpoint file; if it exists, the training resumes from it.\n"
      "- `suspects`: the maximum number of suspected label errors in the report.\n"
      "- `unlabelled`: texts without labels, to which a classifier with an encoder adapts.\n"
      "- `inner_nodes`: whether the inner nodes of `hierarchy` are classes too; by default with an "
      "encoder and no examples.");
}

void bind_files(Class& c) {
  const st::PathFitOptions usual;
  c.def(
      "evaluate_file",
      [](const PathClassifier& self, GivenPath path, GivenNames text, GivenNames label,
         std::int64_t suspects) {
        const st::PathColumns columns{column_names("evaluate_file", "text", text),
                                      column_names("evaluate_file", "label", label)};
        return asked(self, [&, file = path_of(path)](auto& copy) {
          return copy.evaluate_file(file, columns, suspects);
        });
      },
      "path"_a, "text"_a = nb::none(), "label"_a = nb::none(), nb::kw_only(), "suspects"_a = 20,
      "`evaluate` on a table, whose columns are by default those of the training.");
  c.def(
      "fit_file",
      [](PathClassifier& self, GivenPath path, GivenNames text, GivenNames label,
         GivenNames features, const MaybeText& weight, const MaybeText& delimiter,
         const MaybeText& encoding, const MaybeText& part,
         const std::optional<st::Hierarchy>& hierarchy, bool update, GivenPath checkpoint,
         double checkpoint_seconds, std::int64_t suspects, GivenRows unlabelled,
         std::optional<bool> inner_nodes) {
        constexpr const char* kOp = "fit_file";
        const std::string file = path_of(path);
        const st::PathColumns columns{column_names(kOp, "text", text),
                                      column_names(kOp, "label", label),
                                      column_names(kOp, "features", features),
                                      weight,
                                      character(kOp, "delimiter", delimiter),
                                      encoding,
                                      part};
        st::PathFitOptions options{
            {}, {}, hierarchy, update, optional_path(checkpoint), checkpoint_seconds, suspects};
        Inputs in(kOp, PathClassifier());
        options.unlabelled = rows_or_none(in.texts, unlabelled);
        options.inner_nodes = inner_nodes;
        return trained(self,
                       [&](PathClassifier& copy) { return copy.fit_file(file, columns, options); });
      },
      "path"_a, "text"_a = nb::none(), "label"_a = nb::none(), nb::kw_only(),
      "features"_a = nb::none(), "weight"_a = nb::none(), "delimiter"_a = nb::none(),
      "encoding"_a = nb::none(), "part"_a = nb::none(), "hierarchy"_a = nb::none(),
      "update"_a = false, "checkpoint"_a = nb::none(),
      "checkpoint_seconds"_a = usual.checkpoint_seconds, "suspects"_a = usual.suspects,
      "unlabelled"_a = nb::none(), "inner_nodes"_a = nb::none(),
      "`fit` from a table with a header, which may be larger than memory. `text`, `label`, "
      "`features` and `weight` name its columns. A file in fastText's format needs none.");
}

void bind_prediction(Class& c) {
  c.def(
      "predict",
      [](const PathClassifier& self, GivenRow text, std::optional<double> threshold, double sure,
         GivenFeatures numbers) {
        Inputs in("predict", self);
        const st::TextRow row = in.texts.row(text);
        const auto features = in.features.numbers(numbers);
        return asked(self, [&](auto& copy) {
          return copy.predict(row, {threshold_of(threshold, sure), features});
        });
      },
      "text"_a, nb::kw_only(), "threshold"_a = nb::none(), "sure"_a = 0.0,
      "features"_a = nb::none(),
      "The path of the most likely class. It stops before the first level whose confidence is "
      "below `threshold` (formerly `sure`).");
  c.def(
      "predict_many",
      [](const PathClassifier& self, GivenRows texts, std::optional<double> threshold, double sure,
         GivenFeatures numbers) {
        Inputs in("predict_many", self);
        const auto rows = in.texts.rows(texts);
        const auto features = in.features.numbers(numbers);
        const st::PathAnswers all = asked(self, [&](auto& copy) {
          return copy.predict_many(rows, {threshold_of(threshold, sure), features});
        });
        return PathAnswers{all,
                           nb::hasattr(texts, "iloc") ? nb::getattr(texts, "index") : nb::none()};
      },
      "texts"_a, nb::kw_only(), "threshold"_a = nb::none(), "sure"_a = 0.0,
      "features"_a = nb::none(), "`predict` for many texts, on all threads.");
  c.def(
      "top",
      [](const PathClassifier& self, GivenRow text, std::int64_t k, GivenFeatures numbers) {
        Inputs in("top", self);
        const st::TextRow row = in.texts.row(text);
        const auto features = in.features.numbers(numbers);
        return asked(self, [&](auto& copy) { return copy.top(row, k, features); });
      },
      "text"_a, "k"_a = 5, nb::kw_only(), "features"_a = nb::none(),
      "The k most likely classes, the best first.");
}

void bind_all_classes(Class& c) {
  c.def(
      "predict_labels",
      [](const PathClassifier& self, GivenRows texts, std::optional<double> threshold,
         GivenFeatures numbers) {
        Inputs in("predict_labels", self);
        const auto rows = in.texts.rows(texts);
        const st::PathQuestion question{.features = in.features.numbers(numbers),
                                        .threshold = threshold};
        return asked(self, [&](auto& copy) { return copy.predict_labels(rows, question); });
      },
      "texts"_a, nb::kw_only(), "threshold"_a = nb::none(), "features"_a = nb::none(),
      "Of a multi-label classifier: for each text the classes whose confidence reaches the "
      "threshold, by default the model's. None of them is an ancestor of another.");
  c.def(
      "predict_proba",
      [](const PathClassifier& self, GivenRows texts, GivenFeatures numbers) {
        Inputs in("predict_proba", self);
        const auto rows = in.texts.rows(texts);
        const auto features = in.features.numbers(numbers);
        return asked(self, [&](auto& copy) { return copy.predict_proba(rows, features); });
      },
      "texts"_a, nb::kw_only(), "features"_a = nb::none(),
      "A row for each text with the confidence of each of `classes`.");
}

void bind_diagnostics(Class& c) {
  c.def(
      "why",
      [](const PathClassifier& self, GivenRow text, GivenFeatures numbers) {
        Inputs in("why", self);
        const st::TextRow row = in.texts.row(text);
        const auto features = in.features.numbers(numbers);
        return asked(self, [&](auto& copy) { return copy.why(row, features); });
      },
      "text"_a, nb::kw_only(), "features"_a = nb::none(),
      "The most influential words, the strongest first: each with what the predicted class loses "
      "in confidence without it.");
  c.def(
      "evaluate",
      [](const PathClassifier& self, GivenRows texts, GivenLabels labels, GivenFeatures numbers,
         std::int64_t suspects) {
        Inputs in("evaluate", self);
        const auto rows = in.texts.rows(texts), paths = label_rows(in.labels, self, labels, false);
        const auto features = in.features.numbers(numbers);
        return asked(self,
                     [&](auto& copy) { return copy.evaluate(rows, paths, features, suspects); });
      },
      "texts"_a, "labels"_a, nb::kw_only(), "features"_a = nb::none(), "suspects"_a = 20,
      "Compares predictions with labels, and returns a report.");
}

void bind_label_file(Class& c) {
  c.def(
      "label_file",
      [](const PathClassifier& self, GivenPath path, GivenPath out, std::optional<double> threshold,
         double sure, std::int64_t top, std::int64_t why, bool guard_formulas, GivenNames text,
         GivenNames features, const MaybeText& delimiter, const MaybeText& encoding,
         const MaybeText& part, bool lines) {
        constexpr const char* kOp = "label_file";
        const std::string from = path_of(path), to = path_of(out);
        const st::PathColumns columns{.text = column_names(kOp, "text", text),
                                      .features = column_names(kOp, "features", features),
                                      .delimiter = character(kOp, "delimiter", delimiter),
                                      .encoding = encoding,
                                      .part = part,
                                      .lines = lines};
        return asked(self, [&](auto& copy) {
          return copy.label_file(
              from, to,
              {threshold_of(threshold, sure), top, why, guard_formulas, columns, threshold});
        });
      },
      "path"_a, "out"_a, nb::kw_only(), "threshold"_a = nb::none(), "sure"_a = 0.0, "top"_a = 0,
      "why"_a = 0, "guard_formulas"_a = false, "text"_a = nb::none(), "features"_a = nb::none(),
      "delimiter"_a = nb::none(), "encoding"_a = nb::none(), "part"_a = nb::none(),
      "lines"_a = false,
      "Copies a table as CSV, TSV, Parquet or Feather, with columns for the predictions, for the "
      "`top` "
      "best classes and for `why` words. `text` and `features` are by default the columns of "
      "`fit_file`. With `lines` the file has one text on each line. Returns the number of rows.");
}

void bind_storing(Class& c) {
  c.def(
      "save",
      [](const PathClassifier& self, GivenPath path) {
        asked(self, [file = path_of(path)](auto& copy) { copy.save(file); });
      },
      "path"_a, "Writes safetensors, with vectors in half precision.");
  c.def_static(
      "load",
      [](GivenPath path, bool mmap, GivenEncoder encoder) {
        const std::string file = path_of(path);
        const auto model = encoder_in(encoder);
        const Unlock unlock;
        return PathClassifier::load(file, mmap, model);
      },
      "path"_a, nb::kw_only(), "mmap"_a = false, "encoder"_a = nb::none(),
      "Reads what `save` wrote. With `mmap` the file is memory-mapped, so that processes share the "
      "vectors. It may then be replaced (`save`, `mv`), but overwriting it in place (`cp`) can "
      "crash the process. The recorded `encoder` is opened unless it is given.");
  c.def("__getstate__", [](const PathClassifier& self) {
    const auto bytes = asked(self, [](auto& copy) { return copy.to_bytes(); });
    return nb::bytes(bytes.data(), bytes.size());
  });
  c.def("__setstate__", [](PathClassifier& self, const nb::bytes& state) {
    const std::span bytes(static_cast<const std::byte*>(state.data()), state.size());
    new (&self) PathClassifier(PathClassifier::from_bytes(bytes));
  });
  c.def("__copy__", [](const PathClassifier& self) { return self; });
  c.def(
      "__deepcopy__", [](const PathClassifier& self, GivenMemo) { return self; }, "memo"_a);
}

template <auto member, Words type>
Result<type> as_tuple(const PathAnswer& answer) {
  return Result<type>(nb::tuple(nb::cast(answer.*member)));
}

void bind_answer(nb::module_& m) {
  using State = std::tuple<std::vector<std::string>, std::vector<double>, double, bool>;
  using LabelledState = std::tuple<State, std::vector<std::string>, bool>;
  nb::class_<PathAnswer>(m, "PathAnswer", "The predicted path of a text.")
      .def_prop_ro("path", as_tuple<&PathAnswer::path, "tuple[str, ...]">,
                   "The nodes from the top; empty if no level reaches the threshold.")
      .def_prop_ro("labels", as_tuple<&PathAnswer::labels, "tuple[str, ...]">,
                   "The labels of the path's nodes; a node without one has its id.")
      .def_prop_ro("confidences", as_tuple<&PathAnswer::confidences, "tuple[float, ...]">,
                   "For each level, the probability that the text belongs there or below.")
      .def_ro("confidence", &PathAnswer::confidence,
              "The confidence of the class if `complete`, else of the last level; 0 without one.")
      .def_ro("complete", &PathAnswer::complete,
              "Whether the path names a class, and the threshold did not shorten it.")
      .def_ro("calibrated", &PathAnswer::calibrated,
              "False if too few texts were held out; confidences then only rank the classes.")
      .def("__repr__", &PathAnswer::repr)
      .def("__getstate__",
           [](const PathAnswer& a) {
             return LabelledState({a.path, a.confidences, a.confidence, a.complete}, a.labels,
                                  a.calibrated);
           })
      .def("__setstate__",
           [](PathAnswer& self, const LabelledState& state) {
             const auto& [path, confidences, confidence, complete] = std::get<0>(state);
             new (&self) PathAnswer{path,     confidences,        confidence,
                                    complete, std::get<1>(state), std::get<2>(state)};
           })
      .def("__setstate__", [](PathAnswer& self, const State& state) {  // older pickles
        const auto& [path, confidences, confidence, complete] = state;
        new (&self) PathAnswer{path, confidences, confidence, complete, path};
      });
}

Result<"list[tuple[str, ...]]"> paths_of(const PathAnswers& answers) {
  std::unordered_map<std::int64_t, nb::object> made;
  nb::list out;
  for (const std::int64_t node : answers.nodes()) {
    nb::object& path = made[node];
    if (!path.is_valid()) {
      path = nb::tuple(nb::cast(answers[static_cast<std::int64_t>(out.size())].path));
    }
    out.append(path);
  }
  return {out};
}

void bind_answers(nb::module_& m) {
  nb::class_<PathAnswers>(m, "PathAnswers", "The predictions for many texts.")
      .def_prop_ro("paths", paths_of, "For each text its path.")
      .def_prop_ro("confidences", &PathAnswers::confidences,
                   "For each text its prediction's `confidence`.")
      .def_prop_ro("nodes", &PathAnswers::nodes,
                   "For each text a number of its path; the empty path has 0.")
      .def(
          "__getitem__",
          [](const PathAnswers& all, std::int64_t row) {
            return all[row < 0 && row >= -all.size() ? row + all.size() : row];
          },
          "row"_a)
      .def("__iter__",
           [](nb::handle_t<PathAnswers> self) {
             return Result<"collections.abc.Iterator[PathAnswer]">(
                 nb::steal(PySeqIter_New(self.ptr())));
           })
      .def(
          "to_pandas", [](const PathAnswers& all) { return frame_of(all.table(), all.index); },
          "A data frame with the columns that `label_file` adds, and the index of the texts.")
      .def(
          "to_columns", [](const PathAnswers& all) { return columns_of(all.table()); }, kColumnsDoc)
      .def("__getstate__",
           [](const PathAnswers& all) -> AnyTuple { return nb::make_tuple(all.json(), all.index); })
      .def("__setstate__",
           [](PathAnswers& self, const AnyTuple& state) {
             new (&self) PathAnswers{
                 st::PathAnswers::from_json(nb::cast<std::string_view>(state[0])), state[1]};
           })
      .def("__len__", &PathAnswers::size)
      .def("__repr__", &PathAnswers::repr);
}

void bind_scores(nb::class_<PathReport>& c) {
  c.def_ro("accuracy", &PathReport::accuracy,
           "The fraction of the texts whose whole path is correct.");
  c.def_ro("distance", &PathReport::distance,
           "The mean number of edges between prediction and label.");
  c.def_ro("calibration_error", &PathReport::calibration_error,
           "How far confidence and accuracy are apart, on average over ten ranges of confidence.");
  c.def_ro("levels", &PathReport::levels, "Accuracy down to each level, of labels that reach it.");
  c.def_ro("precision_at", &PathReport::precision_at,
           "With several labels: precision at k = 1 to 10.");
  c.def_ro("recall_at", &PathReport::recall_at, "With several labels: recall at k = 1 to 10.");
  c.def_ro("f1", &PathReport::f1, "With several labels: the micro-averaged F1 at the threshold.");
}

void bind_path_report(nb::module_& m) {
  auto c = nb::class_<PathReport>(
      m, "PathReport", "How well a PathClassifier classifies texts whose labels are known.");
  c.def_ro("learnt", &PathReport::learnt,
           "The number of training texts; 0 in a report of `evaluate`.");
  c.def_ro("tested", &PathReport::tested, "The number of evaluated texts.");
  c.def_ro("skipped", &PathReport::skipped, "Rows without a label, or of weight 0.");
  c.def_ro("classes", &PathReport::classes, "The number of the classifier's classes.");
  c.def_ro("untested_classes", &PathReport::untested_classes, "Classes without a tested text.");
  c.def_ro("single_text_classes", &PathReport::single_text_classes,
           "Classes with one distinct text in this training, which is never held out.");
  c.def_ro("single_text_share", &PathReport::single_text_share,
           "Fraction of the training's texts in those classes.");
  c.def_ro("from_names", &PathReport::from_names,
           "Leaves trained on their names; not counted in `learnt`.");
  c.def_ro("unknown_labels", &PathReport::unknown_labels,
           "Tested texts whose label is no class; they count as errors.");
  c.def_ro("weighted_training", &PathReport::weighted_training,
           "Whether texts had unequal weights; the metrics are unweighted.");
  bind_scores(c);
  c.def_ro("labels", &PathReport::labels, "By id, the labels of the hierarchy's nodes.");
  const auto add_list = [&c](const char* name, const char* about) {
    c.def_prop_ro(
        name,
        [name](const PathReport& report) {
          const nb::object all = nb::module_::import_("json").attr("loads")(report.json());
          return Result<"list[dict[str, typing.Any]]">(nb::object(all[name]));
        },
        about);
  };
  add_list("sure",
           "For several confidence thresholds (key `sure`): the fractions `answered` and "
           "`complete`, and the accuracy `right`.");
  add_list("confusions", "Classes most mixed up: `first`, `second`, `texts`.");
  add_list("suspects",
           "Suspected label errors: `row`, `text`, `label`, `answer`, `label_confidence`, "
           "`confidence`.");
  add_list(
      "nodes",
      "Each node's `path`, its `texts`, and the number that are correct down to it (`right`).");
  c.def("text", &PathReport::text, "The report as text.");
  c.def("json", &PathReport::json, "The report as JSON.");
  c.def("svg", &PathReport::svg, "The tree, coloured by accuracy.");
  c.def("save", on_file(&PathReport::save), "path"_a,
        "Writes `json()` or `svg()` to a name that ends so, else `text()`.");
  c.def("__repr__", &PathReport::text);
}

}  // namespace

void bind_classify(nb::module_& m) {
  bind_answer(m);
  bind_answers(m);
  bind_path_report(m);
  Class c(m, "PathClassifier",
          "A hierarchical text classifier: trains on labelled texts, and predicts a path in a "
          "taxonomy with a confidence for each level.");
  for (const auto bind : {bind_making, bind_properties, bind_learning, bind_files, bind_prediction,
                          bind_all_classes, bind_diagnostics, bind_label_file, bind_storing}) {
    bind(c);
  }
}
