// Type annotations for the signatures and stubs of arguments that the bindings convert themselves.
#pragma once

#include <nanobind/nanobind.h>

#include <algorithm>
#include <cstddef>

namespace nb = nanobind;

/// A Python type annotation as a template argument, such as "Tensor |
/// collections.abc.Sequence[Tensor]". Names outside the core are fully qualified, and shared ones
/// are aliases in spiraltorch/typing.py.
template <std::size_t size>
struct Words {
  char text[size];
  consteval Words(const char (&given)[size]) { std::copy_n(given, size, text); }
};
template <Words words>
struct Said {};

template <Words words>
struct nanobind::detail::type_caster<Said<words>> {
  // What nanobind calls it. NOLINTNEXTLINE(readability-identifier-naming)
  static constexpr auto Name = const_name(words.text);
};

/// An annotated argument, which the function converts and checks itself, and an annotated result.
template <Words words>
using Given = nb::typed<nb::handle, Said<words>>;
template <Words words>
using Result = nb::typed<nb::object, Said<words>>;

using AnyResult = nb::typed<nb::object, nb::any>;
using AnyDict = nb::typed<nb::dict, nb::str, nb::any>;
using NumberDict = nb::typed<nb::dict, nb::str, nb::float_>;
using NameList = nb::typed<nb::list, nb::str>;
using NameIterator = nb::typed<nb::iterator, nb::str>;
using AnyTuple = nb::typed<nb::tuple, nb::any, nb::ellipsis>;
using SelfResult = Result<"typing_extensions.Self">;

using GivenText = Given<"str">;
using GivenInteger = Given<"int">;
using GivenNumber = Given<"float">;
using GivenOperand = Given<"spiraltorch.typing.TensorLike | float">;
using GivenFactor = Given<"Tensor | float">;
using GivenTensor = Given<"spiraltorch.typing.TensorLike">;
using GivenMemo = Given<"dict[int, typing.Any]">;  // the memo of copy.deepcopy
using GivenPath = Given<"spiraltorch.typing.AnyPath">;
using GivenNumbers = Given<"spiraltorch.typing.Numbers">;
using GivenArray = Given<"spiraltorch.typing.ArrayLike">;
using GivenPoints = Given<"spiraltorch.typing.Points">;
using GivenTensors = Given<"collections.abc.Sequence[spiraltorch.typing.TensorLike]">;
using GivenTexts = Given<"collections.abc.Sequence[str]">;
using GivenColumn = Given<"str | int">;
using GivenColumns = Given<"spiraltorch.typing.Columns">;
using GivenTable = Given<"spiraltorch.typing.TableRows">;
using GivenArrowStream = Given<"spiraltorch.typing.SupportsArrowStream">;
using GivenLoss = Given<"spiraltorch.typing.AnyLoss">;
using GivenBatches = Given<"spiraltorch.typing.Batches">;
using GivenMetrics = Given<"spiraltorch.typing.Metrics">;
using GivenBandWeights = Given<"spiraltorch.typing.BandWeights">;
using GivenFitProgress = Given<"bool | collections.abc.Callable[[ProgressEvent], typing.Any]">;
using GivenEmbeddingProgress =
    Given<"bool | collections.abc.Callable[[EmbeddingProgress], bool | None]">;

/// Signatures for nb::sig: `__eq__`, `__exit__` and `__dlpack__`.
constexpr const char* kEquals = "def __eq__(self, other: object, /) -> bool";
constexpr const char* kExit = "def __exit__(self, *args: typing.Any) -> None";
constexpr const char* kToDLPack = "def __dlpack__(self, **options: typing.Any) -> typing.Any";
