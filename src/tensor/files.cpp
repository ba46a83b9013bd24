#include "spiraltorch/tensor/files.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "base/json.hpp"
#include "base/shown.hpp"
#include "base/stream_path.hpp"
#include "base/unfinished.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/safetensors.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/runtime/buffer.hpp"
#include "spiraltorch/tensor/exchange.hpp"
#include "spiraltorch/tensor/recorded_space.hpp"
#include "spiraltorch/tensor/tensor.hpp"
#include "system/mapped_file.hpp"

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

// Converts an entry piece by piece, so that a mapped file does not stay in memory beside it.
Tensor entry_as_tensor(std::string_view op, const std::string& path, const SafetensorsFile& file,
                       const SafetensorsEntry& entry) {
  const auto type = type_of(entry.dtype);
  if (!type) {
    throw FormatError(op, text("file '", path, "', entry '", entry.name, "': got type ",
                               entry.dtype, ", expected real numbers"));
  }
  Shape shape{1, 1};
  for (const std::int64_t side : entry.shape) {
    shape = {shape.size(), side};
    check_axes(op, shape.rows, shape.cols);
  }

  constexpr std::int64_t kPiece = 1 << 20;
  Tensor out = Tensor::empty(shape.rows, shape.cols, default_device());
  for (std::int64_t first = 0; first < out.size(); first += kPiece) {
    check_interrupt();
    const std::int64_t count = std::min(kPiece, out.size() - first);
    const std::byte* bytes = entry.bytes.data() + first * (std::ssize(entry.bytes) / out.size());
    const auto piece = from_array({bytes, *type, 1, count}, kOnHost).host();
    upload(*out.buffer(), static_cast<std::size_t>(first) * sizeof(float), piece.get(),
           static_cast<std::size_t>(count) * sizeof(float));
    if (file.mapped != nullptr) {
      static_cast<const system::MappedFile*>(file.mapped.get())->forget();
    }
  }
  return detail::in_space(std::move(out), detail::stored_space(file, entry.name));
}

}  // namespace

std::map<std::string, Tensor> load_safetensors(const std::string& path, std::string_view prefix) {
  constexpr std::string_view kOp = "load_safetensors";
  const SafetensorsFile file = map_safetensors(kOp, path);
  std::map<std::string, Tensor> out;
  std::vector<std::string> names;
  for (const SafetensorsEntry& entry : file.entries) {
    names.push_back(entry.name);
    if (entry.name.starts_with(prefix)) {
      out.emplace(entry.name.substr(prefix.size()), entry_as_tensor(kOp, path, file, entry));
    }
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
  std::vector<SafetensorsEntry> entries;
  std::vector<std::shared_ptr<const float>> values;
  std::map<std::string, std::map<std::string, double>> spaces;  // as in a module's file
  for (const auto& [name, tensor] : tensors) {
    values.push_back(tensor.host());
    const std::span numbers(values.back().get(), static_cast<std::size_t>(tensor.size()));
    entries.push_back({name, "F32", {tensor.rows(), tensor.cols()}, std::as_bytes(numbers)});
    if (const detail::KnownSpace& space = detail::space_of(tensor)) {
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
    throw FormatError(
        "load",
        text("file '", path, "': got ", file.entries.size(), " tensors",
             file.entries.size() == 1 ? " of more than two axes" : "",
             ", expected one matrix (Module::load reads a model's, and load_safetensors any)"));
  }
  return entry_as_tensor("load", path, file, file.entries[0]);
}

}  // namespace spiraltorch
