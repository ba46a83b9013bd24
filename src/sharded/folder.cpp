#include "sharded/folder.hpp"

#include <algorithm>
#include <filesystem>
#include <set>

#include "base/shown.hpp"
#include "io/archive.hpp"
#include "spiraltorch/base/file_not_found.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "system/file.hpp"
#include "system/file_kinds.hpp"

namespace spiraltorch::distributed {
namespace {

// Lists the files that may hold edges. It follows links to folders, and enters each folder once.
class FolderWalk {
 public:
  explicit FolderWalk(const std::string& root) : root_(system::path_of(root)) {
    enter("");
    std::ranges::sort(names_);
  }
  /// Returns the paths relative to the root.
  [[nodiscard]] const std::vector<std::string>& names() const { return names_; }
  [[nodiscard]] std::string path_of(const std::string& name) const {
    return system::text_of(root_ / system::path_of(name));
  }

 private:
  // Skips names that begin with a dot or an underscore, which tools such as Spark use for metadata.
  [[nodiscard]] std::set<std::string> entries_of(const std::string& folder) const {
    std::set<std::string> out;
    std::error_code error;
    for (std::filesystem::directory_iterator it(root_ / system::path_of(folder), error), end;
         !error && it != end; it.increment(error)) {
      const std::string name = system::text_of(it->path().filename());
      if (!name.starts_with('.') && !name.starts_with('_')) out.insert(name);
    }
    if (!error) return out;
    fail_to_open("read", path_of(folder), error);
  }

  void enter(const std::string& folder) {
    const std::set<std::string> entries = entries_of(folder);
    std::error_code ignored;
    const auto real = std::filesystem::canonical(root_ / system::path_of(folder), ignored);
    if (!real.empty() && !entered_.insert(real).second) return;
    const bool has_save = std::ranges::any_of(entries, is_saved_shard);
    for (const std::string& name : entries) {
      const std::string path = folder + name;
      if (has_save && (name == kShardList || is_saved_shard(name))) continue;
      if (std::filesystem::is_directory(root_ / system::path_of(path), ignored)) {
        enter(path + '/');
      } else {
        names_.push_back(path);
      }
    }
  }

  std::filesystem::path root_;
  std::set<std::filesystem::path> entered_;
  std::vector<std::string> names_;
};

void add_folder(const std::string& path, std::vector<std::string>& out) {
  const FolderWalk walk(path);
  const std::vector<std::size_t> tables = io::data_files(walk.names());
  for (const std::size_t i : tables) out.push_back(walk.path_of(walk.names()[i]));
  const std::vector<std::string> skipped = io::unread_files(walk.names(), tables);
  if (skipped.empty()) return;
  warn_data(text("[read] folder '", path, "': skipped ", skipped.size(),
                 skipped.size() == 1 ? " file" : " files", " not named like a table of edges: ",
                 shown_names(skipped), ". Pass a list of files to choose what is read"));
}

}  // namespace

bool is_saved_shard(std::string_view name) {
  constexpr std::string_view kPrefix = "shard-", kSuffix = ".safetensors";
  if (!name.starts_with(kPrefix) || !name.ends_with(kSuffix)) return false;
  name = name.substr(kPrefix.size(), name.size() - kPrefix.size() - kSuffix.size());
  return std::ranges::count(name, '-') == 2 &&
         name.find_first_not_of("0123456789-") == std::string_view::npos;
}

std::vector<std::string> files_in(const std::vector<std::string>& paths) {
  std::vector<std::string> out;
  for (const std::string& path : paths) {
    system::is_folder(path) ? add_folder(path, out) : out.push_back(path);
  }
  require(!out.empty(), Errc::empty_input, "read", "files must not be empty");
  return out;
}

}  // namespace spiraltorch::distributed
