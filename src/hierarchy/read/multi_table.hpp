#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "io/archive.hpp"
#include "io/table.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

/// Reads a hierarchy from several tables: a list of files, a folder or an archive. Tables with
/// parents are joined, and the others supply labels and aliases.
namespace spiraltorch::read {

/// One of several tables, which can be opened repeatedly.
struct TableFile {
  std::string name;  ///< "nodes.dmp"
  std::string path;  ///< "taxdmp.zip: nodes.dmp": for messages
  std::function<std::unique_ptr<io::Table>(const io::TableOptions&)> open;
};

[[nodiscard]] TableFile file_at(const std::string& path);

/// NCBI's taxonomy, which is known by the names of its files: cells between "\t|\t", without
/// titles. Without names.dmp taxa are called by their numbers. Nothing where the files are others.
[[nodiscard]] std::optional<Hierarchy> read_taxonomy(const std::vector<TableFile>& files);

/// Reads several tables. Those with parents are joined, and those with only ids and names supply
/// labels and aliases. The columns' titles and values decide which is which. FormatError if a table
/// is neither.
[[nodiscard]] Hierarchy read_several(const std::vector<TableFile>& files,
                                     const ReadOptions& options);
/// Reads several files in this way. A single one is read as by `Hierarchy::read`.
[[nodiscard]] Hierarchy read_files(std::span<const std::string> paths, const ReadOptions& options);
/// Reads the tables of a folder in this way, without its subfolders.
[[nodiscard]] Hierarchy read_folder(const std::string& path, const ReadOptions& options);
[[nodiscard]] Hierarchy read_archived(const io::ArchivedTables& tables, const ReadOptions& options);

/// FormatError where a part is requested by name, and no file has any: sheets, or archived files.
/// Streams cannot be looked at beforehand.
void check_part(std::span<const std::string> paths, const ReadOptions& options);

/// The options with which a reader opens a file.
[[nodiscard]] io::TableOptions table_options(const char* op, const ReadOptions& options);

}  // namespace spiraltorch::read
