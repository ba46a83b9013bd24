#include "data/table/source.hpp"

#include <span>
#include <utility>

#include "base/non_copyable.hpp"
#include "base/type.hpp"
#include "spiraltorch/tensor/dimensions.hpp"

namespace spiraltorch::table {
namespace {

using dataset::Table;
using dataset::TableEncoding;

class TableSource final : public SampleSource {
 public:
  TableSource(std::shared_ptr<const Table::State> state,
              std::shared_ptr<const TableEncoding::State> encoding,
              std::shared_ptr<const Rows> rows)
      : state_(std::move(state)),
        encoding_(std::move(encoding)),
        encoder_(encoding_, state_->inputs),
        rows_(std::move(rows)) {}

  [[nodiscard]] EncodedRows parts() const { return {state_, encoding_, rows_}; }

  [[nodiscard]] std::int64_t size() const override {
    return rows_ ? std::ssize(*rows_) : state_->records->rows();
  }
  [[nodiscard]] Sample at(std::int64_t i) const override { return gather({&i, 1}); }

  [[nodiscard]] Batch gather(std::span<const std::int64_t> indices) const override {
    const Records records(*state_->records, rows_of(indices));
    Batch out{encoder_.encode(records.first, records.size, records.count), target(records)};
    if (state_->weight) {
      out.weight = column(records, [&](const char* record) {
        return load<double>(record + state_->weight->offset);
      });
    }
    return out;
  }

  [[nodiscard]] std::optional<Tensor> targets(
      std::span<const std::int64_t> indices) const override {
    return target(Records(*state_->records, rows_of(indices)));
  }

 private:
  struct Records : NonCopyable {
    Records(const RecordStore& store, const Rows& numbers)
        : count(std::ssize(numbers)), size(store.record()), first(store.gather(numbers, held)) {}
    [[nodiscard]] const char* at(std::int64_t i) const {
      return first + static_cast<std::size_t>(i) * size;
    }
    std::int64_t count;
    std::size_t size;
    std::string held{};
    const char* first;
  };

  [[nodiscard]] Rows rows_of(std::span<const std::int64_t> indices) const {
    Rows out(indices.begin(), indices.end());
    if (!rows_) return out;
    for (std::int64_t& number : out) number = (*rows_)[static_cast<std::size_t>(number)];
    return out;
  }
  template <class F>
  [[nodiscard]] static Tensor column(const Records& records, F&& f) {
    Tensor out = Tensor::empty(records.count, 1);
    auto* to = static_cast<float*>(host_view(*out.buffer()));
    for (std::int64_t i = 0; i < records.count; ++i) *to++ = static_cast<float>(f(records.at(i)));
    return out;
  }
  [[nodiscard]] Tensor target(const Records& records) const {
    const std::size_t offset = state_->target.offset;
    Tensor out = column(records, [&](const char* record) {
      if (state_->classes.empty()) return load<double>(record + offset);
      const auto name = load<std::int32_t>(record + offset);
      return static_cast<double>(state_->class_of[static_cast<std::size_t>(name)]);
    });
    return state_->classes.empty() ? out : detail::flat_column(std::move(out));
  }

  std::shared_ptr<const Table::State> state_;
  std::shared_ptr<const TableEncoding::State> encoding_;
  Encoder encoder_;
  std::shared_ptr<const Rows> rows_;  // null for all rows
};

}  // namespace

std::shared_ptr<const SampleSource> source_of(std::shared_ptr<const Table::State> state,
                                              std::shared_ptr<const TableEncoding::State> encoding,
                                              std::shared_ptr<const Rows> rows) {
  return std::make_shared<TableSource>(std::move(state), std::move(encoding), std::move(rows));
}

std::optional<EncodedRows> rows_in(const SampleSource& source) {
  const auto* table = find_type<const TableSource>(&source);
  return table != nullptr ? std::optional(table->parts()) : std::nullopt;
}

}  // namespace spiraltorch::table
