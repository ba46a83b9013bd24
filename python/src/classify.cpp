#include "classify.hpp"

#include <optional>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/classify/classifier.hpp>
#include <string>
#include <vector>

#include "aliases.hpp"
#include "arrays.hpp"
#include "cached.hpp"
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
using GivenNames = Given<"str | int | collections.abc.Sequence[str | int]">;
using GivenFeatures = Given<"spiraltorch.typing.TensorLike">;
using MaybeText = std::optional<std::string>;
using Class = nb::class_<PathClassifier>;

// Calls `f` on a copy of the classifier, without the GIL. The copy lets threads predict while
// another thread trains.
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
  nb::module_::import_("spiraltorch._cached").attr("forget")(nb::find(self));
  return std::move(report);
}

constexpr const char* kClassifierDoc =
    "Creates an untrained classifier.\n\n"
    "Parameters\n----------\n"
    "dim : int\n"
    "    The dimension of the text vectors: 32, 64, … 1024.\n"
    "epochs : int, optional\n"
    "    By default 5, with the tree head 15, and more for few texts. For documents,\n"
    "    which average over 40 words, it rises to 20 at 200 words.\n"
    "lr : float\n"
    "    Adagrad's initial learning rate, which decays to 0. Try 0.05 if the model\n"
    "    memorises noisy labels through rare words.\n"
    "dropout : float, default 0.5\n"
    "    The n-gram dropout probability. For documents the default rises to 0.9, unless\n"
    "    `epochs` is given.\n"
    "soft : float, default 0.1\n"
    "    The fraction of each target that the flat head spreads over its siblings, and\n"
    "    less over more distant classes.\n"
    "head : {'auto', 'flat', 'tree'}, default 'auto'\n"
    "    'flat' is one softmax, 'tree' one for each parent, and 'auto' is flat up to\n"
    "    5,000 classes. With `multilabel` and no encoder, 'flat' has a sigmoid for each label.\n"
    "hold : float, optional\n"
    "    The fraction of the texts held out for calibration and the report. By default\n"
    "    it is 5%, but at least 1,000 texts or 15%, whichever is less, at most 10,000\n"
    "    texts, and none below 200. With 0 the confidences are not calibrated.\n"
    "ngrams : int\n"
    "    The largest vocabulary, which bounds the model's size. The most frequent\n"
    "    n-grams are used.\n"
    "column_weights : list of float, optional\n"
    "    One for each column of text. By default they count equally, whatever their\n"
    "    length.\n"
    "feature_weight : float\n"
    "    The weight of all features, relative to the texts.\n"
    "separator : str\n"
    "    Separates the levels of a label given as one string. The spacing around '>' is\n"
    "    free, but '->', '>=', 'age >50' and 'C>T' are not split.\n"
    "seed, random_state : int\n"
    "    The random seed, under either name.\n"
    "encoder : SentenceEncoder, str or True, optional\n"
    "    Also a model's name or folder, or True for the default model. It replaces the\n"
    "    n-grams, and needs few examples or none. `dim`, `ngrams`, `dropout`, `soft`\n"
    "    and `column_weights` then have no effect, and there are no features.\n"
    "multilabel : bool, default False\n"
    "    Whether a text may have several labels.\n"
    "label_separator : str, optional\n"
    "    Separates the labels in one string; by default ';' or '|'. Labels that look like\n"
    "    lists with commas are refused unless it is given.\n"
    "reject_off_topic : bool, default True\n"
    "    With `multilabel`, whether to give no label to a text that is empty, or of\n"
    "    which much less is recognised than of the labelled texts. Empty columns do not\n"
    "    count against a text, nor do unknown words beside a known name.\n\n"
    "Examples\n--------\n"
    ">>> classifier = PathClassifier()\n"
    ">>> report = classifier.fit([\"claw hammer\", \"green tea\"], [\"Tools > Hand\", "
    "\"Food\"])\n"
    ">>> classifier.predict(\"hammer\").path\n"
    "('Tools', 'Hand')";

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
      kClassifierDoc);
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
      "The options that were passed to the constructor.");
  def_cached(
      c, "classes",
      [](const PathClassifier& self) {
        nb::list out;
        for (const auto& path : self.classes()) out.append(nb::tuple(nb::cast(path)));
        return Result<"list[tuple[str, ...]]">(out);
      },
      "The paths of all classes, as a read-only list.");
  c.def_prop_ro(
      "column_names",
      [](const PathClassifier& self) {
        const st::PathColumnNames names = self.column_names();
        return Result<"dict[str, list[str]]">(nb::dict().type()(
            "text"_a = names.text, "label"_a = names.label, "features"_a = names.features));
      },
      "The columns of `text`, `label` and `features` that it was trained on, if they had names.");
  def_cached(c, "hierarchy", &PathClassifier::hierarchy,
             "The hierarchy that it was last trained with, or None.");
  c.def_prop_ro("is_fitted", &PathClassifier::is_fitted, "Whether the classifier is trained.");
  c.def_prop_ro("temperature", &PathClassifier::temperature,
                "The divisor of the scores that calibrates confidences on held-out texts.");
  c.def_prop_ro("is_calibrated", &PathClassifier::is_calibrated,
                "Whether the confidences are calibrated. That needs enough held-out texts, and at "
                "most a tenth of the texts alone in their class.");
  c.def_prop_ro("threshold", &PathClassifier::threshold,
                "The lowest confidence at which a multi-label classifier predicts a label.");
  c.def_prop_rw(
      "reject_off_topic",
      [](const PathClassifier& self) { return self.options().reject_off_topic; },
      &PathClassifier::set_reject_off_topic,
      "The constructor's option `reject_off_topic`. It can be changed without retraining.");
  c.def("__repr__", &PathClassifier::repr);
}

