#include "spiraltorch/tensor/exchange.hpp"

#include <doctest/doctest.h>

#include <array>
#include <cmath>
#include <cstring>
#include <limits>
#include <memory>
#include <numeric>
#include <vector>

#include "base/half.hpp"
#include "spiraltorch/base/error.hpp"
#include "tensor/dlpack.hpp"

using namespace spiraltorch;

namespace {

template <class E>
Errc code_of(E&& call) {
  try {
    (void)call();
  } catch (const Error& error) {
    return error.code();
  }
  return Errc::internal;
}

template <class T>
void check_type() {
  const std::vector<T> v{T(0), T(1), T(2), T(3), T(4), T(5), T(6), T(100)};
  CHECK(from_array({v.data(), 2, 4}).data() == std::vector<float>{0, 1, 2, 3, 4, 5, 6, 100});
  const auto size = static_cast<std::int64_t>(sizeof(T));
  const std::vector<float> expected{100, 5, 3, 1};
  CHECK(from_array({v.data() + 7, 2, 2, -4 * size, -2 * size}).data() == expected);
  std::vector<double> wide(4);
  copy_array({v.data() + 7, 4, 1, -2 * size}, wide);
  CHECK(wide == std::vector<double>(expected.begin(), expected.end()));
}

// A matrix as another library would give it.
template <class Managed>
struct Producer {
  std::vector<double> values{1, 2, 3, 4, 5, 6};
  std::array<std::int64_t, 3> shape{2, 3, 1};
  std::array<std::int64_t, 3> strides{1, 2, 1};  // columns follow each other
  int deleted = 0;
  Managed managed{};

  Producer() {
    managed.dl_tensor = {values.data(), {kDLCPU, 0},    2, {kDLFloat, 64, 1},
                         shape.data(),  strides.data(), 0};
    managed.manager_ctx = this;
    managed.deleter = [](Managed* self) { ++static_cast<Producer*>(self->manager_ctx)->deleted; };
    if constexpr (requires { managed.version; }) managed.version = {1, 3};
  }
};

}  // namespace

TEST_CASE("matrices of every number type are read by their strides") {
  check_type<float>();
  check_type<double>();
  check_type<signed char>();
  check_type<short>();
  check_type<int>();
  check_type<long>();
  check_type<long long>();
  check_type<unsigned char>();
  check_type<unsigned short>();
  check_type<unsigned>();
  check_type<unsigned long>();
  const std::array flags{true, false, true};
  CHECK(from_array({flags.data(), 3, 1}).data() == std::vector<float>{1, 0, 1});
  const std::array<std::uint16_t, 3> halves{0x3C00, 0xC000, 0x0001};
  CHECK(from_array({halves.data(), NumberType::float16, 1, 3}).data() ==
        std::vector<float>{1, -2, 0x1p-24F});
  const std::array<std::uint16_t, 2> brain{0x3F80, 0xC040};
  CHECK(from_array({brain.data(), NumberType::bfloat16, 1, 2}).data() == std::vector<float>{1, -3});
  const std::array one{7.0F};
  CHECK(from_array({one.data(), 2, 3, 0, 0}).data() == std::vector<float>(6, 7.0F));
  std::array<char, 9> bytes{};  // unaligned
  const std::array pair{2.5F, -1.0F};
  std::memcpy(&bytes[1], pair.data(), 8);
  CHECK(from_array({&bytes[1], NumberType::float32, 1, 2}).data() == std::vector<float>{2.5F, -1});
}

TEST_CASE("a half is the number that IEEE 754 gives its bits") {
  for (unsigned bits = 0; bits < 0x10000; ++bits) {
    const int exponent = static_cast<int>(bits >> 10 & 31);
    const double mantissa = bits & 1023;
    double expected =
        exponent == 0 ? std::ldexp(mantissa, -24) : std::ldexp(1 + mantissa / 1024, exponent - 15);
    if (exponent == 31) expected = HUGE_VAL;
    if (bits >= 0x8000) expected = -expected;
    const double got = half_value(static_cast<std::uint16_t>(bits));
    const bool same = exponent == 31 && mantissa > 0
                          ? std::isnan(got)
                          : got == expected && std::signbit(got) == (bits >= 0x8000);
    if (!same) FAIL_CHECK("half ", bits, " is ", got);
  }
}

