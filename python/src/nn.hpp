#pragma once

#include <optional>
#include <spiraltorch/nn/module.hpp>
#include <spiraltorch/ops/attention.hpp>
#include <utility>

#include "bind.hpp"

using GivenModuleOrFunction = Given<"spiraltorch.typing.Layer">;
using GivenLengths = Given<"collections.abc.Iterable[int] | int">;
/// Nothing for None. One number is the length of every sequence.
[[nodiscard]] std::optional<st::Sequences> sequences_of(nb::handle lengths, std::int64_t rows);
/// The same for lengths that divide the first axis of tokens. A vector is one token.
[[nodiscard]] inline std::optional<st::Sequences> sequences_of(nb::handle lengths,
                                                               const st::Tensor& tokens) {
  return sequences_of(lengths, tokens.ndim() > 2 ? tokens.sizes()[0] : tokens.rows());
}
st::Tensor forward_with_lengths(st::nn::Module& module, const st::Tensor& input,
                                GivenLengths lengths);

/// Calls a module's `forward`, during a step of the `KVCache` that the keyword `cache` may give.
[[nodiscard]] nb::object call_module(nb::handle self, const nb::args& args, nb::kwargs kwargs);

/// Returns a module as it is, and a function as an `nn.Lambda`. Other objects give null.
[[nodiscard]] st::nn::ModulePtr layer_of(nb::handle layer);

template <class Class>
void def_forward_with_lengths(Class& c) {
  c.def("forward", forward_with_lengths, nb::arg("input"), nb::arg("lengths").none() = nb::none(),
        "The output. For sequence layers, the input is (B, T, D), or packed rows. Then lengths "
        "lists the sequences' numbers of rows, or is one number for all.");
}

/// Constructs a layer in `self`.
template <class Layer, class... Arguments>
void construct_layer(Layer* self, Arguments&&... arguments) {
  const Unlock unlock;  // a large one takes seconds to draw
  new (self) Layer(std::forward<Arguments>(arguments)...);
}
