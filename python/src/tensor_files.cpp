// Binds safetensors files of several tensors.
#include <nanobind/stl/map.h>

#include <spiraltorch/tensor/files.hpp>

#include "arrays.hpp"
#include "stored.hpp"

namespace {

constexpr const char* kLoadSafetensorsDoc = R"(Reads a safetensors file as a dictionary of tensors.

Numbers of any real type, such as float16 and bfloat16, become float32. The last axis gives
the columns, and all others together the rows.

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
    Each is stored as a float32 matrix.
path : str or path
    The file.
metadata : dict of str to str, optional
    Texts for the file's header.)";

void save_tensors(Given<"collections.abc.Mapping[str, spiraltorch.typing.TensorLike]"> given,
                  GivenPath path,
                  const std::optional<std::map<std::string, std::string>>& metadata) {
  constexpr const char* kExpected = "[save_safetensors] tensors: expected a dict of str to Tensor";
  if (!nb::hasattr(given, "items")) {
    throw nb::type_error(kExpected);
  }
  std::map<std::string, st::Tensor> tensors;
  for (const nb::handle item : nb::object(given.attr("items")())) {
    const nb::object name = item[0];
    const auto tensor = try_tensor_like(nb::object(item[1]));
    if (!tensor || !nb::isinstance<nb::str>(name)) {
      throw nb::type_error(kExpected);
    }
    tensors.emplace(nb::cast<std::string>(name), *tensor);
  }
  const std::string file = path_of(path);
  const Unlock unlock;
  st::save_safetensors(tensors, file, metadata.value_or(std::map<std::string, std::string>()));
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
        kSaveSafetensorsDoc);
}
