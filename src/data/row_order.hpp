// Keeps the parts of a stream apart. They are selected by position, but a query may return its rows
// in another order each time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>

#include "base/per_process.hpp"
#include "data/order.hpp"
#include "spiraltorch/data/sample.hpp"

namespace spiraltorch::data {

/// The rows that the parts of a source have read, as a checksum for each position.
class RowOrder {
 public:
  /// Returns the stream for a pass in this order; this object must outlive it. Once a part has used
  /// `skip` or `shard`, a part's stream throws if any two passes have differed. `take` alone may
  /// shorten the epochs of a changing stream.
  [[nodiscard]] std::unique_ptr<SampleStream> watch(const OrderList& order,
                                                    std::unique_ptr<SampleStream> stream);
  void add(std::size_t position, const Sample& row);

 private:
  ForkMutex mutex_;
  std::deque<std::uint32_t> checksums_;
  std::size_t first_change_ = SIZE_MAX;
  bool is_divided_ = false;
};

}  // namespace spiraltorch::data
