#include "spiraltorch/dist/communicator.hpp"

#include <cmath>
#include <limits>
#include <utility>

#include "base/checks.hpp"
#include "base/shown.hpp"
#include "dist/group.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/tensor/autograd.hpp"

namespace spiraltorch::distributed {
namespace {

Fold fold_of(std::string_view function, std::string_view op) {
  if (op == "sum" || op == "mean") return Fold::sum;
  if (op == "max" || op == "min") return op == "max" ? Fold::max : Fold::min;
  fail(Errc::invalid_value, function,
       text("op: got '", shown(op), "', expected 'sum', 'mean', 'max' or 'min'"));
}

std::size_t words_in(const Tensor& x) { return static_cast<std::size_t>(x.size()); }

// Returns a copy of x on the transport's device, so that a failed transfer leaves x unchanged.
Tensor scratch_of(const Group& group, const Tensor& x) {
  return x.device() == group.memory() ? x.detach().clone() : x.detach().to(group.memory());
}

std::string shape_of(std::string_view op, const Tensor& x) {
  check_same_device(op, {&x});
  return text("shape ", to_text(x.shape()), '\n');
}

// Reduces by maximum or minimum. For NaN, and for −0 against 0, the result would depend on the
// library's order of reduction, so zeros lose their sign and NaNs are counted separately.
Tensor extremes(Group& group, const Tensor& x, Fold fold) {
  if (x.size() == 0) return x;
  Tensor out = x.detach().to(group.memory()) + Tensor(1, 1, {.device = group.memory()});
  group.reduce(out.buffer(), words_in(out), fold);
  if (!group.agree("", ops::first_non_finite(x) >= 0)) return out;
  std::vector<std::uint32_t> nans;
  nans.reserve(words_in(x));
  for (const float value : x.data()) nans.push_back(std::isnan(value) ? 1 : 0);
  group.add_up(nans);
  std::vector<float> values = out.data();
  for (std::size_t i = 0; i < nans.size(); ++i) {
    if (nans[i] > 0) values[i] = std::numeric_limits<float>::quiet_NaN();
  }
  return {x.rows(), x.cols(), std::span<const float>(values), kOnHost};
}

void commit(const Tensor& result, Tensor& to) {
  const NoInterrupt whole;
  to.copy_(result.to(to.device()));
}

}  // namespace

Communicator::Communicator(std::shared_ptr<Group> group) noexcept : group_(std::move(group)) {}

int Communicator::rank() const noexcept { return group_->rank(); }
int Communicator::world_size() const noexcept { return group_->ranks(); }
int Communicator::local_rank() const noexcept { return group_->member().local_rank; }
DeviceId Communicator::device() const noexcept { return group_->member().device; }
std::int64_t Communicator::bytes_sent() const noexcept { return group_->bytes_sent(); }
void Communicator::abort(std::string_view reason) const { group_->abort(reason); }
void Communicator::close() const { group_->close(); }
void Communicator::barrier() const {
  group_->together("barrier", "", [] {});
}

std::string Communicator::backend() const {
  return std::string(group_->transport() == nullptr ? "none" : group_->transport()->name());
}

std::string Communicator::repr() const {
  return text("Communicator(rank=", rank(), ", world_size=", world_size(), ", backend='", backend(),
              "', device='", to_text(device()), "')");
}

void Communicator::all_reduce(Tensor& tensor, std::string_view op) const {
  constexpr const char* kOp = "all_reduce";
  const NoGrad guard;
  const Fold fold = fold_of(kOp, op);
  check_inplace(kOp, tensor);
  group_->together(kOp, text(shape_of(kOp, tensor), "op ", op), [&] {
    if (fold != Fold::sum) return commit(extremes(*group_, tensor, fold), tensor);
    const Tensor sum = scratch_of(*group_, tensor);
    group_->reduce(sum.buffer(), words_in(sum), fold);
    commit(op == "mean" ? sum / world_size() : sum, tensor);
  });
}

void Communicator::broadcast(Tensor& tensor, int root) const {
  constexpr const char* kOp = "broadcast";
  const NoGrad guard;
  check_count(kOp, "root", root, 0, world_size() - 1);
  check_inplace(kOp, tensor);
  group_->together(kOp, text(shape_of(kOp, tensor), "root ", root), [&] {
    const Tensor values = rank() == root
                              ? scratch_of(*group_, tensor)
                              : Tensor::empty(tensor.rows(), tensor.cols(), group_->memory());
    group_->broadcast(values.buffer(), words_in(values), root);
    if (rank() != root) commit(values, tensor);
  });
}

Tensor Communicator::all_gather(const Tensor& tensor) const {
  detail::check_matrices("all_gather", tensor);
  constexpr const char* kOp = "all_gather";
  Tensor out;
  group_->together(kOp, shape_of(kOp, tensor), [&] {
    out = Tensor::empty(tensor.rows() * world_size(), tensor.cols(), group_->memory());
    group_->gather(tensor.detach().to(group_->memory()).buffer(), out.buffer(), words_in(tensor));
  });
  return out.to(tensor.device());
}

Tensor Communicator::reduce_scatter(const Tensor& tensor, std::string_view op) const {
  detail::check_matrices("reduce_scatter", tensor);
  constexpr const char* kOp = "reduce_scatter";
  const Fold fold = fold_of(kOp, op);
  const std::int64_t rows = tensor.rows() / world_size();
  Tensor out;
  group_->together(kOp, text(shape_of(kOp, tensor), "op ", op), [&] {
    if (tensor.rows() % world_size() != 0) return;
    if (fold != Fold::sum && tensor.size() > 0) {
      out = extremes(*group_, tensor, fold).slice({rank() * rows, (rank() + 1) * rows}, {});
      return;
    }
    out = Tensor::empty(rows, tensor.cols(), group_->memory());
    group_->reduce_scatter(tensor.detach().to(group_->memory()).buffer(), out.buffer(),
                           words_in(out), fold);
  });
  if (!out.defined()) {
    fail(
        Errc::shape_mismatch, kOp,
        text("rows: got ", tensor.rows(), ", expected a multiple of the ", world_size(), " ranks"));
  }
  return (op == "mean" ? out / world_size() : out).to(tensor.device());
}

}  // namespace spiraltorch::distributed
