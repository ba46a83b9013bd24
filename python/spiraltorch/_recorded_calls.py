"""Classifies the core's functions for recording: operations, metadata queries or unsupported.

The operations themselves are in the core's table. A function that is named nowhere is refused too,
if it gets a tensor that the recording follows.
"""

from __future__ import annotations

import functools
import json
from typing import Any

from . import _core

_native: Any = _core

# For each operation, its parameters with the types that they take.
OPERATIONS: dict[str, dict[str, list[str]]] = json.loads(_native._operations())

# The prefix of each class's operation names. Free functions are listed under "".
PREFIXES = {"": "", "Tensor": "", "IndexTensor": "indices.", "Mask": "mask."}
PREFIXES |= {"SparseMatrix": "sparse.", "Euclidean": "manifold."}
PREFIXES |= dict.fromkeys(
    ("PoincareBall", "Lorentz", "LearnableBall", "LearnableLorentz"), "manifold."
)

# Python's other names for operations. The methods in `REFLECTED` swap their operands.
REFLECTED = {"Tensor.__radd__", "Tensor.__rsub__", "Tensor.__rmul__", "Tensor.__rtruediv__"}
REFLECTED |= {"Tensor.__rmatmul__"}
# Operations that change their first operand. A recording gives it a new value instead.
IN_PLACE = {"__iadd__": "add", "__isub__": "sub", "__imul__": "mul", "__itruediv__": "div"}
IN_PLACE |= {"add_": "add", "sub_": "sub", "mul_": "mul", "div_": "div"}
IN_PLACE |= {"__ipow__": "pow", "__imatmul__": "matmul"}
_SPELLINGS = {
    **IN_PLACE,
    **dict.fromkeys(("split", "chunk", "unbind"), "part"),
    **{"view": "reshape", "_present": "clone", "Tensor.index_select": "index"},
    **{f"_{name}": name for name in ("cat", "stack", "arange", "filled", "pad")},
    **{f"_indices_{name}": f"indices.{name}" for name in ("cat", "stack")},
    **{f"_masks_{name}": f"mask.{name}" for name in ("cat", "stack")},
    **{"__add__": "add", "__sub__": "sub", "__mul__": "mul", "__truediv__": "div"},
    **{"__radd__": "add", "__rsub__": "sub", "__rmul__": "mul", "__rtruediv__": "div"},
    **{"__matmul__": "matmul", "__pow__": "pow", "__neg__": "neg", "__abs__": "abs"},
    **{"__lt__": "less", "__le__": "less_equal", "__gt__": "greater", "__ge__": "greater_equal"},
    **{"eq": "equal", "ne": "not_equal", "hadamard": "mul", "T": "transpose"},
    **{"__and__": "and", "__or__": "or", "__xor__": "xor", "__invert__": "not"},
    **{"__getitem__": "index", "__init__": "from"},
    **{"Tensor._data_alias": "detach", "IndexTensor._data_alias": "from"},
    **{"Tensor.__rmatmul__": "matmul", "SparseMatrix.__rmatmul__": "rmatmul"},
}

# Indices and masks are compared as tensors.
_COMPARED = {"Tensor", "IndexTensor", "Mask"}
_EQUALITIES = {"__eq__": "equal", "__ne__": "not_equal"}

SIZES = {"rows", "cols", "shape", "__len__"}
# Calls that do not change any value. A loaded model keeps all its tensors on one device.
ALIASES = {"to", "__copy__", "contiguous"}
# Calls that neither read nor compute tensor values.
FACTS = {"device", "dtype", "ndim", "requires_grad", "is_leaf", "manifold", "rim", "log_curvature"}
FACTS |= {"__repr__", "__eq__", "__ne__", "_magnitude"}

