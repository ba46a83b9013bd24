// Binds the methods that rearrange the axes of a tensor, an index tensor or a mask.
#include <optional>
#include <spiraltorch/ops/axes.hpp>
#include <vector>

#include "array_values.hpp"
#include "axes.hpp"
#include "linked_copies.hpp"
#include "objects.hpp"

namespace {

using st::detail::Region;

// NumPy and PyTorch disagree on whether a write to such a copy reaches its origin.
std::optional<Region> nowhere(const Region& /*all*/) { return {}; }

template <class T>
T reshaped_copy(const T& x, const st::Sizes& sizes) {
  return unlocked_if_large(x.size(), [&] { return st::ops::reshape(x, sizes); });
}

template <class T>
T in_shape(const T& x, const st::Sizes& given) {
  T out = reshaped_copy(x, given);
  const st::Sizes sizes = out.sizes();
  return linked(std::move(out), x, [&](const Region& all) { return all.reshaped(sizes); });
}

template <class T>
T permuted(const T& x, const st::Axes& order) {
  return linked_selection(x, [&](const Region& all) { return all.permuted(order); });
}

template <class T>
T swapped(const T& x, std::int64_t dim0, std::int64_t dim1) {
  return linked_selection(x, [=](const Region& all) { return all.transposed(dim0, dim1); });
}

template <class T>
T transposed_matrix(const char* op, const T& x) {
  check_matrix(op, x.sizes());
  return swapped(x, 0, 1);
}

// `cut` makes the parts of a region. All parts share their result for each origin.
template <class T, class Cut>
nb::typed<nb::tuple, T, nb::ellipsis> parts_of(const T& x, const Cut& cut) {
  std::vector<std::pair<Region, std::vector<Region>>> known;
  const auto parts_in = [&](const Region& all) -> const std::vector<Region>& {
    for (const auto& [whole, parts] : known) {
      if (whole.strides == all.strides && whole.offset == all.offset) return parts;
    }
    return known.emplace_back(all, cut(all)).second;
  };
  nb::list out;
  for (std::size_t i = 0; i < parts_in(Region::of(x.sizes())).size(); ++i) {
    out.append(linked_selection(x, [&](const Region& all) { return parts_in(all)[i]; }));
  }
  return nb::tuple(out);
}

template <class T>
auto split_into(const T& x, const std::vector<std::int64_t>& lengths, std::int64_t dim) {
  return parts_of(x,
                  [&](const Region& all) { return st::detail::split_regions(all, lengths, dim); });
}

template <class T>
void def_sizes(nb::class_<T>& c) {
  c.def(
      "reshape",
      [](const T& x, std::int64_t rows, std::int64_t cols) { return in_shape(x, {rows, cols}); },
      "rows"_a, "cols"_a, "The elements as a matrix of `rows` and `cols`; -1 for one infers it.");
  for (const char* name : {"reshape", "view"}) {
    c.def(
        name,
        [name](const T& x, const nb::args& shape) {
          return in_shape(x, given_integers(name, "shape", shape));
        },
        nb::arg("shape: int | collections.abc.Sequence[int]"),
        "The elements in another `shape`, as in `x.reshape(2, -1, 4)`; -1 infers a length.");
  }
  c.def(
      "flatten",
      [](const T& x, std::int64_t start_dim, std::int64_t end_dim) {
        const st::Sizes sizes = st::detail::flattened_sizes(x.sizes(), start_dim, end_dim);
        return linked(reshaped_copy(x, sizes), x, nowhere);
      },
      "start_dim"_a = 0, "end_dim"_a = -1,
      "Joins the axes from `start_dim` to `end_dim`. The result is read-only.");
  c.def(
      "squeeze",
      [](const T& x, GivenAxes dim) {
        return in_shape(x,
                        st::detail::squeezed_sizes(x.sizes(), axes_in("squeeze", nb::none(), dim)));
      },
      "dim"_a = nb::none(), "Removes the axes `dim`, or by default all, whose length is 1.");
  c.def(
      "unsqueeze",
      [](const T& x, std::int64_t dim) {
        return in_shape(x, st::detail::unsqueezed_sizes(x.sizes(), dim));
      },
      "dim"_a, "Inserts an axis of length 1 at `dim`.");
  c.def(
      "contiguous",
      [](nb::pointer_and_handle<T> self) -> SelfResult {
        if constexpr (std::is_same_v<T, st::Tensor>) {
          if (self.p->impl()->storage->origins != nullptr) {
            return nb::cast(reshaped_copy(*self.p, self.p->sizes()));
          }
        }
        return nb::borrow(self.h);
      },
      "The same elements, of which a write reaches no origin. All tensors are contiguous.");
}

template <class T>
void def_orders(nb::class_<T>& c) {
  c.def_prop_ro(
      "T", [](const T& x) { return transposed_matrix("T", x); }, "The transposed matrix.");
  c.def(
      "transpose",
      [](const T& x, Given<"collections.abc.Sequence[int]"> axes) {
        if (axes.is_none()) return transposed_matrix("transpose", x);
        return permuted(x, axes_in("transpose", axes, nb::none()));
      },
      "axes"_a = nb::none(), "The transposed matrix. As in NumPy, a tuple of `axes` permutes.");
  c.def("transpose", swapped<T>, "dim0"_a, "dim1"_a, "Exchanges the axes `dim0` and `dim1`.");
  c.def(
      "permute",
      [](const T& x, const nb::args& dims) {
        return permuted(x, given_integers("permute", "dims", dims));
      },
      nb::arg("dims: int | collections.abc.Sequence[int]"),
      "Reorders the axes: axis i of the result is axis `dims[i]`.");
  c.def(
      "flip",
      [](const T& x, const nb::args& dims) {
        if (dims.size() == 0) throw nb::type_error("[flip] dims: expected axes, as in flip(0)");
        const st::Axes axes = given_integers("flip", "dims", dims);
        return unlocked([&] { return st::ops::flip(x, axes); });
      },
      nb::arg("dims: int | collections.abc.Sequence[int]"),
      "A copy in reverse order along the axes `dims`.");
}

template <class T>
void def_repetitions(nb::class_<T>& c) {
  c.def(
      "expand",
      [](const T& x, const nb::args& shape) {
        const st::Sizes sizes = given_integers("expand", "shape", shape);
        return linked(unlocked([&] { return st::ops::expand(x, sizes); }), x, nowhere);
      },
      nb::arg("shape: int | collections.abc.Sequence[int]"),
      "Broadcasts to a `shape`, in which -1 keeps a length. The result is read-only.");
  c.def(
      "repeat",
      [](const T& x, const nb::args& counts) {
        const st::Sizes sizes = given_integers("repeat", "counts", counts);
        return unlocked([&] { return st::ops::repeat(x, sizes); });
      },
      nb::arg("counts: int | collections.abc.Sequence[int]"),
      "Tiles the whole `counts` times along each axis, as PyTorch's `repeat` and NumPy's `tile`.");
}

template <class T>
void def_parts(nb::class_<T>& c) {
  c.def(
      "split",
      [](const T& x, std::int64_t size, std::int64_t dim) {
        return split_into(x, st::detail::split_lengths(x.sizes(), size, dim), dim);
      },
      "split_size"_a, "dim"_a = 0,
      "Cuts the axis `dim` into parts of the length `split_size`. The last may be shorter.");
  c.def("split", split_into<T>, "split_size"_a, "dim"_a = 0,
        "Cuts the axis `dim` into parts of the lengths that `split_size` lists.");
  c.def(
      "chunk",
      [](const T& x, std::int64_t chunks, std::int64_t dim) {
        const std::int64_t size = st::detail::chunk_length(x.sizes(), chunks, dim);
        return split_into(x, st::detail::split_lengths(x.sizes(), size, dim), dim);
      },
      "chunks"_a, "dim"_a = 0, "Cuts the axis `dim` into at most `chunks` parts of equal length.");
  c.def(
      "unbind",
      [](const T& x, std::int64_t dim) {
        return parts_of(x,
                        [dim](const Region& all) { return st::detail::unbound_regions(all, dim); });
      },
      "dim"_a = 0, "The part at each position of the axis `dim`, without that axis.");
}

}  // namespace

template <class T>
void def_reshaping(nb::class_<T>& c) {
  def_sizes(c);
  def_orders(c);
  def_repetitions(c);
  def_parts(c);
  if constexpr (!std::is_same_v<T, st::IndexTensor>) {
    using Triangle = T (*)(const T&, std::int64_t);
    c.def("tril", static_cast<Triangle>(st::ops::tril), "diagonal"_a = 0, Unlocked(),
          "Keeps what lies on and below a `diagonal` of the last two axes. The rest becomes 0.");
    c.def("triu", static_cast<Triangle>(st::ops::triu), "diagonal"_a = 0, Unlocked(),
          "Keeps what lies on and above a `diagonal` of the last two axes. The rest becomes 0.");
  }
}

template void def_reshaping(nb::class_<st::Tensor>& c);
template void def_reshaping(nb::class_<st::IndexTensor>& c);
template void def_reshaping(nb::class_<st::Mask>& c);
