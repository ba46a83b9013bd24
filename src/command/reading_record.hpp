// The reading options that an embedding's file remembers, so that `extend` reads a new version of
// the hierarchy as `embed` read the first.
#pragma once

#include <string>

#include "command/reading.hpp"

namespace spiraltorch::command {

/// Returns the record of the options with which a file was read, as JSON; empty if none was given.
[[nodiscard]] std::string reading_record(const std::string& path, const Reading& reading);
/// Returns the record in an embedding's file; empty if it has none.
[[nodiscard]] std::string stored_reading_record(const std::string& embedding);
/// Saves an embedding together with a record, which may be empty.
void save_with_record(const HierarchyEmbedding& embedding, const std::string& path,
                      const EmbeddingSaveOptions& options, const std::string& record);

struct Reread {
  Hierarchy hierarchy;
  std::string record;  ///< of the given options together with the reused ones
};

/// Reads a file as `read_silently` does, and takes the options that are not given from `record`.
/// The language and the relations apply to any file, and the other options only to one with the
/// same format and the same titles. `--no-header` also needs a first line with a node of
/// `embedding`.
[[nodiscard]] Reread read_as_recorded(const std::string& path, Reading given,
                                      const std::string& record,
                                      const HierarchyEmbedding& embedding);

}  // namespace spiraltorch::command
