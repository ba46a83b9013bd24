#include "classify.hpp"

#include <optional>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/classify/classifier.hpp>
#include <string>
#include <vector>

#include "aliases.hpp"
#include "arrays.hpp"
#include "classify_inputs.hpp"
#include "objects.hpp"
#include "rank.hpp"
#include "semantic.hpp"
#include "stored.hpp"

using st::PathClassifier;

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

void bind_making(Class& c) {
  const st::PathClassifierOptions usual;
  c.def(
      "__init__",
      [](PathClassifier* self, std::int64_t dim, std::optional<std::int64_t> epochs, double lr,
         double dropout, double soft, const std::string& head, std::optional<double> hold,
         std::int64_t ngrams, const std::optional<std::vector<double>>& column_weights,
         double feature_weight, const std::string& separator, std::uint64_t seed,
         std::optional<std::uint64_t> random_state, GivenEncoder encoder, bool multilabel,
         const std::string& label_separator, bool reject_off_topic) {
        new (self) PathClassifier({dim, epochs, lr, dropout, soft, head, hold, ngrams,
                                   column_weights.value_or(std::vector<double>()), feature_weight,
                                   separator, seed_of(random_state, seed), encoder_in(encoder),
                                   multilabel, label_separator, reject_off_topic});
      },
      nb::kw_only(), "dim"_a = usual.dim, "epochs"_a = nb::none(), "lr"_a = usual.lr,
      "dropout"_a = usual.dropout, "soft"_a = usual.soft, "head"_a = usual.head,
      "hold"_a = nb::none(), "ngrams"_a = usual.ngrams, "column_weights"_a = nb::none(),
      "feature_weight"_a = usual.feature_weight, "separator"_a = usual.separator,
      "seed"_a = usual.seed, "random_state"_a = nb::none(), "encoder"_a = nb::none(),
      "multilabel"_a = false, "label_separator"_a = "", "reject_off_topic"_a = true,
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
      "- `label_separator`: between the labels of one string; by default ';' or '|'.\n"
      "- `reject_off_topic`: with `multilabel`, a text of which little is recognised gets no "
      "label.");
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
        if (!o.reject_off_topic) out["reject_off_topic"] = false;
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
  c.def_prop_rw(
      "reject_off_topic",
      [](const PathClassifier& self) { return self.options().reject_off_topic; },
      &PathClassifier::set_reject_off_topic,
      "That option, which can be changed without a new training.");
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
        Inputs in("fit", update ? self : PathClassifier(self.options()));
        const auto rows = in.texts.rows_or_none(texts),
                   paths = in.label_rows(labels, hierarchy.has_value());
        st::PathFitOptions options{optional_numbers("fit", weights),
                                   in.features.numbers(features),
                                   hierarchy,
                                   update,
                                   optional_path(checkpoint),
                                   checkpoint_seconds,
                                   suspects};
        options.unlabelled = in.texts.rows_or_none(unlabelled);
        options.inner_nodes = inner_nodes;
        options.classes = in.classes;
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
        options.unlabelled = in.texts.rows_or_none(unlabelled);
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
        return IndexedAnswers{
            all, nb::hasattr(texts, "iloc") ? nb::getattr(texts, "index") : nb::none()};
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
        const auto rows = in.texts.rows(texts), paths = in.label_rows(labels);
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

}  // namespace

void bind_classify(nb::module_& m) {
  bind_classify_results(m);
  Class c(m, "PathClassifier",
          "A hierarchical text classifier: trains on labelled texts, and predicts a path in a "
          "taxonomy with a confidence for each level.");
  for (const auto bind : {bind_making, bind_properties, bind_learning, bind_files, bind_prediction,
                          bind_all_classes, bind_diagnostics, bind_label_file, bind_storing}) {
    bind(c);
  }
}
