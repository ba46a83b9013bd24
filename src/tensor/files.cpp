#include <array>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "base/stream_path.hpp"
#include "base/unfinished.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/safetensors.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/exchange.hpp"
#include "spiraltorch/tensor/recorded_space.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch {
namespace {

constexpr const char* kName = "tensor";

// Of safetensors' names; nothing for complex numbers and those of less than a byte.
std::optional<NumberType> type_of(std::string_view name) {
  constexpr std::array<std::pair<std::string_view, NumberType>, 13> kTypes{
      {{"F32", NumberType::float32},
       {"F64", NumberType::float64},
       {"F16", NumberType::float16},
       {"BF16", NumberType::bfloat16},
       {"I64", NumberType::int64},
       {"I32", NumberType::int32},
       {"I16", NumberType::int16},
       {"I8", NumberType::int8},
       {"U64", NumberType::uint64},
       {"U32", NumberType::uint32},
       {"U16", NumberType::uint16},
       {"U8", NumberType::uint8},
       {"BOOL", NumberType::boolean}}};
  for (const auto& [known, type] : kTypes) {
    if (known == name) return type;
  }
  return {};
}

}  // namespace

void Tensor::save(std::ostream& out) const { save(StreamPath(out)); }
Tensor Tensor::load(std::istream& in) { return load(StreamPath(in)); }

void Tensor::save(const std::string& path) const {
  SafetensorsMetadata metadata{{kSafetensorsChecksum, ""}};
  if (const detail::KnownSpace& space = detail::space_of(*this)) {  // as in a module's file
    const auto by_name = [](double number) { return text("{\"", kName, "\":", number, '}'); };
    metadata[space->is_lorentz ? "hyperboloids" : "manifolds"] = by_name(space->curvature);
    if (space->rim != kBallMax) {
      metadata["rims"] = by_name(space->rim);
    }
  }

  const auto values = host();
  write_safetensors("save", path,
                    {{kName,
                      "F32",
                      {rows(), cols()},
                      std::as_bytes(std::span(values.get(), static_cast<std::size_t>(size())))}},
                    metadata);
}

Tensor Tensor::load(const std::string& path) {
  SafetensorsFile file = read_safetensors("load", path);
  // The matrix of a saved embedding is its vectors, whether or not it contains its hierarchy.
  if (file.metadata["format"].starts_with("spiraltorch.embedding/")) {
    warn_if_unfinished("load", file, path);
    std::erase_if(file.entries, [](const auto& e) { return e.name.starts_with("hierarchy."); });
  }
  if (file.entries.size() != 1 || file.entries[0].shape.size() > 2) {
    throw FormatError("load", text("file '", path, "': got ", file.entries.size(), " tensors",
                                   file.entries.size() == 1 ? " of more than two axes" : "",
                                   ", expected one matrix (Module::load reads a model's)"));
  }
  const SafetensorsEntry& entry = file.entries[0];
  const auto& sides = entry.shape;
  const Shape shape{sides.size() == 2 ? sides[0] : 1, sides.empty() ? 1 : sides.back()};
  const auto type = type_of(entry.dtype);
  if (!type) {
    throw FormatError("load", text("file '", path, "', entry '", entry.name, "': got type ",
                                   entry.dtype, ", expected real numbers"));
  }
  return detail::in_space(from_array({entry.bytes.data(), *type, shape.rows, shape.cols}),
                          detail::stored_space(file, entry.name));
}

}  // namespace spiraltorch
