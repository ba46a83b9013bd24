#include <algorithm>
#include <memory>
#include <sstream>

#include "base/safetensors.hpp"
#include "base/shown.hpp"
#include "base/unfinished.hpp"
#include "command/commands.hpp"
#include "command/files.hpp"
#include "command/output.hpp"
#include "command/reading.hpp"
#include "command/values.hpp"
#include "hierarchy/read/layout_rules.hpp"
#include "hierarchy/read/multi_table.hpp"
#include "hierarchy/read/table_layout.hpp"
#include "hierarchy/readers.hpp"
#include "io/table_head.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/command/run.hpp"
#include "spiraltorch/nn/open.hpp"
#include "spiraltorch/nn/recorded_module.hpp"

// `spiraltorch info` and `file_info`: identify and describe a file.
namespace spiraltorch::command {
namespace {

void put_hierarchy_facts(Json& out, const Hierarchy& hierarchy) {
  const Json report = report_of(hierarchy);
  for (const auto& [key, value] : report.items()) out.set(key, value);
  out.set("leaves", hierarchy.leaves().size());
  Json problems = Json::array();
  for (const auto& [kind, nodes, message] : hierarchy.problems()) {
    problems.push_back({{"kind", kind}, {"nodes", nodes}, {"message", message}});
  }
  out.set("problems", std::move(problems));
}

Json embedding_facts(const HierarchyEmbedding& e, std::optional<std::int64_t> epochs_planned) {
  const EmbeddingOptions& o = e.options();
  Json out{{"kind", "embedding"},
           {"nodes", e.size()},
           {"dim", o.dim},
           {"manifold", o.manifold},
           {"curvature", o.curvature},
           {"dtype", o.dtype},
           {"goal", o.goal},
           {"epochs", e.epochs_done()},
           {"epochs_planned", or_null(epochs_planned)},
           {"finished", !epochs_planned},
           {"exact_nodes", or_null(e.exact_nodes())},
           {"has_hierarchy", e.hierarchy() != nullptr}};
  if (e.hierarchy()) put_hierarchy_facts(out, *e.hierarchy());
  return out;
}

// Adds the inputs and outputs of a model whose `forward` was recorded.
void put_signature(Json& out, const std::string& path) try {
  const auto model = std::dynamic_pointer_cast<nn::RecordedModule>(nn::open(path));
  if (model == nullptr) return;
  const auto& [inputs, outputs] = model->signature();
  for (const auto& [key, entries] : {std::pair{"inputs", inputs}, {"outputs", outputs}}) {
    Json types = Json::object();
    for (const auto& [name, type] : entries) types.set(name, type);
    out.set(key, std::move(types));
  }
} catch (const Error& e) {
  check_interrupt();
  out.set("cannot_be_opened", e.what());
}

Json safetensors_facts(const std::string& path) {
  constexpr std::size_t kLongestValue = 1000;
  constexpr std::pair<std::string_view, const char*> kKinds[]{
      {"spiraltorch.filing/", "text classifier"},
      {"spiraltorch.filing-checkpoint/", "checkpoint of a text classifier"},
      {"spiraltorch.semantic/", "semantic index"},
      {"spiraltorch.index/", "search index"}};
  SafetensorsFile file = map_safetensors("info", path);
  const std::string format = file.metadata["format"];
  if (format.starts_with("spiraltorch.embedding/")) {
    return embedding_facts(load(path), epochs_if_unfinished(file.metadata));
  }
  Json out{{"kind", "tensors"}};
  for (const auto& [start, kind] : kKinds) {
    if (format.starts_with(start)) out.set("kind", kind);
  }
  for (const auto& [key, value] : file.metadata) {  // modules and checkpoints have a "kind"
    if (value.size() <= kLongestValue && key != kSafetensorsChecksum) out.set(key, value);
  }
  if (file.metadata["layers"].find("\"RecordedModule\"") != std::string::npos) {
    put_signature(out, path);
  }
  Json tensors = Json::object();
  for (const auto& [name, dtype, shape, bytes] : file.entries) {
    tensors.set(name, text(dtype, ' ', Json(shape).dump()));
  }
  out.set("tensors", std::move(tensors));
  return out;
}

Json table_facts(const std::string& path, const ReadOptions& reading) {
  io::TableOptions options = read::table_options("info", reading);
  options.graphs = false;
  const auto table = io::open_table("info", path, options);
  io::TableHead head("info", path, Errc::io, *table);
  const read::TableLayout layout = read::detect_titles(head, reading.header);
  std::int64_t rows = 0;
  for (head.rewind(layout.skip); head.next_in(*table) != nullptr;) ++rows;
  return {{"kind", "table"},
          {"format", head.format()},
          {"rows", rows},
          {"columns", head.columns()},
          {"header", layout.titles}};
}

// Whether a file that can be read as CSV is rather in a format of graphs, such as Turtle.
bool is_graph_file(const std::string& path, const ReadOptions& reading) try {
  return io::open_table("info", path, read::table_options("info", reading))->format() != "CSV";
} catch (const FormatError&) {
  return true;
}

// Recognises the library's other output files, which the hierarchy reader might misread.
std::string_view kind_of_output(std::string_view start) {
  constexpr std::string_view kMarks[][3]{
      // Each entry has the first bytes, a string that follows soon after, and the file's kind.
      {"<!DOCTYPE html", "content=\"SpiralTorch\"", "interactive view"},
      {"<!DOCTYPE html", "", "HTML page"},
      {"<svg xmlns", "", "SVG image"},
      {"\x80\x04\x95", "", "pickle"},
      {"\x80\x05\x95", "", "pickle"},
      {"{", "\"use_2ce\":", "top-k plan"},
      {"{", "\"planner_version\":", "top-k tuning table"},
      {"\x93NUMPY", "", "NumPy array"},
      {"{", "spiraltorch.shards/", "sharded embedding"},
      {"id,x0,", "", "vectors"},
      {"id\tx0\t", "", "vectors"},
      {"id,label,x0,", "", "vectors"},
      {"id\tlabel\tx0\t", "", "vectors"},
      {"id,name,embedding", "", "vectors"},
      {"{\"id\":0,", "\"vector\":[", "vectors"},
      {"[\n{\"id\":0,", "\"vector\":[", "vectors"}};
  for (const auto& [first, later, kind] : kMarks) {
    if (start.starts_with(first) && start.find(later) != std::string_view::npos) return kind;
  }
  // word2vec's format: "nodes dim", then lines of a name and dim numbers.
  std::istringstream lines{std::string(start)};
  std::int64_t nodes = 0, dim = 0;
  std::string line;
  if (!(lines >> nodes >> dim) || lines.get() != '\n' || !std::getline(lines, line)) return {};
  return dim > 1 && std::ranges::count(line, ' ') == dim ? "vectors" : "";
}

template <class Read>
Json file_facts(const std::string& path, const ReadOptions& options, Read read) {
  if (is_embedding(path)) return safetensors_facts(path);
  const std::string start = first_bytes(path) + first_bytes(path + "/shards.json");
  const std::string kind(kind_of_output(start));
  if (!kind.empty() && kind != "vectors") return {{"kind", kind}};
  Json out{{"kind", "hierarchy"}};
  try {
    if (kind.empty()) return put_hierarchy_facts(out, read()), out;
    out = table_facts(path, options);
    out.set("kind", kind);
  } catch (const Error& e) {
    if (e.code() != Errc::empty_input && dynamic_cast<const FormatError*>(&e) == nullptr) throw;
    if (start.empty() || !kind.empty()) throw;  // a pipe cannot be read again
    out = table_facts(path, options);
    if (out["format"].string() == "CSV" && is_graph_file(path, options)) out = {{"kind", "other"}};
    out.set("not_a_hierarchy", e.what());
  }
  return out;
}

void print_facts(const Json& facts) {
  constexpr std::size_t kKeyWidth = 20, kMostProblems = 50;
  for (const auto& [key, value] : facts.items()) {
    std::string cell =
        value.is_string() ? value.string() : value.dump({.spaced = true, .repair = true});
    if (key == "options" && value.is_object()) cell = reading_flags(ReadOptions::from_json(cell));
    if (value.is_null() || cell.empty() || cell == "[]" || cell == "{}" || key == "problems")
      continue;
    print(printable(text(left(key, kKeyWidth), ' ', cell)) + '\n');
  }
  const Json* problems = facts.find("problems");
  if (problems == nullptr) return;
  print(text(left("problems", kKeyWidth), ' ', problems->size(),
             problems->size() > kMostProblems ? " (--json lists all)\n" : "\n"));
  for (std::size_t i = 0; i < std::min(kMostProblems, problems->size()); ++i) {
    const Json& problem = problems->at(i);
    print(text("  ", problem["kind"].string(), ": ", problem["message"].string(), '\n'));
  }
}

struct InfoArguments {
  std::string file;
  bool json = false;
  Reading reading{};
};

}  // namespace

void add_info(Parser& parser) {
  const auto a = std::make_shared<InfoArguments>();
  const auto run = [a, &parser] {
    if (is_embedding(a->file))
      refuse_reading(*find_command(parser.program(), "info"), "a hierarchy's file");
    const auto read = [&] { return read_silently(a->file, a->reading); };
    const Json facts = file_facts(a->file, a->reading.options, read);
    a->json ? print_json(facts) : print_facts(facts);
    return kDone;
  };
  CLI::App& c = parser.add("info", "describe a file, and list the problems of a hierarchy",
                           {"info shop.csv", "info shop.safetensors --json"}, run);
  parser.add_input(c, "file", "a hierarchy, table or model", a->file);
  c.add_flag("--json", a->json, "print the results as JSON");
  add_reading(parser, c, a->reading);
}

}  // namespace spiraltorch::command

std::string spiraltorch::file_info(const std::string& path) {
  const auto read = [&] { return Hierarchy::read(path); };
  return command::file_facts(path, {}, read).dump({.spaced = true, .repair = true});
}
