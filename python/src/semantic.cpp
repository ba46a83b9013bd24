#include "semantic.hpp"

#include <spiraltorch/base/text.hpp>
#include <spiraltorch/semantic.hpp>

#include "arrays.hpp"
#include "cached.hpp"
#include "node_arguments.hpp"
#include "stored.hpp"
#include "tables.hpp"

using st::Hierarchy;
using st::HierarchyMapping;
using st::SemanticIndex;
using st::SentenceEncoder;

namespace {

using GivenTextList = Given<"collections.abc.Iterable[str] | str">;
using GivenDefinitions = Given<"collections.abc.Iterable[str | None] | str | None">;
using GivenPairs = Given<
    "collections.abc.Mapping[typing.Any, typing.Any] | collections.abc.Iterable[typing.Any] | "
    "spiraltorch.typing.AnyPath | None">;
using GivenRejections = Given<
    "collections.abc.Mapping[typing.Any, typing.Any] | collections.abc.Iterable[typing.Any] | "
    "None">;
using MappingItems = Result<"collections.abc.ItemsView[str, list[tuple[str, float]]]">;

nb::object semantic_module() { return nb::module_::import_("spiraltorch.semantic"); }

std::string download(const std::string& name, const std::string& revision,
                     const std::vector<std::string>& patterns) {
  const Lock lock;
  const auto [folder, problem] = nb::cast<std::pair<std::string, std::string>>(
      semantic_module().attr("_download")(name, revision, patterns));
  if (!folder.empty()) return folder;
  st::fail(st::Errc::io, "SentenceEncoder", st::text("cannot download '", name, "': ", problem));
}

std::vector<std::string> texts_in(const char* op, nb::handle texts) {
  st::require(!nb::hasattr(texts, "columns"), st::Errc::dtype, op,
              "got a table: pass the column that has the texts");
  std::vector<std::string> out;
  for (const nb::handle one : elements_of(texts)) {
    if (nb::try_cast(one, out.emplace_back())) continue;
    st::fail(nb::isinstance<nb::str>(one) ? st::Errc::invalid_value : st::Errc::dtype, op,
             st::text("text ", out.size() - 1, " is not a string of valid Unicode"));
  }
  return out;
}

nb::object node_or_none(const Hierarchy& h, const std::string& name) {
  return name.empty() ? nb::none() : labelled_name(name, h.label(h.index(name)));
}

ScoredNames scored(const Hierarchy& h, const st::RankedNodes& nodes) {
  nb::list out;
  for (const auto& [name, score] : nodes) out.append(nb::make_tuple(node_or_none(h, name), score));
  return {out};
}

// Returns one ranking for a single text, and a list of rankings for several.
AnyResult rankings(const SemanticIndex& index, nb::handle texts,
                   const std::vector<st::RankedNodes>& found) {
  nb::list out;
  for (const auto& nodes : found) out.append(scored(index.hierarchy(), nodes));
  return {nb::isinstance<nb::str>(texts) ? nb::object(out[0]) : nb::object(out)};
}

AnyResult search(const SemanticIndex& index, GivenTextList texts, std::int64_t k) {
  return rankings(index, texts,
                  unlocked([&, all = texts_in("search", texts)] { return index.search(all, k); }));
}

AnyResult suggest_parents(const SemanticIndex& index, GivenTextList names, std::int64_t k,
                          GivenDefinitions definitions) {
  const auto all = texts_in("suggest_parents", names);
  std::vector<std::string> meanings;
  if (!definitions.is_none()) {
    st::require(!nb::isinstance<nb::dict>(definitions), st::Errc::dtype, "suggest_parents",
                "definitions: got a dict, expected a list with one for each name");
    meanings =
        texts_in("suggest_parents", semantic_module().attr("_filled")(elements_of(definitions)));
  }
  return rankings(index, names, unlocked([&] { return index.suggest_parents(all, k, meanings); }));
}

template <auto encode>
st::Tensor encoded(const SentenceEncoder& encoder, GivenTextList texts) {
  return unlocked([&, all = texts_in("encode", texts)] { return (encoder.*encode)(all); });
}

bool is_path(nb::handle given) {
  return nb::isinstance<nb::str>(given) || nb::hasattr(given, "__fspath__");
}

SemanticIndex index_like(const SemanticIndex& index, nb::handle other) {
  if (nb::isinstance<SemanticIndex>(other)) return nb::cast<SemanticIndex>(other);
  if (is_path(other) && SemanticIndex::is_saved(path_of(other))) {
    return unlocked(
        [&, file = path_of(other)] { return SemanticIndex::load(file, index.encoder()); });
  }
  return unlocked([&, h = hierarchy_in(other)] { return SemanticIndex(*h, index.encoder()); });
}

// The columns that a mapping is read from, with their titles as the first row.
std::vector<std::vector<std::string>> mapping_rows(nb::handle frame) {
  std::vector<std::vector<std::string>> rows(nb::len(frame) + 1);
  for (const nb::handle title : semantic_module().attr("_mapping_titles")(frame)) {
    const std::string name = nb::cast<std::string>(title);
    const nb::object filled = semantic_module().attr("_filled")(elements_of(frame[title]));
    const bool has_nodes = name == "source" || name == "target";
    rows[0].push_back(name);
    for (std::size_t i = 1; const nb::handle cell : filled) {
      const bool is_node = has_nodes && !nb::isinstance<nb::str>(cell);
      rows.at(i++).push_back(is_node ? node_name("match", cell) : nb::str(cell).c_str());
    }
  }
  return rows;
}

// Reads node pairs from a dict or an iterable. In a rejected pair, either node may be None.
std::vector<st::MatchDecision> listed_pairs(nb::handle given, bool rejected) {
  std::vector<st::MatchDecision> out;
  if (given.is_none()) return out;
  for (const nb::handle pair :
       nb::hasattr(given, "items") ? given.attr("items")() : nb::borrow(given)) {
    std::vector<std::string> names;
    for (const nb::handle node : elements_of(pair))
      names.push_back(rejected && node.is_none() ? "" : node_name("match", node));
    st::require(names.size() == 2 && (rejected || (!names[0].empty() && !names[1].empty())),
                st::Errc::invalid_value, "match",
                rejected
                    ? "rejected must be a dict, or pairs of a node and a node or None"
                    : "confirmed must be a dict, pairs of a node and its counterpart, or a file");
    out.push_back({names[0], names[1], "", rejected});
  }
  return out;
}

std::vector<st::MatchDecision> decisions_in(nb::handle given, const SemanticIndex& source,
                                            const SemanticIndex& target, bool equivalent = false) {
  const Hierarchy &from = source.hierarchy(), &to = target.hierarchy();
  if (is_path(given)) return HierarchyMapping::read_decisions(path_of(given), from, to, equivalent);
  if (!nb::hasattr(given, "columns")) return listed_pairs(given, false);
  return HierarchyMapping::decisions_from_rows(mapping_rows(given), from, to, equivalent);
}

AnyDict scores_dict(const st::RankingScores& s) {
  AnyDict out;
  out["queries"] = s.queries;
  out["top1"] = s.top1;
  out["top5"] = s.top5;
  out["mrr"] = s.mrr;
  return out;
}

Result<"spiraltorch.semantic.Audit"> audit_of(const SemanticIndex& index, std::int64_t k,
                                              GivenPath view) {
  const Hierarchy& h = index.hierarchy();
  const std::string page = view.is_none() ? "" : path_of(view);
  const st::HierarchyAudit audit = unlocked([&] { return index.audit(k); });
  if (!view.is_none()) unlocked([&] { st::write_view(h, page, {.marks = audit.marks(h)}); });
  const nb::object module = semantic_module();
  nb::list suspects, duplicates;
  for (const auto& [node, parent, better, score] : audit.suspects) {
    suspects.append(module.attr("Suspect")(node_or_none(h, node), node_or_none(h, parent),
                                           node_or_none(h, better), score));
  }
  for (const auto& [first, second, score] : audit.duplicates) {
    duplicates.append(
        module.attr("Duplicate")(node_or_none(h, first), node_or_none(h, second), score));
  }
  return {module.attr("Audit")(suspects, duplicates)};
}

using EncoderState = std::tuple<std::string, std::string, std::string, double, std::string>;
using PromptedState = std::tuple<EncoderState, std::string, std::string>;

SentenceEncoder opened(const EncoderState& state) {
  const auto& [name, revision, device, curvature, fingerprint] = state;
  return SentenceEncoder(name,
                         {new_device("SentenceEncoder", device),
                          revision.empty() ? std::nullopt : std::optional(revision), curvature});
}

SentenceEncoder unpickled(const EncoderState& state, const SentenceEncoder& model) {
  if (const auto same = model.with_fingerprint(std::get<4>(state))) return *same;
  st::fail(st::Errc::invalid_value, "SentenceEncoder",
           st::text("the model in '", model.name(), "' has changed since it was pickled"));
}

PromptedState encoder_state(const SentenceEncoder& e) {
  const EncoderState model{e.name(), e.revision(), st::to_text(e.device()), e.curvature(),
                           e.fingerprint()};
  return {model, e.query_prompt(), e.document_prompt()};
}

void set_encoder_state(SentenceEncoder& self, const PromptedState& state) {
  const auto& [model, query, document] = state;
  new (&self) SentenceEncoder(unpickled(model, opened(model).with_prompts(query, document)));
}

constexpr const char* kSentenceEncoderDoc =
    "A pretrained sentence-transformers model, which runs on the library's own layers.\n\n"
    "It supports BERT and DistilBERT with a WordPiece or Unigram tokenizer,\n"
    "model.safetensors, and mean or first-token pooling. A folder's default prompt,\n"
    "max_seq_length, truncation_side, truncate_dim and is_decoder apply; other settings\n"
    "that would change the vectors are refused. With a vocabulary of over 100,000\n"
    "tokens the file stays memory-mapped, so do not overwrite it in place.\n\n"
    "Parameters\n----------\n"
    "name_or_folder : str or path\n"
    "    A folder, 'multilingual', or a name such as 'owner/model', which\n"
    "    huggingface_hub downloads once.\n"
    "device : str, optional\n"
    "    Where the model runs; the default device otherwise.\n"
    "revision : str, optional\n"
    "    The model's commit. The default and the multilingual model have a fixed one.\n"
    "curvature : float, default -1.0\n"
    "    The curvature of the ball of `encode_z_space`.";

void bind_sentence_encoder(nb::module_& m) {
  nb::class_<SentenceEncoder, st::TextEncoder>(m, "SentenceEncoder", kSentenceEncoderDoc)
      .def(
          "__init__",
          [](SentenceEncoder* self, GivenPath model, const std::optional<std::string>& device,
             const std::optional<std::string>& revision, double curvature) {
            const std::string name = path_of(model);
            const st::DeviceId where = new_device("SentenceEncoder", device);
            const Unlock unlock;
            new (self) SentenceEncoder(name, {where, revision, curvature});
          },
          "name_or_folder"_a = st::kDefaultSentenceEncoder, nb::kw_only(), "device"_a = nb::none(),
          "revision"_a = nb::none(), "curvature"_a = -1.0)
      .def("encode", encoded<&SentenceEncoder::encode>, "texts"_a,
           "Returns one row for each of `texts`, on the CPU. Texts are truncated to\n"
           "`max_length` tokens, with a warning the first time.")
      .def("encode_query", encoded<&SentenceEncoder::encode_query>, "texts"_a,
           "Encodes `texts` with the model's prompt for queries, if it has one.\n\n"
           "E5's 'query: ' is used if the model's name, config.json or README.md names E5.\n"
           "With include_prompt false, prompts are left out.")
      .def("encode_document", encoded<&SentenceEncoder::encode_document>, "texts"_a,
           "Encodes `texts` with the model's prompt for documents, if it has one.")
      .def("without_prompts", &SentenceEncoder::without_prompts,
           "A copy that ignores the query and document prompts, as 0.2.0 did.")
      .def("with_prompts", &SentenceEncoder::with_prompts, "query"_a, "document"_a,
           "A copy that puts `query` before queries and `document` before documents. Indexes\n"
           "and classifiers store the prompts.")
      .def_prop_ro("query_prompt", &SentenceEncoder::query_prompt, "The prompt of `encode_query`.")
      .def_prop_ro("document_prompt", &SentenceEncoder::document_prompt,
                   "The prompt of `encode_document`.")
      .def(
          "tokenize",
          [](const SentenceEncoder& e, const nb::str& text) {
            return e.tokenize(texts_in("tokenize", text)[0]);
          },
          "text"_a, "The ids of a text's tokens, including the first and last special token.")
      .def_prop_ro("name", &SentenceEncoder::name, "The model's name, or the path of its folder.")
      .def_prop_ro("revision", &SentenceEncoder::revision, "The commit; empty for a folder.")
      .def_prop_ro("max_length", &SentenceEncoder::max_length,
                   "The maximum number of tokens in a text.")
      .def_prop_ro("fingerprint", &SentenceEncoder::fingerprint,
                   "A checksum of weights, vocabulary and settings.")
      .def(
          "__deepcopy__", [](const SentenceEncoder& e, GivenMemo) { return e; }, "memo"_a)
      .def("__getstate__", encoder_state)
      .def("__setstate__", set_encoder_state)
      .def("__setstate__", [](SentenceEncoder& self, const EncoderState& state) {  // older pickles
        new (&self) SentenceEncoder(unpickled(state, opened(state)));
      });
}

using MappingState =
    std::tuple<Hierarchy, Hierarchy, std::vector<st::RankedNodes>, std::vector<bool>, bool>;
using GradeState = std::tuple<std::string, std::string>;
using ExclusionState = std::tuple<std::string, std::string, std::string, bool>;
using GradedMappingState =
    std::tuple<MappingState, std::vector<GradeState>, std::vector<ExclusionState>>;

GradedMappingState mapping_state(const HierarchyMapping& x) {
  GradedMappingState out{{x.source, x.target, x.matches, x.confirmed, x.equivalent}, {}, {}};
  for (const auto& [predicate, reason] : x.grades) std::get<1>(out).emplace_back(predicate, reason);
  for (const st::MatchDecision& d : x.exclusions)
    std::get<2>(out).emplace_back(d.source, d.target, d.predicate, d.rejected);
  return out;
}

void set_mapping_state(HierarchyMapping& self, const GradedMappingState& state) {
  const auto& [pairs, grades, exclusions] = state;
  const auto& [source, target, matches, confirmed, equivalent] = pairs;
  HierarchyMapping out{source, target, matches, confirmed, equivalent};
  for (const auto& [predicate, reason] : grades) out.grades.push_back({predicate, reason});
  for (const auto& [from, to, predicate, rejected] : exclusions)
    out.exclusions.push_back({from, to, predicate, rejected});
  st::require(std::ssize(matches) == source.size() && confirmed.size() == matches.size() &&
                  (grades.empty() || grades.size() == matches.size()),
              st::Errc::invalid_value, "HierarchyMapping",
              "the pickle is damaged: its matches do not fit its nodes");
  for (const st::RankedNodes& nodes : matches) {
    for (const auto& [name, score] : nodes) (void)target.index(name);
  }
  new (&self) HierarchyMapping(std::move(out));
}

template <auto method>
std::optional<std::string> text_or_none(const HierarchyMapping& mapping, const NodeArgument& node) {
  const std::string out = (mapping.*method)(node.text("match"));
  return out.empty() ? std::nullopt : std::optional(out);
}

void bind_grades(nb::class_<HierarchyMapping>& c) {
  c.def("tier", text_or_none<&HierarchyMapping::tier>, "node"_a,
        "'exact', 'close' or 'broad' for a node's first counterpart, and None if it has none. Only "
        "equal names and confirmed pairs are exact.");
  c.def("reason", text_or_none<&HierarchyMapping::reason>, "node"_a,
        "Why `node` has its tier, such as 'same label', 'similar names' or 'reviewed'.");
  c.def("__getstate__", mapping_state).def("__setstate__", set_mapping_state);
  c.def("__setstate__", [](HierarchyMapping& self, const MappingState& state) {  // older pickles
    set_mapping_state(self, {state, {}, {}});
  });
}

constexpr const char* kWriteMappingDoc =
    "Writes one row for each pair, with labels, rank and score.\n\n"
    "A table of equivalences also has tier, reason, and a row for each unmatched node\n"
    "of either side, which decides nothing. SSSOM has the reason in comment. OBO ids\n"
    "and IRIs keep their meaning there, and other names get the prefixes source and\n"
    "target. A warning names the columns, comments and metadata of a reviewed file that\n"
    "are not carried over.\n\n"
    "Parameters\n----------\n"
    "path : str or path\n"
    "    The file.\n"
    "format : {'csv', 'tsv', 'sssom', 'sssom-names'}, optional\n"
    "    By default it follows from the extension, which for SSSOM is .sssom.tsv.\n"
    "    'sssom' identifies a node without an id by its path, and 'sssom-names' by its\n"
    "    name.\n"
    "guard_formulas : bool, default True\n"
    "    As in `Hierarchy.write`. SSSOM always has exact cells.";

void bind_mapping(nb::module_& m) {
  const auto keys = [](const HierarchyMapping& mapping) {
    NameList out;
    for (const std::string& name : mapping.source.nodes())
      out.append(node_or_none(mapping.source, name));
    return out;
  };
  nb::class_<HierarchyMapping> c(m, "HierarchyMapping",
                                 "For each node, ranked pairs of counterpart and score. "
                                 "`dict(mapping)` converts it to a dict.");
  def_table(c, "A data frame with the rows and columns of the CSV file that `write` writes.");
  bind_grades(c);
  c.def(
       "__getitem__",
       [](const HierarchyMapping& mapping, const NodeArgument& node) {
         const auto row = static_cast<std::size_t>(mapping.source.index(node.text("match")));
         return scored(mapping.target, mapping.matches[row]);
       },
       "node"_a)
      .def(
          "__contains__",
          [](const HierarchyMapping& mapping, const NodeArgument& node) {
            return mapping.source.contains(node.text("match"));
          },
          "node"_a)
      .def("__len__", [](const HierarchyMapping& mapping) { return mapping.matches.size(); })
      .def(
          "__iter__",
          [keys](const HierarchyMapping& mapping) { return NameIterator(nb::iter(keys(mapping))); })
      .def("keys", keys, "The nodes of the source hierarchy.")
      .def(
          "items",
          [](nb::pointer_and_handle<HierarchyMapping> self) {
            return MappingItems{nb::module_::import_("collections.abc").attr("ItemsView")(self.h)};
          },
          "Each node with its ranked counterparts.")
      .def(
          "write",
          [](const HierarchyMapping& mapping, GivenPath path,
             const std::optional<std::string>& format, bool guard_formulas) {
            unlocked([&, file = path_of(path)] { mapping.write(file, format, guard_formulas); });
          },
          "path"_a, "format"_a = nb::none(), "guard_formulas"_a = true, kWriteMappingDoc)
      .def("__repr__", [](const HierarchyMapping& mapping) {
        return st::text("HierarchyMapping(", mapping.source.size(), " nodes to ",
                        mapping.target.size(), ")");
      });
}

constexpr const char* kEvaluateSuggestionsDoc =
    "Estimates the accuracy of `suggest_parents` on a fifth of the leaves, at most\n"
    "1,000.\n\n"
    "Parameters\n----------\n"
    "seed : int, default 0\n"
    "    Selects what is held out.\n"
    "definitions : bool, default False\n"
    "    Whether the leaves keep their definitions and synonyms.\n\n"
    "Returns\n-------\n"
    "dict\n"
    "    The scores top1, top5 and mrr.";

void bind_estimates(nb::class_<SemanticIndex>& c) {
  c.def(
      "evaluate_search",
      [](const SemanticIndex& x, std::uint64_t seed) {
        return scores_dict(unlocked([&] { return x.evaluate_search(seed); }));
      },
      "seed"_a = 0,
      "Estimates the accuracy of `search`, with up to 1,000 synonyms and definitions as\n"
      "queries against the names alone.\n\n"
      "Parameters\n----------\n"
      "seed : int, default 0\n"
      "    Selects what is held out.\n\n"
      "Returns\n-------\n"
      "dict\n"
      "    The scores top1, top5 and mrr.");
  c.def(
      "evaluate_suggestions",
      [](const SemanticIndex& x, std::uint64_t seed, bool definitions) {
        return scores_dict(unlocked([&] { return x.evaluate_suggestions(seed, definitions); }));
      },
      "seed"_a = 0, nb::kw_only(), "definitions"_a = false, kEvaluateSuggestionsDoc);
  c.def(
      "evaluate_audit",
      [](const SemanticIndex& x, std::uint64_t seed) {
        const st::AuditScores s = unlocked([&] { return x.evaluate_audit(seed); });
        AnyDict out;
        out["moved"] = s.moved;
        out["far_recall"] = s.far_recall;
        out["near_recall"] = nb::cast(s.near_recall);
        return out;
      },
      "seed"_a = 0,
      "Estimates the recall of `audit`, by moving as many leaves as 1% of the nodes.\n\n"
      "Parameters\n----------\n"
      "seed : int, default 0\n"
      "    Selects the moves.\n\n"
      "Returns\n-------\n"
      "dict\n"
      "    far_recall and near_recall: of the leaves moved to any parent, or to a sibling\n"
      "    of their parent, the fraction among the 2% most suspect nodes.");
  c.def(
      "evaluate_match",
      [](const SemanticIndex& x, GivenHierarchy other, GivenPairs confirmed, std::uint64_t seed) {
        const SemanticIndex target = index_like(x, other);
        const st::NodePairs pairs =
            HierarchyMapping::confirmed_pairs(decisions_in(confirmed, x, target));
        return scores_dict(unlocked([&] { return x.evaluate_match(target, pairs, seed); }));
      },
      "other"_a, "confirmed"_a, "seed"_a = 0,
      "Estimates the accuracy of `match`, by two-fold cross-validation of confirmed\n"
      "pairs.\n\n"
      "Parameters\n----------\n"
      "other, confirmed\n"
      "    As in `match`.\n"
      "seed : int, default 0\n"
      "    Selects what is held out.\n\n"
      "Returns\n-------\n"
      "dict\n"
      "    The scores top1, top5 and mrr.");
}

constexpr const char* kMatchDoc =
    "Finds each node's counterparts in another hierarchy. Scores are not probabilities.\n\n"
    "Parameters\n----------\n"
    "other : SemanticIndex, Hierarchy, path or list of edges\n"
    "    The other hierarchy.\n"
    "k : int, default 1\n"
    "    The maximum number of counterparts per node.\n"
    "confirmed : dict, pairs, path or DataFrame, optional\n"
    "    Reviewed pairs, which are taken as given and guide their relatives. A table\n"
    "    needs the columns source and target; a column tier without any known word is\n"
    "    ignored, with a warning. Of a node's confirming rows, one without a rank counts\n"
    "    first, then an exact one, then one with a tier, and then the best rank. In\n"
    "    SSSOM, ties go to an exact match, then to the highest similarity score, the\n"
    "    closest predicate and the highest confidence; prefixes come from the curie_map\n"
    "    in the file or in the .sssom.yml beside it.\n"
    "equivalent : bool, default False\n"
    "    Whether to return only exact and close matches, one to one. Other nodes get an\n"
    "    empty list. Otherwise a node that shares its parent's counterpart under\n"
    "    another name is a broad match, and others are close.\n"
    "threshold : float, default 0.75\n"
    "    The minimum score of an equivalence. It trades recall for precision.\n"
    "rejected : pairs, optional\n"
    "    Pairs that must not match. (node, None) gives a node no counterpart.\n\n"
    "Returns\n-------\n"
    "HierarchyMapping\n"
    "    For each node, ranked pairs of counterpart and score.";

void bind_tasks(nb::class_<SemanticIndex>& c) {
  c.def("search", search, "texts"_a, "k"_a = 10,
        "Finds the nodes that fit a text.\n\n"
        "A node is scored by its best-matching text, plus a little if its parent matches too.\n\n"
        "Parameters\n----------\n"
        "texts : str or list of str\n"
        "    One query or several.\n"
        "k : int, default 10\n"
        "    The maximum number of results per query.\n\n"
        "Returns\n-------\n"
        "list\n"
        "    Pairs of node and similarity, the best first; for several texts a list of such\n"
        "    lists.");
  c.def("suggest_parents", suggest_parents, "names"_a, "k"_a = 5, nb::kw_only(),
        "definitions"_a = nb::none(),
        "Suggests parents for new nodes.\n\n"
        "Parameters\n----------\n"
        "names : str or list of str\n"
        "    One name or several. One that is much longer than the nodes' names is read as\n"
        "    name and definition if it has a colon, a dash, a parenthesis or \"is\".\n"
        "k : int, default 5\n"
        "    The maximum number of suggestions per name.\n"
        "definitions : list of str or None, optional\n"
        "    One for each name. They help most if the nodes have definitions too.\n\n"
        "Returns\n-------\n"
        "list\n"
        "    Pairs of parent and score, the best first; for several names a list of such\n"
        "    lists. The parent None is the top level.");
  c.def("audit", audit_of, "k"_a = 20, nb::kw_only(), "view"_a = nb::none(),
        "Lists nodes that look misplaced, each with a better parent, and likely duplicates.\n\n"
        "Parameters\n----------\n"
        "k : int, default 20\n"
        "    The maximum length of each list.\n"
        "view : str or path, optional\n"
        "    An HTML page to write, which marks them on the map.\n\n"
        "Returns\n-------\n"
        "HierarchyAudit\n"
        "    With `suspects` and `duplicates`.");
  c.def(
      "match",
      [](const SemanticIndex& x, GivenHierarchy other, std::int64_t k, GivenPairs confirmed,
         bool equivalent, std::optional<double> threshold, GivenRejections rejected) {
        const SemanticIndex target = index_like(x, other);
        st::MatchOptions options{
            k, {}, equivalent, threshold, decisions_in(confirmed, x, target, equivalent)};
        std::ranges::move(listed_pairs(rejected, true), std::back_inserter(options.decisions));
        return unlocked([&] { return x.match(target, options); });
      },
      "other"_a, "k"_a = 1, "confirmed"_a = nb::none(), nb::kw_only(), "equivalent"_a = false,
      "threshold"_a = nb::none(), "rejected"_a = nb::none(), kMatchDoc);
}

}  // namespace