constexpr const char* kClassifierFitDoc =
    "Trains the classifier. A failure leaves it unchanged.\n\n"
    "Parameters\n----------\n"
    "texts : iterable\n"
    "    Strings, or rows with one for each column. The first 65,536 bytes are used.\n"
    "    Column names are stored, and later input is matched by them: extra columns are\n"
    "    ignored, and a single renamed one replaces the missing one with a warning.\n"
    "labels : iterable\n"
    "    For each text, the names of its path's levels, or one string with separators.\n"
    "    Empty levels are dropped. Codes remain text, so 007 and 7 differ, and floats\n"
    "    from 2⁵³ on are refused. With `multilabel`, a list of such labels for each\n"
    "    text, or an indicator matrix, whose columns give the order of `classes`.\n"
    "    With `hierarchy`, the hierarchy gives that order instead.\n"
    "weights : numbers, optional\n"
    "    The sample weights. In an update they have the scale of the first training, and\n"
    "    default to its mean. Reported metrics are unweighted.\n"
    "features : array, optional\n"
    "    A row of numbers for each text. The columns are standardised.\n"
    "hierarchy : Hierarchy, optional\n"
    "    The taxonomy, which is stored in the model. A label then names a node by id,\n"
    "    label or path, and '/' separates levels too. A leaf without texts is trained\n"
    "    on its name, and is predicted less readily. An update removes the classes that\n"
    "    it lacks.\n"
    "update : bool, default False\n"
    "    Whether to continue the training, with new words and classes. It reports only\n"
    "    on its own texts, and never holds out one that was trained on. It recalibrates\n"
    "    if it covers half of the classes and has half as many validation texts as the\n"
    "    last calibration. In a full vocabulary, frequent new n-grams replace the\n"
    "    rarest ones, with a warning.\n"
    "checkpoint : str or path, optional\n"
    "    A file for the state of the training, also on Ctrl-C. Repeating the call\n"
    "    resumes from it with an identical result, and removes it at the end.\n"
    "checkpoint_seconds : float, default 30\n"
    "    The time between two checkpoints.\n"
    "suspects : int, default 20\n"
    "    The maximum number of suspected label errors in the report.\n"
    "unlabelled : iterable, optional\n"
    "    Texts without labels, to which a classifier with an encoder adapts.\n"
    "inner_nodes : bool, optional\n"
    "    Whether the inner nodes of `hierarchy` are classes too. By default they are\n"
    "    with an encoder and no examples.\n\n"
    "Returns\n-------\n"
    "PathReport\n"
    "    The scores on held-out texts.";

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
        nb::module_::import_("spiraltorch._columns")
            .attr("check_label_names")("fit", labels, options.column_names.text,
                                       options.column_names.features);
        return trained(self, [&](PathClassifier& copy) { return copy.fit(rows, paths, options); });
      },
      "texts"_a = nb::none(), "labels"_a = nb::none(), nb::kw_only(), "weights"_a = nb::none(),
      "features"_a = nb::none(), "hierarchy"_a = nb::none(), "update"_a = false,
      "checkpoint"_a = nb::none(), "checkpoint_seconds"_a = usual.checkpoint_seconds,
      "suspects"_a = usual.suspects, "unlabelled"_a = nb::none(), "inner_nodes"_a = nb::none(),
      kClassifierFitDoc);
}

