#include "base/partial_files.hpp"

#include <algorithm>
#include <atomic>
#include <charconv>
#include <optional>
#include <string_view>

#include "base/checksum.hpp"
#include "spiraltorch/base/text.hpp"
#include "system/file.hpp"
#include "system/process.hpp"

namespace spiraltorch {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kEnd = ".partial";
constexpr std::size_t kTagLength = 8;
constexpr std::int64_t kOld = std::int64_t{24} * 60 * 60;  // seconds
constexpr int kMostEntries = 10'000;  // entries to scan, so saving stays fast in a huge folder

// Returns this machine's tag, which is cached because every file write needs it.
const std::string& machine_tag() {
  static const std::string tag = [] {
    const std::string facts = system::process_space();
    return hex_digits(checksum_of(facts)).substr(0, kTagLength);
  }();
  return tag;
}

// Returns the prefix of the target's temporary names. The name is truncated, since it may already
// have the maximum length, and at a character boundary, as macOS requires.
std::string beginning_of(const fs::path& target) {
  constexpr std::size_t kMost = 200, kLongest = 4;  // bytes of a name and of a character
  const std::string name = system::text_of(target.filename());
  std::size_t end = std::min(kMost, name.size());
  while (end < name.size() && end > kMost - kLongest && (name[end] & 0xC0) == 0x80) --end;
  return name.substr(0, end) + '.';
}

struct Origin {
  int process = 0;
  std::string_view machine{};  ///< empty in older names
};

// Parses the writer's identity from "<process>.<count>[.<machine>]".
std::optional<Origin> origin_of(std::string_view middle) {
  Origin out;
  unsigned count = 0;
  const char* end = middle.data() + middle.size();
  const auto process = std::from_chars(middle.data(), end, out.process);
  if (process.ec != std::errc() || process.ptr == end || *process.ptr != '.') return {};
  const auto number = std::from_chars(process.ptr + 1, end, count);
  if (number.ec != std::errc() || out.process <= 0) return {};
  if (number.ptr == end) return out;
  out.machine = {number.ptr + 1, end};
  if (*number.ptr != '.' || out.machine.size() != kTagLength) return {};
  return out;
}

bool is_left(const Origin& origin, const fs::path& file, std::int64_t now) {
  if (origin.machine == machine_tag()) return !system::is_alive(origin.process);
  const auto found = system::facts_of(system::text_of(file));
  return found && now - found->modified > kOld;
}

}  // namespace

fs::path partial_name(const fs::path& target) {
  static std::atomic<unsigned> counter{0};
  return target.parent_path() / system::path_of(text(beginning_of(target), system::process_id(),
                                                     '.', counter++, '.', machine_tag(), kEnd));
}

void remove_leftovers(const fs::path& target, std::int64_t now) {
  const fs::path folder = target.parent_path();
  const std::string begin = beginning_of(target);
  std::error_code error;
  fs::directory_iterator entry(folder.empty() ? "." : folder, error);
  for (int i = 0; !error && i < kMostEntries && entry != fs::directory_iterator(); ++i) {
    const std::string name = system::text_of(entry->path().filename());
    if (name.starts_with(begin) && name.ends_with(kEnd) &&
        name.size() > begin.size() + kEnd.size()) {
      const std::string_view middle =
          std::string_view(name).substr(begin.size(), name.size() - begin.size() - kEnd.size());
      const auto origin = origin_of(middle);
      if (origin && is_left(*origin, entry->path(), now)) {
        std::error_code ignored;
        fs::remove(entry->path(), ignored);
      }
    }
    entry.increment(error);
  }
}

}  // namespace spiraltorch
