#include "train/ranks/tables.hpp"

#include <cstdint>

#include "train/batch.hpp"
#include "zspace/tape_rows.hpp"

namespace spiraltorch::train {
namespace {

using detail::RowGradient;
using detail::TapeRows;

// The whole gradient of a smaller table costs about as much as the exchange itself.
constexpr std::int64_t kLeastTableRows = 1024;

enum class GradientForm : std::uint8_t { none, rows, dense };

RowGradient take_rows(Packet& from, DeviceId device) {
  const Tensor values = take_tensor(from);
  const auto count = static_cast<std::size_t>(values.rows());
  const std::int64_t* first = from.take<std::int64_t>(count);
  const std::vector rows(first, first + count);
  return {IndexTensor::from_values(1, values.rows(), rows, ElementType::i32, device),
          values.to(device)};
}

}  // namespace

bool Tables::is_one(const nn::Parameter& parameter, const Distribution& ranks) {
  return parameter.requires_grad() && parameter.tape() != nullptr &&
         parameter.rows() >= kLeastTableRows && !ranks.options.compression;
}

Tables::Tables(distributed::Group& group, Distribution& ranks,
               const nn::NamedParameters& parameters)
    : group_(group), ranks_(ranks), tables_(parameters) {
  std::erase_if(tables_, [&](const auto& named) { return !is_one(named.second, ranks); });
}

void Tables::weigh(double share) {
  for (auto& [name, table] : tables_) {
    if (!TapeRows::is_blank(*table.tape())) {
      if (const auto rows = detail::row_gradient(table)) {
        detail::set_row_gradient(table, {rows->rows, rows->values.scale(share)});
      } else {
        table.set_grad(brought_to(*table.grad(), table.device()).scale(share));
      }
    }

    // An earlier training with compression may have left a residual.
    const auto due = ranks_.residuals.find(name);
    if (due != ranks_.residuals.end() && due->second.shape() == table.shape()) {
      table.backward(brought_to(due->second, table.device()));
    }
  }
}

void Tables::put(Packet& own) const {
  for (const auto& [name, table] : tables_) {
    own.put(TapeRows::pending_path(*table.tape()));
    if (TapeRows::is_blank(*table.tape())) {
      own.put(GradientForm::none);
      continue;
    }
    const auto rows = detail::row_gradient(table);
    own.put(rows != nullptr ? GradientForm::rows : GradientForm::dense);
    if (rows != nullptr) {
      const std::vector<std::int64_t> numbers = rows->rows.data();
      put_tensor(own, rows->values);
      own.put(numbers.data(), numbers.size());
      const std::int64_t bytes = 4 * rows->values.size() + 8 * std::ssize(numbers);
      ranks_.traffic.bytes_sent += bytes * (group_.ranks() - 1);
    }
  }
}

void Tables::sum(Packets& all) {
  for (auto& named : tables_) {
    nn::Parameter& table = named.second;
    std::vector<RowGradient> parts;
    bool is_dense = false;
    GradientPath path;
    for (Packet& from : all) {
      path.merge(from.take<GradientPath>());
      const auto form = from.take<GradientForm>();
      is_dense = is_dense || form == GradientForm::dense;
      if (form == GradientForm::rows) {
        parts.push_back(take_rows(from, table.device()));
      }
    }

    table.tape()->set_gradient_path(path);
    if (is_dense) {
      const Tensor own = TapeRows::whole(*table.tape(), TapeRows::held(*table.tape()));
      const Tensor total = brought_to(own, group_.memory()).clone();
      group_.reduce(total.buffer(), static_cast<std::size_t>(total.size()), distributed::Fold::sum);
      ranks_.traffic.bytes_sent += 8 * total.size() * (group_.ranks() - 1) / group_.ranks();
      group_.same([&] { table.set_grad(brought_to(total, table.device())); });
    } else if (!parts.empty()) {
      group_.same([&] { detail::set_row_gradient(table, detail::merged(parts)); });
    }
  }
}

}  // namespace spiraltorch::train