constexpr const char* kFitFileDoc =
    "Trains on a table, which may be sorted and larger than memory.\n\n"
    "Beyond 64 MiB, the texts are shuffled through a temporary file in TMPDIR.\n\n"
    "Parameters\n----------\n"
    "path : str or path\n"
    "    A table, or a file in fastText's format, which needs no column names.\n"
    "text : str or list of str\n"
    "    The columns of text.\n"
    "label : str or list of str\n"
    "    The column of paths, or one column for each level. With `multilabel`, each\n"
    "    column holds labels, or two or more columns of 0 and 1 (true and false, yes\n"
    "    and no) are an indicator matrix. With any other value in the first 1,000 rows\n"
    "    their cells are labels, with a warning; in a later row it is an error.\n"
    "features : str or list of str, optional\n"
    "    Columns of numbers or of lists of numbers. 'e*' selects columns by prefix.\n"
    "weight : str, optional\n"
    "    The column of sample weights. An update takes the former one, if the table has it.\n"
    "delimiter, encoding, part : str, optional\n"
    "    As in `Hierarchy.read`; detected by default.\n"
    "header : bool, default True\n"
    "    Whether the table has a header. If not, give columns by position, from 0.\n"
    "guard_formulas : bool, default True\n"
    "    As in `Hierarchy.read`.\n"
    "hierarchy, update, checkpoint, checkpoint_seconds, suspects, unlabelled, inner_nodes\n"
    "    As in `fit`.\n\n"
    "Returns\n-------\n"
    "PathReport\n"
    "    The scores on held-out texts.";

void bind_evaluate_file(Class& c) {
  c.def(
      "evaluate_file",
      [](const PathClassifier& self, GivenPath path, GivenNames text, GivenNames label,
         std::int64_t suspects, bool header, bool guard_formulas) {
        const st::PathColumns columns{.text = column_names("evaluate_file", "text", text),
                                      .label = column_names("evaluate_file", "label", label),
                                      .header = header,
                                      .guard_formulas = guard_formulas};
        return asked(self, [&, file = path_of(path)](auto& copy) {
          return copy.evaluate_file(file, columns, suspects);
        });
      },
      "path"_a, "text"_a = nb::none(), "label"_a = nb::none(), nb::kw_only(), "suspects"_a = 20,
      "header"_a = true, "guard_formulas"_a = true,
      "Compares predictions with the labels of a table, as `evaluate` does.\n\n"
      "Parameters\n----------\n"
      "path : str or path\n"
      "    The table.\n"
      "text, label : str or list of str, optional\n"
      "    The table's columns; by default those used in training.\n"
      "header : bool, default True\n"
      "    Whether the table has a header. If not, give columns by position, from 0.\n"
      "guard_formulas : bool, default True\n"
      "    As in `Hierarchy.read`.\n"
      "suspects : int, default 20\n"
      "    The maximum number of suspected label errors in the report.");
}

