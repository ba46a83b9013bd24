// The exact queries of `Hierarchy`, its `diff`, and the similarity of an embedding's nodes.
#include <nanobind/ndarray.h>
#include <nanobind/stl/map.h>

#include <array>
#include <cmath>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/command/run.hpp>
#include <spiraltorch/hierarchy/concept.hpp>
#include <spiraltorch/hierarchy/diff.hpp>
#include <spiraltorch/view/view.hpp>
#include <unordered_map>

#include "arrays.hpp"
#include "embed.hpp"
#include "node_arguments.hpp"
#include "tables.hpp"

using st::Hierarchy;

namespace {

using Indices = std::vector<std::int32_t>;

Indices indices_in(const char* op, const Hierarchy& h, nb::handle nodes, bool by_index) {
  if (by_index) {
    nb::ndarray<const std::int32_t, nb::ndim<1>, nb::c_contig, nb::device::cpu> array;
    if (nb::try_cast(nodes, array, false)) return {array.data(), array.data() + array.size()};
    if (Indices out; nb::try_cast(elements_of(nodes), out)) return out;
    st::fail(st::Errc::dtype, op, "by_index=True needs integers, such as those of `indices`");
  }
  // Strings are read in place, a batch at a time, so that their memory accesses overlap.
  constexpr std::size_t kBatch = 128;
  const nb::list all = elements_of(nodes);
  std::vector<std::string> converted(std::min(kBatch, all.size()));
  std::vector<std::string_view> names;
  Indices out;
  while (out.size() < all.size()) {
    const auto first = static_cast<Py_ssize_t>(out.size());
    const auto batch = nb::borrow<nb::list>(
        owned(PyList_GetSlice(all.ptr(), first, first + std::ssize(converted))));
    names.clear();
    for (const nb::handle node : batch) {
      std::string& text = converted[names.size()];
      std::int64_t id = 0;
      if (nb::try_cast(node, names.emplace_back())) continue;
      const bool is_integer = PyLong_CheckExact(node.ptr()) && nb::try_cast(node, id);
      names.back() = text = is_integer ? std::to_string(id) : node_name(op, node);
    }
    const Indices some = h.indices(st::List<std::string_view>(names), op);
    out.insert(out.end(), some.begin(), some.end());
  }
  return out;
}

// Caches names as Python objects, because many pairs share the same few common ancestors.
struct NameCache {
  const Hierarchy& h;
  std::unordered_map<std::int32_t, nb::object> made{{-1, nb::none()}};

  nb::object name(std::int32_t node) {
    nb::object& out = made[node];
    if (!out) out = labelled_name(h.nodes()[static_cast<std::size_t>(node)], h.label(node));
    return out;
  }
  NameList names(const Indices& nodes) {
    nb::list out;
    for (const std::int32_t node : nodes) out.append(name(node));
    return out;
  }
};

NameList names_at(const Hierarchy& h, const Indices& nodes) { return NameCache{h}.names(nodes); }

using Relatives = std::vector<std::string> (Hierarchy::*)(std::string_view) const;

void bind_relatives(nb::class_<Hierarchy>& c, const char* op, Relatives query, const char* doc) {
  const auto call = [op, query](const Hierarchy& h, const NodeArgument& node) {
    return names_at(h, unlocked([&, name = node.text(op)] { return h.indices((h.*query)(name)); }));
  };
  c.def(op, call, "node"_a, doc);
}

// Two nodes, or arrays of them.
struct NodePairs {
  const char* op;
  const Hierarchy& h;
  nb::handle a, b;
  bool by_index;

