#include "io/archive.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "io/number.hpp"
#include "io/tar.hpp"
#include "io/unpack.hpp"
#include "io/word_list.hpp"
#include "io/workbook.hpp"
#include "io/workbook_parts.hpp"
#include "io/zip.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch::io {
namespace {

std::string_view last_part(std::string_view name) {
  return name.substr(std::min(name.find_last_of('/') + 1, name.size()));
}

// Whether an archive member holds data. `doubtful` is for names that only begin like a README or
// licence file, such as "notices.txt".
enum class Purpose : std::uint8_t { data, doubtful, no_data };

Purpose purpose_of(const std::string& path) {
  constexpr std::string_view kAbout[]{"readme",  "license",   "licence",  "copying",
                                      "notice",  "changelog", "checksum", "md5sum",
                                      "sha1sum", "sha256sum", "sha512sum"};
  const std::string name = small_letters(last_part(path));
  if (name.starts_with('.') || name.starts_with("~$") || path.starts_with("__MACOSX/") ||
      name == "thumbs.db" || name == "desktop.ini" || name == "_success") {
    return Purpose::no_data;
  }
  const std::string_view ending =
      std::string_view(name).substr(std::min(name.find_last_of('.'), name.size()));
  if (is_listed(".md5 .sha1 .sha256 .sha512 .crc", ending)) return Purpose::no_data;
  if (!ending.empty() && !is_listed(".txt .md .rst .html .rtf", ending)) return Purpose::data;
  for (const std::string_view word : kAbout) {
    if (!name.starts_with(word)) continue;
    const bool is_longer = name[word.size()] >= 'a' && name[word.size()] <= 'z';
    return is_longer && !word.ends_with("sum") ? Purpose::doubtful : Purpose::no_data;
  }
  return Purpose::data;
}

// Pads the numbers in a name, so that "page-2" is sorted before "page-10".
std::string with_padded_numbers(std::string_view name) {
  constexpr std::size_t kDigits = 20;
  std::string out;
  while (!name.empty()) {
    const std::size_t digits = std::min(name.find_first_not_of("0123456789"), name.size());
    if (digits > 0) out.append(kDigits - std::min(digits, kDigits), '0');
    out += name.substr(0, std::max<std::size_t>(digits, 1));
    name.remove_prefix(std::max<std::size_t>(digits, 1));
  }
  return out;
}

// Limits the decompressed size, so that a decompression bomb fails before the disk is full.
class Bounded final : public ByteSource {
 public:
  Bounded(const ArchiveBytes& errors, ByteSource& from, std::uint64_t most)
      : errors_(errors), from_(from), most_(most), left_(most) {}
  std::string_view next() override {
    const std::string_view piece = from_.next();
    if (piece.size() > left_) {
      errors_.refuse(text("an archive that is unpacked to more than ", most_, " bytes"),
                     "a smaller one: extract it first if the size is correct");
    }
    left_ -= piece.size();
    return piece;
  }

 private:
  const ArchiveBytes& errors_;
  ByteSource& from_;
  std::uint64_t most_;
  std::uint64_t left_;
};

// Returns a seekable file with these bytes: the original file if possible, or else a temporary
// copy.
std::shared_ptr<const File> at_hand(const ArchiveBytes& errors, std::unique_ptr<ByteSource> from) {
  constexpr std::uint64_t kMostOfPipe = std::uint64_t{1} << 34;
  Lookahead bytes(std::move(from));
  std::uint64_t most = kMostOfPipe;
  if (is_regular(errors.path)) {
    auto file = std::make_shared<const File>(errors.op, errors.path);
    const std::string_view head = bytes.ahead(kHead);
    std::string own(head.size(), '\0');
    if (file->read(0, own.data(), own.size()) == head.size() && own == head) return file;
    most = most_unpacked(file->size());
  }
  Bounded bounded(errors, bytes, most);
  return std::make_shared<const File>(errors.op, bounded);
}

std::shared_ptr<const Archive> archive_in(const char* op, const std::string& path, Errc code,
                                          std::unique_ptr<ByteSource> from) {
  ArchiveBytes bytes{op, path, code, nullptr};
  bytes.file = at_hand(bytes, std::move(from));
  std::string head(ZipArchive::kBeginning.size(), '\0');
  bytes.file->read(0, head.data(), head.size());
  if (head == ZipArchive::kBeginning) return std::make_shared<const ZipArchive>(std::move(bytes));
  return open_tar(std::move(bytes));
}

// Nested archives are rejected, so that the recursion ends. A workbook in an archive is allowed.
std::unique_ptr<Table> open_archived(const Archive& archive, std::size_t file,
                                     TableOptions options) {
  const char* op = archive.bytes().op;
  const std::string path = archive.path_of(file);
  auto bytes = std::make_unique<Lookahead>(unpacked(op, path, archive.open(file)));
  const std::string inner(without_packing(path));
  const std::string_view head = bytes->ahead(kHead);
  bool nested = is_packed(inner, head);
  for (const Format& f : formats()) {
    if (f.open == open_archive && options.format == f.name) options.format.reset();
    nested = nested || (f.open == open_archive && f.begins(head));
  }
  options.part.reset();
  if (head.starts_with(ZipArchive::kBeginning)) {
    const auto office = archive_in(op, path, options.code, std::move(bytes));
    if (is_office(*office)) return open_sheet(office, options);
  }
  if (nested) {
    ArchiveBytes{op, path, options.code, nullptr}.refuse("an archive in an archive",
                                                         "a table: unpack the outer one first");
  }
  return open_table(op, inner, std::move(bytes), options);
}

// Rejects OpenDocument files and e-books, which are zip archives too.
void refuse_document(const Archive& archive) {
  constexpr std::string_view kInstead = "a table: save it as .xlsx or CSV";
  constexpr std::size_t kLongestType = 100;
  const std::vector<std::string>& names = archive.names();
  const auto type = std::find(names.begin(), names.end(), "mimetype");
  if (type != names.end()) {
    Lookahead bytes(archive.open(static_cast<std::size_t>(type - names.begin())));
    const std::string_view named = bytes.ahead(kLongestType).substr(0, kLongestType);
    archive.bytes().refuse(text("a document of the type '", shown(named), "'"), kInstead);
  }
  if (std::find(names.begin(), names.end(), "Index/Document.iwa") != names.end()) {
    archive.bytes().refuse("a document of Apple's Numbers, Pages or Keynote", kInstead);
  }
}

std::size_t named_file(const Archive& archive, const std::string& name) {
  const std::vector<std::string>& names = archive.names();
  std::size_t found = names.size(), count = 0;
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (names[i] == name) return i;
    if (last_part(names[i]) != name) continue;
    found = i;
    ++count;
  }
  if (count == 1) return found;
  archive.bytes().refuse(text("the unknown file '", shown(name), "'"),
                         text("one of ", shown_names(names), " for part="));
}

}  // namespace