void bind_fit_file(Class& c) {
  const st::PathFitOptions usual;
  c.def(
      "fit_file",
      [](PathClassifier& self, GivenPath path, GivenNames text, GivenNames label,
         GivenNames features, const MaybeText& weight, const MaybeText& delimiter,
         const MaybeText& encoding, const MaybeText& part,
         const std::optional<st::Hierarchy>& hierarchy, bool update, GivenPath checkpoint,
         double checkpoint_seconds, std::int64_t suspects, GivenRows unlabelled,
         std::optional<bool> inner_nodes, bool header, bool guard_formulas) {
        constexpr const char* kOp = "fit_file";
        const std::string file = path_of(path);
        const st::PathColumns columns{.text = column_names(kOp, "text", text),
                                      .label = column_names(kOp, "label", label),
                                      .features = column_names(kOp, "features", features),
                                      .weight = weight,
                                      .delimiter = character(kOp, "delimiter", delimiter),
                                      .encoding = encoding,
                                      .part = part,
                                      .header = header,
                                      .guard_formulas = guard_formulas};
        st::PathFitOptions options{
            {}, {}, hierarchy, update, optional_path(checkpoint), checkpoint_seconds, suspects};
        Inputs in(kOp, PathClassifier());
        if (!columns.text.empty()) in.texts.prefer(columns.text);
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
      "unlabelled"_a = nb::none(), "inner_nodes"_a = nb::none(), "header"_a = true,
      "guard_formulas"_a = true, kFitFileDoc);
}

constexpr const char* kPredictPathDoc =
    "Predicts the path of the most likely class.\n\n"
    "Parameters\n----------\n"
    "text : str, sequence or dict\n"
    "    One text, or a row with one for each column.\n"
    "threshold : float, optional\n"
    "    The path stops before the first level with a lower confidence.\n"
    "features : array, optional\n"
    "    The text's row of numbers, if the training had them.\n\n"
    "Returns\n-------\n"
    "PathAnswer\n"
    "    `path`, `confidences` for each level, `confidence`, and `complete`, which is\n"
    "    false if the threshold shortened the path.";

void bind_prediction(Class& c) {
  c.def(
      "predict",
      [](const PathClassifier& self, GivenRow text, std::optional<double> threshold,
         GivenFeatures numbers) {
        Inputs in("predict", self);
        const st::TextRow row = in.texts.row(text);
        const auto features = in.features.numbers(numbers);
        return asked(self, [&](auto& copy) { return copy.predict(row, {features, threshold}); });
      },
      "text"_a, nb::kw_only(), "threshold"_a = nb::none(), "features"_a = nb::none(),
      kPredictPathDoc);
  c.def(
      "predict_many",
      [](const PathClassifier& self, GivenRows texts, std::optional<double> threshold,
         GivenFeatures numbers) {
        Inputs in("predict_many", self);
        const auto rows = in.texts.rows(texts);
        const auto features = in.features.numbers(numbers);
        const st::PathAnswers all =
            asked(self, [&](auto& copy) { return copy.predict_many(rows, {features, threshold}); });
        return IndexedAnswers{
            all, nb::hasattr(texts, "iloc") ? nb::getattr(texts, "index") : nb::none()};
      },
      "texts"_a, nb::kw_only(), "threshold"_a = nb::none(), "features"_a = nb::none(),
      "Predicts the path of each text, on all threads.\n\n"
      "Parameters\n----------\n"
      "texts : iterable\n"
      "    Strings, or rows with one for each column of text. The columns of a data frame\n"
      "    are matched by name.\n"
      "threshold : float, optional\n"
      "    The path stops before the first level with a lower confidence.\n"
      "features : array, optional\n"
      "    A row of numbers for each text, if the training had them.\n\n"
      "Returns\n-------\n"
      "PathAnswers\n"
      "    A sequence of the results of `predict`, with `to_pandas()`.");
  c.def(
      "top",
      [](const PathClassifier& self, GivenRow text, std::int64_t k, GivenFeatures numbers) {
        Inputs in("top", self);
        const st::TextRow row = in.texts.row(text);
        const auto features = in.features.numbers(numbers);
        return asked(self, [&](auto& copy) { return copy.top(row, k, features); });
      },
      "text"_a, "k"_a = 5, nb::kw_only(), "features"_a = nb::none(),
      "The `k` most likely classes of `text`, the best first. `features` is as in\n"
      "`predict`.");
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
      "Predicts the labels of each text, with a multi-label classifier.\n\n"
      "Parameters\n----------\n"
      "texts : iterable\n"
      "    Strings, or rows with one for each column of text. The columns of a data frame\n"
      "    are matched by name.\n"
      "threshold : float, optional\n"
      "    The minimum confidence of a label; by default the model's.\n"
      "features : array, optional\n"
      "    A row of numbers for each text, if the training had them.\n\n"
      "Returns\n-------\n"
      "list of list of PathAnswer\n"
      "    At most 32 classes for each text. None is an ancestor of another.");
  c.def(
      "predict_proba",
      [](const PathClassifier& self, GivenRows texts, GivenFeatures numbers) {
        Inputs in("predict_proba", self);
        const auto rows = in.texts.rows(texts);
        const auto features = in.features.numbers(numbers);
        return asked(self, [&](auto& copy) { return copy.predict_proba(rows, features); });
      },
      "texts"_a, nb::kw_only(), "features"_a = nb::none(),
      "The confidence of each of `classes`, with a row for each of `texts`. `features` is\n"
      "as in `predict_many`.");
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
      "The most influential words of `text`, the strongest first, each with the\n"
      "confidence that the predicted class loses without it. `features` is as in\n"
      "`predict`.");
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
      "Compares predictions with labels.\n\n"
      "Parameters\n----------\n"
      "texts : iterable\n"
      "    Strings, or rows with one for each column of text. The columns of a data frame\n"
      "    are matched by name.\n"
      "labels : iterable\n"
      "    As in `fit`. A label that is not a known class counts as an error.\n"
      "features : array, optional\n"
      "    A row of numbers for each text, if the training had them.\n"
      "suspects : int, default 20\n"
      "    The maximum number of suspected label errors in the report.\n\n"
      "Returns\n-------\n"
      "PathReport\n"
      "    The scores.");
}

