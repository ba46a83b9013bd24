#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "io/lines.hpp"
#include "io/stored_text.hpp"
#include "io/table.hpp"
#include "spiraltorch/data/sample.hpp"
#include "spiraltorch/data/sources.hpp"

namespace spiraltorch::data {

/// Most bytes of a record, as src/data/README.md says.
inline constexpr std::size_t kLongestRecord = std::size_t{1} << 26;

/// Warns of the skipped lines of a CSV file that may have been meant as rows, if there are any.
void warn_of_skipped_lines(const char* op, const std::string& path, const io::Skipped& skipped);

/// One pass over a text's records, without the bad ones if those are skipped.
class RecordPass : public SampleStream {
 public:
  /// The source's `bad`, which the loader's plan keeps.
  RecordPass(const io::StoredText& text, dataset::BadRows bad) noexcept : text_(text), bad_(bad) {}
  std::optional<Sample> next() final;
  bool skip() final;
  /// Byte of the text where the last record begins, and where what follows it does.
  [[nodiscard]] virtual std::uint64_t offset() const noexcept = 0;
  [[nodiscard]] virtual std::uint64_t next_offset() const noexcept = 0;

 protected:
  [[nodiscard]] const std::string& path() const noexcept { return text_.path(); }
  /// Goes to the next record; false at the end. FormatError where its extent cannot be told.
  virtual bool advance() = 0;
  /// The record at hand; FormatError for a bad one.
  [[nodiscard]] virtual Sample read() = 0;

 private:
  const io::StoredText& text_;
  dataset::BadRows bad_;
  std::int64_t seen_ = 0;
  std::int64_t skipped_ = 0;
  std::string first_;  // what is wrong with the first one skipped
};

/// One sample a record: streamed without an index, or by number with one 64-bit offset a record.
class RecordSource : public SampleSource {
 public:
  explicit RecordSource(std::shared_ptr<const io::StoredText> text,
                        dataset::BadRows bad = dataset::BadRows::raise)
      : text_(std::move(text)), bad_(bad) {}
  [[nodiscard]] std::int64_t size() const override;
  [[nodiscard]] std::optional<std::int64_t> known_size() const override;
  [[nodiscard]] Sample at(std::int64_t index) const override;
  [[nodiscard]] std::unique_ptr<SampleStream> stream() const override;

 protected:
  /// A pass over the whole text, or over a part of it that begins with record number `record`.
  [[nodiscard]] virtual std::unique_ptr<RecordPass> pass(
      std::unique_ptr<io::ByteSource> text, std::optional<std::int64_t> record) const = 0;

  /// Returns a pass over `count` records.
  [[nodiscard]] std::unique_ptr<RecordPass> pass_from(std::int64_t first, std::int64_t count) const;

  [[nodiscard]] const io::StoredText& stored() const noexcept { return *text_; }
  [[nodiscard]] dataset::BadRows bad() const noexcept { return bad_; }
  /// Lines of a text of this source.
  [[nodiscard]] io::LineReader lines(std::unique_ptr<io::ByteSource> text, char end = 0) const;

 private:
  [[nodiscard]] const std::vector<std::uint64_t>& offsets() const;

  std::shared_ptr<const io::StoredText> text_;
  dataset::BadRows bad_;
  mutable ForkMutex mutex_;
  mutable std::vector<std::uint64_t> offsets_;  // of the records, then of the end
};

}  // namespace spiraltorch::data
