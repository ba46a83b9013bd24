// The parts of a workbook: its list of sheets, its shared strings and its number styles.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "io/archive_reader.hpp"

namespace spiraltorch::io {

/// Texts that cells refer to by number.
class SharedStrings {
 public:
  void add(std::string_view text);
  [[nodiscard]] std::size_t size() const noexcept { return ends_.size(); }
  [[nodiscard]] std::string_view operator[](std::size_t i) const noexcept {
    const std::size_t begin = i == 0 ? 0 : ends_[i - 1];
    return std::string_view(text_).substr(begin, ends_[i] - begin);
  }

 private:
  std::string text_;
  std::vector<std::size_t> ends_;
};

/// How a cell's style displays a number.
enum class NumberStyle : std::uint8_t { plain, date, duration };

/// What the sheets of a workbook share.
struct SharedParts {
  SharedStrings strings{};
  std::vector<NumberStyle> styles{};
  bool from_1904 = false;  ///< dates count from 1904, as they did on old Macs
};

struct SheetPart {
  std::string name{};
  std::size_t file = 0;  ///< its index in the archive
  bool hidden = false;
};

struct WorkbookParts {
  std::vector<SheetPart> sheets{};
  SharedParts shared{};
};

/// Reads a workbook's list of sheets and its shared parts. Throws a FormatError for an Office
/// document that is not a workbook, and for a binary workbook.
[[nodiscard]] WorkbookParts read_workbook(const Archive& archive, Errc code);

/// Decodes escapes such as "_x000D_", which stand for characters that XML does not allow.
[[nodiscard]] std::string without_escapes(std::string text);

/// Whether a zip archive holds a document of Office Open XML.
[[nodiscard]] bool is_office(const Archive& archive);

}  // namespace spiraltorch::io
