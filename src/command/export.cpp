#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "base/shown.hpp"
#include "command/commands.hpp"
#include "command/files.hpp"
#include "command/interrupt.hpp"
#include "command/output.hpp"
#include "command/reading.hpp"
#include "command/values.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/embed/vectors.hpp"

// `spiraltorch export`: an embedding's points for other programs.
namespace spiraltorch::command {
namespace {

struct ExportArguments {
  std::string embedding, out;
  std::optional<std::string> format{}, space{};
  bool guard_formulas = true;
  bool json = false;
  const CLI::App* command = nullptr;
};

constexpr const char* kExportFormats =
    "{csv,tsv,parquet,feather,word2vec,faiss,qdrant,milvus,pgvector,numpy}";

std::string export_format(const ExportArguments& a) {
  if (a.format) {
    const std::vector<std::string> known = listed_values(*a.command->get_option("--for"));
    if (std::ranges::find(known, *a.format) != known.end()) return *a.format;
    throw Failure(text("--for: got '", *a.format, "', expected one of ", kExportFormats));
  }
  constexpr std::pair<const char*, const char*> kByExtension[]{
      {".npy", "numpy"},       {".csv", "csv"},
      {".tsv .tab", "tsv"},    {".txt .vec", "word2vec"},
      {".json", "milvus"},     {".jsonl", "qdrant"},
      {".parquet", "parquet"}, {".feather .arrow", "feather"}};
  std::string all;
  for (const auto& [extensions, format] : kByExtension) {
    if (has_extension(a.out, extensions)) return format;
    all += text(all.empty() ? "" : " ", extensions);
  }
  check_extension("out", a.out, all);
  return "numpy";
}

int export_points(const ExportArguments& a) {
  const std::string format = export_format(a);
  const bool is_table = format == "csv" || format == "tsv";
  if (!is_table) warn_if_given(*a.command, "--guard-formulas", text("for ", format));
  if (format != "word2vec") warn_if_given(*a.command, "--space", text("for ", format));
  const HierarchyEmbedding embedding = load(a.embedding);
  const GracefulInterrupt graceful;
  if (is_table || format == "parquet" || format == "feather" || format == "word2vec") {
    if (format == "word2vec") {
      embedding.export_word2vec(a.out, a.space);
    } else {
      export_table(embedding, a.out, format, a.guard_formulas);
    }
    if (a.json) {
      print_json({{"out", absolute(a.out)}, {"format", format}, {"vectors", embedding.size()}});
    } else {
      print(text(embedding.size(), " vectors as ", format, ": ", printable(a.out), '\n'));
    }
    return kDone;
  }
  const VectorGuide guide = export_vectors(embedding, a.out, format);
  if (a.json) {
    Json report = Json::parse(guide.json());
    report.set("out", absolute(a.out));
    print_json(report);
  } else {
    print(guide.text());
  }
  return kDone;
}

}  // namespace

void add_export(Parser& parser) {
  const auto a = std::make_shared<ExportArguments>();
  CLI::App& c = parser.add("export", "export the vectors as a table or for a vector database",
                           {"export mammals.safetensors mammals.csv",
                            "export mammals.safetensors mammals.npy --for faiss",
                            "export mammals.safetensors mammals.csv --for pgvector"},
                           [a] { return export_points(*a); });
  a->command = &c;
  parser.add_input(c, "embedding", "an embedding file", a->embedding);
  parser.files()
      .output(option(c, "out", "", "the output file, whose extension selects the format", a->out))
      ->required();
  option(c, "--for", kExportFormats, "the format or the database, whatever the extension",
         a->format);
  add_guard_flag(c, a->guard_formulas);
  option(c, "--space", "TEXT", "word2vec: what replaces white space in names", a->space);
  c.add_flag("--json", a->json, "print the results as JSON");
}

}  // namespace spiraltorch::command
