#pragma once

#include <string>

#include "io/file_head.hpp"
#include "spiraltorch/embed/embedding.hpp"

/// Embeddings that commands read, and paths that they write to.
namespace spiraltorch::command {

using io::first_bytes;

/// "tree.html" for the input "data/tree.csv.gz", in this folder. A name that nobody chose may only
/// replace a file with `mark` among its first bytes: a Failure otherwise.
[[nodiscard]] std::string default_out(const std::string& input, std::string_view extension,
                                      std::string_view mark);
/// Whether the file's first bytes are those of safetensors.
[[nodiscard]] bool is_embedding(const std::string& path);
[[nodiscard]] HierarchyEmbedding load(const std::string& path);
/// What an update of the file that `loaded` came from stores: the search index and the hierarchy
/// if the file has them. `hierarchy` overrides the latter.
[[nodiscard]] EmbeddingSaveOptions updated_parts(const std::string& path,
                                                 const HierarchyEmbedding& loaded,
                                                 std::optional<bool> hierarchy);

/// Refuses a path that cannot be written: before the work, not after it.
void check_out(const std::string& path);
/// Whether two paths lead to one regular file, by links and other spellings too.
[[nodiscard]] bool is_same_file(const std::string& a, const std::string& b);
/// The whole path, without links followed.
[[nodiscard]] std::string absolute(const std::string& path);
/// A word as a shell takes it.
[[nodiscard]] std::string shell_word(const std::string& word);
/// The same for a path, which the program must not take for an option.
[[nodiscard]] std::string path_word(const std::string& path);

}  // namespace spiraltorch::command
