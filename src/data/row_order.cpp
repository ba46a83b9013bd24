#include "data/row_order.hpp"

#include <algorithm>
#include <mutex>
#include <optional>
#include <utility>

#include "base/no_fork.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "tensor/checksum.hpp"

namespace spiraltorch::data {
namespace {

class WatchedStream final : public SampleStream {
 public:
  WatchedStream(RowOrder& known, std::unique_ptr<SampleStream> stream)
      : known_(known), stream_(std::move(stream)) {}

  [[nodiscard]] std::optional<Sample> next() override {
    std::optional<Sample> row = stream_->next();
    if (row) known_.add(position_++, *row);
    return row;
  }

 private:
  RowOrder& known_;
  std::unique_ptr<SampleStream> stream_;
  std::size_t position_ = 0;
};

}  // namespace

std::unique_ptr<SampleStream> RowOrder::watch(const OrderList& order,
                                              std::unique_ptr<SampleStream> stream) {
  bool takes = false, passes_over = false;
  for (const Order* one = order.get(); one != nullptr; one = one->before.get()) {
    takes = takes || one->kind == Order::Kind::take;
    passes_over = passes_over || (one->kind == Order::Kind::skip && one->n > 0) || one->world > 1;
  }
  if (!takes && !passes_over) return stream;

  const std::lock_guard lock(mutex_);
  is_divided_ = is_divided_ || passes_over;
  return std::make_unique<WatchedStream>(*this, std::move(stream));
}

void RowOrder::add(std::size_t position, const Sample& row) {
  // The factor keeps a row apart from one whose input and target are swapped.
  const auto checksum =
      static_cast<std::uint32_t>(3 * checksum_of(row.input) + checksum_of(row.target));
  const NoFork whole;
  const std::lock_guard lock(mutex_);
  if (position == checksums_.size()) checksums_.push_back(checksum);
  if (checksums_[position] != checksum) first_change_ = std::min(first_change_, position);
  if (!is_divided_ || first_change_ == SIZE_MAX) return;
  fail(Errc::invalid_value, "DataLoader",
       text("row ", first_change_,
            " of the stream differs between two passes, so the parts of take, skip or shard may "
            "overlap. Sort the query, or select each part by a column. If the data have changed, "
            "create the loader again"));
}

}  // namespace spiraltorch::data