void bind_label_file(Class& c) {
  c.def(
      "label_file",
      [](const PathClassifier& self, GivenPath path, GivenPath out, std::optional<double> threshold,
         std::int64_t top, std::int64_t why, bool guard_formulas, GivenNames text,
         GivenNames features, const MaybeText& delimiter, const MaybeText& encoding,
         const MaybeText& part, bool lines, bool header) {
        constexpr const char* kOp = "label_file";
        const std::string from = path_of(path), to = path_of(out);
        const st::PathColumns columns{.text = column_names(kOp, "text", text),
                                      .features = column_names(kOp, "features", features),
                                      .delimiter = character(kOp, "delimiter", delimiter),
                                      .encoding = encoding,
                                      .part = part,
                                      .lines = lines,
                                      .header = header};
        return asked(self, [&](auto& copy) {
          return copy.label_file(from, to, {top, why, guard_formulas, columns, threshold});
        });
      },
      "path"_a, "out"_a, nb::kw_only(), "threshold"_a = nb::none(), "top"_a = 0, "why"_a = 0,
      "guard_formulas"_a = true, "text"_a = nb::none(), "features"_a = nb::none(),
      "delimiter"_a = nb::none(), "encoding"_a = nb::none(), "part"_a = nb::none(),
      "lines"_a = false, "header"_a = true,
      "Copies a table row by row, and appends the predictions.\n\n"
      "The new columns are path and confidence, and level_1, level_1_confidence and so\n"
      "on. If one of the names exists, they get the prefix 'new_'.\n\n"
      "Parameters\n----------\n"
      "path : str or path\n"
      "    The table.\n"
      "out : str or path\n"
      "    The CSV, TSV, Parquet or Feather file to write. The last two are built in\n"
      "    memory, and keep the column types of such an input.\n"
      "threshold : float, optional\n"
      "    The path stops before the first level with a lower confidence.\n"
      "top : int, default 0\n"
      "    The number of most likely classes, in choice_1, choice_1_confidence and so on.\n"
      "why : int, default 0\n"
      "    The number of most influential words, in the column why.\n"
      "guard_formulas : bool, default True\n"
      "    As in `Hierarchy.read` and `Hierarchy.write`.\n"
      "text, features : str or list of str, optional\n"
      "    The columns to read; by default those of the training.\n"
      "delimiter, encoding, part : str, optional\n"
      "    As in `Hierarchy.read`; detected by default.\n"
      "header : bool, default True\n"
      "    Whether the table has a header. If not, give columns by position, from 0.\n"
      "lines : bool, default False\n"
      "    Whether the file has one text on each line, and no header.\n\n"
      "Returns\n-------\n"
      "int\n"
      "    The number of rows.");
}

