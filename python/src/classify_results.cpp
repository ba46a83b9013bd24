// The classifier's predictions and its report.
#include <nanobind/stl/map.h>

#include <string>
#include <tuple>
#include <unordered_map>
#include <vector>

#include "cached.hpp"
#include "classify.hpp"
#include "stored.hpp"
#include "tables.hpp"

using st::PathAnswer;
using st::PathReport;

namespace {

template <auto member, Words type>
Result<type> as_tuple(const PathAnswer& answer) {
  return Result<type>(nb::tuple(nb::cast(answer.*member)));
}

void bind_answer(nb::module_& m) {
  using State = std::tuple<std::vector<std::string>, std::vector<double>, double, bool>;
  using LabelledState = std::tuple<State, std::vector<std::string>, bool>;
  nb::class_<PathAnswer>(m, "PathAnswer", "The predicted path of a text.")
      .def_prop_ro(
          "path", as_tuple<&PathAnswer::path, "tuple[str, ...]">,
          "The predicted nodes, from the top level down; empty if no level reaches the threshold.")
      .def_prop_ro("labels", as_tuple<&PathAnswer::labels, "tuple[str, ...]">,
                   "The labels of the path's nodes; a node without one has its id.")
      .def_prop_ro("confidences", as_tuple<&PathAnswer::confidences, "tuple[float, ...]">,
                   "For each level, the probability that the text belongs there or below.")
      .def_ro("confidence", &PathAnswer::confidence,
              "The confidence of the class if `complete`, otherwise that of the last level; 0 for "
              "an empty path.")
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

Result<"list[tuple[str, ...]]"> paths_of(const IndexedAnswers& answers) {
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
  nb::class_<IndexedAnswers> c(m, "PathAnswers", nb::is_weak_referenceable(),
                               "The predictions for many texts. Their lists are read-only.");
  def_cached(c, "paths", paths_of, "The predicted path of each text.");
  def_cached(c, "confidences", &IndexedAnswers::confidences,
             "The `confidence` of each text's prediction.");
  def_cached(c, "nodes", &IndexedAnswers::nodes,
             "An integer id of each text's path; the empty path has id 0.");
  c.def(
       "__getitem__",
       [](const IndexedAnswers& all, std::int64_t row) {
         return all[row < 0 && row >= -all.size() ? row + all.size() : row];
       },
       "row"_a)
      .def("__iter__",
           [](nb::handle_t<IndexedAnswers> self) {
             return Result<"collections.abc.Iterator[PathAnswer]">(
                 nb::steal(PySeqIter_New(self.ptr())));
           })
      .def(
          "to_pandas", [](const IndexedAnswers& all) { return frame_of(all.table(), all.index); },
          "A data frame with the columns that `label_file` adds, and the index of the texts.")
      .def(
          "to_columns", [](const IndexedAnswers& all) { return columns_of(all.table()); },
          kColumnsDoc)
      .def("__getstate__",
           [](const IndexedAnswers& all) -> AnyTuple {
             return nb::make_tuple(all.json(), all.index);
           })
      .def("__setstate__",
           [](IndexedAnswers& self, const std::tuple<std::string, nb::object>& state) {
             new (&self)
                 IndexedAnswers{st::PathAnswers::from_json(std::get<0>(state)), std::get<1>(state)};
           })
      .def("__len__", &IndexedAnswers::size)
      .def("__repr__", &IndexedAnswers::repr);
}

void bind_scores(nb::class_<PathReport>& c) {
  c.def_ro("accuracy", &PathReport::accuracy,
           "The fraction of the texts whose whole path is correct.");
  c.def_ro("distance", &PathReport::distance,
           "The mean number of edges between prediction and label.");
  c.def_ro("calibration_error", &PathReport::calibration_error,
           "The mean gap between confidence and accuracy, over ten confidence bins.");
  c.def_ro("levels", &PathReport::levels,
           "The accuracy down to each level, among the labels that reach that level.");
  c.def_ro("precision_at", &PathReport::precision_at,
           "For a multi-label classifier, the precision at k = 1 to 10.");
  c.def_ro("recall_at", &PathReport::recall_at,
           "For a multi-label classifier, the recall at k = 1 to 10.");
  c.def_ro("f1", &PathReport::f1,
           "For a multi-label classifier, the micro-averaged F1 at the threshold.");
}

void bind_path_report(nb::module_& m) {
  auto c = nb::class_<PathReport>(
      m, "PathReport", "How well a PathClassifier classifies texts whose labels are known.");
  c.def_ro("learnt", &PathReport::learnt,
           "The number of training texts; 0 in a report of `evaluate`.");
  c.def_ro("tested", &PathReport::tested, "The number of evaluated texts.");
  c.def_ro("skipped", &PathReport::skipped, "Rows without a label, or of weight 0.");
  c.def_ro("classes", &PathReport::classes, "The number of the classifier's classes.");
  c.def_ro("added_classes", &PathReport::added_classes, "The classes that an update has added.");
  c.def_ro("untested_classes", &PathReport::untested_classes, "Classes without a tested text.");
  c.def_ro("single_text_classes", &PathReport::single_text_classes,
           "Classes with one distinct text in this training. An update counts only new classes.");
  c.def_ro("single_text_share", &PathReport::single_text_share,
           "The fraction of all texts so far that is in those classes.");
  c.def_ro("from_names", &PathReport::from_names,
           "Leaves trained on their names; not counted in `learnt`.");
  c.def_ro("unknown_labels", &PathReport::unknown_labels,
           "Evaluated texts whose label is not a known class. They count as errors.");
  c.def_ro("weighted_training", &PathReport::weighted_training,
           "Whether texts had unequal weights; the metrics are unweighted.");
  bind_scores(c);
  c.def_ro("labels", &PathReport::labels, "The labels of the hierarchy's nodes, keyed by id.");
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
  add_list("confusions",
           "The most often confused pairs of classes, with the keys `first`, `second`, `texts`.");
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
        "Writes `json()` or `svg()` if `path` has that extension, and else `text()`.");
  c.def("__repr__", &PathReport::text);
}

}  // namespace

void bind_classify_results(nb::module_& m) {
  bind_answer(m);
  bind_answers(m);
  bind_path_report(m);
}