std::optional<SentenceEncoder> encoder_in(nb::handle given) {
  if (given.is_none() || given.is(Py_False)) return {};
  if (nb::isinstance<SentenceEncoder>(given)) return nb::cast<SentenceEncoder>(given);
  if (nb::isinstance<st::TextEncoder>(given)) {
    throw nb::type_error("encoder must be a SentenceEncoder, or a model's name or folder");
  }
  return unlocked([name = given.is(Py_True) ? st::kDefaultSentenceEncoder : path_of(given)] {
    return SentenceEncoder(name);
  });
}

void bind_semantic(nb::module_& m) {
  st::set_model_downloader(download);
  bind_sentence_encoder(m);
  bind_mapping(m);
  nb::class_<SemanticIndex> c(
      m, "SemanticIndex", nb::is_weak_referenceable(),
      "Search, placement, auditing and matching by the meaning of a hierarchy's texts.\n\n"
      "Parameters\n----------\n"
      "hierarchy : Hierarchy, path or list of edges\n"
      "    Its labels, synonyms and definitions are indexed.\n"
      "encoder : SentenceEncoder, str or True, optional\n"
      "    Also a model's name or folder, or True for the default model. Without one only\n"
      "    spelling is compared: 'couch' does not find 'sofa'.\n\n"
      "Examples\n--------\n"
      ">>> index = SemanticIndex([(\"Chairs\", \"Furniture\"), (\"Tables\", \"Furniture\")])\n"
      ">>> index.search(\"chair\", k=1)[0][0]\n"
      "'Chairs'");
  c.def(
      "__init__",
      [](SemanticIndex* self, GivenHierarchy hierarchy, GivenEncoder encoder) {
        const auto h = hierarchy_in(hierarchy);
        unlocked([&, model = encoder_in(encoder)] { new (self) SemanticIndex(*h, model); });
      },
      "hierarchy"_a, "encoder"_a = nb::none());
  bind_tasks(c);
  bind_estimates(c);
  def_cached(c, "hierarchy", by_ref(&SemanticIndex::hierarchy), "The hierarchy.");
  c.def_prop_ro(
      "encoder", [](const SemanticIndex& x) { return x.encoder(); }, "The encoder, or None.");
  c.def("save", on_file(&SemanticIndex::save), "path"_a,
        "Writes the hierarchy, the encoded texts, the refined ranker and the encoder's name\n"
        "to `path`, as safetensors.");
  c.def_static(
      "load",
      [](GivenPath path, GivenEncoder encoder) {
        return unlocked([file = path_of(path), model = encoder_in(encoder)] {
          return SemanticIndex::load(file, model);
        });
      },
      "path"_a, "encoder"_a = nb::none(),
      "Reads what `save` wrote to `path`, and opens its `encoder` unless that is given. A\n"
      "different model is refused.");
  c.def_static(
      "_train_ranker",
      [](const std::vector<SemanticIndex>& indexes) {
        return SemanticIndex::train_ranker(indexes);
      },
      Unlocked());
  c.def("__repr__", &SemanticIndex::repr);
}
