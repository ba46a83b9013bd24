#include "backend/rtc/kernel_cache.hpp"

#include <algorithm>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <vector>

#include "base/cache_folder.hpp"
#include "base/checksum.hpp"
#include "base/partial_files.hpp"
#include "system/file.hpp"

namespace spiraltorch::rtc {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kNameLength = 32;

// The cache's folder; empty if caching is off.
fs::path kernel_folder() {
  const std::string cache = cache_folder();
  return cache.empty() ? fs::path() : system::path_of(cache) / "kernels";
}

// The folder may hold other programs' files.
bool is_cache_file(const fs::path& file) {
  const std::string name = file.filename().string();
  return std::min(name.find_first_not_of("0123456789abcdef"), name.size()) == kNameLength &&
         (name.size() == kNameLength || name.ends_with(".partial"));
}

void evict_oldest(const fs::path& in, std::uint64_t max_bytes) {
  struct File {
    fs::file_time_type used;
    std::uint64_t bytes;
    fs::path path;
  };
  std::vector<File> files;
  std::uint64_t all = 0;
  std::error_code ignored;
  const auto soon = fs::file_time_type::clock::now() + std::chrono::hours(1);
  for (const auto& entry : fs::directory_iterator(in, ignored)) {
    if (!is_cache_file(entry.path())) continue;
    const std::uint64_t bytes = entry.file_size(ignored);
    if (ignored) continue;  // another process has removed it
    const fs::file_time_type used = entry.last_write_time(ignored);
    // A time in the future means that the clock was set back. Such files count as oldest, or new
    // ones would be evicted first.
    files.push_back({used > soon ? fs::file_time_type::min() : used, bytes, entry.path()});
    all += bytes;
  }
  std::ranges::sort(files, [](const File& a, const File& b) { return a.used < b.used; });
  for (const File& file : files) {
    if (all <= max_bytes) return;
    fs::remove(file.path, ignored);
    if (!ignored) all -= file.bytes;  // also if another process removed it first
  }
}

void write(const fs::path& path, std::string_view code) {
  const fs::path partial = partial_name(path);
  std::ofstream out(partial, std::ios::binary);
  const std::uint64_t check = checksum_of(code);
  out.write(reinterpret_cast<const char*>(&check), sizeof check);
  out.write(code.data(), static_cast<std::streamsize>(code.size()));
  out.close();
  std::error_code error;
  if (out.good()) fs::rename(partial, path, error);
  if (!out.good() || error) fs::remove(partial, error);
}

}  // namespace

std::string cache_key(std::string_view text, std::string_view gpu, std::string_view compiler) {
  std::string all(gpu);
  all.append("\n").append(compiler).append("\n").append(text);
  return hex_digits(checksum_of(all, 1)) + hex_digits(checksum_of(all, 2));
}

std::optional<std::string> load_cached(const std::string& name) {
  const fs::path in = kernel_folder();
  if (in.empty()) return {};
  std::ifstream file(in / name, std::ios::binary);
  std::stringstream content;
  if (!file || !(content << file.rdbuf())) return {};
  std::string found = std::move(content).str();
  std::uint64_t check = 0;
  if (found.size() <= sizeof check) return {};
  std::memcpy(&check, found.data(), sizeof check);
  found.erase(0, sizeof check);
  if (checksum_of(found) != check) return {};
  std::error_code ignored;  // touching the file marks it as recently used
  fs::last_write_time(in / name, fs::file_time_type::clock::now(), ignored);
  return found;
}

void store_cached(const std::string& name, std::string_view code,
                  std::uint64_t max_bytes) noexcept {
  try {
    const fs::path in = kernel_folder();
    std::error_code error;
    if (in.empty() || (fs::create_directories(in, error), error)) return;
    write(in / name, code);
    evict_oldest(in, max_bytes);
  } catch (...) {  // no memory for names: the kernel is not cached
  }
}

}  // namespace spiraltorch::rtc
