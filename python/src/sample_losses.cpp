#include "sample_losses.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <memory>
#include <spiraltorch/tensor/detail.hpp>
#include <utility>

#include "arrays.hpp"
#include "sequences.hpp"
#include "train_rows.hpp"

namespace {

// One-dimensional arrays exist only in Python, so the library's tensors do not carry this mark.
struct MarkedLosses {
  std::map<std::weak_ptr<st::detail::Storage>, Pairing, std::owner_less<>> storages;
  std::size_t size_to_sweep = 0;  // at which the entries of freed tensors are removed
};

MarkedLosses& marked_losses() {
  static MarkedLosses all;
  return all;
}

}  // namespace

void mark_sample_losses(const st::Tensor& x, Pairing pairing) {
  if (x.cols() != 1 || x.rows() < 2 || pairing <= pairing_of(x)) return;
  auto& [storages, size_to_sweep] = marked_losses();
  if (storages.size() >= size_to_sweep) {
    std::erase_if(storages, [](const auto& entry) { return entry.first.expired(); });
    size_to_sweep = std::max<std::size_t>(16, 2 * storages.size());
  }
  storages[x.impl()->storage] = pairing;
}

Pairing pairing_of(const st::Tensor& x) {
  if (x.cols() != 1) return Pairing::never;
  const auto found = marked_losses().storages.find(x.impl()->storage);
  return found != marked_losses().storages.end() ? found->second : Pairing::never;
}

st::Tensor like_sample_losses(const st::Tensor& operand, st::Tensor result) {
  mark_sample_losses(result, pairing_of(operand));
  return result;
}

std::optional<st::Tensor> column_beside_losses(const st::Tensor& losses, nb::handle object,
                                               bool is_product) {
  const Pairing needed = is_product ? Pairing::in_products : Pairing::always;
  if (pairing_of(losses) < needed || !is_array_like(object) || !is_one_dimensional(object)) {
    return {};
  }
  if (nb::hasattr(object, "__len__") && std::cmp_not_equal(nb::len(object), losses.rows()))
    return {};
  const st::Tensor column = rows_or_column(object);
  if (column.shape() != losses.shape()) return {};
  return column.to(losses.device());
}
