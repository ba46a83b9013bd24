#pragma once

#include <spiraltorch/embed/embedding.hpp>
#include <tuple>

#include "bind.hpp"

/// A Python callable as the progress callback; signals (Ctrl-C) are looked at after each epoch.
st::ProgressCallback progress_of(nb::handle callback);

/// What is asked of a trained embedding: evaluation, neighbours, other models, other formats.
void bind_embed_queries(nb::module_& m, nb::class_<st::HierarchyEmbedding>& c);

/// Where it is weak, and which settings would help: its report, and `compare_settings`.
void bind_embed_report(nb::module_& m, nb::class_<st::HierarchyEmbedding>& c);

/// Questions about a node's relatives, and their answers.
void bind_embed_predictions(nb::module_& m, nb::class_<st::HierarchyEmbedding>& c);

/// Points from elsewhere, and points for vector databases.
void bind_embed_points(nb::module_& m, nb::class_<st::HierarchyEmbedding>& c);

/// How it follows a hierarchy that changes.
void bind_embed_growth(nb::module_& m, nb::class_<st::HierarchyEmbedding>& c);

/// Its coordinates as an array of float64, pickling and copies.
void bind_embed_exchange(nb::class_<st::HierarchyEmbedding>& c);

/// The exact queries of `Hierarchy`, which embeddings share in part.
void bind_hierarchy_queries(nb::module_& m);

/// `Hierarchy.embed` and `smallest_exact_dim`.
void bind_embed_construction(nb::module_& m);
nb::type_slots embedding_slots();

/// Plain results are pickled and copied as a tuple of their parts.
template <class T, class... Parts>
void bind_state(nb::class_<T> c, Parts T::*... parts) {
  using State = std::tuple<Parts...>;
  c.def("__getstate__", [parts...](const T& x) { return State(x.*parts...); });
  c.def("__setstate__", [](T& x, const State& state) {
    std::apply([&x](const Parts&... values) { new (&x) T{values...}; }, state);
  });
}

/// What the text and the dict of a result are made of.
template <class T>
void bind_forms(nb::class_<T>& c) {
  c.def("__str__", [](const T& x) { return x.text(); });
  c.def(
      "to_dict",
      [](const T& x) -> AnyDict {
        return nb::cast<nb::dict>(nb::module_::import_("json").attr("loads")(x.json()));
      },
      "Dicts, lists, strings and numbers, as the command line's --json has them.");
}

void bind_embed_view(nb::class_<st::HierarchyEmbedding>& c);