  [[nodiscard]] bool is_one() const { return is_one_node(a) && is_one_node(b); }
  template <class Query>
  auto run(const Query& query) const {
    const Indices x = indices_in(op, h, a, by_index), y = indices_in(op, h, b, by_index);
    return unlocked([&] { return query(x, y); });
  }
};

AnyResult is_ancestor(const Hierarchy& h, GivenNodeList a, GivenNodeList b, bool by_index) {
  const NodePairs pairs{"is_ancestor", h, a, b, by_index};
  const auto found = pairs.run([&](const auto& x, const auto& y) { return h.is_ancestor(x, y); });
  return pairs.is_one() ? nb::cast(found[0] != 0) : array_like(a, b, found);
}

AnyResult distance(const Hierarchy& h, GivenNodeList a, GivenNodeList b, bool by_index) {
  const NodePairs pairs{"distance", h, a, b, by_index};
  const auto found = pairs.run([&](const auto& x, const auto& y) { return h.distance(x, y); });
  if (!pairs.is_one()) return array_like(a, b, found);
  return std::isinf(found[0]) ? nb::none() : nb::cast(static_cast<std::int64_t>(found[0]));
}

AnyResult common_ancestor(const Hierarchy& h, GivenNodeList a, GivenNodeList b, bool by_index) {
  const NodePairs pairs{"lowest_common_ancestor", h, a, b, by_index};
  const auto found =
      pairs.run([&](const auto& x, const auto& y) { return h.lowest_common_ancestor(x, y); });
  if (pairs.is_one()) return by_index ? nb::cast(found[0]) : NameCache{h}.name(found[0]);
  return by_index ? array_like(a, b, found) : nb::object(names_at(h, found));
}

AnyResult common_ancestors(const Hierarchy& h, GivenNodeList a, GivenNodeList b, bool by_index) {
  const NodePairs pairs{"lowest_common_ancestors", h, a, b, by_index};
  NameCache cache{h};
  nb::list out;
  for (const Indices& found :
       pairs.run([&](const auto& x, const auto& y) { return h.lowest_common_ancestors(x, y); })) {
    out.append(by_index ? nb::cast(found) : nb::object(cache.names(found)));
  }
  return pairs.is_one() ? nb::object(out[0]) : nb::object(out);
}

// Returns the hierarchy that serves exact queries: the argument itself, or an embedding's.
const Hierarchy* exact_source(const Hierarchy& h) { return &h; }
std::shared_ptr<const Hierarchy> exact_source(const st::HierarchyEmbedding& e) {
  auto stored = e.hierarchy();
  st::require(
      stored != nullptr, st::Errc::invalid_value, "similarity",
      "the embedding contains no hierarchy: call this method on the one that it was fitted to");
  return stored;
}

template <class Of>
AnyResult similarity(const Of& of, GivenNodeList a, GivenNodeList b, const std::string& method,
                     bool by_index) {
  const auto h = exact_source(of);
  const NodePairs pairs{"similarity", *h, a, b, by_index};
  const auto found =
      pairs.run([&](const auto& x, const auto& y) { return h->similarity(x, y, method); });
  return pairs.is_one() ? nb::cast(found[0]) : array_like(a, b, found);
}

template <class Of>
ScoredNames most_similar(const Of& of, const NodeArgument& node, std::int64_t k,
                         Given<"collections.abc.Iterable[str | int] | str"> among,
                         std::string method) {
  const auto h = exact_source(of);
  st::SimilarOptions options{std::move(method)};
  if (!among.is_none() && is_one_node(among)) {
    options.leaves = true;
    st::require(among.equal(nb::str("leaves")), st::Errc::invalid_value, "most_similar",
                "among must be 'leaves' or a list of nodes");
  } else if (!among.is_none()) {
    options.among = names_in("most_similar", among);
  }
  nb::list out;
  for (const auto& [name, score] : unlocked(
           [&, name = node.text("most_similar")] { return h->most_similar(name, k, options); })) {
    out.append(nb::make_tuple(labelled_name(name, h->label(h->index(name))), score));
  }
  return out;
}

template <class Of>
void bind_similarity() {
  class_of<Of>()
      .def("similarity", similarity<Of>, "a"_a, "b"_a, "method"_a = "wu_palmer", nb::kw_only(),
           "by_index"_a = false,
           "The similarity of nodes by their common ancestors in the hierarchy.\n\n"
           "Parameters\n----------\n"
           "a, b : node or array of nodes\n"
           "    Ids, labels or paths.\n"
           "method : {'wu_palmer', 'path', 'jaccard', 'lin', 'resnik'}, default 'wu_palmer'\n"
           "    The measure. All but 'resnik' range from 0 to 1.\n"
           "by_index : bool, default False\n"
           "    Whether the nodes are given by their `indices`.\n\n"
           "Returns\n-------\n"
           "float or array\n"
           "    One value for each pair.")
      .def("most_similar", most_similar<Of>, "node"_a, "k"_a = 10, "among"_a = nb::none(),
           "method"_a = "wu_palmer",
           "The nodes that are most similar to a given node, by `similarity`.\n\n"
           "Parameters\n----------\n"
           "node : str or int\n"
           "    An id, a label or a path.\n"
           "k : int, default 10\n"
           "    The maximum number of results.\n"
           "among : 'leaves' or list of nodes, optional\n"
           "    The candidates; by default all other nodes.\n"
           "method : {'wu_palmer', 'path', 'jaccard', 'lin', 'resnik'}, default 'wu_palmer'\n"
           "    The measure. All but 'resnik' range from 0 to 1.\n\n"
           "Returns\n-------\n"
           "list of (str, float)\n"
           "    Names and similarities, the most similar first.");
}

void bind_lookups(nb::class_<Hierarchy>& c) {
  c.def(
      "indices",
      [](const Hierarchy& h, GivenNodeList nodes) -> AnyResult {
        return array_like(nodes, nodes, indices_in("indices", h, nodes, false));
      },
      "nodes"_a, "Returns the `index` of each of many nodes, for queries with by_index=True.");
  c.def(
      "resolve", [](const Hierarchy& h, const NodeArgument& text)->Result<"list[tuple[str, str]]"> {
        constexpr std::array kKinds{"id", "label", "synonym", "path"};
        nb::list out;
        for (const auto& [node, kind] :
             unlocked([&, name = text.text("resolve")] { return h.resolve(name); })) {
          out.append(
              nb::make_tuple(names_at(h, {node})[0], kKinds[static_cast<std::size_t>(kind)]));
        }
        return out;
      },
      "text"_a,
      "Returns all nodes that match a text, each with the kind of its match: 'id', 'label', "
      "'synonym' or 'path'. Queries prefer a match by id, and otherwise need a unique match.");
  c.def(
      "label",
      [](const Hierarchy& h, const NodeArgument& node) { return h.label(node.text("label")); },
      "node"_a, "Returns a node's label, or its name if it has no label.");
  c.def(
      "definition",
      [](const Hierarchy& h, const NodeArgument& node) {
        return h.definition(node.text("definition"));
      },
      "node"_a, "The node's definition where the file has one, else an empty string.");
  c.def(
      "path_text",
      [](const Hierarchy& h, const NodeArgument& node) {
        return h.path_text(h.index(node.text("path_text"), "path_text"));
      },
      "node"_a, "The labels along the `path` of `node`, such as 'Electronics > Audio'.");
  c.def(
      "find",
      [](const Hierarchy& h, const std::string& text, std::int64_t k) {
        return names_at(h, unlocked([&] { return h.indices(h.find(text, k)); }));
      },
      "text"_a, "k"_a = 10,
      "Up to k nodes whose label or synonym resembles the text, best first. Tolerates case and "
      "typos.");
  c.def(
      "problems", [](const Hierarchy& h)->Result<"list[dict[str, typing.Any]]"> {
        nb::list out;
        for (const auto& [kind, nodes, message] : unlocked([&] { return h.problems(); })) {
          out.append(nb::handle(nb::dict().type())("kind"_a = kind, "nodes"_a = nodes,
                                                   "message"_a = message));
        }
        return out;
      },
      "Cycles, redundant edges, siblings with the same label and stray roots, as dicts with the "
      "keys kind, nodes and message.");
}

using PyConcept = Result<"spiraltorch.hierarchy.Concept">;

PyConcept python_concept(const st::Concept& given) {
  const auto pairs = [](const std::vector<st::TaggedText>& texts) {
    nb::list out;
    for (const auto& [text, language] : texts) out.append(nb::make_tuple(text, language));
    return out;
  };
  nb::dict preferred;
  for (const auto& [language, label] : given.preferred_labels)
    preferred[nb::cast(language)] = label;
  nb::list statements;
  for (const auto& [property, value, language] : given.statements)
    statements.append(nb::make_tuple(property, value, language));
  return nb::module_::import_("spiraltorch.hierarchy")
      .attr("Concept")(given.name, preferred, pairs(given.alternative_labels),
                       pairs(given.hidden_labels), pairs(given.definitions), given.notations,
                       given.schemes, statements);
}

void bind_concepts(nb::class_<Hierarchy>& c) {
  c.def(
      "concept_of",
      [](const Hierarchy& h, const NodeArgument& node) {
        return python_concept(
            unlocked([&, name = node.text("concept_of")] { return h.concept_of(name); }));
      },
      "node"_a,
      "Returns the source's full description of a node: labels and definitions in all languages, "
      "notations, schemes and other statements.");
  c.def(
      "schemes", [](const Hierarchy& h)->Result<"list[spiraltorch.hierarchy.Concept]"> {
        nb::list out;
        for (const st::Concept& scheme : unlocked([&] { return h.schemes(); }))
          out.append(python_concept(scheme));
        return out;
      },
      "The concept schemes that the source names, with their titles as labels.");
  c.def("languages", &Hierarchy::languages, Unlocked(),
        "The language tags of the preferred labels, in lower case and sorted.");
  c.def("with_language", &Hierarchy::with_language, "language"_a, Unlocked(),
        "A copy with labels and definitions in this language. A node without that language falls "
        "back to English, then to an untagged text, then to any other language.");
}

void bind_diff(nb::module_& m, nb::class_<Hierarchy>& hierarchy) {
  using Diff = st::HierarchyDiff;
  auto c = nb::class_<Diff>(m, "HierarchyDiff", "The changes between two versions of a hierarchy.");
  const auto list = [&](const char* kind, std::vector<std::string> Diff::* names,
                        Hierarchy Diff::* in, const char* doc) {
    c.def_prop_ro(
        kind, [=](const Diff& d) { return names_at(d.*in, (d.*in).indices(d.*names)); }, doc);
  };
  list("added", &Diff::added, &Diff::newer, "Nodes that only the new version has.");
  list("removed", &Diff::removed, &Diff::older, "Nodes that only the old version has.");
  list("moved", &Diff::moved, &Diff::newer, "Reparented nodes, without their descendants.");
  list("renamed", &Diff::renamed, &Diff::newer, "Nodes whose label changed.");
  list("edited", &Diff::edited, &Diff::newer,
       "Nodes whose other statements changed, such as synonyms, translations, notes or mappings.");
  c.def_ro("edited_schemes", &Diff::edited_schemes,
           "For two SKOS files, each scheme or collection whose own statements differ, with the "
           "properties of those statements.");
  c.def_prop_ro(
      "replaced_by", [](const Diff& d)->Result<"dict[str, list[str]]"> {
        nb::dict out;
        for (const st::NodeChange& change : d.changes) {
          const Indices others = d.replacements(change);
          if (!others.empty())
            out[names_at(d.older, {change.old_index})[0]] = names_at(d.newer, others);
        }
        return out;
      },
      "For each removed node that was obsoleted or merged, the nodes that replace it.");
  bind_forms(c);
  c.def("to_json", &Diff::json, Unlocked(), "`to_dict` as JSON.");
  def_table(c, "A data frame with the rows and columns of `to_csv`.");
  c.def("to_csv", &Diff::csv, "guard_formulas"_a = true, Unlocked(),
        "CSV text with a row for each change. guard_formulas is as for `Hierarchy.write`.");
  c.def(
      "view",
      [](const Diff& d, GivenPath path) {
        unlocked([&, file = path_of(path)] { st::write_view(d, file); });
      },
      "path"_a, "Writes an HTML page to `path` that shows the changes on the map.");
  c.def("__len__", [](const Diff& d) { return d.changes.size() + d.edited_schemes.size(); });
  c.def("__repr__", [](const Diff& d) { return st::text("HierarchyDiff(", d.summary(), ')'); });
  c.def("__getstate__", [](const Diff& d) -> AnyTuple { return nb::make_tuple(d.older, d.newer); });
  c.def("__setstate__", [](Diff& d, const std::tuple<Hierarchy, Hierarchy>& versions) {
    new (&d) Diff(std::get<0>(versions).diff(std::get<1>(versions)));
  });
  hierarchy.def(
      "diff",
      [](const Hierarchy& h, GivenHierarchy newer) {
        return unlocked([&, other = hierarchy_in(newer)] { return h.diff(*other); });
      },
      "new"_a,
      "Compares the hierarchy with a newer version.\n\n"
      "Nodes are matched by id, and those without one by path, then by label, then by\n"
      "their children.\n\n"
      "Parameters\n----------\n"
      "new : Hierarchy, path or list of edges\n"
      "    The newer version.\n\n"
      "Returns\n-------\n"
      "HierarchyDiff\n"
      "    The added, removed, moved, renamed and edited nodes.");
}

}  // namespace

