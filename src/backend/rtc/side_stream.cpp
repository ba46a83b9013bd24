#include "runtime/side_stream.hpp"

#include "backend/rtc/device.hpp"
#include "backend/rtc/own_kernels.hpp"

namespace spiraltorch::rtc {

// A second stream that never takes the device's lock, so the thread that launches kernels never
// waits for it.
class SecondStream final : public SideStream {
 public:
  explicit SecondStream(DeviceId id)
      : device_(Device::get(id, kOp)), calls_(device_.platform_.calls()) {
    constexpr unsigned kBesideOthers = 1;
    enter([this](void*) {
      check("create_stream", calls_.create_stream(&stream_, kBesideOthers));
      check("create_event", calls_.create_event(&event_, kEventWithoutTiming));
    });
  }
  ~SecondStream() override {
    const InContext in(device_.platform_, device_.context_);
    if (in.failed() != 0) return;
    (void)calls_.destroy_event(event_);
    (void)calls_.destroy_stream(stream_);
  }

  void follow() override {
    enter([this](void* stream) {
      check("record", calls_.record(event_, device_.stream()));
      check("follow", calls_.follow(stream, event_, 0));
    });
  }

  void enter(const std::function<void(void*)>& work) override {
    const InContext in(device_.platform_, device_.context_);
    check("enter", in.failed());
    work(stream_);
  }

  bool is_idle() override {
    constexpr int kNotReady = 600;  // the same code in CUDA and HIP
    int code = 0;
    enter([&](void* stream) { code = calls_.query(stream); });
    if (code != kNotReady) check("query", code);
    return code == 0;
  }

  [[nodiscard]] std::byte* address_of(const Buffer& buffer) const override {
    return address(*static_cast<const gpu::Block*>(buffer.native()), 0);
  }

 private:
  static constexpr const char* kOp = "dist";
  void check(std::string_view call, int code) const {
    if (code != 0) device_.refuse(kOp, call, code);
  }

  Device& device_;
  const Calls& calls_;
  void* stream_ = nullptr;
  void* event_ = nullptr;
};

void offer_side_stream(DeviceType type) {
  offer_of<OpenSideStream>(type) = [](DeviceId id) -> std::unique_ptr<SideStream> {
    return std::make_unique<SecondStream>(id);
  };
}

}  // namespace spiraltorch::rtc
