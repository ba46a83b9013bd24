// Launches the GPU kernels in python/spiraltorch/torch/kernels on PyTorch's tensors. It packs named
// arguments into a struct, and caches one compiled kernel for each combination of their types.
#include "torch_launcher.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <cstring>
#include <limits>
#include <optional>
#include <span>
#include <spiraltorch/runtime/source_kernel_detail.hpp>
#include <spiraltorch/tensor/exchange.hpp>
#include <string>
#include <string_view>
#include <tuple>
#include <unordered_map>
#include <utility>
#include <vector>

#include "bind.hpp"
#include "torch_rows.hpp"

namespace {
namespace torch_launcher {

// Matches `Matrix` in kernels/types.cuh. The tensor's last axis holds the columns.
struct Matrix {
  std::uint64_t address = 0;
  std::int32_t stride = 0;
  std::int32_t cols = 0;
};

// Returns nothing unless the rows are contiguous and evenly spaced.
std::optional<Matrix> matrix_of(nb::handle tensor) {
  const auto [rows, cols, stride, is_matrix] = torch_rows(tensor);
  if (!is_matrix || std::max(stride, cols) > std::numeric_limits<std::int32_t>::max()) {
    return std::nullopt;
  }
  return Matrix{torch_address(tensor), static_cast<std::int32_t>(stride),
                static_cast<std::int32_t>(cols)};
}

// The arguments of one launch, laid out as the members of a struct.
class Arguments {
 public:
  Arguments(std::string_view name, std::string_view variant, nb::handle float32)
      : float32_(float32.ptr()) {
    signature_.reserve(512);
    signature_.append(name).append(variant);
  }

  // None is a null matrix of float32, an int or a bool has 32 bits, and a float has 64.
  void add(nb::handle name, nb::handle value) {
    signature_ += nb::cast<std::string_view>(name);
    if (value.is_none()) {
      append(Matrix{}, float32_);
    } else if (PyBool_Check(value.ptr())) {
      append(std::int32_t{nb::cast<bool>(value) ? 1 : 0}, &PyLong_Type);
    } else if (PyLong_Check(value.ptr())) {
      append(nb::cast<std::int32_t>(value), &PyLong_Type);
    } else if (PyFloat_Check(value.ptr())) {
      append(nb::cast<double>(value), &PyFloat_Type);
    } else {
      add_tensor(value);
    }
  }

  [[nodiscard]] const std::string& signature() const { return signature_; }
  [[nodiscard]] std::span<const std::byte> bytes() const { return {bytes_.data(), size_}; }

 private:
  // An input that a kernel cannot read in place is copied. Results must have contiguous rows.
  void add_tensor(nb::handle tensor) {
    std::optional<Matrix> matrix = matrix_of(tensor);
    if (!matrix) {
      matrix = matrix_of(copies_.emplace_back(tensor.attr(torch_names().contiguous)()));
    }
    st::require(matrix.has_value(), st::Errc::internal, "spiraltorch.torch",
                "a kernel's operand has rows that are too long");
    const nb::object dtype = tensor.attr(torch_names().dtype);
    append(matrix.value_or(Matrix{}), dtype.ptr());
  }

  // `type` is an object that lives as long as the process, so its address identifies it.
  template <class T>
  void append(const T& value, const void* type) {
    const std::size_t offset = (size_ + alignof(T) - 1) / alignof(T) * alignof(T);
    size_ = offset + sizeof value;
    st::require(size_ <= bytes_.size(), st::Errc::internal, "spiraltorch.torch",
                "a kernel has too many arguments");
    std::memcpy(bytes_.data() + offset, &value, sizeof value);
    const auto letters = std::bit_cast<std::array<char, sizeof type>>(type);
    signature_.append(letters.data(), letters.size());
  }

  const void* float32_;
  std::string signature_;
  std::array<std::byte, st::detail::kSourceKernelBytes> bytes_{};
  std::size_t size_ = 0;
  std::vector<nb::object> copies_;
};

// The kernels of one GPU. The interpreter lock guards the cache.
class Launcher {
 public:
  Launcher(st::DeviceId device, nb::object float32, nb::object source_of)
      : device_(device), float32_(std::move(float32)), source_of_(std::move(source_of)) {}

  void launch(std::string_view name, std::string_view variant, std::uint64_t workgroups,
              std::uintptr_t stream, const nb::dict& given) {
    Arguments arguments(name, variant, float32_);
    for (const auto& [key, value] : given) {
      arguments.add(key, value);
    }

    auto found = kernels_.find(arguments.signature());
    if (found == kernels_.end()) {
      auto [label, text, threads] = nb::cast<std::tuple<std::string, std::string, std::int64_t>>(
          source_of_(name, variant, given));
      const st::detail::SourceKernel* added =
          &st::detail::add_source_kernel(device_, {std::move(label), std::move(text), threads});
      found = kernels_.emplace(arguments.signature(), added).first;
    }
    const st::detail::SourceKernel& kernel = *found->second;
    const Unlock unlock;
    kernel.launch(std::bit_cast<void*>(stream), arguments.bytes(), workgroups);
  }

 private:
  st::DeviceId device_;
  nb::object float32_;
  nb::object source_of_;
  std::unordered_map<std::string, const st::detail::SourceKernel*> kernels_;
};

// Returns a function that launches kernels on the GPU with this DLPack type and index, or None if
// it cannot. `source_of` maps a launch to its kernel's name, source and threads per workgroup.
nb::object launcher_of(int type, int index, nb::object float32, nb::object source_of) {
  const std::optional<st::DeviceId> device = st::device_of_dlpack(type, index);
  if (!device || !st::detail::runs_source_kernels(*device)) {
    return nb::none();
  }
  // Like its kernels, a launcher lives until the process ends.
  auto* launcher = new Launcher(*device, std::move(float32), std::move(source_of));
  return nb::cpp_function([launcher](std::string_view name, std::string_view variant,
                                     std::uint64_t workgroups, std::uintptr_t stream,
                                     const nb::dict& arguments) {
    launcher->launch(name, variant, workgroups, stream, arguments);
  });
}

}  // namespace torch_launcher
}  // namespace

void bind_torch_launcher(nb::module_& m) { m.def("_torch_launcher", torch_launcher::launcher_of); }
