#include "command/reading_record.hpp"

#include <algorithm>
#include <filesystem>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "base/safetensors.hpp"
#include "base/shown.hpp"
#include "command/output.hpp"
#include "embed/state.hpp"
#include "hierarchy/read/header.hpp"
#include "hierarchy/read/multi_table.hpp"
#include "hierarchy/readers.hpp"
#include "io/formats.hpp"
#include "io/graph/graph_table.hpp"
#include "io/unpack.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "system/file.hpp"
#include "system/file_kinds.hpp"

namespace spiraltorch::command {
namespace {

constexpr const char* kRecordKey = "reading";

using Signatures = std::set<std::string>;

// Adds a table's format and titles, or its width if it has no titles.
void add_signature(io::Table& table, const ReadOptions& options, Signatures& out) {
  if (const auto* graph = dynamic_cast<const io::GraphTable*>(&table)) {
    out.emplace(graph->title());
  } else if (const auto* archive = dynamic_cast<const io::ArchivedTables*>(&table)) {
    for (std::size_t i = 0; i < archive->count(); ++i) {
      add_signature(*archive->open(i, read::table_options("read", options)), options, out);
    }
  } else {
    const io::TableHead head("read", "", Errc::invalid_value, table);
    const io::Titles titles = read::detect_header(head, options).titles;
    const Json columns = titles.empty() ? Json(head.columns()) : Json(titles);
    out.insert(text(head.format(), ' ', columns.dump({.repair = true})));
  }
}

// Describes the formats and titles of a file's or a folder's tables, as these options open them.
// The result is empty if the options do not fit, and for a stream that has not been kept.
Signatures signatures_of(const std::string& path, const Reading& reading) try {
  const ReadOptions& options = reading.options;
  const io::TableOptions table = read::table_options("read", options);
  Signatures out;
  if (reading.content) {
    auto bytes = std::make_unique<io::TextBytes>(*reading.content);
    add_signature(*io::open_table("read", path, std::move(bytes), table), options, out);
  } else if (io::is_regular(path)) {
    add_signature(*io::open_table("read", path, table), options, out);
  } else if (system::is_folder(path)) {
    for (const auto& entry : std::filesystem::directory_iterator(system::path_of(path))) {
      const std::string file = system::text_of(entry.path());
      if (!io::is_regular(file) || !io::is_table_name(file)) continue;
      add_signature(*io::open_table("read", file, table), options, out);
    }
  }

  // A given format is imposed on any file, so only the extension can show a change of format.
  if (options.format && !out.empty()) out.insert(io::suffix_of(io::without_packing(path)));
  return out;
} catch (const FormatError&) {
  return {};
}

// The same, but with the titles that `--no-header` would hide.
Signatures titled_signatures_of(const std::string& path, Reading reading) {
  if (reading.options.header == false) reading.options.header.reset();
  return signatures_of(path, reading);
}

// The options that describe one kind of file: all except the language and the relations.
ReadOptions options_of_file(ReadOptions options) {
  options.language.reset();
  options.relations.clear();
  return options;
}

bool describes_file(const Reading& reading) {
  return options_of_file(reading.options).json() != "{}" || reading.lengths || reading.cycles;
}

// Adds the recorded options that are not given. Those that choose the columns make sense only
// together, so giving one of them replaces all.
ReadOptions merged(const ReadOptions& given, ReadOptions recorded) {
  if (given.layout || !given.columns.empty() || !given.parents.empty() || given.reverse) {
    recorded.layout.reset();
    recorded.columns.clear();
    recorded.parents.clear();
    recorded.reverse = false;
  }
  Json all = Json::parse(recorded.json());
  const Json own = Json::parse(given.json());
  for (const auto& [name, value] : own.items()) all.set(name, value);
  ReadOptions out = ReadOptions::from_json(all.dump());
  if (!given.level_labels.empty()) out.level_labels = given.level_labels;
  return out;
}

// Completes the given options with those of the record that apply to this file.
Reading recalled(const std::string& path, Reading given, const std::string& record) try {
  const Json stored = Json::parse(record);
  Reading former{.options = ReadOptions::from_json(stored.at("options").dump()),
                 .lengths = stored.at("lengths").get<bool>(),
                 .content = given.content};
  for (const auto& [name, policy] : kCyclePolicies) {
    if (stored.at("cycles").string() == name) former.cycles = policy;
  }
  const auto files = stored.at("files").get<std::vector<std::string>>();

  // The options for another kind of file do not apply.
  const Signatures own = titled_signatures_of(path, former);
  if (own.empty() || !std::ranges::includes(Signatures(files.begin(), files.end()), own)) {
    const std::string flags = reading_flags(options_of_file(former.options));
    if (!flags.empty() && !describes_file(given)) {
      note(text("not reused, because the format or the titles are not known to be the same: ",
                printable(flags), '\n'));
    }
    former = {{.relations = former.options.relations, .language = former.options.language}};
  }

  given.options = merged(given.options, former.options);
  given.lengths = given.lengths || former.lengths;
  if (!given.cycles) given.cycles = former.cycles;
  return given;
} catch (const JsonError& e) {
  throw Failure(text("the embedding's record of its reading options is damaged: ", e.what()));
}

std::optional<Hierarchy> read_if_possible(const std::string& path, const Reading& reading) try {
  return read_silently(path, reading);
} catch (const FormatError&) {
  return {};
} catch (const InvalidArgument&) {
  return {};
}

// Reads a file with recalled options. A new version may have become UTF-8, or may lack some of the
// relations. So a recalled encoding is used only if the file is refused without it, and a recalled
// relation only if the file has it. Given options always apply.
Hierarchy read_without_stale_options(const std::string& path, Reading reading,
                                     const ReadOptions& given) {
  ReadOptions& options = reading.options;
  if (options.encoding && !given.encoding) {
    Reading unicode = reading;
    unicode.options.encoding.reset();
    if (auto out = read_if_possible(path, unicode)) return std::move(*out);
  }
  if (!options.relations.empty() && given.relations.empty()) {
    if (auto out = read_if_possible(path, reading)) return std::move(*out);
    Reading single = reading;
    std::erase_if(options.relations, [&](const std::string& relation) {
      single.options.relations = {relation};
      return !read_if_possible(path, single);
    });
  }
  return read_silently(path, reading);
}

// Whether the embedding has one of the first two nodes, which are those of a table's first line.
bool begins_with_known_node(const Hierarchy& hierarchy, const HierarchyEmbedding& embedding) {
  const auto& nodes = hierarchy.nodes();
  return std::any_of(nodes.begin(), nodes.begin() + std::min<std::ptrdiff_t>(2, std::ssize(nodes)),
                     [&](const std::string& node) { return embedding.contains(node); });
}

}  // namespace

std::string reading_record(const std::string& path, const Reading& reading) {
  const std::string options = reading.options.json();
  if (options == "{}" && !describes_file(reading)) return {};
  Signatures files = describes_file(reading) ? signatures_of(path, reading) : Signatures();
  if (reading.options.header == false) files.merge(titled_signatures_of(path, reading));
  std::string_view cycles;
  for (const auto& [name, policy] : kCyclePolicies) {
    if (policy == reading.cycles) cycles = name;
  }
  const Json out{{"options", Json::parse(options)},
                 {"lengths", reading.lengths},
                 {"cycles", cycles},
                 {"files", std::vector<std::string>(files.begin(), files.end())}};
  return out.dump({.repair = true});
}

std::string stored_reading_record(const std::string& embedding) {
  return io::is_regular(embedding) ? map_safetensors("load", embedding).metadata[kRecordKey] : "";
}

void save_with_record(const HierarchyEmbedding& embedding, const std::string& path,
                      const EmbeddingSaveOptions& options, const std::string& record) {
  SafetensorsMetadata notes;
  if (!record.empty()) notes[kRecordKey] = record;
  EmbeddingState::save(embedding, path, options, notes);
}

Reread read_as_recorded(const std::string& path, Reading given, const std::string& record,
                        const HierarchyEmbedding& embedding) {
  if (record.empty()) return {read_silently(path, given), reading_record(path, given)};

  // The file is opened several times, so a stream is kept in memory.
  if (!io::is_regular(path) && !system::is_folder(path) && given.more.empty()) {
    given.content = std::make_shared<std::string>(io::all_bytes(*io::open_file("read", path)));
  }
  Reading reading = recalled(path, given, record);
  Reread out{read_without_stale_options(path, reading, given.options),
             reading_record(path, reading)};

  // A first line of new names may be a header of unknown words. The reader then decides or refuses,
  // as it does without a recalled `--no-header`.
  if (reading.options.header == false && !given.options.header &&
      !begins_with_known_node(out.hierarchy, embedding)) {
    reading.options.header.reset();
    out.hierarchy = read_without_stale_options(path, reading, given.options);
  }
  return out;
}

}  // namespace spiraltorch::command
