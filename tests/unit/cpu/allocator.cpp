#include "backend/cpu/allocator.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <numeric>
#include <random>
#include <span>
#include <vector>

#include "backend/cpu/page_cache.hpp"
#include "effort.hpp"

using namespace spiraltorch;

TEST_CASE("released blocks of ever new sizes are kept up to a quarter of the memory") {
  if (running_under_sanitizers()) return;  // they write about each byte of a block
  const std::size_t whole = cpu::whole_memory();
  (void)cpu::trim();
  std::size_t released = 0;
  // Nothing touches these blocks, so they take addresses and no memory.
  for (std::size_t bytes = whole / 64; bytes < whole / 8; bytes += bytes / 7) {
    cpu::release(cpu::allocate(bytes), bytes);
    released += bytes;
  }
  CHECK(released > whole / 2);
  CHECK(cpu::trim() <= whole / 4);

  // The same after a peak that would allow more.
  std::vector<void*> blocks(6);
  for (void*& block : blocks) block = cpu::allocate(whole / 16);
  for (void* block : blocks) cpu::release(block, whole / 16);
  CHECK(cpu::trim() <= whole / 4);
}

namespace {

constexpr std::size_t kMiB = std::size_t{1} << 20;

// A training step: each layer keeps its output, and has a temporary in both passes.
void take_step(cpu::PageCache& cache, const std::vector<std::size_t>& widths, std::size_t rows) {
  std::vector<std::pair<void*, std::size_t>> kept;
  for (const std::size_t width : widths) {
    void* temporary = cache.allocate(width * rows);
    kept.emplace_back(cache.allocate(width * rows), width * rows);
    cache.release(temporary, width * rows);
  }
  for (; !kept.empty(); kept.pop_back()) {
    const auto [output, bytes] = kept.back();
    cache.release(cache.allocate(bytes), bytes);
    cache.release(output, bytes);
  }
}

}  // namespace

TEST_CASE("batches of any length need about the memory of the longest") {
  std::mt19937 draw(0);
  for (int job = 0; job < 20; ++job) {
    std::vector<std::size_t> widths(12);
    for (std::size_t& width : widths) width = 4096 * (1 + draw() % 8);
    const std::size_t most_used =
        1024 * (std::accumulate(widths.begin(), widths.end(), widths.back()));

    cpu::PageCache cache;
    for (int step = 0; step < 30; ++step) {
      take_step(cache, widths, 64 + draw() % 961);
      REQUIRE(cache.held() <= most_used * 3 / 2 + 8 * kMiB);
    }

    // Batches of one shape soon get no fresh pages.
    for (int step = 0; step < 10; ++step) take_step(cache, widths, 1024);
    const std::size_t mapped = cache.mapped();
    for (int step = 0; step < 10; ++step) take_step(cache, widths, 1024);
    CHECK(cache.mapped() == mapped);
    (void)cache.trim();
    CHECK(cache.held() == 0);
  }
}

TEST_CASE("blocks keep their contents while others are cut, merged and given back") {
  std::mt19937 draw(0);
  cpu::PageCache cache;
  std::vector<std::span<unsigned char>> blocks(12);
  const auto release = [&](std::size_t i) {
    if (blocks[i].empty()) return;
    REQUIRE((blocks[i].front() == i && blocks[i][blocks[i].size() / 2] == i));
    REQUIRE(blocks[i].back() == i);
    cache.release(blocks[i].data(), blocks[i].size());
    cache.shrink(4 * kMiB);
  };
  for (int turn = 0; turn < 300; ++turn) {
    const std::size_t i = draw() % blocks.size(), bytes = 1 + draw() % (kMiB << (turn % 3));
    release(i);
    if (turn % 50 == 0) (void)cache.trim();
    blocks[i] = {static_cast<unsigned char*>(cache.allocate(bytes)), bytes};
    std::ranges::fill(blocks[i], static_cast<unsigned char>(i));
  }
  for (std::size_t i = 0; i < blocks.size(); ++i) release(i);
  (void)cache.trim();
  CHECK(cache.held() == 0);
}

TEST_CASE("small blocks of ever new sizes do not pile up") {
  (void)cpu::trim();
  constexpr std::size_t kCount = 32, kLargest = 200'000;
  for (std::size_t bytes = 1000; bytes < kLargest; bytes += bytes / 7) {
    std::vector<void*> blocks(kCount);
    for (void*& block : blocks) block = cpu::allocate(bytes);
    for (void* block : blocks) cpu::release(block, bytes);
  }
  CHECK(cpu::trim() <= 2 * kCount * kLargest * 9 / 8 + 4 * kMiB);
}
