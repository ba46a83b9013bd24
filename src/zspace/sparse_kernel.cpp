#include "zspace/sparse_kernel.hpp"

#include <algorithm>
#include <utility>

namespace spiraltorch::zspace {
namespace {

// A pair is dropped if it has less than e⁻¹² of both its row's and its column's mass. When the
// kernel's scale is tripled, that fraction becomes about e⁻³⁶.
constexpr double kLeastShare = -12.0;
// The sparse kernel is faster than the dense one only if it has this many times fewer pairs.
constexpr std::size_t kSparser = 4;

// Returns ln(product(exp(in − before))) − after.
template <class Product>
Numbers in_logarithms(Numbers in, const Numbers& before, const Numbers& after, Product product) {
  for (std::size_t i = 0; i < in.size(); ++i) {
    in[i] -= before[i];
  }
  const double top = std::ranges::max(in);
  for (double& v : in) {
    v -= top;
  }

  Numbers sums(after.size(), 1e-300);  // keeps the logarithm finite if all terms underflow
  product(exponentials(std::move(in)), sums);
  sums = logarithms(std::move(sums));
  for (std::size_t i = 0; i < sums.size(); ++i) {
    sums[i] += top - after[i];
  }
  return sums;
}

}  // namespace

std::optional<SparseKernel> SparseKernel::of(const CostRows& costs, const Plan& plan,
                                             double ratio) {
  // Columns are normalised to sum to 1, since the mass of a barycenter's empty cells underflows.
  SparseKernel out;
  for (std::uint32_t x = 0; x < costs.rows.size(); ++x) {
    for (std::uint32_t z = 0; z < costs.columns; ++z) {
      const double moved = plan.rows[x] + plan.columns[z] - plan.scale * costs.rows[x][z];
      if (moved > std::min(plan.row_sums[x], plan.column_sums[z]) + kLeastShare) {
        out.indices_.push_back(z);
        out.values_.push_back(ratio * (moved - plan.column_sums[z]));
      }
    }
    out.starts_.push_back(out.indices_.size());
    if (kSparser * out.indices_.size() > costs.rows.size() * costs.columns) {
      return std::nullopt;
    }
  }

  out.values_ = exponentials(std::move(out.values_));
  for (const double row : plan.rows) {
    out.rows_.push_back(ratio * row);
  }
  for (std::size_t z = 0; z < costs.columns; ++z) {
    out.columns_.push_back(ratio * (plan.columns[z] - plan.column_sums[z]));
  }
  return out;
}

Numbers SparseKernel::to_columns(Numbers in) const {
  return in_logarithms(std::move(in), rows_, columns_, [this](const Numbers& from, Numbers& to) {
    for (std::size_t x = 0; x < from.size(); ++x) {
      const double factor = from[x];
      for (std::size_t k = starts_[x]; k < starts_[x + 1]; ++k) {
        to[indices_[k]] += values_[k] * factor;
      }
    }
  });
}

Numbers SparseKernel::to_rows(Numbers in) const {
  return in_logarithms(std::move(in), columns_, rows_, [this](const Numbers& from, Numbers& to) {
    for (std::size_t x = 0; x < to.size(); ++x) {
      double sum = 0.0;
      for (std::size_t k = starts_[x]; k < starts_[x + 1]; ++k) {
        sum += values_[k] * from[indices_[k]];
      }
      to[x] += sum;
    }
  });
}

}  // namespace spiraltorch::zspace
