#include <cmath>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/geometry/group_means.hpp>
#include <vector>

#include "arrays.hpp"
#include "geometry_parts.hpp"

using st::PoincareBall;
using st::Tensor;

namespace {

// An IndexTensor as it is; whole numbers of a list, an array or a tensor, such as a batch's
// classes.
st::IndexTensor groups_of(nb::handle object, std::int64_t rows) {
  if (nb::isinstance<st::IndexTensor>(object)) return nb::cast<const st::IndexTensor&>(object);
  const std::vector<double> given = numbers("group_means", object, rows);
  std::vector<std::int64_t> groups;
  for (const double value : given) {
    if (value != std::floor(value) || std::abs(value) > 0x1p53) {
      st::fail(st::Errc::invalid_value, "group_means",
               st::text("group of row ", groups.size(), ": got ", value, ", expected an integer"));
    }
    groups.push_back(static_cast<std::int64_t>(value));
  }
  return st::IndexTensor::from_values(1, std::ssize(groups), groups, st::ElementType::i64,
                                      st::DeviceId{});
}

}  // namespace

void bind_group_means(nb::class_<PoincareBall>& c) {
  c.def(
      "group_means",
      [](const PoincareBall& ball, const Tensor& x,
         Given<"IndexTensor | spiraltorch.typing.Numbers"> groups, GivenNumbers weights, double tol,
         std::int64_t max_iter) {
        const st::IndexTensor of_rows = groups_of(groups, x.rows());
        const st::geometry::GroupMeansOptions options{weights_of(weights), tol, max_iter};
        const Unlock unlock;
        return st::geometry::group_means(x, of_rows, ball, options);
      },
      "x"_a, "groups"_a, "weights"_a = nb::none(), "tol"_a = 1e-9, "max_iter"_a = 1000,
      "(g, c): row k is the Fréchet mean of the rows whose group is k. groups has one number a "
      "row, from 0 to g - 1 with none left out.");
}