READS_VALUES = (
    "reads a tensor's values into Python, so what follows may depend on them. Compute with "
    "tensors instead, and choose between them with st.where"
)
READS_ELEMENT = (
    "reads one of a tensor's values into Python, so what follows may depend on it. Take a slice "
    "instead, as in ids[i : i + 1], which is a tensor"
)
LEAVES_LIBRARY = (
    "passes a tensor to NumPy or another library, whose work cannot be recorded. Use the methods "
    "of Tensor, and convert NumPy's constants with Tensor() or float() first"
)
CATCHES = (
    "catches the {} of this call, which may succeed for other inputs. Remove the fallback, or give "
    "an example for which the call succeeds"
)
LOOPS = "loops over the rows of a tensor. Compute with all rows at once"
WRITES = "changes a tensor in place. Compute a new one, as with st.where or st.cat"
DRAWS = "draws random numbers. Draw them only in training mode, or outside the model"
SHARES = (
    "shares a tensor between a layer of a Sequential, Residual or Packed and the code around that "
    "container. Call the layers one by one, and pass the tensor on"
)
KEEPS_INPUT = (
    "uses a result of an earlier call's inputs, which the model keeps as its state or in a cache. "
    "Compute it in each call, or make it an input"
)
HAS_NO_OPERATION = "is not among the operations that a file can store. Call it outside the model"

_REFUSED_NAMES = {
    READS_VALUES: "item tolist data sum_axis0 squared_l2_norm allclose hyperbolic_distance nnz "
    "product_dist frozen distance state_dict count Mask.mean band_split "
    "__bool__ __int__ __float__ __index__ __contains__ __getstate__ __deepcopy__ "
    "__reduce_ex__",
    LEAVES_LIBRARY: "numpy to_scipy __array__ __array_interface__ __array_ufunc__ __jax_array__ "
    "__array_function__ __dlpack__ __dlpack_device__ __buffer__ __release_buffer__",
    LOOPS: "__iter__",
    WRITES: "__setitem__ add_row_inplace add_scaled_inplace copy_ fill_",
    DRAWS: "rand randn multinomial sample_logits sample_neighbors sample_negative_edges "
    "split_edges _rand _randn _randint _randperm",
    "builds a sparse matrix from the model's tensors. Give the matrix to forward as an input, or "
    "use with_values of a fixed one": "from_coo from_csr from_edges from_edge_index "
    "from_hierarchy from_scipy",
    "creates a tensor from another one. Use that one itself, or its clone()": "Tensor.__init__ "
    "Parameter.__init__ from_array from_dlpack from_rows",
    "computes or changes gradients. Do that outside forward": "backward grad requires_grad_ "
    "zero_grad attach_tape detach_tape tape",
    "is an autograd.Function, whose backward is Python code. Write it with the methods of Tensor, "
    "and stop gradients with detach()": "_record_function",
    HAS_NO_OPERATION: "save load LearnableBall.view PoincareBall.view rank compact_range "
    "filtered_ranks __setstate__",
}
_REFUSALS = {name: why for why, names in _REFUSED_NAMES.items() for name in names.split()}


def refusal_of(owner: str, name: str) -> str | None:
    """Returns the reason why a function cannot be recorded, or None."""
    return _REFUSALS.get(f"{owner}.{name}", _REFUSALS.get(name))


def operation_of(owner: str, name: str) -> str | None:
    """Returns a function's name in the core's table of operations, or None."""
    if owner in _COMPARED and name in _EQUALITIES:
        return _EQUALITIES[name]
    if owner not in PREFIXES:
        return None
    found = PREFIXES[owner] + _SPELLINGS.get(f"{owner}.{name}", _SPELLINGS.get(name, name))
    return found if found in OPERATIONS else None


@functools.cache
def function_names() -> dict[int, tuple[str, str]]:
    """Maps the id of each core function to its class and name. Property accessors are unnamed."""
    names = {}
    for name, thing in vars(_core).items():
        names[id(thing)] = "", name
        for own, member in vars(thing).items() if isinstance(thing, type) else ():
            if isinstance(member, property):
                names[id(member.fget)] = name, own
                names[id(member.fset)] = name, own + "_"
            else:
                function = getattr(thing, own) if own in ("shape", "data") else member
                names[id(function)] = name, own
    return names
