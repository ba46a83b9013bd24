#include <doctest/doctest.h>
#include <fcntl.h>
#include <grp.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <span>
#include <string>
#include <vector>

#include "base/safetensors.hpp"
#include "base/unicode.hpp"
#include "check_error.hpp"
#include "temporary.hpp"

using namespace spiraltorch;

namespace {

// What this program flushed and renamed, in this order.
struct Event {
  bool renamed;
  ino_t file;
  off_t size;
};
std::vector<Event> events;

Event event_of(bool renamed, const struct stat& file) {
  return {renamed, file.st_ino, file.st_size};
}

void write_text(const std::string& path, const std::string& content) {
  const std::span<const std::byte> parts[] = {std::as_bytes(std::span(content))};
  write_file("test", path, parts);
}

}  // namespace

// The library calls these in place of the C library's, so that the test sees their order.
extern "C" int fsync(int file) {
  struct stat found{};
  if (fstat(file, &found) == 0) events.push_back(event_of(false, found));
  return static_cast<int>(syscall(SYS_fsync, file));
}
extern "C" int rename(const char* from, const char* to) noexcept {
  struct stat found{};
  if (stat(from, &found) == 0) events.push_back(event_of(true, found));
  return renameat(AT_FDCWD, from, AT_FDCWD, to);
}

TEST_CASE("an atomic write syncs the bytes before the rename, and the folder after it") {
  const TemporaryFolder folder;
  const std::string path = folder.write("a", "old");
  const std::string first = "all ", second = "of it";
  const std::span<const std::byte> parts[] = {std::as_bytes(std::span(first)),
                                              std::as_bytes(std::span(second))};
  events.clear();
  write_file("test", path, parts);
  CHECK(read_text(path) == "all of it");
  REQUIRE(events.size() == 3);
  CHECK(!events[0].renamed);
  CHECK(events[1].renamed);
  CHECK(events[0].file == events[1].file);
  CHECK(events[0].size == 9);
  CHECK(!events[2].renamed);
  struct stat above{};
  REQUIRE(stat(folder.file("").c_str(), &above) == 0);
  CHECK(events[2].file == above.st_ino);
}

TEST_CASE("a file that is written again keeps its access rights") {
  const TemporaryFolder folder;
  const std::string path = folder.write("a", "old");
  for (const mode_t rights : {0600U, 0640U, 0666U}) {
    REQUIRE(chmod(path.c_str(), rights) == 0);
    write_text(path, "new");
    struct stat found{};
    REQUIRE(stat(path.c_str(), &found) == 0);
    CHECK((found.st_mode & 07777) == rights);
  }
}

// Who belongs to the new file's group belonged to the former one's, or to all others.
TEST_CASE("a file whose group changes grants it only rights that group and others both had") {
  const TemporaryFolder folder;
  REQUIRE(chmod(folder.file("").c_str(), 0777) == 0);
  constexpr uid_t kNobody = 65534;
  struct Rights {
    mode_t former, wanted;
  };
  for (const Rights& rights : {Rights{0664, 0644}, Rights{0606, 0606}, Rights{0640, 0600}}) {
    const std::string path = folder.write(std::to_string(rights.former), "old");
    if (chown(path.c_str(), 0, 1) != 0) return;  // only root gives files away
    REQUIRE(chmod(path.c_str(), rights.former) == 0);
    const pid_t child = fork();
    if (child == 0) {
      if (setgroups(0, nullptr) != 0 || setgid(kNobody) != 0 || setuid(kNobody) != 0) _exit(2);
      write_text(path, "new");
      _exit(0);
    }
    int status = 0;
    REQUIRE(waitpid(child, &status, 0) == child);
    REQUIRE(status == 0);
    struct stat found{};
    REQUIRE(stat(path.c_str(), &found) == 0);
    CHECK(found.st_gid == kNobody);
    CHECK((found.st_mode & 07777) == rights.wanted);
  }
}

TEST_CASE("a link to a file that is not there yet stays, and the file is made") {
  const TemporaryFolder folder;
  std::filesystem::create_directory(folder.file("runs"));
  std::filesystem::create_symlink("latest", folder.file("first"));
  std::filesystem::create_symlink("runs/5", folder.file("latest"));
  write_text(folder.file("first"), "new");
  CHECK(std::filesystem::is_symlink(folder.file("first")));
  CHECK(std::filesystem::is_symlink(folder.file("latest")));
  CHECK(read_text(folder.file("runs/5")) == "new");
}

