// Streams and events. With FAKE_GPU_LATE a stream's work runs only when somebody waits for it, so
// a missing ordering gives wrong results every time.
#include <cstdint>
#include <cstdlib>
#include <deque>
#include <map>
#include <mutex>

#include "gpu.hpp"

namespace {

constexpr int kNotReady = 600;

struct Stream {
  std::deque<std::function<void()>> pending;
  std::size_t done = 0;

  [[nodiscard]] std::size_t end() const { return done + pending.size(); }
  void run_until(std::size_t count) {
    while (done < count) {
      const auto work = std::move(pending.front());
      pending.pop_front();
      ++done;
      work();
    }
  }
};

struct Event {
  Stream* stream = nullptr;
  std::size_t end = 0;

  void wait() const {
    if (stream != nullptr) stream->run_until(end);
  }
};

std::recursive_mutex stream_mutex;
std::map<std::uintptr_t, Stream> streams{{0, {}}};  // by handle; destroyed ones stay

Stream& stream_of(void* handle) {
  fake::need_device();
  const auto number = reinterpret_cast<std::uintptr_t>(handle);
  const auto found = streams.find(number == NAMED(1, 0) ? 0 : number);  // CU_STREAM_LEGACY
  if (found == streams.end()) fake::forbidden("a stream that was not created");
  return found->second;
}

}  // namespace

void fake::enqueue(void* stream, std::function<void()> work) {
  {
    const std::lock_guard lock(stream_mutex);
    Stream& own = stream_of(stream);
    if (std::getenv("FAKE_GPU_LATE") != nullptr) return own.pending.push_back(std::move(work));
  }
  work();
}

void fake::wait(void* stream) {
  const std::lock_guard lock(stream_mutex);
  Stream& own = stream_of(stream);
  own.run_until(own.end());
}

CALL NAMED(cuStreamCreate, hipStreamCreateWithFlags)(void** stream, unsigned) {
  fake::need_device();
  if (const int failed = fake::failure(__func__)) return failed;
  const std::lock_guard lock(stream_mutex);
  const std::uintptr_t handle = 256 * streams.size();
  streams[handle];
  *stream = reinterpret_cast<void*>(handle);  // NOLINT(performance-no-int-to-ptr)
  return 0;
}

CALL NAMED(cuStreamSynchronize, hipStreamSynchronize)(void* stream) {
  fake::wait(stream);
  return fake::failure(__func__);
}

CALL NAMED(cuCtxSynchronize, hipDeviceSynchronize)() {
  fake::need_device();
  const std::lock_guard lock(stream_mutex);
  for (auto& [handle, stream] : streams) stream.run_until(stream.end());
  return fake::failure(__func__);
}

CALL NAMED(cuStreamQuery, hipStreamQuery)(void* stream) {
  {
    const std::lock_guard lock(stream_mutex);
    if (!stream_of(stream).pending.empty()) return kNotReady;
  }
  return fake::run_collectives() ? fake::failure(__func__) : kNotReady;
}

CALL NAMED(cuStreamDestroy_v2, hipStreamDestroy)(void* stream) {
  fake::wait(stream);
  return fake::failure(__func__);
}

CALL NAMED(cuEventCreate, hipEventCreateWithFlags)(Event** event, unsigned) {
  fake::need_device();
  if (const int failed = fake::failure(__func__)) return failed;
  *event = new Event;
  return 0;
}

CALL NAMED(cuEventRecord, hipEventRecord)(Event* event, void* stream) {
  const std::lock_guard lock(stream_mutex);
  *event = {&stream_of(stream), stream_of(stream).end()};
  return fake::failure(__func__);
}

CALL NAMED(cuStreamWaitEvent, hipStreamWaitEvent)(void* stream, const Event* event, unsigned) {
  fake::enqueue(stream, [recorded = *event] { recorded.wait(); });
  return fake::failure(__func__);
}

CALL NAMED(cuEventQuery, hipEventQuery)(const Event* event) {
  const std::lock_guard lock(stream_mutex);
  const bool is_pending = event->stream != nullptr && event->stream->done < event->end;
  return is_pending ? kNotReady : fake::failure(__func__);
}

CALL NAMED(cuEventSynchronize, hipEventSynchronize)(const Event* event) {
  const std::lock_guard lock(stream_mutex);
  event->wait();
  return fake::failure(__func__);
}

CALL NAMED(cuEventDestroy_v2, hipEventDestroy)(const Event* event) {
  fake::need_device();
  delete event;
  return fake::failure(__func__);
}
