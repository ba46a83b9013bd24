// libnccl or librccl, between processes: a message is a file in the folder that the id names.
// Work happens late, when the stream is asked, so that who does not wait reads stale memory.
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <functional>
#include <list>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "gpu.hpp"

namespace {

constexpr int kInvalidArgument = 4, kInProgress = 7;
constexpr int kUint8 = 1, kUint32 = 3, kFloat32 = 7;
using Id = std::array<char, 128>;
using Bytes = std::vector<char>;

struct Ranks {
  std::string folder;
  int count = 0, own = 0;
  std::map<int, int> sent{}, received{};
  std::list<std::function<bool()>> work{};  // each says whether it is done
  bool is_in_call = true;                   // until ncclCommGetAsyncError has said so once

  [[nodiscard]] std::string file_of(int from, int to, int number) const {
    return folder + '/' + std::to_string(from) + '-' + std::to_string(to) + '-' +
           std::to_string(number);
  }

  // Sends come first: within a group their order must not matter.
  void send(const void* from, std::size_t size, int rank) {
    work.emplace_front([=, path = file_of(own, rank, sent[rank]++)] {
      std::FILE* file = std::fopen((path + ".part").c_str(), "wb");
      if (file == nullptr) return false;
      std::fwrite(from, 1, size, file);
      std::fclose(file);
      return std::rename((path + ".part").c_str(), path.c_str()) == 0;
    });
  }

  void receive(std::size_t size, int rank, const std::function<void(const char*)>& take) {
    work.emplace_back([=, path = file_of(rank, own, received[rank]++)] {
      std::FILE* file = std::fopen(path.c_str(), "rb");
      if (file == nullptr) return false;
      Bytes bytes(size + 1);
      if (std::fread(bytes.data(), 1, bytes.size(), file) != size)
        fake::forbidden("counts that differ between ranks");
      std::fclose(file);
      take(bytes.data());
      return std::remove(path.c_str()) == 0;
    });
  }
  void receive(void* to, std::size_t size, int rank) {
    receive(size, rank, [=](const char* from) { std::memcpy(to, from, size); });
  }
};

std::mutex ranks_mutex;
auto& all_ranks = *new std::list<Ranks>;
thread_local int open_groups = 0;

std::size_t bytes_of(std::size_t count, int type) {
  if (type != kUint8 && type != kUint32 && type != kFloat32)
    fake::forbidden("a type that is not emulated");
  return type == kUint8 ? count : 4 * count;
}

template <class T>
void fold(const char* from, void* to, std::size_t count, int op) {
  if (op != 0 && op != 2 && op != 3) fake::forbidden("an operation that is not emulated");
  const auto* x = reinterpret_cast<const T*>(from);
  std::transform(x, x + count, static_cast<T*>(to), static_cast<T*>(to), [op](T a, T b) {
    return op == 0 ? a + b : op == 2 ? std::max(a, b) : std::min(a, b);
  });
}

void fold_all(Ranks& ranks, void* to, std::size_t count, int type, int op) {
  ranks.receive(to, bytes_of(count, type), 0);
  for (int r = 1; r < ranks.count; ++r) {
    ranks.receive(bytes_of(count, type), r, [=](const char* from) {
      (type == kFloat32 ? fold<float> : fold<std::uint32_t>)(from, to, count, op);
    });
  }
}

int enqueue(const char* call, Ranks* ranks, const std::function<void()>& add) {
  const std::scoped_lock lock(ranks_mutex);
  if (std::ranges::none_of(all_ranks, [=](const Ranks& r) { return &r == ranks; }))
    fake::forbidden("an aborted communicator");
  if (ranks->is_in_call && open_groups == 0) fake::forbidden("a call while another is in progress");
  if (const int failed = fake::failure(call)) return failed;
  add();
  ranks->is_in_call = true;
  return open_groups > 0 ? 0 : kInProgress;
}

}  // namespace

bool fake::run_collectives() {
  const std::scoped_lock lock(ranks_mutex);
  return std::ranges::all_of(all_ranks, [](Ranks& ranks) {
    if (ranks.is_in_call) return true;  // not on the stream yet
    while (!ranks.work.empty() && ranks.work.front()()) ranks.work.pop_front();
    return ranks.work.empty();
  });
}

// NOLINTBEGIN(readability-identifier-naming,readability-function-size): NCCL's own signatures
extern "C" __attribute__((visibility("default"))) const char* ncclGetErrorString(int code) {
  constexpr std::array kWords{"no error",       "unhandled cuda error", "unhandled system error",
                              "internal error", "invalid argument",     "invalid usage",
                              "remote error"};
  return kWords.at(static_cast<std::size_t>(code));
}