void bind_storing(Class& c) {
  c.def(
      "save",
      [](const PathClassifier& self, GivenPath path) {
        asked(self, [file = path_of(path)](auto& copy) { copy.save(file); });
      },
      "path"_a,
      "Writes the model to `path` as safetensors. Predictions are identical after\n"
      "loading.");
  c.def_static(
      "load",
      [](GivenPath path, bool mmap, GivenEncoder encoder) {
        const std::string file = path_of(path);
        const auto model = encoder_in(encoder);
        const Unlock unlock;
        return PathClassifier::load(file, mmap, model);
      },
      "path"_a, nb::kw_only(), "mmap"_a = false, "encoder"_a = nb::none(),
      "Reads what `save` wrote.\n\n"
      "Parameters\n----------\n"
      "path : str or path\n"
      "    The file.\n"
      "mmap : bool, default False\n"
      "    Whether to memory-map it, so that processes share the vectors. It may then be\n"
      "    replaced (`save`, `mv`), but overwriting it in place (`cp`) can crash the\n"
      "    process.\n"
      "encoder : SentenceEncoder, optional\n"
      "    Replaces the recorded encoder, for example on another device. A different\n"
      "    model is refused.");
  c.def("__getstate__", [](const PathClassifier& self) {
    const auto bytes = asked(self, [](auto& copy) { return copy.to_bytes(); });
    return nb::bytes(bytes.data(), bytes.size());
  });
  c.def("__setstate__", [](PathClassifier& self, const nb::bytes& state) {
    const std::span bytes(static_cast<const std::byte*>(state.data()), state.size());
    new (&self) PathClassifier(PathClassifier::from_bytes(bytes));
  });
  c.def("__copy__", [](const PathClassifier& self) { return self; });
  c.def("__deepcopy__", [](const PathClassifier& self, GivenMemo) { return self; }, "memo"_a);
}

}  // namespace

void bind_classify(nb::module_& m) {
  bind_classify_results(m);
  Class c(m, "PathClassifier", nb::is_weak_referenceable(),
          "A hierarchical text classifier: trains on labelled texts, and predicts a path in a "
          "taxonomy with a confidence for each level.");
  for (const auto bind :
       {bind_making, bind_properties, bind_learning, bind_evaluate_file, bind_fit_file,
        bind_prediction, bind_all_classes, bind_diagnostics, bind_label_file, bind_storing}) {
    bind(c);
  }
}
