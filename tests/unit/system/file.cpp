#include "system/file.hpp"

#include <doctest/doctest.h>

#include <cerrno>
#include <chrono>
#include <filesystem>
#include <string>
#include <string_view>
#include <thread>

#include "folder.hpp"
#include "system/process.hpp"
#if defined(_WIN32)
#include <io.h>
#include <windows.h>
#else
#include <fcntl.h>
#endif

using namespace spiraltorch;

namespace {

std::string text_in(const std::string& path) {
  const int file = system::open_to_read(path);
  std::string out(100, '\0');
  const std::int64_t got = system::read(file, out.data(), out.size());
  system::close(file);
  out.resize(got < 0 ? 0 : static_cast<std::size_t>(got));
  return out;
}

void write_to(int file, std::string_view text) {
  REQUIRE(system::write(file, text.data(), text.size()) == std::ssize(text));
  REQUIRE(system::close(file));
}

}  // namespace

TEST_CASE("A file with a name of any script is made once and keeps its bytes") {
  const Folder folder;
  const std::string path = folder.file("Tiere 動物 öäü.txt");
  CHECK(std::filesystem::exists(system::path_of(path)) == false);
  write_to(system::create(path, false),
           "a\r\nb\n\x1a c");  // Windows would change or end texts here
  CHECK(std::filesystem::exists(system::path_of(path)));
  CHECK(system::text_of(system::path_of(path)) == path);
  CHECK(text_in(path) == "a\r\nb\n\x1a c");
  CHECK(system::create(path, false) == -1);
  CHECK(errno == EEXIST);
  write_to(system::open_to_write(path), "A");  // over what is there
  CHECK(text_in(path) == "A\r\nb\n\x1a c");
  CHECK(system::open_to_read(folder.file("none")) == -1);
  CHECK(errno == ENOENT);
}

TEST_CASE("Facts, room, ends and places of an open file") {
  const Folder folder;
  const std::string path = folder.file("data");
  const int file = system::create(path, true);
  REQUIRE(system::write(file, "0123456789", 10) == 10);
  CHECK(system::make_room(file, 5));
  CHECK(system::facts_of(file)->size == 10);
  CHECK(system::cut(file, 6));
  CHECK(system::flush(file));
  system::flush_folder(system::path_of(path).parent_path());
  const auto facts = system::facts_of(path);
  REQUIRE(facts.has_value());
  CHECK(facts->is_regular);
  CHECK(facts->size == 6);
  CHECK(facts->modified > 1'600'000'000);
  system::close(file);
  CHECK_FALSE(system::facts_of(folder.file("none")).has_value());
  CHECK_FALSE(system::facts_of(folder.path())->is_regular);

  const int again = system::open_to_read(path);
  char two[3] = {};
  CHECK(system::read_at(again, 3, two, 2) == 2);
  CHECK(std::string(two) == "34");
  CHECK(system::read_at(again, 6, two, 2) == 0);
  CHECK(system::read_at(again, 0, two, 2) == 2);
  system::close(again);
  CHECK(system::is_writable(folder.path()));
}

TEST_CASE("A nameless file leaves nothing behind") {
  const Folder folder;
  const int file = system::create_nameless(folder.file("part-"));
  REQUIRE(file >= 0);
  REQUIRE(system::write(file, "abc", 3) == 3);
  char read[4] = {};
  CHECK(system::read_at(file, 0, read, 3) == 3);
  CHECK(std::string(read) == "abc");
  CHECK(system::close(file));
  CHECK(std::filesystem::is_empty(system::path_of(folder.path())));
}

TEST_CASE("A nameless file is made beside others whose names it would have") {
  const Folder folder;
  const std::string beginning = folder.file("part-");
  for (int i = 0; i < 9; ++i) {
    write_to(system::create(
                 beginning + std::to_string(system::process_id()) + '.' + std::to_string(i), false),
             "");
  }
  const int file = system::create_nameless(beginning);
  CHECK(file >= 0);
  system::close(file);
}

TEST_CASE("A file replaces another one that was read until a moment ago") {
  const Folder folder;
  const std::string former = folder.file("a"), next = folder.file("b");
  write_to(system::create(former, false), "former");
  write_to(system::create(next, false), "next");
  const int reader = system::open_to_read(former);
  std::thread reading([reader] {
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    system::close(reader);
  });
  CHECK(system::replace(next, former));
  reading.join();
  CHECK(text_in(former) == "next");
  CHECK_FALSE(system::replace(next, former));
  CHECK(errno == ENOENT);
}

TEST_CASE("A device is no file, wherever the process is") {
  const Folder folder;
  write_to(system::create(folder.file("a"), false), "");
  CHECK_FALSE(system::is_device(folder.file("a")));
  CHECK_FALSE(system::is_device(folder.file("none")));
#if defined(_WIN32)
  CHECK(system::is_device("NUL"));
#else
  CHECK(system::is_device("/dev/null"));
#endif
}

// Child processes would keep files open that this one closes, and could read them.
TEST_CASE("Child processes inherit no file descriptor") {
  const Folder folder;
  const int file = system::create(folder.file("a"), false);
  const int copy = system::duplicate(file);
  for (const int each : {file, copy}) {
#if defined(_WIN32)
    DWORD flags = HANDLE_FLAG_INHERIT;
    REQUIRE(::GetHandleInformation(reinterpret_cast<HANDLE>(::_get_osfhandle(each)), &flags) != 0);
    CHECK((flags & HANDLE_FLAG_INHERIT) == 0);
#else
    CHECK((::fcntl(each, F_GETFD) & FD_CLOEXEC) != 0);
#endif
    system::close(each);
  }
}

TEST_CASE("A descriptor is redirected to another file, and restored") {
  const Folder folder;
  const std::string path = folder.file("out");
  const int file = system::create(path, false);
  const int retained = system::duplicate(file);
  REQUIRE(retained > system::kError);
  const int nowhere = system::open_nowhere();
  system::redirect(nowhere, file);
  CHECK(system::write(file, "lost", 4) == 4);
  system::redirect(retained, file);
  CHECK(system::write(file, "kept", 4) == 4);
  for (const int each : {file, retained, nowhere}) CHECK(system::close(each));
  CHECK(text_in(path) == "kept");
  CHECK(system::own_file(path) == -1);
}
