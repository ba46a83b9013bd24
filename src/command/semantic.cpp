#include <memory>

#include "base/shown.hpp"
#include "command/commands.hpp"
#include "command/encoder.hpp"
#include "command/files.hpp"
#include "command/output.hpp"
#include "command/progress.hpp"
#include "command/reading.hpp"
#include "command/values.hpp"
#include "hierarchy/node_lookup.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/semantic/semantic_index.hpp"

// `search`, `suggest`, `audit` and `match`: commands that use the meaning of the nodes' names.
namespace spiraltorch::command {
namespace {

struct SemanticArguments {
  const CLI::App* command = nullptr;
  std::string file, other, from, save, view, out, confirmed;
  std::vector<std::string> texts{}, definitions{};
  std::optional<double> threshold{};
  std::optional<std::string> to{};
  std::int64_t k = 0;
  bool equivalent = false, eval = false, json = false;
  EncoderChoice encoder{};
  Reading reading{};
};

SemanticIndex open_index(const SemanticArguments& a, const std::string& path,
                         const std::optional<SentenceEncoder>& encoder) {
  if (SemanticIndex::is_saved(path)) return SemanticIndex::load(path, encoder);
  return SemanticIndex(is_embedding(path)
                           ? stored_hierarchy(load(path), path, "give it in place of the embedding")
                           : read_hierarchy(path, a.reading),
                       encoder);
}

// Returns the index of the first file, and saves it if requested.
SemanticIndex first_index(const SemanticArguments& a) {
  if (a.k < 1) throw Usage("-k must be at least 1");
  if (is_embedding(a.file) && (a.other.empty() || is_embedding(a.other))) {
    refuse_reading(*a.command, "a hierarchy's file");
  }
  std::optional<SentenceEncoder> encoder = a.encoder.open();
  if (!encoder && SemanticIndex::is_saved(a.other))
    encoder = SemanticIndex::load(a.other).encoder();
  SemanticIndex index = open_index(a, a.file, encoder);
  if (!index.encoder()) {
    note(
        "Comparing spelling only. --encoder also relates different words, such as sofa and "
        "couch.\n");
  }
  if (!a.save.empty()) index.save(a.save);
  return index;
}

std::string node_text(const Hierarchy& h, const std::string& name) {
  return name.empty() ? "(top level)" : path_and_name(h, h.index(name));
}

Json node_json(const Hierarchy& h, const std::string& name) {
  if (name.empty()) return {{"name", Json()}, {"label", Json()}, {"path", ""}};
  const std::int32_t node = h.index(name);
  return {{"name", name}, {"label", h.label(node)}, {"path", listed_path(h, node)}};
}

struct TierAndReason {
  std::string tier, reason;
};

// `heading` is printed above the nodes, unless it is empty.
void print_ranking(const SemanticArguments& a, const Hierarchy& h, Json query,
                   const std::string& heading, const RankedNodes& nodes,
                   const TierAndReason& grade = {}) {
  const auto& [tier, reason] = grade;
  Json results = Json::array();
  std::string lines = heading.empty() ? "" : heading + '\n';
  for (const auto& [name, score] : nodes) {
    Json node = node_json(h, name);
    node.set("score", score);
    lines += text(right(fixed(score, 3), 7), "  ", node_text(h, name));
    if (!tier.empty()) {
      node.set("tier", tier);
      node.set("reason", reason);
      lines += text("  (", tier, ": ", reason, ')');
    }
    results.push_back(std::move(node));
    lines += '\n';
  }
  a.json ? print_json({{"query", std::move(query)}, {"results", std::move(results)}})
         : print(lines);
}

void print_accuracy(const SemanticArguments& a, const RankingScores& s) {
  if (a.json)
    return print_json({{"queries", s.queries}, {"top1", s.top1}, {"top5", s.top5}, {"mrr", s.mrr}});
  print(text("top-1 ", fixed(s.top1, 3), ", top-5 ", fixed(s.top5, 3), ", MRR ", fixed(s.mrr, 3),
             " on ", s.queries, " held-out queries\n"));
}

int rank_nodes(const SemanticArguments& a, bool parents) {
  if (a.texts.empty() && a.from.empty() && !a.eval && a.save.empty()) {
    throw Usage(
        text("give ", parents ? "a name" : "a text", ", or --from FILE with one on each line"));
  }
  if (a.from == "-" && a.file == "-") throw Usage("only one file can be standard input");
  std::vector<std::string> texts = a.texts, definitions = a.definitions;
  if (!definitions.empty() && definitions.size() != texts.size())
    throw Usage("give one --definition for each name");
  definitions.resize(texts.size());
  for (const std::string& line : a.from.empty() ? std::vector<std::string>() : text_lines(a.from)) {
    const std::size_t tab = parents ? line.find('\t') : line.npos;
    texts.push_back(line.substr(0, tab));
    definitions.push_back(tab == line.npos ? "" : line.substr(tab + 1));
  }
  const SemanticIndex index = first_index(a);
  if (!texts.empty()) {
    const auto found =
        parents ? index.suggest_parents(texts, a.k, definitions) : index.search(texts, a.k);
    for (std::size_t i = 0; i < texts.size(); ++i) {
      print_ranking(a, index.hierarchy(), texts[i], texts.size() > 1 ? printable(texts[i]) : "",
                    found[i]);
      if (found[i].empty()) note(text("No node resembles '", shown(texts[i]), "'.\n"));
    }
  }
  const bool is_defined = std::ranges::count(definitions, "") < std::ssize(definitions);
  if (a.eval)
    print_accuracy(a,
                   parents ? index.evaluate_suggestions(0, is_defined) : index.evaluate_search());
  return kDone;
}

int audit_names(const SemanticArguments& a) {
  const SemanticIndex index = first_index(a);
  const Hierarchy& h = index.hierarchy();
  const HierarchyAudit audit = index.audit(a.k);
  if (!a.view.empty()) write_view(h, a.view, {.marks = audit.marks(h)});
  Json suspects = Json::array(), duplicates = Json::array();
  std::string lines = text("suspect nodes: ", audit.suspects.size(), '\n');
  for (const auto& [node, parent, better, score] : audit.suspects) {
    suspects.push_back({{"node", node_json(h, node)},
                        {"parent", node_json(h, parent)},
                        {"better_parent", node_json(h, better)},
                        {"score", score}});
    lines += text(right(fixed(score, 2), 7), "  ", node_text(h, node), "\n           better under ",
                  node_text(h, better), '\n');
  }
  lines += text("likely duplicates: ", audit.duplicates.size(), '\n');
  for (const auto& [first, second, score] : audit.duplicates) {
    duplicates.push_back(
        {{"first", node_json(h, first)}, {"second", node_json(h, second)}, {"score", score}});
    lines += text(right(fixed(score, 2), 7), "  ", node_text(h, first), "\n         ",
                  node_text(h, second), '\n');
  }
  Json out{{"suspects", suspects}, {"duplicates", duplicates}};
  if (a.eval) {
    const AuditScores s = index.evaluate_audit();
    out.set("eval", {{"moved", s.moved},
                     {"far_recall", s.far_recall},
                     {"near_recall", or_null(s.near_recall)}});
    lines +=
        text("recall of ", s.moved, " moved leaves in the top 2%: far ", fixed(s.far_recall, 2),
             s.near_recall ? ", near " + fixed(*s.near_recall, 2) : "", '\n');
  }
  a.json ? print_json(out) : print(lines);
  return kDone;
}

void print_written(const SemanticArguments& a, const HierarchyMapping& mapping) {
  const auto matched = mapping.source.size() - std::ranges::count(mapping.matches, RankedNodes());
  Json out{{"out", absolute(a.out)}, {"nodes", matched}};
  std::string lines = text(matched, " nodes matched: ", printable(a.out), '\n');
  if (a.equivalent) {
    const auto exact = std::ranges::count_if(
        mapping.source.nodes(), [&](const auto& node) { return mapping.tier(node) == "exact"; });
    out.set("exact", exact);
    out.set("close", matched - exact);
    lines += text(exact, " exact, ", matched - exact, " close\n");
  }
  a.json ? print_json(out) : print(lines);
}

int match_names(const SemanticArguments& a) {
  if (a.file == "-" && a.other == "-") throw Usage("only one hierarchy can be standard input");
  if (a.eval && a.confirmed.empty()) throw Usage("--eval needs --confirmed pairs to hold out");
  if (a.eval && a.equivalent)
    throw Usage("--eval estimates the closest counterparts: leave out --equivalent");
  const bool is_table = !a.out.empty() || a.to,
             is_piped = is_table && (a.out.empty() || a.out == "-");
  if (is_piped && (a.json || a.eval))
    throw Usage("with --json or --eval, give a file for the table: -o FILE");
  const bool is_guarded = a.reading.options.guard_formulas;
  const std::string format = is_piped || !is_table
                                 ? HierarchyMapping::format_of("", a.to.value_or("csv"))
                                 : HierarchyMapping::format_of(a.out, a.to);
  const SemanticIndex source = first_index(a), target = open_index(a, a.other, source.encoder());
  const Hierarchy &from = source.hierarchy(), &to = target.hierarchy();
  MatchOptions options{a.k, {}, a.equivalent, a.threshold};
  if (!a.confirmed.empty())
    options.decisions =
        HierarchyMapping::read_decisions(a.confirmed, from, to, a.equivalent, is_guarded);
  const HierarchyMapping mapping = source.match(target, options);

  if (is_piped) print(mapping.write_text(format, is_guarded));
  if (is_table && !is_piped) {
    mapping.write(a.out, format, is_guarded);
    print_written(a, mapping);
  }
  for (std::size_t i = 0; !is_table && i < mapping.matches.size(); ++i) {
    const std::string& name = from.nodes()[i];
    print_ranking(
        a, to, node_json(from, name), node_text(from, name), mapping.matches[i],
        a.equivalent ? TierAndReason{mapping.tier(name), mapping.reason(name)} : TierAndReason{});
  }
  if (a.eval)
    print_accuracy(
        a, source.evaluate_match(target, HierarchyMapping::confirmed_pairs(options.decisions)));
  return kDone;
}

struct SemanticCommand {
  const char *name, *summary;
  std::vector<std::string> examples;
  std::int64_t k;
  const char* eval;
  int (*run)(const SemanticArguments&);
};

// Adds a command with the options that all four commands share.
std::pair<CLI::App&, SemanticArguments&> add_command(Parser& parser, const SemanticCommand& what) {
  const auto a = std::make_shared<SemanticArguments>();
  CLI::App& c = parser.add(what.name, what.summary, what.examples, [a, &parser, run = what.run] {
    if (a->command->get_option_no_throw("text") != nullptr) {  // the texts follow the file
      a->texts.assign(parser.positionals().begin() + 1, parser.positionals().end());
    }
    for (const std::string* path : {&a->save, &a->view, &a->out}) {
      if (!path->empty() && *path != "-") check_out(*path);
    }
    const ProgressScope progress(shown_calls());
    return run(*a);
  });
  a->command = &c;
  a->k = what.k;
  FileArguments& files = parser.files();
  parser.add_input(c, "file", "a hierarchy, an embedding or a saved index", a->file);
  option(c, "-k", "N", text("how many results (", what.k, ")"), a->k, whole);
  add_encoder(c, a->encoder);
  files.side_output(
      option(c, "--save", "PATH", "save the index, so that names are encoded once", a->save),
      kSafetensors);
  c.add_flag("--eval", a->eval, what.eval);
  c.add_flag("--json", a->json, "print the results as JSON");
  add_reading(parser, c, a->reading);
  return {c, *a};
}

std::pair<CLI::App&, SemanticArguments&> add_texts(Parser& parser, const SemanticCommand& what,
                                                   const char* help) {
  const auto [c, a] = add_command(parser, what);
  c.add_option("text", a.texts, help)
      ->type_name("")
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
  parser.files().input(
      option(c, "--from", "PATH", "read one from each line; - is standard input", a.from));
  return {c, a};
}

}  // namespace

void add_semantic(Parser& parser) {
  add_texts(parser,
            {"search",
             "find nodes by meaning",
             {"search shop.csv \"something to sit on\" --encoder",
              "search shop.csv --encoder --save shop.safetensors"},
             10,
             "estimate the accuracy, with synonyms and definitions as queries",
             [](const SemanticArguments& a) { return rank_nodes(a, false); }},
            "what to search for");
  const auto [suggest, suggested] = add_texts(
      parser,
      {"suggest",
       "suggest parents for new categories",
       {"suggest shop.csv \"Gaming laptops\" --encoder", "suggest shop.csv --from new.txt --eval"},
       5,
       "estimate the accuracy on held-out leaves",
       [](const SemanticArguments& a) { return rank_nodes(a, true); }},
      "the name of a new category");
  suggest
      .add_option("--definition", suggested.definitions,
                  "what it means, once for each name; in --from after a tab")
      ->type_name("TEXT")
      ->allow_extra_args(false)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
  FileArguments& files = parser.files();
  const auto [audit, audited] = add_command(parser, {"audit",
                                                     "list misplaced nodes and likely duplicates",
                                                     {"audit shop.csv --encoder --view audit.html"},
                                                     20,
                                                     "estimate the recall by moving leaves",
                                                     audit_names});
  files.output(option(audit, "--view", "PATH", "also mark them in this HTML page", audited.view),
               ".html .htm");
  const auto [c, a] = add_command(
      parser, {"match",
               "map each node to its counterpart in another hierarchy",
               {"match ours.csv theirs.csv --encoder -o mapping.csv",
                "match ours.obo theirs.obo --confirmed checked.csv -o mapping.sssom.tsv"},
               1,
               "estimate the accuracy on held-out confirmed pairs",
               match_names});
  parser.add_input(c, "other", "the hierarchy to map it to", a.other);
  files.input(option(c, "--confirmed", "PATH",
                     "reviewed pairs: columns source and target, or SSSOM", a.confirmed));
  c.add_flag("--equivalent", a.equivalent, "only exact and close matches, one to one");
  option(c, "--threshold", "X", "the least similarity of such pairs (0.75)", a.threshold, real);
  files.piped_output(option(c, "--out", "PATH", "write a table: .csv, .tsv or .sssom.tsv", a.out));
  option(c, "--to", "{csv,tsv,sssom,sssom-names}", "the table's format, whatever the extension",
         a.to);
  guard_output_too(c);
}

}  // namespace spiraltorch::command
