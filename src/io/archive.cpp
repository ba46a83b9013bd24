#include "io/archive.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>
#include <utility>

#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "io/number.hpp"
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

// The tar reader.

/// Supports the long names of the GNU and POSIX (pax) formats.
class TarArchive final : public Archive {
 public:
  explicit TarArchive(ArchiveBytes bytes);
  [[nodiscard]] std::unique_ptr<ByteSource> open(std::size_t file) const override;

 private:
  /// The values of extended headers, which apply to the next member.
  struct Before {
    std::string name{};
    std::optional<std::uint64_t> size{};
    bool sparse = false;
  };
  struct Entry {
    std::uint64_t begin = 0;
    std::uint64_t size = 0;
    bool sparse = false;
  };
  [[nodiscard]] std::uint64_t number(std::string_view field) const;
  void take_file(std::string_view header, const Entry& entry, std::string name);
  void read_before(char type, std::uint64_t at, std::uint64_t size, Before& before) const;
  void check_sum(std::string_view header) const;
  void read_records(std::string_view records, Before& before) const;

  std::vector<Entry> entries_;
};

// The header layout is that of POSIX ustar. Type "L" and base-256 numbers are GNU extensions.

constexpr std::size_t kTarBlock = 512;

std::string_view until_nul(std::string_view field) { return field.substr(0, field.find('\0')); }

TarArchive::TarArchive(ArchiveBytes bytes) : Archive(std::move(bytes)) {
  const std::uint64_t end = bytes_.file->size();
  Before before;
  for (std::uint64_t at = 0; at < end;) {
    const std::string header = bytes_.read(at, kTarBlock);
    if (header.find_first_not_of('\0') == std::string::npos) break;
    check_sum(header);
    at += kTarBlock;
    const char type = header[156];
    const bool about = type == 'L' || type == 'K' || type == 'x' || type == 'g';
    std::uint64_t size = number(std::string_view(header).substr(124, 12));
    if (!about && before.size) size = *before.size;
    if (type >= '1' && type <= '6') size = 0;  // links, folders and devices have no data
    if (size > end - at) bytes_.refuse("its end, too early", "all of its files (it may be cut)");
    if (about) {
      read_before(type, at, size, before);
    } else {
      take_file(header, {at, size, type == 'S' || before.sparse}, std::move(before.name));
      before = {};
    }
    at += std::min((size + kTarBlock - 1) / kTarBlock * kTarBlock, end - at);
  }
}

void TarArchive::take_file(std::string_view header, const Entry& entry, std::string name) {
  if (name.empty()) {
    const bool posix = header.substr(257).starts_with(std::string_view("ustar\0", 6));
    const std::string_view folder = posix ? until_nul(header.substr(345, 155)) : "";
    name = text(folder, folder.empty() ? "" : "/", until_nul(header.substr(0, 100)));
  }
  const char type = header[156];
  const bool is_file = type == '0' || type == '\0' || type == '7' || type == 'S';
  if (type == '1' || type == '2') links_.push_back(name);
  if (!is_file || name.empty() || name.back() == '/') return;
  names_.push_back(std::move(name));
  entries_.push_back(entry);
}

void TarArchive::read_before(char type, std::uint64_t at, std::uint64_t size,
                             Before& before) const {
  constexpr std::uint64_t kLongest = std::uint64_t{1} << 20;
  if (type != 'L' && type != 'x') return;
  if (size > kLongest) bytes_.refuse("a file's name of over 1 MiB", "a shorter one");
  const std::string data = bytes_.read(at, size);
  if (type == 'L') {
    before.name = until_nul(data);
  } else {
    read_records(data, before);
  }
}

// Parses a numeric field: octal digits, or base 256 after a byte of 128.
std::uint64_t TarArchive::number(std::string_view field) const {
  std::uint64_t out = 0;
  if (!field.empty() && field[0] == '\x80') {
    constexpr std::size_t kBytes = 8;
    for (const char c : field.substr(field.size() - kBytes)) {
      out = out << 8U | static_cast<unsigned char>(c);
    }
    return out;
  }
  const std::string_view digits = trimmed(until_nul(field));
  const auto [end, code] = std::from_chars(digits.data(), digits.data() + digits.size(), out, 8);
  if (!digits.empty() && (code != std::errc() || end != digits.data() + digits.size())) {
    bytes_.refuse(text("'", shown(digits), "' for a size or a checksum"), "an octal number");
  }
  return out;
}

// Verifies a header's checksum: the sum of its bytes, with spaces in the checksum field.
void TarArchive::check_sum(std::string_view header) const {
  constexpr std::size_t kPlace = 148, kSize = 8;
  std::uint64_t sum = kSize * ' ';
  for (std::size_t i = 0; i < header.size(); ++i) {
    if (i < kPlace || i >= kPlace + kSize) sum += static_cast<unsigned char>(header[i]);
  }
  if (sum != number(header.substr(kPlace, kSize))) {
    bytes_.refuse("a file's header with another checksum", "a sound archive");
  }
}

// Parses pax records such as "30 path=a/long/name.csv\n", whose first number is their length.
void TarArchive::read_records(std::string_view records, Before& before) const {
  while (!records.empty()) {
    std::size_t size = 0;
    const auto [end, code] = std::from_chars(records.data(), records.data() + records.size(), size);
    const auto digits = static_cast<std::size_t>(end - records.data());
    if (code != std::errc() || size > records.size() || size < digits + 2) {
      bytes_.refuse("damaged data before a file's header", "records of POSIX format");
    }
    const std::string_view record = records.substr(digits + 1, size - digits - 2);
    records.remove_prefix(size);
    const std::size_t sign = std::min(record.find('='), record.size());
    const std::string_view key = record.substr(0, sign);
    const std::string_view value = record.substr(std::min(sign + 1, record.size()));
    if (key == "path") before.name = value;
    if (key == "size") {
      std::from_chars(value.data(), value.data() + value.size(), before.size.emplace());
    }
    if (key.starts_with("GNU.sparse.")) before.sparse = true;
  }
}

std::unique_ptr<ByteSource> TarArchive::open(std::size_t file) const {
  const Entry& entry = entries_[file];
  if (entry.sparse) {
    ArchiveBytes{bytes_.op, path_of(file), bytes_.code, nullptr}.refuse(
        "a file with holes (sparse)", "a plain one: unpack it first");
  }
  return open_range(bytes_.file, entry.begin, entry.begin + entry.size);
}

std::string_view last_part(std::string_view name) {
  return name.substr(std::min(name.find_last_of('/') + 1, name.size()));
}

// `doubtful`: a name that merely begins as a README's or a licence's does, such as "notices.txt".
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

// A seekable file with these bytes: the file itself if possible, else a temporary copy.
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
  return std::make_shared<const TarArchive>(std::move(bytes));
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
  return tables.empty() ? out : tables;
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
  warn(text(op, ": ", path, path.empty() ? "" : ": ", unread.size(),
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
