#include "system/machine.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <string>
#include <thread>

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

TEST_CASE("A mapped file is read, also after it is moved") {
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
    CHECK(std::string(moved.data(), moved.size()) == text);
  }
  system::close(again);
  CHECK(system::MappedFile().data() == nullptr);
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
