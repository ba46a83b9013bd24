"""Runs a program of tensors beside its NumPy program, and compares all values after each step."""

from __future__ import annotations

import copy
import pickle
import re
import warnings
from dataclasses import dataclass, field

import cells
import model
import numpy as np

import spiraltorch as st

REFUSALS = (st.Error, TypeError)
NUMPY = "read-only|broadcast"  # in its own refusals


class Wrong(Exception):
    """A value, shape or gradient that is not NumPy's."""


class Warned(Exception):
    """The library said that a gradient is lost: nobody loses it unawares, and the program ends."""


@dataclass
class Done:
    """A step that both programs took, with what the next ones build on."""

    text: str
    shares: bool
    rounded: dict[str, np.ndarray] = field(default_factory=dict)
    arrays: list[str] = field(default_factory=list)


def elements(x: object) -> np.ndarray:
    """The values of a tensor, array or number of the library's program."""
    if isinstance(x, st.Tensor):
        # Not by np.asarray: the library takes care of memory that others hold, and would all of it.
        return np.array(x.data(), float).reshape(x.shape())
    return np.array(x, float)


def memory(x: object) -> cells.Cells | None:
    return x.memory if isinstance(x, (model.Tensor, model.Array)) else None


def far(got: np.ndarray, expected: np.ndarray, slack: np.ndarray) -> np.ndarray:
    """Where float32 and the operation's rounding don't explain a difference."""
    with np.errstate(all="ignore"):
        rounded = expected.astype(np.float32).astype(float)
        close = np.abs(got - expected) <= slack + 2.0**-126
        return ~(close | (got == rounded) | (np.isnan(got) & np.isnan(expected)))


class Copies:
    """In the place of `copy` and `pickle`: memory of its own, and a leaf stays one."""

    @staticmethod
    def deepcopy(x: model.Tensor) -> model.Tensor:
        out = model.Tensor(x.memory.fixed())
        return out.requires_grad_() if x.tracked and x.leaf is not None else out

    dumps = deepcopy

    @staticmethod
    def loads(x: model.Tensor) -> model.Tensor:
        return x

    @staticmethod
    def copy(x: model.Tensor) -> model.Tensor:
        return x


