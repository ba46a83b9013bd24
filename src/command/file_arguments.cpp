#include "command/file_arguments.hpp"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "command/files.hpp"
#include "command/outcome.hpp"
#include "command/values.hpp"
#include "io/formats.hpp"
#include "io/word_list.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "system/file.hpp"
#include "system/process.hpp"

namespace spiraltorch::command {
namespace {

namespace fs = std::filesystem;

// Extensions from which other programs infer a format. Any other extension implies none.
constexpr std::string_view kKnownExtensions =
    ".csv .tsv .tab .txt .json .jsonl .ndjson .xml .yaml .yml .md .html .htm .svg .png .jpg .jpeg "
    ".pdf .npy .npz .safetensors .parquet .arrow .feather .xls .xlsx .ods .dot .gv .graphml .gexf "
    ".nwk .newick .obo .owl .ttl .noun .gz .zst .xz .bz2 .zip .tar";

// Returns where a file is or would be created. A link may point to a file that does not exist yet.
fs::path destination_of(fs::path path) {
  constexpr int kMostLinks = 40;  // the limit on Linux
  std::error_code unknown;
  for (int i = 0; i < kMostLinks && fs::is_symlink(path, unknown); ++i) {
    path = path.parent_path() / fs::read_symlink(path, unknown);
  }
  const fs::path whole = fs::weakly_canonical(fs::absolute(path, unknown), unknown);
  return whole.empty() ? path : whole;
}

bool is_same_output(const std::string& one, const std::string& other) {
  const fs::path a = system::path_of(one), b = system::path_of(other);
  return !system::is_device(one) &&
         (is_same_file(one, other) || destination_of(a) == destination_of(b));
}

// HTML pages and embeddings in a folder of tables are not read as part of that folder.
bool may_be_table(const std::string& path) {
  return !io::suffix_of(path).empty() && !has_extension(path, ".html .htm") && !is_embedding(path);
}

// Whether reading `input` reads `file`. For a folder, `part` is read if given, else all its tables.
bool reads_file(const std::string& input, const CLI::Option* part, const std::string& file) {
  const fs::path path = system::path_of(input == "-" ? "/dev/stdin" : input);
  const auto is_it = [&](const fs::path& p) { return is_same_file(file, system::text_of(p)); };
  std::error_code error;
  if (!fs::is_directory(path, error)) return is_it(path);
  if (part != nullptr && part->count() > 0) {
    return is_it(path / system::path_of(part->results().back()));
  }
  for (fs::directory_iterator at(path, error), end; !error && at != end; at.increment(error)) {
    if (is_it(at->path()) && may_be_table(system::text_of(at->path()))) return true;
  }
  return false;
}

}  // namespace

bool has_extension(const std::string& path, std::string_view extensions) {
  return io::is_listed(extensions, io::suffix_of(path));
}

void check_extension(std::string_view argument, const std::string& path,
                     std::string_view extensions) {
  if (has_extension(path, extensions) || !has_extension(path, kKnownExtensions)) return;
  throw Failure(text(argument, ": got '", path, "', but ", io::suffix_of(path),
                     " is not a format that is written here, expected a name that ends in ",
                     extensions.find(' ') == std::string_view::npos ? "" : "one of ", extensions));
}

std::vector<FileArguments::Given> FileArguments::given(const CLI::App& command) const {
  std::vector<Given> out;
  for (const CLI::Option* option : command.get_options()) {
    const auto role = roles_.find(option);
    if (role == roles_.end() || option->count() == 0) continue;
    const std::string& value = option->results().back();
    for (std::string& path : role->second.several ? words(value) : std::vector{value}) {
      if (!path.empty()) out.push_back({option->get_name(), std::move(path), role->second});
    }
  }
  return out;
}

bool FileArguments::takes_standard_output(const CLI::App& command) const {
  return std::ranges::any_of(given(command), [](const Given& file) {
    return file.role.use == Use::output && system::own_file(file.path) == system::kOutput;
  });
}

void FileArguments::check(const CLI::App& command, const std::string& default_output) const {
  for (const CLI::Option* option : command.get_options()) {
    if (!roles_.contains(option) || option->count() == 0 || option->get_required()) continue;
    if (option->results().back().empty())
      warn_usage(text(option->get_name(), " is empty, and names no file"));
  }
  std::vector<Given> all = given(command);
  if (!default_output.empty()) all.push_back({"--out", default_output, {Use::output}});
  const CLI::Option* part = command.get_option_no_throw("--part");
  for (const Given& out : all) {
    if (out.role.use < Use::output) continue;
    if (out.path == "-" && !out.role.can_pipe) {
      warn_usage(text(out.argument, ": '-' is the name of a file here, not standard output"));
    }
    bool is_update = false;
    for (const Given& other : all) {
      const bool is_input = other.role.use < Use::output;
      const bool clash = is_input ? reads_file(other.path, part, out.path)
                                  : &other != &out && is_same_output(out.path, other.path);
      if (!clash) continue;
      is_update = out.role.use == Use::output && other.role.use == Use::updated;
      if (is_update) continue;
      throw Failure(text("got '", out.path, "' for two files, the output '", out.argument,
                         "' and the ", is_input ? "input '" : "output '", other.argument,
                         "', expected another file for each"));
    }
    if (!is_update && !out.role.extensions.empty()) {
      check_extension(out.argument, out.path, out.role.extensions);
    }
  }
}

}  // namespace spiraltorch::command
