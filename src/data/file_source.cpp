#include "data/file_source.hpp"

#include <array>
#include <atomic>
#include <filesystem>
#include <mutex>
#include <optional>
#include <system_error>
#include <utility>

#include "base/no_fork.hpp"
#include "base/per_process.hpp"
#include "io/bytes.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "system/file.hpp"
#include "system/file_identity.hpp"

namespace spiraltorch::data {
namespace {

struct FileStamp {
  std::int64_t size;
  std::filesystem::file_time_type modified;
  std::array<std::uint64_t, 2> identity;
  std::string head;  // detects a changed header when file timestamps are too coarse

  bool operator==(const FileStamp&) const = default;
};
using FileStamps = std::optional<std::vector<FileStamp>>;

// Returns the files' stamps, or nullopt if a file cannot be reopened because it has been deleted,
// or is a pipe or a file descriptor.
FileStamps stamps_of(const std::vector<std::string>& paths) {
  std::vector<FileStamp> out;
  for (const std::string& path : paths) {
    if (!io::is_regular(path) || system::own_file(path) >= 0) return {};
    std::error_code ignored;
    out.push_back({io::size_to_read(path),
                   std::filesystem::last_write_time(system::path_of(path), ignored),
                   system::identity_of(path), io::first_bytes(path)});
  }
  return out;
}

class FileSource final : public SampleSource {
 public:
  FileSource(const char* op, const std::vector<std::string>& paths, std::vector<FileStamp> stamps,
             OpenFiles open)
      : op_(op), open_(std::move(open)), stamps_(std::move(stamps)), opened_(open_(paths)) {
    for (const std::string& path : paths) {
      paths_.push_back(system::text_of(std::filesystem::absolute(system::path_of(path))));
    }
  }

  [[nodiscard]] SourcePtr current() const {
    FileStamps stamps = stamps_of(paths_);
    std::unique_lock lock(mutex_);
    if (!stamps || *stamps == stamps_) return opened_;

    lock.unlock();  // opening may warn, and the warning handler may use the loader
    SourcePtr reopened = open_(paths_);
    const NoFork whole;
    lock.lock();
    stamps_ = std::move(*stamps);
    return opened_ = std::move(reopened);
  }

  [[nodiscard]] std::int64_t divided_rows(std::int64_t rows) const {
    std::int64_t first = -1;
    if (divided_rows_.compare_exchange_strong(first, rows) || first == rows) return rows;
    const std::string change = text(paths_[0], " has ", rows, " rows now, but had ", first,
                                    " when the loader was divided into parts");
    if (rows < first) fail(Errc::length_mismatch, op_, text(change, ": call ", op_, " again"));
    warn_data(text('[', op_, "] ", change, ": the later rows are left out. To include them, call ",
                   op_, " again"));
    return first;
  }

  [[nodiscard]] std::int64_t size() const override { return current()->size(); }
  [[nodiscard]] std::optional<std::int64_t> known_size() const override {
    return current()->known_size();
  }
  [[nodiscard]] Sample at(std::int64_t index) const override {
    return holding({&index, 1})->at(index);
  }
  [[nodiscard]] Batch gather(std::span<const std::int64_t> indices) const override {
    return holding(indices)->gather(indices);
  }
  [[nodiscard]] std::optional<Tensor> targets(
      std::span<const std::int64_t> indices) const override {
    return holding(indices)->targets(indices);
  }

 private:
  // Returns the most recently opened version of the files. Throws if an index is out of range,
  // since the files may have shrunk after the caller counted their rows.
  [[nodiscard]] SourcePtr holding(std::span<const std::int64_t> indices) const {
    std::unique_lock lock(mutex_);
    SourcePtr version = opened_;
    lock.unlock();
    const std::int64_t rows = version->size();
    for (const std::int64_t index : indices) {
      if (index >= rows) fail(Errc::io, op_, text(paths_[0], " became shorter while it was read"));
    }
    return version;
  }

  const char* op_;
  OpenFiles open_;
  std::vector<std::string> paths_;  // absolute, since the working directory may change
  mutable ForkMutex mutex_;
  mutable std::vector<FileStamp> stamps_;  // taken before `opened_` was opened
  mutable SourcePtr opened_;
  mutable std::atomic<std::int64_t> divided_rows_{-1};
};

}  // namespace

SourcePtr follow_files(const char* op, const std::vector<std::string>& paths, OpenFiles open) {
  FileStamps stamps = stamps_of(paths);
  if (!stamps) return open(paths);
  return std::make_shared<FileSource>(op, paths, std::move(*stamps), std::move(open));
}

SourcePtr current_version(const SourcePtr& source) {
  const auto* files = dynamic_cast<const FileSource*>(source.get());
  return files == nullptr ? source : files->current();
}

std::int64_t rows_to_divide(const SampleSource& source, std::int64_t rows) {
  const auto* files = dynamic_cast<const FileSource*>(&source);
  return files == nullptr ? rows : files->divided_rows(rows);
}

}  // namespace spiraltorch::data