class Twin:
    def __init__(self) -> None:
        self.real: dict[str, object] = {"st": st, "np": np, "copy": copy, "pickle": pickle}
        self.ours: dict[str, object] = {}
        self.done: list[Done] = []
        self.restart(None)

    def restart(self, varied: tuple[int, int, int] | None) -> model.Run:
        self.ours = {**model.namespace(), "copy": Copies, "pickle": Copies}
        cells.EDGES.clear()
        return model.begin(varied)

    def names(self) -> list[str]:
        return [name for name in self.real if name[0] in "xa" and name[1:].isdigit()]

    def step(self, text: str) -> bool:
        """Whether both took the step. An operation may refuse, if it then changes nothing."""
        try:
            with np.errstate(all="ignore"), warnings.catch_warnings(record=True) as said:
                warnings.simplefilter("always")
                exec(text, self.real)
            if said:
                raise Warned(str(said[0].message))
        except REFUSALS as error:
            if "std::" in str(error):
                raise Wrong(f"{type(error).__name__}: {error}") from error
            self.compare(Done(text, False), f"refused ({type(error).__name__}: {error})")
            return False
        except (NameError, ValueError) as error:
            if isinstance(error, ValueError) and not re.search(NUMPY, str(error)):
                raise Wrong(f"{type(error).__name__}: {error}") from error
            self.compare(Done(text, False), "refused")
            return False
        done = Done(text, self._shares(text))
        model.RUN.shares = done.shares
        try:
            with np.errstate(all="ignore"):
                exec(text, self.ours)
        except Exception as error:
            raise Wrong(f"accepted, though NumPy says {type(error).__name__}: {error}") from error
        self.compare(done, "done")
        self.done.append(done)
        return True

    def _shares(self, text: str) -> bool:
        """Whether from_array took the memory of the array itself, as it may."""
        if "from_array(" not in text:
            return False
        made, source = self.real[text.split()[0]], text.partition("from_array(")[2].rstrip(")")
        array = eval(source, self.real)
        assert isinstance(made, st.Tensor) and isinstance(array, np.ndarray)
        if not array.size or not array.flags.writeable:
            return False
        before = array.flat[0].copy()
        array.flat[0] = 2 if before == 1 else 1
        shared = made.data()[0] == array.flat[0]
        array.flat[0] = before
        return shared

    def compare(self, done: Done, what: str) -> None:
        """All variables, also those that a step should have left alone."""
        for name in self.names():
            if name not in self.ours:
                continue
            x, y = self.real[name], self.ours[name]
            got, store = elements(x), memory(y)
            expected = store.value.real if store else np.array(y, float)
            slack = store.slack if store else np.zeros(expected.shape)
            if isinstance(x, np.ndarray) and isinstance(y, model.Tensor) and not y.tracked:
                done.arrays.append(name)  # docs/tensors.md: with constants NumPy gives arrays
            elif isinstance(y, model.Tensor) and not isinstance(x, st.Tensor):
                raise Wrong(f"{what}: {name} is an {type(x).__name__}, expected a Tensor")
            if got.shape != expected.shape:
                raise Wrong(f"{what}: {name} has shape {got.shape}, expected {expected.shape}")
            if (wrong := np.argwhere(far(got, expected, slack))).size:
                at = tuple(wrong[0])
                place = f"{name}{[int(i) for i in at]}"
                raise Wrong(f"{what}: {place} is {got[at]:.9g}, expected {expected[at]:.9g}")
            if (
                isinstance(y, model.Tensor) and y.tracked and got.size and not x.requires_grad  # type: ignore
            ):
                raise Wrong(f"{what}: {name} has lost its gradient")
            if store and not np.array_equal(got, expected, equal_nan=True):
                done.rounded[name] = got
        self._follow(done)
        for name in self.names():
            if store := memory(self.ours.get(name)):
                store.slack[...] = 0

    def _follow(self, done: Done) -> None:
        """From here on both programs go on with float32's numbers, so errors don't add up."""
        for name in done.arrays:
            self.ours[name] = model.Array(self.ours[name].memory)  # type: ignore[attr-defined]
        for name, values in done.rounded.items():
            if store := memory(self.ours[name]):
                store.value.real[...] = values

    def check_gradients(self) -> int:
        """Each number of each leaf is varied in a run of its own; how many there were."""
        leaves = {
            name: y.leaf
            for name, y in self.ours.items()
            if isinstance(y, model.Tensor) and y.leaf is not None
        }
        count = 0
        for name, leaf in leaves.items():
            x = self.real[name]
            assert isinstance(x, st.Tensor)
            found = elements(x.grad) if x.grad is not None else np.zeros(x.shape())
            places = list(np.ndindex(*x.shape()))
            for at in places[:: len(places) // 12 + 1]:
                run = self.restart((leaf, *at))  # type: ignore[arg-type]
                for done in self.done:
                    run.shares = done.shares
                    with np.errstate(all="ignore"):
                        exec(done.text, self.ours)
                    self._follow(done)
                count += 1
                # Each operation rounds a few times on the way back.
                allowed = 4 * (len(self.done) + 2) * 2.0**-24 * run.sway + 1e-30
                if cells.EDGES and not np.isfinite(found[at]):
                    continue
                if not run.sway < 1e10 or np.isnan(
                    run.gradient
                ):  # the value is NaN then, for all to see
                    continue
                if not abs(found[at] - run.gradient) <= allowed:
                    raise Wrong(
                        f"the gradient of {name}{list(at)} is {found[at]:.9g}, "
                        f"expected {run.gradient:.9g} ± {allowed:.2g}"
                    )
        return count
