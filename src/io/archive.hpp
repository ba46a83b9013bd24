#pragma once

#include <cstdint>
#include <limits>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/bytes.hpp"
#include "io/formats.hpp"
#include "spiraltorch/base/error.hpp"

namespace spiraltorch::io {

/// Most bytes that packed ones are unpacked to: 64 MiB, or 200 times as many. Tables stay far
/// below.
[[nodiscard]] constexpr std::uint64_t most_unpacked(std::uint64_t packed) noexcept {
  constexpr std::uint64_t kAny = std::uint64_t{1} << 26, kTimes = 200;
  const bool fits = packed < std::numeric_limits<std::uint64_t>::max() / kTimes;
  return fits && packed * kTimes < kAny ? kAny : packed * (fits ? kTimes : 1);
}

/// An archive's bytes, and what its errors say.
struct ArchiveBytes {
  const char* op;
  std::string path;
  Errc code;
  std::shared_ptr<const File> file;

  /// Bytes that have to be there.
  [[nodiscard]] std::string read(std::uint64_t offset, std::uint64_t size) const;
  /// Throws the FormatError "[op] animals.zip: got X, expected Y".
  [[noreturn]] void refuse(std::string_view got, std::string_view expected) const;
};

/// The files in an archive, in their order. Folders are none.
class Archive {
 public:
  virtual ~Archive() = default;
  Archive(const Archive&) = delete;
  Archive& operator=(const Archive&) = delete;

  [[nodiscard]] const std::vector<std::string>& names() const noexcept { return names_; }
  /// Names of the links in a tar archive, which have no bytes of their own.
  [[nodiscard]] const std::vector<std::string>& links() const noexcept { return links_; }
  /// A file's bytes, unpacked; FormatError where they are damaged, encrypted or packed by a method
  /// that is not known. They may outlive the archive.
  [[nodiscard]] virtual std::unique_ptr<ByteSource> open(std::size_t file) const = 0;
  [[nodiscard]] const ArchiveBytes& bytes() const noexcept { return bytes_; }
  /// "animals.zip: edges.csv"
  [[nodiscard]] std::string path_of(std::size_t file) const;

 protected:
  explicit Archive(ArchiveBytes bytes) : bytes_(std::move(bytes)) {}

  ArchiveBytes bytes_;
  std::vector<std::string> names_, links_;
};

/// The table in a zip or tar archive: that of the file that `TableOptions::part` names, else of the
/// only one that holds data; several are `ArchivedTables`. A zip archive may be a workbook.
[[nodiscard]] std::unique_ptr<Table> open_archive(Opening);

/// Several tables in one archive. As one table they are refused, by a FormatError that names them.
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
  /// Opens one of them from its beginning, as often as is asked.
  [[nodiscard]] std::unique_ptr<Table> open(std::size_t table, const TableOptions& options) const;

 private:
  std::shared_ptr<const Archive> archive_;
  std::vector<std::size_t> files_;
};

/// The places of the files that hold data, by their names: neither a README or a licence nor what
/// systems leave behind; where some end as a table's name does, those alone.
[[nodiscard]] std::vector<std::size_t> data_files(const std::vector<std::string>& names);
/// Those `names` of an archive or folder that may hold data and are not among `read`: no README,
/// licence, checksum or system file.
[[nodiscard]] std::vector<std::string> unread_files(const std::vector<std::string>& names,
                                                    const std::vector<std::size_t>& read);
/// Warns of the `unread_files`, if there are any.
void warn_of_unread(const char* op, const std::string& path, const std::vector<std::string>& names,
                    const std::vector<std::size_t>& read);
/// Whether a name ends as that of a table in a format that is read, packed or not.
[[nodiscard]] bool is_table_name(std::string_view name);

}  // namespace spiraltorch::io
