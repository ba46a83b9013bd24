#include "command/files.hpp"

#include <algorithm>
#include <filesystem>

#include "base/safetensors.hpp"
#include "command/interrupt.hpp"
#include "command/outcome.hpp"
#include "embed/state.hpp"
#include "io/bytes.hpp"
#include "search/tree_file.hpp"
#include "spiraltorch/base/text.hpp"
#include "system/file.hpp"
#include "system/file_kinds.hpp"

namespace spiraltorch::command {

bool is_embedding(const std::string& path) { return io::is_safetensors(path); }

std::string default_out(const std::string& input, std::string_view extension,
                        std::string_view mark) {
  std::filesystem::path name = system::path_of(input).filename();
  const std::string packed = system::text_of(name.extension());
  if (packed == ".gz" || packed == ".zst" || packed == ".xz") name = name.stem();
  name = name.stem();
  std::string out =
      text(input == "-" || name.empty() ? "hierarchy" : system::text_of(name), extension);
  if (!system::facts_of(out) || first_bytes(out).find(mark) != std::string::npos) {
    return out;
  }
  throw Failure(text("'", out, "' exists and was not written by this command: give --out"));
}

namespace {

HierarchyEmbedding load_by(HierarchyEmbedding (*read)(const std::string&),
                           const std::string& path) {
  if (io::is_regular(path) && !is_embedding(path)) {
    throw Failure(text("'", path, "' is not an embedding; if it is a hierarchy, embed it first: ",
                       "spiraltorch embed ", path_word(path), " -o FILE"));
  }
  HierarchyEmbedding out = read(path);
  check_interrupt();
  return out;
}

}  // namespace

HierarchyEmbedding load(const std::string& path) { return load_by(HierarchyEmbedding::load, path); }

HierarchyEmbedding load_silently(const std::string& path) {
  return load_by(EmbeddingState::load_silently, path);
}

EmbeddingSaveOptions updated_parts(const std::string& path, const HierarchyEmbedding& loaded,
                                   std::optional<bool> hierarchy) {
  return {.index = io::is_regular(path) &&
                   search::tree_in(map_safetensors("load", path), path).tree != nullptr,
          .hierarchy = hierarchy.value_or(loaded.hierarchy() != nullptr)};
}

void check_out(const std::string& path) {
  const std::string folder = system::text_of(system::path_of(path).parent_path() / ".");
  const bool is_writable = system::own_file(path) >= 0 || system::is_writable(path);
  if (system::is_folder(path) ||
      !(is_writable || (system::is_folder(folder) && system::is_writable(folder)))) {
    throw Failure(text("--out: got '", path, "', expected a file in a folder that can be written"));
  }
}

bool is_same_file(const std::string& a, const std::string& b) {
  const auto facts = system::facts_of(a);
  std::error_code unknown;
  return facts && facts->is_regular &&
         std::filesystem::equivalent(system::path_of(a), system::path_of(b), unknown);
}

std::string absolute(const std::string& path) {
  return system::text_of(std::filesystem::absolute(system::path_of(path)).lexically_normal());
}

}  // namespace spiraltorch::command