TEST_CASE("long matrices keep their places, whatever the layout") {
  constexpr std::int64_t kRows = 517, kCols = 1031;
  std::vector<std::int32_t> v(kRows * kCols);
  std::iota(v.begin(), v.end(), 0);
  const Tensor plain = from_array({v.data(), kRows, kCols});
  const Tensor turned = from_array({v.data(), kCols, kRows, 4, 4 * kCols});
  const Tensor skipped = from_array({v.data() + 1, kRows, kCols / 2, 4 * kCols, 8});
  int wrong = 0;
  for (std::int64_t i = 0; i < kRows; ++i) {
    for (std::int64_t j = 0; j < kCols; ++j) {
      const auto expected = static_cast<double>(i * kCols + j);
      wrong += plain.at(i, j) != expected || turned.at(j, i) != expected;
      if (j % 2 == 1) wrong += skipped.at(i, j / 2) != expected;
    }
  }
  CHECK(wrong == 0);
  // A column whose own stride says nothing.
  const Tensor column = from_array({v.data(), kRows * kCols, 1, 4, 999});
  CHECK(column.at(-1, 0) == static_cast<double>(kRows * kCols - 1));
}

TEST_CASE("memory is shared where a tensor can lie there, else copied") {
  auto owner = std::make_shared<std::vector<float>>(std::vector<float>{1, 2, 3, 4});
  Tensor shared = adopt_array({owner->data(), 2, 2}, owner, CopyPolicy::never);
  CHECK(owner.use_count() == 2);
  shared.set(0, 0, 9);
  CHECK(owner->at(0) == 9.0F);
  Tensor copied = adopt_array({owner->data(), 2, 2}, owner, CopyPolicy::always);
  const float* fixed = owner->data();
  Tensor beside = adopt_array({fixed, 2, 2}, owner);
  Tensor turned = adopt_array({owner->data(), 2, 2, 4, 8}, owner);
  CHECK(owner.use_count() == 2);
  copied.fill_(0);
  beside.fill_(0);
  CHECK(turned.data() == std::vector<float>{9, 3, 2, 4});
  CHECK(owner->at(0) == 9.0F);
  CHECK(code_of([&] { return adopt_array({fixed, 2, 2}, owner, CopyPolicy::never); }) ==
        Errc::no_copy);
  shared = Tensor();
  CHECK(owner.use_count() == 1);
}

TEST_CASE("foreign memory that is no matrix is refused") {
  const float* none = nullptr;
  const std::array v{1.0F, 2.0F, 3.0F, 4.0F};
  CHECK(code_of([&] { return from_array({none, 1, 2}); }) == Errc::invalid_value);
  CHECK(code_of([&] { return from_array({v.data(), -1, 2}); }) == Errc::invalid_shape);
  CHECK(from_array({none, 0, 2}).shape() == Shape{0, 2});
  std::vector<float> small(3);
  CHECK_THROWS_AS(copy_array({v.data(), 2, 2}, small), InvalidArgument);
  const auto bytes = std::as_bytes(std::span(v));
  const auto in = [&](std::int64_t offset, std::int64_t rows, std::int64_t row_stride) {
    const ArrayView matrix(nullptr, NumberType::float32, rows, 2, row_stride);
    return from_array(matrix.within(bytes, offset));
  };
  CHECK(in(8, 2, -8).data() == std::vector<float>{3, 4, 1, 2});
  CHECK(in(99, 0, 8).shape() == Shape{0, 2});
  for (const auto& [offset, stride] : std::vector<std::pair<std::int64_t, std::int64_t>>{
           {4, 8}, {-4, 8}, {0, -8}, {0, 12}, {0, std::int64_t{1} << 62}}) {
    CHECK(code_of([&, o = offset, s = stride] { return in(o, 2, s); }) == Errc::invalid_shape);
  }
}

TEST_CASE("DLPack's pinned host memory belongs to the CPU") {
  for (const int type : {3, 11}) {  // kDLCUDAHost and kDLROCMHost
    Producer<DLManagedTensorVersioned> p;
    p.managed.dl_tensor.device.device_type = static_cast<DLDeviceType>(type);
    const Tensor x = from_dlpack(&p.managed);
    CHECK(x.device().is_cpu());
    CHECK(x.data() == std::vector<float>{1, 3, 5, 2, 4, 6});
  }
}

TEST_CASE_TEMPLATE("a DLPack producer's matrix is taken over", Managed, DLManagedTensor,
                   DLManagedTensorVersioned) {
  Producer<Managed> p;
  CHECK(from_dlpack(&p.managed).tolist() == std::vector<std::vector<double>>{{1, 3, 5}, {2, 4, 6}});
  CHECK(p.deleted == 1);
  DLTensor& t = p.managed.dl_tensor;
  t.byte_offset = 8;
  t.ndim = 1;
  t.strides = nullptr;
  CHECK(from_dlpack(&p.managed).data() == std::vector<float>{2, 3});
  t.ndim = 0;
  CHECK(from_dlpack(&p.managed).item() == 2.0);
  CHECK(p.deleted == 3);
  t.ndim = kMostAxes + 1;
  CHECK(code_of([&] { return from_dlpack(&p.managed); }) == Errc::invalid_shape);
  t.ndim = 2;
  t.dtype.code = 5;  // complex
  CHECK(code_of([&] { return from_dlpack(&p.managed); }) == Errc::dtype);
  t.dtype.code = kDLFloat;
  t.device.device_type = DLDeviceType{2};
  CHECK(code_of([&] { return from_dlpack(&p.managed); }) == Errc::device);
  CHECK(p.deleted == 6);
  CHECK(code_of([] { return from_dlpack(static_cast<Managed*>(nullptr)); }) == Errc::invalid_value);
}

