// The transport for NCCL and RCCL, which have the same API.
#include <array>
#include <utility>

#include "dist/transport.hpp"
#include "dist/wait.hpp"
#include "runtime/library.hpp"
#include "runtime/side_stream.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::distributed {
namespace {

// These values are those of nccl.h.
constexpr int kInProgress = 7;
constexpr int kUint8 = 1, kUint32 = 3, kFloat32 = 7;
// The oldest supported NCCL version. Earlier ones keep a pending call in the memory of the calling
// thread, which may exit before the next call.
constexpr int kOldestNccl = 22700;
using NcclId = std::array<char, 128>;
struct NcclConfig {  // newer NCCL versions use defaults for fields omitted here
  std::size_t size = sizeof(NcclConfig);
  unsigned magic = 0xcafebeef;
  unsigned version = 21400;
  int blocking = 0;
};

int nccl_type(Fold fold) { return fold == Fold::count ? kUint32 : kFloat32; }
int nccl_op(Fold fold) { return fold == Fold::max ? 2 : fold == Fold::min ? 3 : 0; }

class NcclLibrary {
 public:
  explicit NcclLibrary(DeviceId device)
      : device_(device), library_(open_library(text("lib", name()))) {}

  [[nodiscard]] const char* name() const {
    return device_.type == DeviceType::hip ? "rccl" : "nccl";
  }
  [[nodiscard]] const std::string& error() const { return library_.error; }

  // The arguments must have exactly the types of the function's parameters.
  template <class... Arguments>
  void call(const char* function, Arguments... arguments) const {
    const auto found = library_.function<int (*)(Arguments...)>(function);
    if (found == nullptr) {
      fail(Errc::device, name(), text(library_.path, " lacks the function ", function));
    }
    check(function, found(arguments...));
  }

  void check(const char* function, int code) const {
    if (code == 0 || code == kInProgress) return;
    const auto words_of = library_.function<const char* (*)(int)>("ncclGetErrorString");
    const std::string words = words_of == nullptr ? "error" : words_of(code);
    fail_device(name(), text(function, ": got ", words, " (", code, "), expected success"),
                {function, code, words, device_});
  }

 private:
  DeviceId device_;
  Library library_;
};

class Nccl final : public Transport {
 public:
  Nccl(DeviceId device, Seat seat, const NcclId& id)
      : device_(device), library_(device), stream_(offer_of<OpenSideStream>(device.type)(device)) {
    stream_->enter([&](void*) {
      NcclConfig config;
      library_.call(last_, &group_, seat.ranks, id, seat.rank, &config);
    });
  }
  // Aborts, because ncclCommDestroy would wait for the other ranks. No rank uses the group by now.
  ~Nccl() override { abort(); }

  [[nodiscard]] std::string_view name() const override { return library_.name(); }
  [[nodiscard]] DeviceId memory() const override { return device_; }

  void reduce(Buffer& values, std::size_t count, Fold fold) override {
    enqueue("ncclAllReduce", at(values), at(values), count, nccl_type(fold), nccl_op(fold));
  }
  void reduce_scatter(Buffer& from, Buffer& to, std::size_t each, Fold fold) override {
    enqueue("ncclReduceScatter", at(from), at(to), each, nccl_type(fold), nccl_op(fold));
  }
  void broadcast(Buffer& values, std::size_t count, int root) override {
    enqueue("ncclBroadcast", at(values), at(values), count, kUint32, root);
  }
  void gather(Buffer& from, Buffer& to, std::size_t each) override {
    enqueue("ncclAllGather", at(from), at(to), each, kUint32);
  }

  void exchange(std::span<const Parcel> parcels) override {
    last_ = "ncclGroupEnd";
    stream_->follow();
    stream_->enter([&](void* stream) {
      library_.call("ncclGroupStart");
      try {
        for (const Parcel& p : parcels) {
          library_.call(p.is_sent ? "ncclSend" : "ncclRecv", at(*p.buffer), p.size, kUint8, p.rank,
                        group_, stream);
        }
      } catch (const Error&) {
        library_.call(last_);  // otherwise the thread's later calls would join this group
        throw;
      }
      library_.call(last_);
    });
  }

  // NCCL puts work on the stream only once it has no call in progress, so check NCCL first. The
  // stream also becomes idle after a failure, so check NCCL again afterwards.
  bool is_done() override { return is_enqueued() && stream_->is_idle() && is_enqueued(); }

  void abort() noexcept override {
    constexpr double kPatience = 3;
    if (group_ == nullptr) return;
    const NoInterrupt whole;
    try {
      const auto has_ended =
          run_aside([library = library_, stream = stream_, group = std::exchange(group_, nullptr)] {
            stream->enter([&](void*) { library.call("ncclCommAbort", group); });
          });
      (void)wait_for(kPatience, has_ended);
    } catch (const std::exception&) {
      return;  // the caller reports the first failure
    }
  }

 private:
  [[nodiscard]] void* at(const Buffer& buffer) const { return stream_->address_of(buffer); }

  template <class... Arguments>
  void enqueue(const char* function, Arguments... arguments) {
    last_ = function;
    stream_->follow();
    stream_->enter([&](void* stream) { library_.call(function, arguments..., group_, stream); });
  }

  [[nodiscard]] bool is_enqueued() const {
    int state = 0;
    library_.call("ncclCommGetAsyncError", group_, &state);
    library_.check(last_, state);
    return state == 0;
  }

  DeviceId device_;
  NcclLibrary library_;
  std::shared_ptr<SideStream> stream_;
  void* group_ = nullptr;
  const char* last_ = "ncclCommInitRankConfig";  // the last call, whose error may come later
};

}  // namespace

std::string nccl_absence(DeviceType type) {
  const NcclLibrary library({type, 0});
  if (!library.error().empty()) return library.error();
  int version = 0;
  library.call("ncclGetVersion", &version);
  if (version >= kOldestNccl) return "";
  return text("version ", version, " is older than 2.27",
              type == DeviceType::hip ? ", which comes with ROCm 7.1" : "");
}

std::string nccl_id(DeviceId device) {
  NcclId id{};
  NcclLibrary(device).call("ncclGetUniqueId", &id);
  return {id.data(), id.size()};
}

std::unique_ptr<Transport> nccl_transport(DeviceId device, Seat seat, const std::string& id) {
  NcclId bytes{};
  id.copy(bytes.data(), bytes.size());
  return std::make_unique<Nccl>(device, seat, bytes);
}

}  // namespace spiraltorch::distributed
