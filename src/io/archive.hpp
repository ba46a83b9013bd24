// Archives and folders that hold tables, and the choice of the members that are data.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "io/archive_reader.hpp"
#include "io/formats.hpp"

namespace spiraltorch::io {

/// An archive with several tables. Reading it as one table throws a FormatError that lists them.
class ArchivedTables final : public Table {
 public:
  ArchivedTables(std::shared_ptr<const Archive> archive, std::vector<std::size_t> files);

  bool next() override;
  [[nodiscard]] std::string_view format() const noexcept override { return "an archive"; }
  [[nodiscard]] Place place() const noexcept override { return {}; }

  [[nodiscard]] std::size_t count() const noexcept { return files_.size(); }
  [[nodiscard]] const std::string& name(std::size_t table) const {
    return archive_->names()[files_[table]];
  }
  [[nodiscard]] std::string path(std::size_t table) const {
    return archive_->path_of(files_[table]);
  }
  /// Opens one of the tables from its beginning. It can be opened repeatedly.
  [[nodiscard]] std::unique_ptr<Table> open(std::size_t table, const TableOptions& options) const;

 private:
  std::shared_ptr<const Archive> archive_;
  std::vector<std::size_t> files_;
};

/// Returns the indices of the names that may hold data, excluding README, licence and system files.
/// If some names have a table suffix, returns only those. They are sorted by name, with numbers by
/// value.
[[nodiscard]] std::vector<std::size_t> data_files(const std::vector<std::string>& names);
/// Returns the `names` of an archive or folder that may hold data but are not in `read`. README,
/// licence, checksum and system files are excluded.
[[nodiscard]] std::vector<std::string> unread_files(const std::vector<std::string>& names,
                                                    const std::vector<std::size_t>& read);
/// Warns of the `unread_files`, if there are any.
void warn_of_unread(const char* op, const std::string& path, const std::vector<std::string>& names,
                    const std::vector<std::size_t>& read);
/// Whether a name has the suffix of a supported table format, compressed or not.
[[nodiscard]] bool is_table_name(std::string_view name);

}  // namespace spiraltorch::io
