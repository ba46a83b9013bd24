#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <tuple>
#include <type_traits>

#include "spiraltorch/runtime/kernel.hpp"

// A call is a struct that names a kernel's scalar arguments. `fields()` ties them in the order of
// src/runtime/calls/README.md: doubles go in `KernelArgs::scalars`, all others in
// `KernelArgs::ints`.
namespace spiraltorch {

/// Decodes a kernel's arguments. Omitted trailing ones keep their defaults.
template <class Call>
[[nodiscard]] Call read_call(const KernelArgs& args) {
  Call call;
  std::size_t scalar = 0;
  std::size_t integer = 0;
  const auto read = [&]<class T>(T& field) {
    if constexpr (std::is_same_v<T, double>) {
      if (scalar < args.scalars.size()) field = args.scalars[scalar++];
    } else {
      if (integer < args.ints.size()) field = static_cast<T>(args.ints[integer++]);
    }
  };
  std::apply([&](auto&... field) { (read(field), ...); }, call.fields());
  return call;
}

/// Launches `op` with the arguments in `call`.
template <class Call>
void launch(OpId op, std::span<const KernelOperand> in, std::span<const KernelOperand> out,
            Call call) {
  constexpr std::size_t kMost = std::tuple_size_v<decltype(call.fields())>;
  std::array<double, kMost> scalars{};
  std::array<std::int64_t, kMost> ints{};
  std::size_t scalar = 0;
  std::size_t integer = 0;
  const auto write = [&]<class T>(const T& field) {
    if constexpr (std::is_same_v<T, double>) {
      scalars[scalar++] = field;
    } else {
      ints[integer++] = static_cast<std::int64_t>(field);
    }
  };
  std::apply([&](const auto&... field) { (write(field), ...); }, call.fields());
  launch(op, {.in = in,
              .out = out,
              .scalars = std::span(scalars).first(scalar),
              .ints = std::span(ints).first(integer)});
}

/// Launches an operation that has no scalar arguments.
inline void launch(OpId op, std::span<const KernelOperand> in, std::span<const KernelOperand> out) {
  launch(op, {.in = in, .out = out, .scalars = {}, .ints = {}});
}

}  // namespace spiraltorch
