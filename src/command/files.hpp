#pragma once

#include <string>

#include "base/shell_word.hpp"
#include "io/bytes.hpp"
#include "spiraltorch/embed/embedding.hpp"

/// Embeddings that commands read, and paths that they write to.
namespace spiraltorch::command {

using io::first_bytes;

/// The default output name in the current folder, such as "tree.html" for "data/tree.csv.gz".
/// Throws Failure if that file exists and lacks `mark` among its first bytes.
[[nodiscard]] std::string default_out(const std::string& input, std::string_view extension,
                                      std::string_view mark);
/// Whether the file's first bytes are those of safetensors.
[[nodiscard]] bool is_embedding(const std::string& path);
[[nodiscard]] HierarchyEmbedding load(const std::string& path);
/// Loads an embedding without warning that its training is unfinished.
[[nodiscard]] HierarchyEmbedding load_silently(const std::string& path);
/// Returns the save options for updating the file that `loaded` came from. The search index and the
/// hierarchy are stored if the file has them; `hierarchy` overrides this for the hierarchy.
[[nodiscard]] EmbeddingSaveOptions updated_parts(const std::string& path,
                                                 const HierarchyEmbedding& loaded,
                                                 std::optional<bool> hierarchy);

/// Refuses a path that cannot be written, so that a command fails before its work.
void check_out(const std::string& path);
/// Whether two paths refer to the same regular file, even through links or different spellings.
[[nodiscard]] bool is_same_file(const std::string& a, const std::string& b);
/// The absolute path, without resolving links.
[[nodiscard]] std::string absolute(const std::string& path);

}  // namespace spiraltorch::command