namespace {

// A process that stops amid writing `path`, ready to be killed.
pid_t stopped_writer(const std::string& path) {
  const pid_t child = fork();
  if (child == 0) {
    write_file("test", path, [](const PutBytes& put) {
      put(std::as_bytes(std::span("half")));
      (void)raise(SIGSTOP);
    });
    _exit(0);
  }
  int status = 0;
  REQUIRE(waitpid(child, &status, WUNTRACED) == child);
  REQUIRE(WIFSTOPPED(status));
  return child;
}

std::size_t files_in(const TemporaryFolder& folder) {
  const std::filesystem::directory_iterator all(folder.file(""));
  return static_cast<std::size_t>(std::distance(begin(all), end(all)));
}

}  // namespace

TEST_CASE("a write removes partial files of dead processes, and keeps those of live ones") {
  const TemporaryFolder folder;
  const std::string path = folder.write("a", "old");
  const pid_t child = stopped_writer(path);
  CHECK(read_text(path) == "old");
  REQUIRE(files_in(folder) == 2);
  write_text(path, "new");
  CHECK(files_in(folder) == 2);
  REQUIRE(kill(child, SIGKILL) == 0);
  REQUIRE(waitpid(child, nullptr, 0) == child);
  write_text(folder.file("other"), "new");
  CHECK(files_in(folder) == 3);
  write_text(path, "newer");
  CHECK(files_in(folder) == 2);
  CHECK(read_text(path) == "newer");
}

TEST_CASE("partial files of unknown origin are removed after a day, and lookalikes never") {
  const TemporaryFolder folder;
  const auto old = std::filesystem::file_time_type::clock::now() - std::chrono::hours(25);
  const auto put = [&](const std::string& name, bool is_old) {
    folder.write(name, "x");
    if (is_old) std::filesystem::last_write_time(folder.file(name), old);
    return folder.file(name);
  };
  const auto gone = {put("a.12.0.partial", true), put("a.12.0.00c0ffee.partial", true)};
  const auto retained = {put("a.13.0.partial", false),
                         put("a.13.0.00c0ffee.partial", false),
                         put("a.partial", true),
                         put("a.b.partial", true),
                         put("a.5.12.0.00c0ffee.partial", true),
                         put("ab.12.0.partial", true),
                         put("a.12.0.part", true)};
  write_text(folder.file("a"), "new");
  for (const std::string& path : gone) CHECK(!std::filesystem::exists(path));
  for (const std::string& path : retained) CHECK(std::filesystem::exists(path));
}

TEST_CASE("a path with a NUL is refused") {
  const TemporaryFolder folder;
  check_error(Errc::invalid_value, [&] { write_text(folder.file(std::string("a\0b", 3)), "x"); });
  CHECK(files_in(folder) == 0);
}

TEST_CASE("a name may be as long as the file system allows") {
  const TemporaryFolder folder;
  const std::string path = folder.file(std::string(255, 'x'));
  write_text(path, "new");
  CHECK(read_text(path) == "new");
}

// macOS refuses others, and Windows changes them.
TEST_CASE("the partial file of a long name ends no character in its middle") {
  const TemporaryFolder folder;
  for (const char* first : {"", "x", "xx"}) {
    std::string name = first;
    while (name.size() < 230) name += "猫";
    write_file("test", folder.file(name), [&](const PutBytes&) {
      for (const auto& entry : std::filesystem::directory_iterator(folder.file(""))) {
        CHECK(!find_invalid_utf8(entry.path().filename().string()));
      }
    });
  }
  CHECK(files_in(folder) == 3);
}

TEST_CASE("a file is written in place if its folder allows no temporary file") {
  const TemporaryFolder folder;
  const std::string path = folder.write("a", "old and long");
  REQUIRE(chmod(path.c_str(), 0666) == 0);
  REQUIRE(chmod(folder.file("").c_str(), 0555) == 0);
  const auto written_in_child = [&](const std::string& content) {
    const pid_t child = fork();
    REQUIRE(child >= 0);
    if (child == 0) {  // root may write everywhere
      if (getuid() == 0 && setuid(65534) != 0) _exit(2);
      const rlimit small{100, 100};  // as on a full disk
      (void)signal(SIGXFSZ, SIG_IGN);
      if (setrlimit(RLIMIT_FSIZE, &small) != 0) _exit(3);
      try {
        write_text(path, content);
      } catch (...) {
        _exit(1);
      }
      _exit(0);
    }
    int status = 0;
    REQUIRE(waitpid(child, &status, 0) == child);
    return WEXITSTATUS(status);
  };
  CHECK(written_in_child(std::string(101, 'x')) == 1);
  CHECK(read_text(path) == "old and long");
  CHECK(written_in_child("new") == 0);
  CHECK(read_text(path) == "new");
  REQUIRE(chmod(folder.file("").c_str(), 0755) == 0);
}
