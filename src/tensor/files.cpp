#include "spiraltorch/tensor/files.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <cstring>
#include <functional>
#include <limits>
#include <map>
#include <numeric>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "base/json.hpp"
#include "base/safetensors.hpp"
#include "base/safetensors_header.hpp"
#include "base/shown.hpp"
#include "base/stream_path.hpp"
#include "base/unfinished.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/runtime/buffer.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "spiraltorch/tensor/exchange.hpp"
#include "spiraltorch/tensor/mark.hpp"
#include "spiraltorch/tensor/recorded_space.hpp"
#include "spiraltorch/tensor/tensor.hpp"
#include "tensor/stored_numbers.hpp"

namespace spiraltorch {
namespace {

constexpr const char* kName = "tensor";

// Returns the type for a safetensors dtype, or nothing for complex and sub-byte types.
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

// The 8-bit floats of Micikevicius et al. (2022). E5M2 has infinities like IEEE's types. E4M3 has
// none, and only one NaN.
float small_float(std::byte byte, int mantissa_bits) {
  const int bits = std::to_integer<int>(byte), magnitude = bits & 0x7F;
  const int exponent = magnitude >> mantissa_bits, unit = 1 << mantissa_bits;
  const int bias = mantissa_bits == 2 ? 15 : 7;
  float value = std::ldexp(static_cast<float>(magnitude % unit + (exponent > 0 ? unit : 0)),
                           std::max(exponent, 1) - bias - mantissa_bits);
  if (mantissa_bits == 2 && magnitude == 0x7C) {
    value = std::numeric_limits<float>::infinity();
  } else if (magnitude > (mantissa_bits == 2 ? 0x7C : 0x7E)) {
    value = std::numeric_limits<float>::quiet_NaN();
  }
  return bits == magnitude ? value : -value;
}

// Returns, as text, the first of these integers that float32 cannot represent exactly.
template <class Integer>
std::optional<std::string> rounded_integer(const std::byte* bytes, std::int64_t count) {
  for (std::int64_t i = 0; i < count; ++i, bytes += sizeof(Integer)) {
    Integer value = 0;
    std::memcpy(&value, bytes, sizeof value);
    const auto bits = static_cast<std::uint64_t>(value);
    const std::uint64_t magnitude = std::cmp_less(value, 0) ? 0 - bits : bits;
    if (std::countl_zero(magnitude) + std::countr_zero(magnitude) < 64 - 24) {
      return text(value);
    }
  }
  return {};
}

// Converts `count` numbers of a type that `tensor_for` accepts.
Tensor converted(std::string_view dtype, const std::byte* bytes, std::int64_t count) {
  if (const auto type = type_of(dtype)) {
    return from_array({bytes, *type, 1, count}, kOnHost);
  }
  std::vector<float> values(static_cast<std::size_t>(count));
  const int mantissa_bits = dtype == "F8_E5M2" ? 2 : 3;
  std::transform(bytes, bytes + count, values.begin(),
                 [=](std::byte byte) { return small_float(byte, mantissa_bits); });
  return {1, count, std::span<const float>(values), kOnHost};
}

// Returns the first integer in a chunk of an entry that float32 cannot represent exactly.
std::optional<std::string> rounded_integer(std::string_view dtype,
                                           std::span<const std::byte> piece) {
  const std::byte* bytes = piece.data();
  return dtype == "I64"   ? rounded_integer<std::int64_t>(bytes, std::ssize(piece) / 8)
         : dtype == "U64" ? rounded_integer<std::uint64_t>(bytes, std::ssize(piece) / 8)
         : dtype == "I32" ? rounded_integer<std::int32_t>(bytes, std::ssize(piece) / 4)
         : dtype == "U32" ? rounded_integer<std::uint32_t>(bytes, std::ssize(piece) / 4)
                          : std::nullopt;
}

std::vector<std::int64_t> stored_axes(const Tensor& x) {
  return {x.sizes().begin(), x.sizes().end()};
}

// Allocates the tensor of an entry.
Tensor tensor_for(std::string_view op, const std::string& path, const SafetensorsEntry& entry) {
  if (!type_of(entry.dtype) && entry.dtype != "F8_E4M3" && entry.dtype != "F8_E5M2") {
    throw FormatError(
        op,
        text("file '", path, "', entry '", entry.name, "': got type ", entry.dtype,
             ", expected real numbers: F64, F32, F16, BF16, F8_E4M3, F8_E5M2, integers or BOOL"));
  }
  const Sizes sizes(entry.shape);
  detail::check_sizes(op, sizes);
  return detail::empty_tensor(sizes, default_device());
}

// Reads the entries for which `is_wanted` holds.
std::map<std::string, Tensor> read_tensors(
    std::string_view op, const std::string& path, SafetensorsReader& reader,
    const std::function<bool(const SafetensorsEntry&)>& is_wanted) {
  std::map<std::string, Tensor> out;
  std::map<std::string, std::string> rounded;
  reader.read([&](const SafetensorsEntry& entry) -> SafetensorsReader::Take {
    if (!is_wanted(entry)) return {};
    const Tensor& tensor = out.emplace(entry.name, tensor_for(op, path, entry)).first->second;
    return [&, fill = detail::filler_of(tensor, entry.dtype)](std::span<const std::byte> piece) {
      fill(piece);
      if (const auto found = rounded_integer(entry.dtype, piece))
        rounded.emplace(entry.name, *found);
    };
  });

  for (const auto& [name, integer] : rounded) {
    warn_data(text("[", op, "] file '", path, "', entry '", shown(name), "': the integer ", integer,
                   " is rounded, since float32 is exact only up to 2^24. Read this entry with the "
                   "safetensors package"));
  }
  for (auto& [name, tensor] : out) {
    tensor = detail::in_space(std::move(tensor), detail::stored_space(reader.header(), name));
  }
  return out;
}

// Checks that the leading stored axes multiply to the matrix's rows, and the rest to its columns.
void check_stored_shape(const std::string& name, const std::vector<std::int64_t>& axes, Shape own) {
  const auto product = [](auto begin, auto end) {
    return std::accumulate(begin, end, 1.0, [](double all, std::int64_t axis) {
      return axis < 0 ? std::nan("") : all * static_cast<double>(axis);
    });
  };
  std::string given;
  for (auto split = axes.begin();; ++split) {
    if (product(axes.begin(), split) == static_cast<double>(own.rows) &&
        product(split, axes.end()) == static_cast<double>(own.cols)) {
      return;
    }
    if (split == axes.end()) break;
    given += text(given.empty() ? "" : ", ", *split);
  }
  fail(Errc::shape_mismatch, "save_safetensors",
       text("shape of '", shown(name), "': got (", given, ") for a tensor of ", to_text(own),
            ", expected axes that divide its rows and its columns. Transpose or reshape it first"));
}

}  // namespace

SafetensorsReader::Take detail::filler_of(const Tensor& tensor, std::string_view dtype) {
  const auto width = static_cast<std::size_t>(bits_of_type(dtype).value_or(8) / 8);
  return [buffer = tensor.buffer(), dtype = std::string(dtype), width,
          done = std::size_t{0}](std::span<const std::byte> piece) mutable {
    const std::size_t count = piece.size() / width;
    const auto floats =
        dtype == "F32" ? nullptr
                       : converted(dtype, piece.data(), static_cast<std::int64_t>(count)).host();
    const void* from = floats != nullptr ? static_cast<const void*>(floats.get()) : piece.data();
    upload(*buffer, done * sizeof(float), from, count * sizeof(float));
    done += count;
  };
}

SafetensorsHeader load_safetensors_header(const std::string& path) {
  SafetensorsFile file = detail::read_safetensors_header("load_safetensors_header", path);
  SafetensorsHeader out{.metadata = std::move(file.metadata)};
  out.metadata.erase(kSafetensorsChecksum);
  for (const SafetensorsEntry& entry : file.entries) {
    out.shapes[entry.name] = entry.shape;
    out.dtypes[entry.name] = entry.dtype;
  }
  return out;
}

std::string SafetensorsHeader::repr() const {
  return text("SafetensorsHeader(tensors=", shapes.size(), ", metadata=", metadata.size(), ")");
}

std::map<std::string, Tensor> load_safetensors(const std::string& path, std::string_view prefix) {
  constexpr std::string_view kOp = "load_safetensors";
  SafetensorsReader reader(kOp, path);
  std::vector<std::string> names;
  const auto has_prefix = [&](const SafetensorsEntry& entry) {
    names.push_back(entry.name);
    return entry.name.starts_with(prefix);
  };
  std::map<std::string, Tensor> out;
  for (auto& [name, tensor] :
       reader.checked([&] { return read_tensors(kOp, path, reader, has_prefix); })) {
    out.emplace(name.substr(prefix.size()), std::move(tensor));
  }
  if (out.empty() && !prefix.empty()) {
    fail(Errc::invalid_value, kOp,
         text("prefix: got '", shown(prefix), "', expected the beginning of one of ",
              names.empty() ? "the names, of which there is none" : shown_names(names)));
  }
  return out;
}

void save_safetensors(const std::map<std::string, Tensor>& tensors, const std::string& path,
                      const std::map<std::string, std::string>& metadata) {
  save_safetensors_with_shapes(tensors, path, {}, metadata);
}

void save_safetensors_with_shapes(const std::map<std::string, Tensor>& tensors,
                                  const std::string& path, const SafetensorsShapes& shapes,
                                  const std::map<std::string, std::string>& metadata) {
  std::vector<std::string> unused;
  for (const auto& [name, axes] : shapes) {
    if (const auto found = tensors.find(name); found != tensors.end()) {
      check_stored_shape(name, axes, found->second.shape());
    } else {
      unused.push_back(name);
    }
  }
  if (!unused.empty()) {
    warn_usage(text("[save_safetensors] shapes names ", shown_names(unused),
                    ", but no such tensor was given, so the file lacks it"));
  }

  std::vector<SafetensorsEntry> entries;
  std::vector<std::shared_ptr<const float>> values;
  std::map<std::string, std::map<std::string, double>> spaces;  // as in a module's file
  for (const auto& [name, tensor] : tensors) {
    values.push_back(tensor.host());
    const std::span numbers(values.back().get(), static_cast<std::size_t>(tensor.size()));
    const auto axes = shapes.contains(name) ? shapes.at(name) : stored_axes(tensor);
    entries.push_back({name, "F32", axes, std::as_bytes(numbers)});

    // Only stored points record their space. Loading rejects a mismatched space, and computed
    // points must remain loadable into any parameter.
    const bool is_stored = detail::mark_of(tensor).content == detail::Content::points;
    if (const auto space = is_stored ? detail::space_of(tensor) : std::nullopt) {
      spaces[space->is_lorentz ? "hyperboloids" : "manifolds"][name] = space->curvature;
      if (space->rim != kBallMax) {
        spaces["rims"][name] = space->rim;
      }
    }
  }

  SafetensorsMetadata all = metadata;
  all[kSafetensorsChecksum] = "";
  for (const auto& [key, numbers] : spaces) {
    all[key] = Json(numbers).dump();
  }
  write_safetensors("save_safetensors", path, std::move(entries), all);
}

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
                    {{kName, "F32", stored_axes(*this),
                      std::as_bytes(std::span(values.get(), static_cast<std::size_t>(size())))}},
                    metadata);
}

Tensor Tensor::load(const std::string& path) {
  SafetensorsReader reader("load", path);
  const SafetensorsFile& file = reader.header();

  // For a saved embedding, read only the vectors and skip any hierarchy in the file.
  const auto format = file.metadata.find("format");
  const bool is_embedding =
      format != file.metadata.end() && format->second.starts_with("spiraltorch.embedding/");
  const auto is_wanted = [is_embedding](const SafetensorsEntry& entry) {
    return !is_embedding || !entry.name.starts_with("hierarchy.");
  };

  return reader.checked([&] {
    const auto count = std::ranges::count_if(file.entries, is_wanted);
    if (count != 1) {
      throw FormatError("load", text("file '", path, "': got ", count,
                                     " tensors, expected one "
                                     "(Module::load reads a model's, and load_safetensors any)"));
    }
    Tensor out = read_tensors("load", path, reader, is_wanted).begin()->second;
    if (is_embedding) warn_if_unfinished("load", file, path);
    return out;
  });
}

}  // namespace spiraltorch
