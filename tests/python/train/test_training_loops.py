"""Hand-written training loops: manual steps, the gradient mode, idle rows and memory."""

from __future__ import annotations

import gc
import mmap
import operator
import signal
import subprocess
import sys
import weakref
from typing import Any

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn, optim

# The timer's signal gets the handler of Ctrl-C.
INTERRUPTED = """
import signal, sys
import spiraltorch as st
x = st.Tensor.ones(200, 200).requires_grad_()
class Square(st.autograd.Function):
    @staticmethod
    def forward(ctx, x): return x @ x
def function(): Square.apply(x)
def block():
    with st.no_grad(): y = x @ x
@st.no_grad()
def decorated(): return x @ x
signal.signal(signal.SIGALRM, signal.default_int_handler)
modules = set(sys.modules)
for work in (function, block, decorated):
    left_on = 0
    for attempt in range(50):
        try:
            signal.setitimer(signal.ITIMER_REAL, 0.002 + attempt * 0.00003)
            while True: work()
        except KeyboardInterrupt: left_on += st.is_grad_enabled()
        st.set_grad_enabled(True)
    print(left_on)
print(*set(sys.modules) - modules)  # none: Python loses a Ctrl-C that arrives as an import ends
"""


class Keep(st.autograd.Function):
    """The identity, whose context keeps an object."""

    @staticmethod
    def forward(ctx: Any, *args: Any, **_: Any) -> Any:
        x, ctx.kept = args
        return x * 1.0


class Owner:
    last: st.Tensor


@pytest.mark.parametrize("change", [operator.isub, operator.iadd, operator.imul, operator.itruediv])
def test_a_manual_step_changes_the_parameter(change: Any) -> None:
    for p in (nn.Parameter(st.Tensor.ones(1, 2)), st.Tensor.ones(1, 2, requires_grad=True)):
        p.sum().backward()
        assert p.grad is not None
        with st.no_grad():
            assert change(p, 0.5 * p.grad) is p
        assert p.tolist() == [[change(1.0, 0.5)] * 2]


def test_a_parameter_changes_only_without_gradients() -> None:
    p = nn.Parameter(st.Tensor.ones(1, 2))
    total: st.Tensor = p
    with pytest.raises(st.InvalidArgument, match=r"\[\+=\] .* `a = a \+ b`"):
        total += 1
    total = total + 1
    with st.no_grad():
        total -= p
        total *= np.full((1, 2), 3.0)
    assert (total.tolist(), p.tolist()) == ([[3, 3]], [[1, 1]])
    with pytest.raises(TypeError):
        total += "a"


@pytest.mark.skipif(not hasattr(signal, "setitimer"), reason="needs a timer's signal")
def test_fifty_interruptions_leave_gradients_on() -> None:
    printed = subprocess.check_output([sys.executable, "-c", INTERRUPTED], text=True, timeout=120)
    assert printed.split() == ["50"] * 3


def test_the_gradient_mode_is_set_by_a_call_or_for_a_block() -> None:
    x = st.Tensor.ones(1, 1, requires_grad=True)
    with st.no_grad():
        with st.set_grad_enabled(True):
            assert (x * x).requires_grad
        assert not (x * x).requires_grad
        st.set_grad_enabled(True)
        assert (x * x).requires_grad
    with pytest.raises(KeyError), st.set_grad_enabled(False):
        raise KeyError(st.is_grad_enabled())
    assert st.is_grad_enabled()


def test_only_a_full_collection_follows_a_long_chain_of_functions() -> None:
    owner = Owner()
    y = Keep.apply(st.Tensor.ones(1, 1, requires_grad=True), owner)
    for _ in range(1000):
        y = Keep.apply(y, None)
    assert len(gc.get_referents(y)) < 100

    owner.last, alive = y, weakref.ref(owner)
    del owner, y
    gc.collect()
    assert alive() is None


@pytest.mark.parametrize("manifold", [st.nn.Euclidean(), st.Lorentz()], ids=repr)
def test_adams_moments_of_idle_rows_become_zero_and_not_denormal(manifold: Any) -> None:
    weight = nn.Parameter(st.Tensor(2, 9), manifold)
    adam = optim.RiemannianAdam([weight], betas=(0.8, 0.8))
    weight.grad = st.Tensor.full(2, 9, 1e-3)
    adam.step()
    weight.grad = st.Tensor(2, 9)
    for _ in range(400):  # 0.8⁴⁰⁰ is 2·10⁻³⁹
        adam.step()
    moments = adam.state_dict()["slots"][0]
    assert [np.count_nonzero(moments[name].numpy()) for name in ("first", "second")] == [0, 0]


@pytest.mark.skipif(sys.platform != "linux", reason="reads /proc")
def test_a_reshaped_parameter_is_not_held_twice_after_a_step() -> None:
    def megabytes() -> float:
        st.free_unused_memory()
        with open("/proc/self/statm", encoding="ascii") as file:
            return int(file.read().split()[1]) * mmap.PAGESIZE / 2**20

    before = megabytes()
    weight = nn.Parameter(st.Tensor.ones(4096, 4096))
    flat = weight.reshape(-1, 8)
    flat.sum().backward()
    optim.SGD([weight], lr=0.1).step()
    del flat
    weight.grad = None
    assert megabytes() - before < 1.5 * 64


@pytest.mark.parametrize("offset", [0, 2**40], ids=["int32", "int64"])
def test_batches_of_edges_are_numpys_slices(offset: int, device: str) -> None:
    array = offset + np.arange(60).reshape(20, 3)
    edges = st.IndexTensor(array, device=device)
    for key in (np.s_[5:9, :], np.s_[17:3:-4, ::-2], np.s_[19:40, 1:], np.s_[::7, :1]):
        assert edges[key].tolist() == array[key].tolist()
        assert edges[key].device == edges.device
    assert edges[4:4].shape == (0, 3)


@pytest.mark.parametrize("outside", [False, True])
@pytest.mark.parametrize("inside", [False, True])
def test_set_grad_enabled_decorates_a_function(outside, inside):
    with st.set_grad_enabled(outside):
        mode = st.set_grad_enabled(inside)(st.is_grad_enabled)
        assert st.is_grad_enabled() == outside
        assert mode() == inside
        assert st.is_grad_enabled() == outside


@pytest.mark.usefixtures("interruptible")
def test_apply_step_defers_ctrl_c_only_for_a_step_in_python(monkeypatch: Any) -> None:
    class Interrupted(optim.SGD):
        def step(self) -> None:
            signal.raise_signal(signal.SIGINT)
            super().step()

    def step(kind: Any) -> None:
        model(st.Tensor.ones(1, 1)).backward()
        st.ModuleTrainer(optimizer=kind(model.parameters(), lr=1.0)).apply_step(model)
        sum(range(10))  # Python runs its signal handlers after a call

    model = nn.Linear(1, 1)
    before = model.weight.item()
    with pytest.raises(KeyboardInterrupt):
        step(Interrupted)
    assert model.weight.item() == pytest.approx(before - 1)

    with monkeypatch.context() as patch:
        patch.setattr(signal, "signal", None)
        step(optim.SGD)
    assert model.weight.item() == pytest.approx(before - 2)
