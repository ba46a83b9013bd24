#include "sample_losses.hpp"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <set>
#include <spiraltorch/tensor/detail.hpp>

#include "arrays.hpp"
#include "sequences.hpp"
#include "train_rows.hpp"

namespace {

// One-dimensional arrays exist only in Python, so the library's tensors do not carry this mark.
struct MarkedLosses {
  std::set<std::weak_ptr<st::detail::Storage>, std::owner_less<>> storages;
  std::size_t size_to_sweep = 0;  // at which the entries of freed tensors are removed
};

MarkedLosses& marked_losses() {
  static MarkedLosses all;
  return all;
}

}  // namespace

void mark_sample_losses(const st::Tensor& x) {
  if (x.cols() != 1 || x.rows() < 2) return;
  auto& [storages, size_to_sweep] = marked_losses();
  if (storages.size() >= size_to_sweep) {
    std::erase_if(storages, [](const auto& storage) { return storage.expired(); });
    size_to_sweep = std::max<std::size_t>(16, 2 * storages.size());
  }
  storages.insert(x.impl()->storage);
}

bool are_sample_losses(const st::Tensor& x) {
  return x.cols() == 1 && marked_losses().storages.contains(x.impl()->storage);
}

st::Tensor like_sample_losses(const st::Tensor& operand, st::Tensor result) {
  if (are_sample_losses(operand)) mark_sample_losses(result);
  return result;
}

std::optional<st::Tensor> column_beside_losses(const st::Tensor& losses, nb::handle object) {
  if (!are_sample_losses(losses) || !is_array_like(object) || !is_one_dimensional(object)) {
    return {};
  }
  const st::Tensor column = rows_or_column(object);
  if (column.shape() != losses.shape()) return {};
  return column.to(losses.device());
}
