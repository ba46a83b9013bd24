#include "batches.hpp"

#include "dimensions.hpp"

namespace {

nb::object batch_class() { return nb::module_::import_("spiraltorch._batch").attr("Batch"); }

}  // namespace

st::Tensor weights_for_python(const st::Tensor& column) {
  return column.cols() == 1 ? with_ndim(column, 1) : column;
}

nb::tuple batch_for_python(st::Batch batch) {
  nb::tuple parts = batch.weight ? nb::make_tuple(std::move(batch.input), std::move(batch.target),
                                                  weights_for_python(*batch.weight))
                                 : nb::make_tuple(std::move(batch.input), std::move(batch.target));
  if (!batch.lengths) return parts;
  const nb::object out = batch_class()(parts);
  out.attr("lengths") = batch.lengths->lengths();
  return nb::borrow<nb::tuple>(out);
}

std::optional<st::Sequences> lengths_of_batch(nb::handle batch) {
  if (PyTuple_CheckExact(batch.ptr()) || !nb::isinstance(batch, batch_class())) return {};
  const nb::object lengths = nb::getattr(batch, "lengths", nb::none());
  if (lengths.is_none()) return {};
  return nb::cast<std::vector<std::int64_t>>(lengths);
}
