#include <doctest/doctest.h>

#include <cstdlib>
#include <string>

#include "system/file.hpp"
#include "system/process.hpp"

using namespace spiraltorch;

namespace {

void set(const std::string& name, const std::string& value) {
#if defined(_WIN32)
  REQUIRE(::_wputenv(system::path_of(name + '=' + value).c_str()) == 0);
#else
  REQUIRE(::setenv(name.c_str(), value.c_str(), 1) == 0);
#endif
}

}  // namespace

TEST_CASE("Variables hold folders with names of any script") {
  CHECK_FALSE(system::variable("SPIRALTORCH_NONE").has_value());
  set("SPIRALTORCH_FOLDER", "C:/Users/Jörg 猫");
  CHECK(system::variable("SPIRALTORCH_FOLDER") == "C:/Users/Jörg 猫");
}

TEST_CASE("Each user has a cache folder") {
#if defined(_WIN32)
  set("LOCALAPPDATA", "C:/Users/Jörg");
  CHECK(system::cache_home() == "C:/Users/Jörg");
#else
  set("XDG_CACHE_HOME", "relative");
  set("HOME", "/home/jörg");
  CHECK(system::cache_home() == "/home/jörg/.cache");
  set("XDG_CACHE_HOME", "/var/jörg");
  CHECK(system::cache_home() == "/var/jörg");
#endif
}
