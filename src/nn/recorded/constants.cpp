// How a program stores its constants and manifolds. Constants are not among the file's tensors,
// whose names must stay those of the model.
#include <algorithm>
#include <cstring>
#include <numeric>

#include "base/base64.hpp"
#include "base/shown.hpp"
#include "nn/recorded/program.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/dimensions.hpp"

namespace spiraltorch::detail {
namespace {

template <class Numbers>
std::string as_base64(const Numbers& numbers) {
  const auto bytes = std::as_bytes(std::span(numbers));
  return encode_base64({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

// Decodes `count` values. The allocation is sized by the encoded text, so a wrong `count` cannot
// enlarge it.
template <class T>
std::vector<T> from_base64(const Json& stored, std::int64_t count) {
  const std::string bytes = decode_base64(stored.string());
  if (bytes.size() % sizeof(T) != 0 || std::cmp_not_equal(bytes.size() / sizeof(T), count)) {
    throw JsonError("a constant whose data do not fit its shape");
  }
  std::vector<T> out(bytes.size() / sizeof(T));
  std::ranges::copy(bytes, reinterpret_cast<char*>(out.data()));
  return out;
}

Tensor stored_tensor(const Json& data, Shape shape) {
  const std::vector<float> values = from_base64<float>(data, shape.size());
  if (values.empty()) return Tensor::empty(shape.rows, shape.cols);
  return {shape.rows, shape.cols, std::span(values), kOnHost};
}

IndexTensor host_indices(const std::vector<std::int64_t>& values, Shape shape) {
  if (values.empty()) return IndexTensor::empty(shape.rows, shape.cols, ElementType::i32);
  return IndexTensor(shape.rows, shape.cols, values).to({});
}

SparseMatrix stored_sparse(const Json& stored, Shape shape) {
  const auto offsets = from_base64<std::int64_t>(stored.at("offsets"), shape.rows + 1);
  const std::int64_t count = offsets.back();
  const auto columns = from_base64<std::int64_t>(stored.at("columns"), count);
  return SparseMatrix::from_csr(host_indices(offsets, {1, shape.rows + 1}),
                                host_indices(columns, {1, count}),
                                stored_tensor(stored.at("data"), {count, 1}), shape);
}

}  // namespace

Json constant_as_json(const AnyTensor& constant) {
  const Sizes sizes = sizes_of_any(constant);
  Json out{{"type", kTensorTypes.at(constant.index())},
           {"shape", std::vector<std::int64_t>(sizes.begin(), sizes.end())}};
  if (const auto* tensor = std::get_if<Tensor>(&constant)) {
    out.set("data", as_base64(tensor->data()));
  } else if (const auto* indices = std::get_if<IndexTensor>(&constant)) {
    out.set("data", as_base64(indices->data()));
  } else if (const auto* mask = std::get_if<Mask>(&constant)) {
    out.set("data", as_base64(mask->span()));
  } else {
    const auto& sparse = std::get<SparseMatrix>(constant);
    std::vector<std::int64_t> offsets(static_cast<std::size_t>(sizes[0]) + 1);
    for (const std::int64_t row : sparse.row_indices().data()) {
      ++offsets[static_cast<std::size_t>(row) + 1];
    }
    std::partial_sum(offsets.begin(), offsets.end(), offsets.begin());
    out.set("offsets", as_base64(offsets));
    out.set("columns", as_base64(sparse.col_indices().data()));
    out.set("data", as_base64(sparse.values().data()));
  }
  return out;
}

AnyTensor constant_from_json(const Json& stored) {
  const auto lengths = stored.at("shape").get<std::vector<std::int32_t>>();
  if (lengths.size() > kMostAxes || std::ranges::any_of(lengths, [](int n) { return n < 0; })) {
    throw JsonError("a constant of a negative size, or of too many axes");
  }
  const Sizes sizes = std::vector<std::int64_t>(lengths.begin(), lengths.end());
  check_sizes("open", sizes);
  const Shape shape = sizes.matrix();
  const std::string& type = stored.at("type").string();
  if (stored.size() != (type == "sparse" ? 5 : 3)) throw JsonError("a constant with other members");

  const Json& data = stored.at("data");
  if (type == "tensor") return relabelled(stored_tensor(data, shape), sizes);
  if (type == "indices")
    return relabelled(host_indices(from_base64<std::int64_t>(data, shape.size()), shape), sizes);
  if (type == "mask")
    return relabelled(Mask(shape.rows, shape.cols, from_base64<std::uint8_t>(data, shape.size())),
                      sizes);
  if (type == "sparse" && sizes.ndim() == 2) return stored_sparse(stored, shape);
  throw JsonError(text("a constant of the type '", shown(type), "'"));
}

Json manifold_as_json(const Manifold& manifold) {
  if (const auto* ball = std::get_if<PoincareBall>(&manifold)) {
    return {{"class", "PoincareBall"}, {"curvature", ball->curvature()}, {"rim", ball->rim()}};
  }
  if (const auto* hyperboloid = std::get_if<Lorentz>(&manifold)) {
    return {{"class", "Lorentz"}, {"curvature", hyperboloid->curvature()}};
  }
  return {{"class", "Euclidean"}};
}

Manifold manifold_from_json(const Json& stored) {
  const std::string& type = stored.at("class").string();
  const auto number = [&](std::string_view name) { return stored.at(name).get<double>(); };
  Manifold out;
  if (type == "PoincareBall") out = PoincareBall(number("curvature"), number("rim"));
  if (type == "Lorentz") out = Lorentz(number("curvature"));
  if (!(manifold_as_json(out) == stored)) throw JsonError("an unknown manifold");
  return out;
}

}  // namespace spiraltorch::detail
