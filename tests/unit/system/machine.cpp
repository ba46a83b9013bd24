#include "system/machine.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <string>
#include <thread>
#include <vector>

#include "effort.hpp"
#include "folder.hpp"
#include "system/mapped_file.hpp"
#include "system/process.hpp"
#include "system/shared_library.hpp"

using namespace spiraltorch;

TEST_CASE("The machine has processors and memory") {
  CHECK(system::usable_processors().size() <= std::max(1U, std::thread::hardware_concurrency()));
  CHECK(system::memory_bytes() > std::int64_t{1} << 28);
  CHECK(system::cache_bytes(2) >= 0);
  for (const std::size_t align : {std::size_t{64}, std::size_t{2} << 20}) {
    void* memory = system::allocate(align, 2 * align);
    REQUIRE(memory != nullptr);
    CHECK(reinterpret_cast<std::uintptr_t>(memory) % align == 0);
    system::prefer_large_pages(memory, 2 * align);
    std::fill_n(static_cast<char*>(memory), 2 * align, 'x');
    system::release(memory);
  }
}

TEST_CASE("This process is alive, and distinguished from others") {
  CHECK(system::process_id() > 0);
  CHECK(system::is_alive(system::process_id()));
  CHECK_FALSE(system::is_alive(0x3FFFFFFC));  // above what any system numbers
  CHECK_FALSE(system::process_space().empty());
  CHECK(system::process_space() == system::process_space());
}

TEST_CASE("A mapped file is read, and copied in pieces") {
  const Folder folder;
  const int file = system::create(folder.file("data"), false);
  const std::string text = "0123456789";
  REQUIRE(system::write(file, text.data(), text.size()) == 10);
  system::close(file);
  const int again = system::open_to_read(folder.file("data"));
  {
    system::MappedFile map(again, text.size());
    REQUIRE(map.data() != nullptr);
    CHECK(std::string(map.data(), map.size()) == text);
    map.forget();
    const system::MappedFile moved = std::move(map);
    const system::MappedFile::Range ranges[] = {{8, 2}, {1, 3}};
    std::string out(5, '\0');
    const auto copied = moved.copy(ranges, out.data());
    if (copied != system::MappedFile::Copied::not_offered) {
      CHECK(copied == system::MappedFile::Copied::all);
      CHECK(out == "89123");
    }
  }
  system::close(again);
  CHECK(system::MappedFile().data() == nullptr);
}

// Linux copies 2 GiB less a page at once.
TEST_CASE("More than 2 GiB are copied out of a mapped file") {
  if (!long_tests()) {
    MESSAGE("skipped: it needs 2 GiB, and runs with SPIRALTORCH_LONG_TESTS=1");
    return;
  }
  constexpr std::size_t kPart = std::size_t{3} << 20, kParts = 700;
  const Folder folder;
  const int file = system::create(folder.file("data"), false);
  std::vector<char> text(kPart, 'x');
  text.back() = 'z';
  REQUIRE(system::write(file, text.data(), kPart) == std::int64_t{kPart});
  system::close(file);
  const int read = system::open_to_read(folder.file("data"));
  {
    const system::MappedFile map(read, kPart);
    const std::vector<system::MappedFile::Range> ranges(kParts, {0, kPart});
    auto* to = static_cast<char*>(system::allocate(64, kParts * kPart));
    REQUIRE(to != nullptr);
    const auto copied = map.copy(ranges, to);
    if (copied != system::MappedFile::Copied::not_offered) {
      CHECK(copied == system::MappedFile::Copied::all);
      const auto at = [&](std::size_t part) { return std::string(to + part * kPart - 1, 2); };
      for (const std::size_t part : {1, 342, 683}) CHECK(at(part) == "zx");  // GiBs end before
    }
    system::release(to);
  }
  system::close(read);
}

TEST_CASE("Libraries are opened, or say why not") {
  std::string error;
  CHECK(system::open_library("spiraltorch-no-such-library", error) == nullptr);
  CHECK(error.find("spiraltorch-no-such-library") != std::string::npos);
  static const int here = 0;
  CHECK_FALSE(system::path_of_code(&here).empty());
  CHECK(system::library_files("libwgpu_native").size() == 2);
  CHECK(system::library_files("libother")[0].starts_with("libother."));
#if defined(_WIN32)
  const char* name = "kernel32.dll";
  const char* symbol = "GetCurrentProcessId";
#elif defined(__APPLE__)
  const char* name = "libSystem.B.dylib";
  const char* symbol = "getpid";
#else
  const char* name = "libc.so.6";
  const char* symbol = "getpid";
#endif
  void* library = system::open_library(name, error);
  REQUIRE(library != nullptr);
  CHECK(system::path_of_library(library).size() > std::string(name).size());
  CHECK(system::find_symbol(library, symbol) != nullptr);
  CHECK(system::find_symbol(library, "spiraltorch_none") == nullptr);
  system::close_library(library);
}

// It may hold anybody's files.
TEST_CASE("A library is not looked for in the folder where the process is") {
  const Folder folder;
  static const int here = 0;  // this program is a library as well, for Windows
  const std::string name = "spiraltorch-planted.dll";
  std::filesystem::copy_file(system::path_of(system::path_of_code(&here)),
                             system::path_of(folder.file(name)));
  const std::filesystem::path before = std::filesystem::current_path();
  std::filesystem::current_path(system::path_of(folder.path()));
  std::string error;
  void* found = system::open_library(name, error);
  std::filesystem::current_path(before);
  CHECK(found == nullptr);
  if (found != nullptr) system::close_library(found);
}

TEST_CASE("A file is no terminal") {
  const Folder folder;
  const int file = system::create(folder.file("out"), false);
  CHECK_FALSE(system::is_terminal(file));
  CHECK(system::terminal_width(file) == 0);
  system::close(file);
}
