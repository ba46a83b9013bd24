"""Runs a graph of ONNX in less precision than it was exported with, for tests and benchmarks."""

# mypy: disable-error-code="import-not-found, import-untyped, misc, no-untyped-call"

from __future__ import annotations

import copy
from typing import TYPE_CHECKING, Any

import numpy as np
import torch  # before ONNX Runtime, because it may need a newer C++ library than the system's
from torch import Tensor

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    Run = Callable[[Sequence[Tensor]], list[Tensor]]


def _caller(graph: Any, run: Callable[[dict[str, Any]], Any]) -> Run:
    names = [port.name for port in graph.graph.input]

    def call(inputs: Sequence[Tensor]) -> list[Tensor]:
        feed = {name: x.numpy() for name, x in zip(names, inputs, strict=True)}
        return [torch.tensor(y) for y in run(feed)]

    return call


def in_onnx_runtime(graph: Any) -> Run:
    import onnxruntime

    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = 1
    session = onnxruntime.InferenceSession(graph.SerializeToString(), options)
    return _caller(graph, lambda feed: session.run(None, feed))


def in_float16(graph: Any, **options: Any) -> Run:
    """ONNX Runtime's conversion, in ONNX's reference evaluator. On a CPU, ONNX Runtime itself would
    compute in float32. Inputs and results stay float32."""
    from onnx.reference import ReferenceEvaluator
    from onnxruntime.transformers.float16 import convert_float_to_float16
    from onnxruntime.transformers.onnx_model import OnnxModel

    half = OnnxModel(convert_float_to_float16(copy.deepcopy(graph), keep_io_types=True, **options))
    half.topological_sort()
    evaluator = ReferenceEvaluator(half.model)
    # Like a runtime, it does not warn of an overflow, such as that of a mask.
    return _caller(graph, np.errstate(all="ignore")(lambda feed: evaluator.run(None, feed)))


def without_float64(graph: Any) -> Run:
    """With float32 in the place of each float64, in ONNX Runtime."""
    from onnx import TensorProto, numpy_helper

    narrow = copy.deepcopy(graph)
    attributes = [attribute for node in narrow.graph.node for attribute in node.attribute]
    for tensor in (*narrow.graph.initializer, *(attribute.t for attribute in attributes)):
        if tensor.data_type == TensorProto.DOUBLE:
            with np.errstate(over="ignore"):  # the least float64, of a mask, becomes −∞
                values = numpy_helper.to_array(tensor).astype("float32")
            tensor.CopyFrom(numpy_helper.from_array(values, tensor.name))
    for attribute in attributes:
        if attribute.name == "to" and attribute.i == TensorProto.DOUBLE:
            attribute.i = TensorProto.FLOAT
    del narrow.graph.value_info[:]
    return in_onnx_runtime(narrow)


def in_openvino(graph: Any) -> Run:
    """With the hint, because some processors have bfloat16 by default."""
    import openvino

    core, options = openvino.Core(), {"INFERENCE_NUM_THREADS": 1, "INFERENCE_PRECISION_HINT": "f32"}
    compiled = core.compile_model(core.read_model(graph.SerializeToString()), "CPU", options)
    return _caller(graph, lambda feed: compiled(list(feed.values())).to_tuple())
