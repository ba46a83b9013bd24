#include "io/workbook.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/shown.hpp"
#include "io/graph/graph_table.hpp"
#include "io/unpack.hpp"
#include "io/workbook_parts.hpp"
#include "io/workbook_sheet.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {
namespace {

std::size_t named_sheet(const Archive& archive, const std::vector<SheetPart>& sheets,
                        const std::string& name) {
  const auto found = std::ranges::find(sheets, name, &SheetPart::name);
  if (found != sheets.end()) return static_cast<std::size_t>(found - sheets.begin());
  std::string known;
  for (const SheetPart& sheet : sheets) {
    known += text(known.empty() ? "'" : ", '", shown(sheet.name), "'");
  }
  archive.bytes().refuse(text("the unknown sheet '", shown(name), "'"), "one of " + known);
}

// Returns a single-column sheet as text with one line per cell, or nullopt if the sheet has several
// columns.
std::optional<std::string> only_column(SheetTable& sheet) {
  std::string out;
  std::optional<std::size_t> column;
  while (sheet.next()) {
    for (std::size_t c = 0; c < sheet.size(); ++c) {
      if (sheet.missing(c)) continue;
      if (column.value_or(c) != c) return {};
      column = c;
      for (const char letter : sheet[c].text) {
        out += letter == '\n' || letter == '\r' ? ' ' : letter;
      }
      out += '\n';
    }
  }
  return out;
}

// Opens the text of a single-column sheet as an outline, paths, arrows or explicitly delimited
// cells. Returns null for other text.
std::unique_ptr<Table> open_lines(const ArchiveBytes& from, std::string text,
                                  TableOptions options) {
  options.part.reset();
  options.encoding.reset();
  const std::string path(without_packing(from.path));
  auto lines = open_table(from.op, path, std::make_unique<OwnedBytes>(std::move(text)), options);
  const bool reported =
      options.delimiter || dynamic_cast<const GraphTable*>(lines.get()) != nullptr;
  return reported ? std::move(lines) : nullptr;
}

// Returns whether a sheet is empty. A damaged sheet counts as non-empty, and causes an error only
// when it is read.
template <class Open>
bool is_empty_sheet(const Open& open) {
  try {
    return !open()->next();
  } catch (const FormatError&) {
    return false;
  }
}

}  // namespace

// The first bytes only suggest a workbook, so open the file as an archive and check its directory.
std::unique_ptr<Table> open_workbook(Opening o) { return open_archive(std::move(o)); }

std::unique_ptr<Table> open_sheet(std::shared_ptr<const Archive> archive,
                                  const TableOptions& options) {
  WorkbookParts workbook = read_workbook(*archive, options.code);
  const std::vector<SheetPart>& sheets = workbook.sheets;
  if (sheets.empty()) archive->bytes().refuse("a workbook without a sheet", "one with a table");
  const auto shared = std::make_shared<const SharedParts>(std::move(workbook.shared));
  const auto open = [&](std::size_t sheet) {
    return std::make_unique<SheetTable>(*archive, sheets[sheet].file, shared, options);
  };
  std::vector<std::size_t> wanted;
  if (options.part) {
    wanted.push_back(named_sheet(*archive, sheets, *options.part));
  } else {
    for (std::size_t i = 0; i < sheets.size(); ++i) {
      if (!sheets[i].hidden) wanted.push_back(i);
    }
  }
  if (wanted.empty()) {
    archive->bytes().refuse("hidden sheets alone", "part= with the name of one (--part)");
  }
  std::size_t chosen = wanted[0];
  std::vector<std::string> lines;  // the texts of single-column sheets, which are usually notes
  for (const std::size_t sheet : wanted) {
    auto column = only_column(*open(sheet));
    if (column && column->empty()) continue;
    if (!column || lines.empty()) chosen = sheet;
    if (!column) {
      lines.clear();
      break;
    }
    lines.push_back(std::move(*column));
  }
  if (lines.size() == 1) {
    if (auto text = open_lines(archive->bytes(), std::move(lines[0]), options)) return text;
  }
  const auto whole = [&](std::size_t i) -> SheetTable::Sheet {
    return {sheets[i].name, [archive, file = sheets[i].file, shared, options] {
              return std::make_unique<SheetTable>(
                  *archive, file, shared, options,
                  read_merged(*archive, file, {.code = options.code}));
            }};
  };
  auto table = whole(chosen).open();
  if (!options.part) table->sheets = {whole(chosen)};
  std::int64_t others = 0, hidden = 0;
  for (std::size_t i = 0; i < sheets.size(); ++i) {
    if (i == chosen || is_empty_sheet([&] { return open(i); })) continue;
    ++(sheets[i].hidden && !options.part ? hidden : others);
    if (!sheets[i].hidden && !options.part) table->sheets.push_back(whole(i));
  }
  table->leave_out("other sheets", others);
  table->leave_out("hidden sheets", hidden);
  return table;
}

}  // namespace spiraltorch::io