void bind_hierarchy_queries(nb::module_& m) {
  auto c = class_of<Hierarchy>();
  bind_relatives(c, "parents", &Hierarchy::parents,
                 "The parents of a node, given by id, label or path.");
  bind_relatives(c, "children", &Hierarchy::children, "The children of a node.");
  bind_relatives(c, "ancestors", &Hierarchy::ancestors, "All nodes above a node, nearest first.");
  bind_relatives(c, "descendants", &Hierarchy::descendants,
                 "All nodes below a node, nearest first.");
  bind_relatives(c, "siblings", &Hierarchy::siblings,
                 "The other children of a node's parents, or the other roots.");
  bind_relatives(c, "path", &Hierarchy::path,
                 "The nodes from a root down to `node`, on the longest path.");
  const auto pairwise = [&c](const char* op, auto query, const char* a, const char* b,
                             const char* doc) {
    c.def(op, query, nb::arg(a), nb::arg(b), nb::kw_only(), "by_index"_a = false,
          st::text(doc, " Also takes arrays of nodes, or with by_index=True of their `indices`.")
              .c_str());
  };
  pairwise("is_ancestor", is_ancestor, "ancestor", "node", "Whether `ancestor` is above `node`.");
  pairwise("distance", distance, "a", "b",
           "The number of edges on the shortest path from a to b through a common ancestor.\n"
           "Without a common ancestor it is None, or inf in arrays.");
  pairwise("lowest_common_ancestors", common_ancestors, "a", "b",
           "The common ancestors with no other one below them, deepest first; a or b may be one.");
  pairwise("lowest_common_ancestor", common_ancestor, "a", "b",
           "The first of `lowest_common_ancestors(a, b)`, or None (-1 as an index).");
  bind_lookups(c);
  bind_concepts(c);
  bind_diff(m, c);
  bind_similarity<Hierarchy>();
  bind_similarity<st::HierarchyEmbedding>();
  m.def(
      "file_info",
      [](GivenPath path) -> AnyDict {
        const std::string facts = unlocked([file = path_of(path)] { return st::file_info(file); });
        return nb::cast<nb::dict>(nb::module_::import_("json").attr("loads")(facts));
      },
      "path"_a,
      "Describes the file at `path`, which may be any that SpiralTorch reads or writes,\n"
      "as `spiraltorch info --json` does.");
}
