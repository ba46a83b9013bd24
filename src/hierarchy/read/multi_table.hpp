#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "hierarchy/read/table_file.hpp"
#include "io/archive.hpp"
#include "io/table.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

/// Reads a hierarchy from several tables: a list of files, a folder or an archive. Tables with
/// parents are joined, and the others supply labels and aliases.
namespace spiraltorch::read {

[[nodiscard]] TableFile file_at(const std::string& path);

/// Reads NCBI's taxonomy, which is recognised by its file names. Its cells are separated by
/// "\t|\t", and it has no header. Without names.dmp, taxa are named by their numbers. Returns
/// nothing for other files.
[[nodiscard]] std::optional<Hierarchy> read_taxonomy(const std::vector<TableFile>& files);

/// If `table` is a sheet of `file`, and other sheets have its titles, returns all these as files.
[[nodiscard]] std::vector<TableFile> sheets_as_pages(const io::Table& table, const TableFile& file,
                                                     const ReadOptions& options);

/// Reads several tables. Files with the same titles are the parts of one table. Tables with parents
/// are joined, and those with only ids and names supply labels and aliases. The columns' titles
/// decide which is which. FormatError if a table is neither.
[[nodiscard]] Hierarchy read_several(const std::vector<TableFile>& files,
                                     const ReadOptions& options);
/// Reads the layout "file_levels", whose files are listed from the top level down.
[[nodiscard]] Hierarchy read_file_levels(const std::vector<const TableFile*>& files,
                                         const io::TableOptions& table, const ReadOptions& options);
/// Reads several files with `read_several`. A single file is read as by `Hierarchy::read`.
[[nodiscard]] Hierarchy read_files(std::span<const std::string> paths, const ReadOptions& options);
/// Reads the tables of a folder with `read_several`, ignoring subfolders.
[[nodiscard]] Hierarchy read_folder(const std::string& path, const ReadOptions& options);
[[nodiscard]] Hierarchy read_archived(const io::ArchivedTables& tables, const ReadOptions& options);

/// Throws FormatError if the option `part` is given, but no file has parts (sheets or archived
/// files). Streams cannot be checked in advance.
void check_part(std::span<const std::string> paths, const ReadOptions& options);

/// The options with which a reader opens a file.
[[nodiscard]] io::TableOptions table_options(const char* op, const ReadOptions& options);

}  // namespace spiraltorch::read