TEST_CASE("a DLPack producer's float32 is shared unless it may be read-only") {
  std::array v{1.0F, 2.0F};
  Producer<DLManagedTensorVersioned> p;
  p.shape = {1, 2, 1};
  p.strides = {2, 1, 1};
  p.managed.dl_tensor.dtype.bits = 32;
  p.managed.dl_tensor.data = v.data();
  {
    Tensor x = from_dlpack(&p.managed);
    x.set(0, 1, 5);
    CHECK(v[1] == 5.0F);
    CHECK(p.deleted == 0);
  }
  CHECK(p.deleted == 1);
  p.managed.flags = DLPACK_FLAG_BITMASK_READ_ONLY;
  from_dlpack(&p.managed).fill_(0);
  CHECK(v[1] == 5.0F);
  CHECK(code_of([&] { return from_dlpack(&p.managed, CopyPolicy::never); }) == Errc::no_copy);
  p.managed.version.major = 2;
  CHECK(code_of([&] { return from_dlpack(&p.managed); }) == Errc::unsupported);
  CHECK(p.deleted == 4);

  Producer<DLManagedTensor> old;
  old.shape = p.shape;
  old.strides = p.strides;
  old.managed.dl_tensor.dtype.bits = 32;
  old.managed.dl_tensor.data = v.data();
  from_dlpack(&old.managed).fill_(0);
  CHECK(v[1] == 5.0F);
  from_dlpack(&old.managed, CopyPolicy::never).fill_(0);
  CHECK(v[1] == 0.0F);
}

TEST_CASE("a DLPack consumer sees the elements, and may not write what a graph needs") {
  Tensor x(2, 3, {1, 2, 3, 4, 5, 6});
  auto* out = to_dlpack(x);
  const DLTensor& t = out->dl_tensor;
  CHECK(t.data == x.span().data());
  CHECK(t.ndim == 2);
  CHECK(t.shape[1] == 3);
  CHECK(t.strides[0] == 3);
  CHECK(t.dtype.bits == 32);
  CHECK(out->flags == 0);
  // A graph that begins now keeps the values, though the consumer writes.
  Tensor w = Tensor::ones(2, 3, {.requires_grad = true});
  const Tensor y = (w * x).sum();
  static_cast<float*>(t.data)[0] = 100;
  y.backward();
  CHECK(w.grad()->at(0, 0) == 1.0);
  CHECK(x.at(0, 0) == 100.0);
  x = Tensor();
  CHECK(static_cast<float*>(t.data)[5] == 6.0F);  // the consumer holds it
  out->deleter(out);

  auto* tracked = to_dlpack(w);
  CHECK(tracked->flags == DLPACK_FLAG_BITMASK_READ_ONLY);
  CHECK(tracked->dl_tensor.data == w.span().data());
  tracked->deleter(tracked);
  CHECK(code_of([&] { return to_dlpack_unversioned(w); }) == Errc::graph);
  const Tensor z = w * w;
  for (const Tensor& retained : {z, w}) {
    auto* copy = to_dlpack(retained);
    CHECK(copy->flags == (DLPACK_FLAG_BITMASK_READ_ONLY | DLPACK_FLAG_BITMASK_IS_COPIED));
    CHECK(copy->dl_tensor.data != retained.span().data());
    copy->deleter(copy);
    CHECK(code_of([&] { return to_dlpack(retained, CopyPolicy::never); }) == Errc::no_copy);
    auto* own = to_dlpack_unversioned(retained, CopyPolicy::always);
    static_cast<float*>(own->dl_tensor.data)[0] = -1;
    release_dlpack(own);
    CHECK(retained.at(0, 0) == 1.0);
  }
}

TEST_CASE("DLPack between two tensors shares memory") {
  Tensor x(1, 2, {1, 2});
  Tensor same = from_dlpack(to_dlpack(x));
  same.set(0, 0, 3);
  CHECK(x.at(0, 0) == 3.0);
  const Tensor old = from_dlpack(to_dlpack_unversioned(x), CopyPolicy::never);
  CHECK(old.span().data() == x.span().data());
  CHECK(from_dlpack(to_dlpack(Tensor::empty(0, 4))).shape() == Shape{0, 4});
}
