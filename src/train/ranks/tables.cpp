#include "train/ranks/tables.hpp"

#include <algorithm>
#include <cstdint>

#include "train/batch.hpp"
#include "zspace/tape_rows.hpp"

namespace spiraltorch::train {
namespace {

using detail::RowGradient;
using detail::TapeRows;

// For a smaller table, sending the dense gradient costs about as much as the exchange's overhead.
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

GradientForm form_of(const nn::Parameter& table) {
  if (table.tape() != nullptr && TapeRows::is_blank(*table.tape())) {
    return GradientForm::none;
  }
  if (detail::row_gradient(table) != nullptr) {
    return GradientForm::rows;
  }
  return table.tape() != nullptr || table.grad() ? GradientForm::dense : GradientForm::none;
}

Tensor whole_gradient(const nn::Parameter& table) {
  if (const auto& tape = table.tape()) {
    return TapeRows::whole(*tape, TapeRows::held(*tape));
  }
  const auto gradient = table.grad();
  return gradient ? *gradient : Tensor(table.rows(), table.cols(), {.device = table.device()});
}

}  // namespace

Tables::Identities Tables::find(const nn::NamedParameters& parameters,
                                const optim::Optimizer* optimizer, const Distribution& ranks) {
  Identities out;
  const auto add = [&](const nn::Parameter& parameter) {
    if (parameter.requires_grad() && parameter.rows() >= kLeastTableRows &&
        !ranks.options.compression) {
      out.insert(parameter.identity());
    }
  };
  for (const auto& [name, parameter] : parameters) {
    if (parameter.tape() != nullptr) add(parameter);
  }
  if (optimizer == nullptr) return out;
  for (const optim::ParamGroup& group : optimizer->param_groups()) {
    if (group.lazy) std::ranges::for_each(group.params, add);
  }
  return out;
}

Tables::Tables(distributed::Group& group, Distribution& ranks,
               const nn::NamedParameters& parameters, const Identities& tables)
    : group_(group), ranks_(ranks), tables_(parameters) {
  std::erase_if(tables_,
                [&](const auto& named) { return !tables.contains(named.second.identity()); });
}

void Tables::weigh(double share) {
  for (auto& [name, table] : tables_) {
    const GradientForm form = form_of(table);
    if (form == GradientForm::rows) {
      const auto rows = detail::row_gradient(table);
      detail::set_row_gradient(table, {rows->rows, rows->values.scale(share)});
    } else if (form == GradientForm::dense) {
      table.set_grad(brought_to(whole_gradient(table), table.device()).scale(share));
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
    const GradientForm form = form_of(table);
    own.put(form);
    if (form == GradientForm::rows) {
      const auto rows = detail::row_gradient(table);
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
    for (Packet& from : all) {
      const auto form = from.take<GradientForm>();
      is_dense = is_dense || form == GradientForm::dense;
      if (form == GradientForm::rows) {
        parts.push_back(take_rows(from, table.device()));
      }
    }

    if (is_dense) {
      const Tensor total = brought_to(whole_gradient(table), group_.memory()).clone();
      group_.reduce(total.buffer(), static_cast<std::size_t>(total.size()), distributed::Fold::sum);
      ranks_.traffic.bytes_sent += 8 * total.size() * (group_.ranks() - 1) / group_.ranks();
      group_.same([&] { table.set_grad(brought_to(total, table.device())); });
    } else if (!parts.empty()) {
      group_.same([&] { detail::set_row_gradient(table, detail::merged(parts)); });
    }
  }
}

}  // namespace spiraltorch::train