CALL ncclGetVersion(int* version) {
  const char* given = std::getenv("FAKE_GPU_NCCL");
  *version = given == nullptr ? 22705 : std::atoi(given);
  return fake::failure(__func__);
}

CALL ncclGetUniqueId(Id* id) {
  const char* folder = std::getenv("TMPDIR");
  std::snprintf(id->data(), id->size(), "%s/ranks-XXXXXX", folder == nullptr ? "/tmp" : folder);
  return mkdtemp(id->data()) == nullptr ? 2 : fake::failure(__func__);
}

CALL ncclCommInitRankConfig(Ranks** out, int count, Id id, int own, const std::uint32_t* config) {
  if (config[2] != 0xcafebeef || own < 0 || own >= count) return kInvalidArgument;
  if (config[4] != 0) fake::forbidden("a communicator that blocks");
  if (const int failed = fake::failure(__func__)) return failed;
  const std::scoped_lock lock(ranks_mutex);
  *out = &all_ranks.emplace_back(Ranks{id.data(), count, own});
  return kInProgress;
}

CALL ncclCommGetAsyncError(Ranks* ranks, int* state) {
  const std::scoped_lock lock(ranks_mutex);
  *state = ranks->is_in_call ? kInProgress : fake::failure("ncclLater");
  ranks->is_in_call = false;
  return fake::failure(__func__);
}

CALL ncclCommAbort(Ranks* ranks) {
  const std::scoped_lock lock(ranks_mutex);
  rmdir(ranks->folder.c_str());
  all_ranks.remove_if([=](const Ranks& r) { return &r == ranks; });
  return 0;
}

CALL ncclAllReduce(const char* from, void* to, std::size_t count, int type, int op, Ranks* ranks,
                   void* stream) {
  fake::check_use(stream, to, bytes_of(count, type));
  return enqueue(__func__, ranks, [=] {
    for (int r = 0; r < ranks->count; ++r) ranks->send(from, bytes_of(count, type), r);
    fold_all(*ranks, to, count, type, op);
  });
}

CALL ncclReduceScatter(const char* from, void* to, std::size_t count, int type, int op,
                       Ranks* ranks, void* stream) {
  const std::size_t size = bytes_of(count, type);
  fake::check_use(stream, from, size * static_cast<std::size_t>(ranks->count));
  return enqueue(__func__, ranks, [&] {
    for (int r = 0; r < ranks->count; ++r, from += size) ranks->send(from, size, r);
    fold_all(*ranks, to, count, type, op);
  });
}

CALL ncclBroadcast(const char* from, void* to, std::size_t count, int type, int root, Ranks* ranks,
                   void* stream) {
  fake::check_use(stream, to, bytes_of(count, type));
  return enqueue(__func__, ranks, [=] {
    for (int r = 0; r < ranks->count && ranks->own == root; ++r)
      ranks->send(from, bytes_of(count, type), r);
    ranks->receive(to, bytes_of(count, type), root);
  });
}

CALL ncclAllGather(const char* from, char* to, std::size_t count, int type, Ranks* ranks,
                   void* stream) {
  const std::size_t size = bytes_of(count, type);
  fake::check_use(stream, from, size);
  fake::check_use(stream, to, size * static_cast<std::size_t>(ranks->count));
  return enqueue(__func__, ranks, [&] {
    for (int r = 0; r < ranks->count; ++r, to += size) {
      ranks->send(from, size, r);
      ranks->receive(to, size, r);
    }
  });
}

CALL ncclSend(const char* from, std::size_t count, int type, int rank, Ranks* ranks, void* stream) {
  fake::check_use(stream, from, bytes_of(count, type));
  return enqueue(__func__, ranks, [=] { ranks->send(from, bytes_of(count, type), rank); });
}

CALL ncclRecv(void* to, std::size_t count, int type, int rank, Ranks* ranks, void* stream) {
  fake::check_use(stream, to, bytes_of(count, type));
  return enqueue(__func__, ranks, [=] { ranks->receive(to, bytes_of(count, type), rank); });
}

CALL ncclGroupStart() {
  ++open_groups;
  return 0;
}

CALL ncclGroupEnd() {
  if (--open_groups < 0) fake::forbidden("the end of no group");
  const int failed = fake::failure(__func__);
  return failed != 0 ? failed : kInProgress;
}
// NOLINTEND(readability-identifier-naming,readability-function-size)
