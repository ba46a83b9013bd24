#include "batches.hpp"

#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/tensor/layout.hpp>

#include "arrays.hpp"
#include "dimensions.hpp"

namespace {

nb::object batch_class() { return nb::module_::import_("spiraltorch._batch").attr("Batch"); }

// Returns the sizes of a foreign array that has more than two axes, and otherwise none.
std::vector<std::int64_t> sizes_of_images(nb::handle object) {
  if (nb::inst_check(object) || !nb::hasattr(object, "reshape")) return {};
  const nb::object shape = nb::getattr(object, "shape", nb::none());
  if (!nb::isinstance<nb::tuple>(shape) || nb::len(shape) < 3) return {};
  return nb::cast<std::vector<std::int64_t>>(shape);
}

// The first layer checks the images' shape, but a function that augments them may lose it before.
// So the usual images in PyTorch's order are refused here.
nb::object flattened(const char* op, nb::handle images, std::int64_t count,
                     std::span<const std::int64_t> image) {
  constexpr std::int64_t kMostColours = 4;
  if (image.size() == 3 && image[0] > 1 && image[0] <= kMostColours && image[2] > kMostColours) {
    st::fail(st::Errc::shape_mismatch, op,
             st::text("images of the shape (", image[0], ", ", image[1], ", ", image[2],
                      ") may have their channels first. Move them last, as np.moveaxis(x, -3, -1) "
                      "does. If they are last already, give each image as a row, by reshape"));
  }
  std::int64_t cols = 1;
  for (const std::int64_t size : image) cols *= size;
  const st::Tensor rows = import_placed(images.attr("reshape")(count, cols));
  return nb::cast(st::detail::as_images(rows, {image.begin(), image.end()}));
}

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

nb::object images_as_rows(const char* op, nb::handle object) {
  const std::vector<std::int64_t> sizes = sizes_of_images(object);
  if (sizes.empty() || sizes.size() > 4) return nb::borrow(object);
  return flattened(op, object, sizes[0], std::span(sizes).subspan(1));
}

nb::object image_as_row(const char* op, nb::handle object) {
  const std::vector<std::int64_t> sizes = sizes_of_images(object);
  return sizes.size() == 3 ? flattened(op, object, 1, sizes) : nb::borrow(object);
}