bool is_table_name(std::string_view name) {
  const std::string suffix = suffix_of(without_packing(name));
  return std::any_of(formats().begin(), formats().end(), [&](const Format& f) {
    return f.open != nullptr && f.open != open_archive && is_listed(f.suffixes, suffix);
  });
}

std::vector<std::size_t> data_files(const std::vector<std::string>& names) {
  std::vector<std::size_t> out, tables;
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (purpose_of(names[i]) != Purpose::data) continue;
    out.push_back(i);
    if (is_table_name(names[i])) tables.push_back(i);
  }
  if (!tables.empty()) out = std::move(tables);
  std::ranges::stable_sort(out, {}, [&](std::size_t i) { return with_padded_numbers(names[i]); });
  return out;
}

std::vector<std::string> unread_files(const std::vector<std::string>& names,
                                      const std::vector<std::size_t>& read) {
  std::vector<bool> is_read(names.size());
  for (const std::size_t i : read) is_read[i] = true;
  std::vector<std::string> unread;
  for (std::size_t i = 0; i < names.size(); ++i) {
    const std::string_view name = last_part(names[i]);
    if (is_read[i] || name == "meta.xml" || name == "eml.xml") continue;  // Darwin Core's metadata
    if (purpose_of(names[i]) != Purpose::no_data) unread.push_back(names[i]);
  }
  return unread;
}

void warn_of_unread(const char* op, const std::string& path, const std::vector<std::string>& names,
                    const std::vector<std::size_t>& read) {
  const std::vector<std::string> unread = unread_files(names, read);
  if (unread.empty()) return;
  warn_data(text(op, ": ", path, path.empty() ? "" : ": ", unread.size(),
                 unread.size() == 1 ? " file is" : " files are", " not read: ", shown_names(unread),
                 " (part= or --part selects one file)"));
}

std::unique_ptr<Table> open_archive(Opening o) {
  auto archive = archive_in(o.op, o.path, o.options.code, std::move(o.bytes));
  if (is_office(*archive)) return open_sheet(std::move(archive), o.options);
  if (o.options.part) {
    return open_archived(*archive, named_file(*archive, *o.options.part), o.options);
  }
  refuse_document(*archive);
  std::vector<std::size_t> files = data_files(archive->names());
  if (files.empty()) {
    archive->bytes().refuse(archive->names().empty()
                                ? "an empty archive"
                                : "no file with data but " + shown_names(archive->names()),
                            "a table, or part= with a file's name (--part)");
  }
  std::vector<std::string> members = archive->names();
  members.insert(members.end(), archive->links().begin(), archive->links().end());
  warn_of_unread(o.op, o.path, members, files);
  if (files.size() == 1) return open_archived(*archive, files[0], o.options);
  return std::make_unique<ArchivedTables>(std::move(archive), std::move(files));
}

ArchivedTables::ArchivedTables(std::shared_ptr<const Archive> archive,
                               std::vector<std::size_t> files)
    : archive_(std::move(archive)), files_(std::move(files)) {
  op_ = archive_->bytes().op;
  path_ = archive_->bytes().path;
  code_ = archive_->bytes().code;
}

bool ArchivedTables::next() {
  std::vector<std::string> names;
  for (std::size_t i = 0; i < count(); ++i) names.push_back(name(i));
  archive_->bytes().refuse(spiraltorch::text(count(), " files, ", shown_names(names)),
                           "one, or read(part=) with the name of one (--part)");
}

std::unique_ptr<Table> ArchivedTables::open(std::size_t table, const TableOptions& options) const {
  return open_archived(*archive_, files_[table], options);
}

std::string ArchiveBytes::read(std::uint64_t offset, std::uint64_t size) const {
  const std::uint64_t all = file->size();
  if (offset > all || size > all - offset) {
    refuse("its end, too early", "the whole archive (it may be cut)");
  }
  std::string out(static_cast<std::size_t>(size), '\0');
  out.resize(file->read(offset, out.data(), out.size()));
  if (out.size() < size) refuse("its end, too early", "the whole archive (it may be cut)");
  return out;
}

void ArchiveBytes::refuse(std::string_view got, std::string_view expected) const {
  throw FormatError(op, text(path, path.empty() ? "" : ": ", "got ", got, ", expected ", expected),
                    code);
}

std::string Archive::path_of(std::size_t file) const {
  return text(bytes_.path, bytes_.path.empty() ? "" : ": ", printable(names_[file]));
}

}  // namespace spiraltorch::io
