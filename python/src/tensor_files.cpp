// Binds safetensors files of several tensors.
#include <nanobind/stl/map.h>

#include <bit>
#include <cstring>
#include <spiraltorch/base/warning.hpp>
#include <spiraltorch/tensor/files.hpp>
#include <utility>

#include "arrays.hpp"
#include "dimensions.hpp"
#include "embed.hpp"
#include "stored.hpp"

namespace {

constexpr const char* kLoadSafetensorsDoc = R"(Reads a safetensors file as a dictionary of tensors.

Floating-point numbers of 8 to 64 bits, integers and Booleans become float32, with a warning
if that changes an integer. Of more than two axes, the last gives the columns, and all others the rows.
`load_safetensors_header` has the original shapes and types.

Parameters
----------
path : str or path
    The file.
prefix : str, default ''
    Only the tensors whose names begin with it are read. Their keys are the rest of the names.

Returns
-------
dict of str to Tensor
    The tensors, sorted by name.)";

constexpr const char* kSaveSafetensorsDoc = R"(Writes tensors as a safetensors file, atomically.

Parameters
----------
tensors : dict of str to Tensor
    Each is stored in float32, with a warning if that changes an integer.
path : str or path
    The file.
metadata : dict of str to str, optional
    Texts for the file's header.
shapes : dict of str to sequence of int, optional
    The axes of some tensors, such as those of `load_safetensors_header`. The others keep their
    shapes. The first axes of a shape must multiply to the tensor's rows, and the others to
    its columns.)";

constexpr const char* kLoadHeaderDoc =
    R"(Reads the shapes, types and metadata of a safetensors file.

Parameters
----------
path : str or path
    The file.

Returns
-------
SafetensorsHeader
    `save_safetensors` takes its `shapes` and `metadata`.)";

// Returns, as text, the first integer of an array that float32 cannot represent exactly.
template <class Integer>
std::optional<std::string> rounded_integer(const st::ArrayView& array) {
  for (std::int64_t i = 0; i < array.rows; ++i) {
    const auto* at = static_cast<const std::byte*>(array.data) + i * array.row_stride;
    for (std::int64_t j = 0; j < array.cols; ++j, at += array.col_stride) {
      Integer value = 0;
      std::memcpy(&value, at, sizeof value);
      const auto bits = static_cast<std::uint64_t>(value);
      const std::uint64_t magnitude = std::cmp_less(value, 0) ? 0 - bits : bits;
      if (std::countl_zero(magnitude) + std::countr_zero(magnitude) < 64 - 24) {
        return st::text(value);
      }
    }
  }
  return {};
}

// Like `rounded_integer`, for nested lists or an object that converts to them.
std::optional<std::string> rounded_integer_of_list(nb::handle source) {
  std::vector<nb::object> pending{nb::hasattr(source, "tolist") ? source.attr("tolist")()
                                                                : nb::borrow(source)};
  while (!pending.empty()) {
    const nb::object item = std::move(pending.back());
    pending.pop_back();
    if (nb::isinstance<nb::list>(item) || nb::isinstance<nb::tuple>(item)) {
      for (const nb::handle part : item) {
        if (PyFloat_Check(part.ptr()) == 0) pending.push_back(nb::borrow(part));
      }
    } else if (nb::isinstance<nb::int_>(item) && !item.equal(nb::float_(nb::cast<float>(item)))) {
      return nb::str(item).c_str();
    }
  }
  return {};
}

std::optional<std::string> rounded_integer_of(nb::handle source, const st::Tensor& tensor) {
  using st::NumberType;
  if (nb::isinstance<st::Tensor>(source) || tensor.size() == 0) return {};

  // An array has a known dtype, and is searched in place.
  nb::ndarray<nb::ro> array;
  if (nb::try_cast(source, array, false)) {
    const st::ArrayView view = layout_of("save_safetensors", array);
    const bool is_narrow = view.type == NumberType::int32 || view.type == NumberType::uint32;
    if (!is_narrow && view.type != NumberType::int64 && view.type != NumberType::uint64) return {};
    if (array.device_type() == nb::device::cpu::value) {
      return view.type == NumberType::int32    ? rounded_integer<std::int32_t>(view)
             : view.type == NumberType::uint32 ? rounded_integer<std::uint32_t>(view)
             : view.type == NumberType::int64  ? rounded_integer<std::int64_t>(view)
                                               : rounded_integer<std::uint64_t>(view);
    }
  }

  // For other objects, rounding can have changed an integer only if an entry is at least 2^24.
  const nb::object type = nb::getattr(source, "dtype", nb::none());
  const bool has_floats = nb::getattr(type, "kind", nb::none()).equal(nb::str("f"));
  if (has_floats || !(tensor.abs().max().item() >= 0x1p24F)) return {};
  return rounded_integer_of_list(source);
}

void save_tensors(Given<"collections.abc.Mapping[str, spiraltorch.typing.TensorLike]"> given,
                  GivenPath path, const std::optional<std::map<std::string, std::string>>& metadata,
                  const std::optional<st::SafetensorsShapes>& shapes) {
  constexpr const char* kExpected = "[save_safetensors] tensors: expected a dict of str to Tensor";
  if (!nb::hasattr(given, "items")) {
    throw nb::type_error(kExpected);
  }
  std::map<std::string, st::Tensor> tensors;
  for (const nb::handle item : nb::object(given.attr("items")())) {
    const nb::object name = item[0];
    const nb::object source = item[1];
    const auto tensor = try_tensor_like(source);
    if (!tensor || !nb::isinstance<nb::str>(name)) {
      throw nb::type_error(kExpected);
    }
    if (const auto integer = rounded_integer_of(source, *tensor)) {
      st::warn_data(st::text(
          "[save_safetensors] tensor '", nb::cast<std::string>(name), "': the integer ", *integer,
          " is rounded, since float32 is exact only up to 2^24. Write it with the "
          "safetensors package"));
    }
    tensors.emplace(nb::cast<std::string>(name), *tensor);
  }
  const std::string file = path_of(path);
  const Unlock unlock;
  st::save_safetensors_with_shapes(tensors, file, shapes.value_or(st::SafetensorsShapes()),
                                   metadata.value_or(std::map<std::string, std::string>()));
}

}  // namespace

void bind_tensor_files(nb::module_& m) {
  m.def(
      "load_safetensors",
      [](GivenPath path, const std::string& prefix) {
        const std::string file = path_of(path);
        const Unlock unlock;
        return st::load_safetensors(file, prefix);
      },
      "path"_a, nb::kw_only(), "prefix"_a = "", kLoadSafetensorsDoc);
  m.def("save_safetensors", save_tensors, "tensors"_a, "path"_a, "metadata"_a = nb::none(),
        nb::kw_only(), "shapes"_a = nb::none(), kSaveSafetensorsDoc);

  using Header = st::SafetensorsHeader;
  nb::class_<Header> header(m, "SafetensorsHeader",
                            "The shapes, types and metadata in the header of a safetensors file.");
  header.def_ro("shapes", &Header::shapes, "The shape of each tensor, by name.");
  header.def_ro("dtypes", &Header::dtypes, "The type of each tensor by name, such as 'BF16'.");
  header.def_ro("metadata", &Header::metadata, "The file's metadata strings, by key.");
  header.def("__repr__", &Header::repr);
  bind_state(header, &Header::shapes, &Header::dtypes, &Header::metadata);
  m.def(
      "load_safetensors_header",
      [](GivenPath path) {
        const std::string file = path_of(path);
        const Unlock unlock;
        return st::load_safetensors_header(file);
      },
      "path"_a, kLoadHeaderDoc);
}
