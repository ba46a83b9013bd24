#include <cmath>
#include <limits>
#include <memory>
#include <optional>

#include "base/shown.hpp"
#include "command/commands.hpp"
#include "command/files.hpp"
#include "command/output.hpp"
#include "command/reading.hpp"
#include "command/values.hpp"
#include "hierarchy/node_lookup.hpp"
#include "io/table_head.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "view/data.hpp"

// Queries of a hierarchy or an embedding. They are exact wherever there is a hierarchy, unless the
// options ask for the prediction of the vectors.
namespace spiraltorch::command {
namespace {

using Names = std::vector<std::string>;

struct Query {
  std::string file, name, other, edges, pairs;
  std::string method = "wu_palmer";
  Names among{};
  std::optional<std::int64_t> k{};
  bool infer = false, compare = false, json = false;
  Reading reading{};

  std::optional<HierarchyEmbedding> embedding{};
  std::shared_ptr<const Hierarchy> hierarchy{};  // the reference for `infer`, or null
};

// Prints an exact result, with the same JSON keys as a prediction.
void print_nodes(const Query& q, const char* question, const Names& of, const Names& names) {
  const Hierarchy& h = *q.hierarchy;
  const NodeIds requested = h.indices(of);
  std::string lines;
  Names labels;
  Json nodes = Json::array();
  for (const std::int32_t node : h.indices(names)) {
    lines += (lines.empty() ? "" : q.pairs.empty() ? "\n" : "\t") + label_and_name(h, node);
    if (!q.json) continue;
    const std::string& name = h.nodes()[at(node)];
    Json distance;
    if (!of.empty() && q.embedding) distance = q.embedding->distance(of[0], name);
    if (!of.empty() && !q.embedding && !graph_of(h).has_cycle()) {
      distance = or_null(h.distance(of[0], name));
    }
    nodes.push_back({{"name", name},
                     {"distance", distance},
                     {"label", h.label(node)},
                     {"path", listed_path(h, node)}});
  }
  for (const std::int32_t node : requested) labels.push_back(h.label(node));
  if (q.json) {
    return print_json({{"question", question},
                       {"of", names_at(h, requested)},
                       {"of_labels", labels},
                       {"guessed", nodes},
                       {"exact", true}});
  }
  if (!lines.empty() || !q.pairs.empty()) print(lines + '\n');
}

void print_prediction(const Query& q, const EmbeddingGuess& prediction) {
  if (q.json) return print_json(Json::parse(prediction.json()));
  print(prediction.text(std::numeric_limits<std::size_t>::max()));
}

void print_value(const Query& q, const char* question, const Json& value) {
  if (q.json)
    return print_json({{"of", Names{q.name, q.other}}, {question, value}, {"exact", !q.infer}});
  print(value.dump() + '\n');
}

void print_scores(const Query& q, const char* score,
                  const std::vector<std::pair<std::string, double>>& nodes) {
  std::string lines;
  Json all = Json::array();
  for (const auto& [name, value] : nodes) {
    const bool is_embedded =
        q.embedding && !(q.reading.options.language && q.hierarchy->contains(name));
    const std::string& label = is_embedded ? q.embedding->label(q.embedding->index(name))
                                           : q.hierarchy->label(q.hierarchy->index(name));
    all.push_back({{"name", name}, {score, value}, {"label", label}});
    lines += text(right(fixed(value, 4), 8), "  ", label_and_name(label, name), '\n');
  }
  q.json ? print_json(all) : print(lines);
}

void parents(const Query& q) {
  if (!q.infer) return print_nodes(q, "parents", {q.name}, q.hierarchy->parents(q.name));
  print_prediction(q, q.embedding->closest_parents(q.name, q.k.value_or(10), q.hierarchy.get()));
}

void ancestors(const Query& q) {
  if (q.infer) return print_prediction(q, q.embedding->ancestors(q.name, q.hierarchy.get()));
  print_nodes(q, "ancestors", {q.name}, q.hierarchy->ancestors(q.name));
}

void children(const Query& q) {
  if (q.infer) return print_prediction(q, q.embedding->children(q.name, q.hierarchy.get()));
  print_nodes(q, "children", {q.name}, q.hierarchy->children(q.name));
}

void descendants(const Query& q) {
  if (q.infer) return print_prediction(q, q.embedding->descendants(q.name, q.hierarchy.get()));
  print_nodes(q, "descendants", {q.name}, q.hierarchy->descendants(q.name));
}

void common(const Query& q) {
  const Names of{q.name, q.other};
  if (q.infer)
    return print_prediction(q, q.embedding->lowest_common_ancestor(of, q.hierarchy.get()));
  print_nodes(q, "lowest common ancestor", of, q.hierarchy->lowest_common_ancestors(of));
}

void siblings(const Query& q) {
  print_nodes(q, "siblings", {q.name}, q.hierarchy->siblings(q.name));
}

void path(const Query& q) {
  if (q.json) return print_nodes(q, "path", {q.name}, q.hierarchy->path(q.name));
  print(printable(q.hierarchy->path_text(q.hierarchy->index(q.name))) + '\n');
}

void find(const Query& q) {
  const Hierarchy& h = *q.hierarchy;
  const Names found = h.find(q.name, q.k.value_or(10));
  if (q.json) return print_nodes(q, "find", {}, found);
  for (const std::int32_t node : h.indices(found)) print(path_and_name(h, node) + '\n');
}

void is_ancestor(const Query& q) {
  print_value(q, "is_ancestor",
              q.infer ? q.embedding->is_ancestor(q.name, q.other)
                      : q.hierarchy->is_ancestor(q.name, q.other));
}

void distance(const Query& q) {
  print_value(q, "distance",
              q.infer ? Json(q.embedding->distance(q.name, q.other))
                      : or_null(q.hierarchy->distance(q.name, q.other)));
}

void similarity(const Query& q) {
  print_value(q, "similarity", q.hierarchy->similarity(q.name, q.other, q.method));
}

void similar(const Query& q) {
  SimilarOptions options{q.method, q.among == Names{"leaves"}};
  if (!options.leaves && !q.among.empty()) options.among = q.among;
  print_scores(q, "similarity", q.hierarchy->most_similar(q.name, q.k.value_or(10), options));
}

void nearest(const Query& q) {
  const std::int64_t k = q.k.value_or(10);
  if (q.embedding) return print_scores(q, "distance", q.embedding->nearest(q.name, k));
  auto nodes = q.hierarchy->most_similar(q.name, k, {.method = "path"});
  for (auto& [name, value] : nodes) value = std::round(1 / value - 1);
  print_scores(q, "distance", nodes);
}

// What a command accepts besides a file and a node.
enum Takes : unsigned { kOther = 1, kCount = 2, kMethod = 4, kInfer = 8, kCompare = 16 };

struct QueryCommand {
  const char *name, *summary, *example;
  void (*run)(const Query&);
  unsigned takes;
};

constexpr QueryCommand kQueries[]{
    {"parents", "list a node's parents", "Laptops", parents, kInfer | kCompare | kCount},
    {"ancestors", "list a node's ancestors, nearest first", "Laptops", ancestors,
     kInfer | kCompare},
    {"children", "list a node's children", "Computers", children, kInfer | kCompare},
    {"descendants", "list a node's descendants", "Computers", descendants, kInfer | kCompare},
    {"siblings", "list a node's siblings", "Laptops", siblings, 0},
    {"path", "print the path from the root to a node", "Laptops", path, 0},
    {"find", "search labels and synonyms, tolerating typos", "labtop", find, kCount},
    {"common", "list the lowest common ancestors of two nodes", "Laptops Phones", common,
     kOther | kInfer | kCompare},
    {"is-ancestor", "test whether the first node is an ancestor of the second", "Computers Laptops",
     is_ancestor, kOther | kInfer},
    {"distance", "count the edges between two nodes", "Laptops Phones", distance, kOther | kInfer},
    {"similarity", "compute the similarity of two nodes", "Laptops Phones", similarity,
     kOther | kMethod},
    {"similar", "list the nodes most similar to a node", "Laptops --among leaves", similar,
     kCount | kMethod},
    {"nearest", "list a node's nearest neighbours: by vectors, or in a hierarchy by edges",
     "Laptops -k 5", nearest, kCount}};

void open_file(Query& q, const QueryCommand& query, const CLI::App& command) {
  const bool can_infer = (query.takes & kInfer) != 0;
  q.infer = q.infer || q.compare || !q.edges.empty() || (can_infer && q.k);
  if (!q.infer && !is_embedding(q.file)) {
    q.hierarchy = std::make_shared<Hierarchy>(read_hierarchy(q.file, q.reading));
    return;
  }
  if (q.edges.empty())
    refuse_reading(command, "--edges or a hierarchy in place of the embedding", !q.infer);
  const HierarchyEmbedding& embedding = q.embedding.emplace(load(q.file));
  const bool has_language = q.reading.options.language.has_value();
  if (can_infer && !has_language && !detail::default_hierarchy(embedding)) q.infer = true;
  if (q.compare && !q.edges.empty())
    warn_usage("--compare is ignored with --edges, which compares too");
  if (!q.edges.empty()) {
    q.hierarchy = std::make_shared<Hierarchy>(read_hierarchy(q.edges, q.reading));
  } else if (q.compare || (!q.infer && (query.run != nearest || has_language))) {
    const char* remedy = q.compare ? "--edges EDGES" : "give it in place of the embedding";
    q.hierarchy = std::make_shared<Hierarchy>(
        in_language(stored_hierarchy(embedding, q.file, remedy), q.reading));
  }
}

int run_query(Query& q, const QueryCommand& query, const CLI::App& command) {
  const bool has_nodes = command.count("name") > 0;
  if ((query.takes & kOther) != 0 && (q.pairs.empty() ? command.count("other") == 0 : has_nodes)) {
    throw Usage("give either two nodes or --pairs");
  }
  if (q.pairs == "-" && (q.file == "-" || q.edges == "-")) {
    throw Usage("--pairs cannot read standard input, which is already in use");
  }
  open_file(q, query, command);
  if (q.pairs.empty()) return query.run(q), kDone;
  const auto table =
      io::open_table(query.name, q.pairs, {.guard_formulas = q.reading.options.guard_formulas});
  const auto is_node = [&](const std::string& name) {
    return q.embedding ? q.embedding->contains(name) : q.hierarchy->contains(name);
  };
  const auto hierarchy = q.embedding ? q.embedding->hierarchy() : q.hierarchy;
  const auto is_ambiguous = [&](const std::string& name) {
    return hierarchy && nodes_meant(*hierarchy, name).size() > 1;
  };
  for (bool is_first = true; table->next(); is_first = false) {
    if (table->size() < 2) table->refuse("one column", "two nodes");
    if (is_first && table->size() > 2) {
      warn_data(
          text("--pairs: the table has ", table->size(), " columns; only the first two are read"));
    }
    q.name = io::stripped(table->text(0));
    q.other = io::stripped(table->text(1));
    const bool is_header = is_first && !is_node(q.name) && !is_node(q.other) &&
                           !(is_ambiguous(q.name) && is_ambiguous(q.other));
    if (is_header) note(text("skipped the header '", shown(q.name), "', '", shown(q.other), "'\n"));
    if (!is_header) query.run(q);
  }
  return kDone;
}

void add_query(Parser& parser, const QueryCommand& query) {
  const auto q = std::make_shared<Query>();
  const auto takes = [&](Takes what) { return (query.takes & what) != 0; };
  CLI::App& c =
      parser.add(query.name, query.summary, {text(query.name, " shop.csv ", query.example)},
                 [q, &query, &parser] {
                   return run_query(*q, query, *find_command(parser.program(), query.name));
                 });
  FileArguments& files = parser.files();
  parser.add_input(c, "embedding", "a hierarchy or an embedding", q->file);
  const bool is_find = query.run == find;
  option(c, "name", is_find ? "TEXT" : "NODE",
         is_find ? "the text to find" : "a node's id, label or path", q->name)
      ->required(!takes(kOther));
  if (takes(kOther)) {
    option(c, "other", "NODE", "another node", q->other);
    files.input(option(c, "--pairs", "PATH",
                       "a table with two nodes in each row; prints a result for each", q->pairs));
  }
  if (takes(kCount)) {
    option(c, "-k", "N",
           takes(kInfer) ? "infer this many candidates (10)" : "the number of nodes (10)", q->k,
           whole);
  }
  if (takes(kMethod)) {
    option(c, "--method", "{wu_palmer,path,jaccard,resnik,lin}", "the measure (wu_palmer)",
           q->method);
  }
  if (query.run == similar) {
    option(c, "--among", "NAME[,NAME]", "the candidates: leaves, or these nodes", q->among, words);
  }
  if (takes(kInfer))
    c.add_flag("--infer", q->infer, "use the embedding's vectors, not its hierarchy");
  if (takes(kCompare)) {
    c.add_flag("--compare", q->compare, "infer, and compare with the embedding's hierarchy");
    files.input(option(c, "--edges", "PATH", "infer, and compare with this hierarchy", q->edges));
  }
  c.add_flag("--json", q->json, "print the results as JSON");
  add_reading(parser, c, q->reading);
}

}  // namespace

void add_relatives(Parser& parser) {
  for (const QueryCommand& query : kQueries) add_query(parser, query);
}

}  // namespace spiraltorch::command
