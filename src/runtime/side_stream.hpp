#pragma once

#include <cstddef>
#include <functional>
#include <memory>

#include "runtime/offer.hpp"
#include "spiraltorch/runtime/buffer.hpp"

namespace spiraltorch {

/// A second stream of a card, on which a vendor's library works while kernels run on the first.
class SideStream {
 public:
  SideStream() = default;
  virtual ~SideStream() = default;
  SideStream(const SideStream&) = delete;
  SideStream& operator=(const SideStream&) = delete;

  /// Later work of this stream waits for all that the first stream has by now.
  virtual void follow() = 0;
  /// Calls `work` with the vendor's handle of the stream, within the card's context.
  virtual void enter(const std::function<void(void* stream)>& work) = 0;
  /// Never waits.
  [[nodiscard]] virtual bool is_idle() = 0;
  /// Where a buffer begins on the card.
  [[nodiscard]] virtual std::byte* address_of(const Buffer& buffer) const = 0;
};

/// For `offer_of`.
using OpenSideStream = std::unique_ptr<SideStream> (*)(DeviceId device);

}  // namespace spiraltorch
