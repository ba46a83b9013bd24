// Compiled kernels that the next process finds. Those on a GPU run one by one.
#include "backend/rtc/kernel_cache.hpp"

#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/cache_folder.hpp"
#include "environment.hpp"
#include "fake_gpu.hpp"

using namespace spiraltorch;
using namespace fake_gpu;

namespace {

void compute() {
  const Tensor x = Tensor::ones(2, 3).to(gpu_device());
  CHECK(x.add(x).exp().to(DeviceId{}).data().size() == 6);
}

}  // namespace

TEST_CASE("process: a second process compiles nothing" * doctest::skip()) {
  const FakeGpu fake;
  if (const pid_t first = fork(); first == 0) {
    compute();
    _exit(0);
  } else {
    waitpid(first, nullptr, 0);
  }
  CHECK(fake.compiled() == 2);
  compute();
  CHECK(fake.compiled() == 2);
}

TEST_CASE("process: a damaged file is compiled anew" * doctest::skip()) {
  const FakeGpu fake;
  if (const pid_t first = fork(); first == 0) {
    compute();
    _exit(0);
  } else {
    waitpid(first, nullptr, 0);
  }
  for (const auto& retained : std::filesystem::directory_iterator(fake.cache())) {
    std::filesystem::resize_file(retained.path(), retained.file_size() / 2);
  }
  compute();
  CHECK(fake.compiled() == 4);
}

TEST_CASE("process: another driver compiles anew" * doctest::skip()) {
  FakeGpu fake;
  if (const pid_t first = fork(); first == 0) {
    fake.fail("cuDriverGetVersion:1,hipDriverGetVersion:1");  // its version is another
    compute();
    _exit(0);
  } else {
    waitpid(first, nullptr, 0);
  }
  compute();
  CHECK(fake.compiled() == 4);
}

TEST_CASE("process: a folder that cannot be written" * doctest::skip()) {
  const FakeGpu fake;
  setenv("SPIRALTORCH_CACHE_DIR", "/proc/none", 1);
  compute();
  CHECK(fake.compiled() == 2);
}

TEST_CASE("where the cache is") {
  Environment env;
  env.set("HOME", "/home/ada");
  env.set("XDG_CACHE_HOME", "/var/ada");
  env.set("SPIRALTORCH_CACHE_DIR", "own");
  CHECK(cache_folder() == "own");
  env.set("SPIRALTORCH_CACHE_DIR", "");
  CHECK(cache_folder().empty());
  env.set("SPIRALTORCH_CACHE_DIR");
  CHECK(cache_folder() == "/var/ada/spiraltorch");
  env.set("XDG_CACHE_HOME", "relative");
  CHECK(cache_folder() == "/home/ada/.cache/spiraltorch");
  env.set("HOME");
  CHECK(cache_folder().empty());
}

TEST_CASE("kernels are kept up to a limit, the last used longest") {
  const TemporaryFolder folder;
  Environment env;
  env.set("SPIRALTORCH_CACHE_DIR", folder.file("cache"));
  const std::string code(1000, 'x');
  const auto name = [](int i) { return rtc::cache_key(std::to_string(i), "sm_90", "NVRTC 13.0"); };
  CHECK(!rtc::load_cached(name(0)));
  for (int i = 0; i < 4; ++i) {
    rtc::store_cached(name(i), code, 3500);
    usleep(20000);                                         // file times must differ
    if (i == 2) CHECK(rtc::load_cached(name(0)) == code);  // used again
    usleep(20000);
  }
  CHECK(rtc::load_cached(name(0)) == code);
  CHECK(!rtc::load_cached(name(1)));
  CHECK(rtc::load_cached(name(3)) == code);
  CHECK(name(1) != rtc::cache_key("1", "sm_80", "NVRTC 13.0"));
  CHECK(name(1) != rtc::cache_key("1", "sm_90", "NVRTC 12.0"));
}

TEST_CASE("the kernel cache evicts only kernels, and the newest last") {
  namespace fs = std::filesystem;
  const TemporaryFolder folder;
  Environment env;
  env.set("SPIRALTORCH_CACHE_DIR", folder.file("cache"));
  const fs::path kernels = folder.file("cache/kernels");
  const auto name = [](int i) { return rtc::cache_key(std::to_string(i), "sm_90", "NVRTC 13.0"); };
  const std::string code(1000, 'x');
  rtc::store_cached(name(0), code);
  const auto now = fs::file_time_type::clock::now();
  fs::last_write_time(kernels / name(0), now + std::chrono::hours(24));  // the clock was set back
  for (const char* foreign : {"kernel.cu", "0123456789abcdef"}) {
    std::ofstream(kernels / foreign) << code;
    fs::last_write_time(kernels / foreign, now - std::chrono::hours(24));
  }
  rtc::store_cached(name(1), code, 1500);
  CHECK(!rtc::load_cached(name(0)));
  CHECK(rtc::load_cached(name(1)) == code);
  CHECK(fs::exists(kernels / "kernel.cu"));
  CHECK(fs::exists(kernels / "0123456789abcdef"));
}
