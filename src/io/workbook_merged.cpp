#include "io/workbook_merged.hpp"

#include <algorithm>

#include "io/workbook_values.hpp"
#include "io/xml.hpp"

namespace spiraltorch::io {
namespace {

class MergedEvents final : public XmlEvents {
 public:
  void begin(XmlName name, const XmlAttributes& attributes) override {
    if (name.local != "mergeCell") return;
    const std::string_view range = attributes.value("ref");  // "A2:B4"
    const std::size_t sign = std::min(range.find(':'), range.size());
    const SheetPosition first = sheet_position(range.substr(0, sign));
    const SheetPosition last = sheet_position(range.substr(std::min(sign + 1, range.size())));
    if (first.row < last.row) found.push_back({first.column, first.row, last.row});
  }
  void end(XmlName) override {}
  void text(std::string_view) override {}

  std::vector<MergedCells> found;
};

// Searches the raw bytes for a word, which is faster than parsing the XML. Few sheets have merged
// cells.
bool has_word(ByteSource& bytes, std::string_view word) {
  std::string seen;
  for (std::string_view piece = bytes.next(); !piece.empty(); piece = bytes.next()) {
    seen.append(piece);
    if (seen.find(word) != std::string::npos) return true;
    seen.erase(0, seen.size() - std::min(seen.size(), word.size()));
  }
  return false;
}

}  // namespace

std::vector<MergedCells> read_merged(const Archive& archive, std::size_t file,
                                     const TableOptions& options) {
  if (!has_word(*archive.open(file), "mergeCell ")) return {};
  MergedEvents events;
  XmlReader reader(archive.bytes().op, archive.path_of(file), archive.open(file), options, events);
  while (reader.next()) {
  }
  std::stable_sort(events.found.begin(), events.found.end(),
                   [](const MergedCells& a, const MergedCells& b) { return a.first < b.first; });
  return std::move(events.found);
}

}  // namespace spiraltorch::io
