"""Writes a random program step by step while it runs, and watches each step."""

import copy
import decimal
import fractions
import gc
import itertools
import math
import pathlib
import pickle
import random
import re
import traceback
import warnings
import weakref

import arguments
import numpy as np
import odd
from catalogue import Target, classes, targets
from child import Emit
from recipes import RECIPES, SHORT, TOGETHER
from state import state

import spiraltorch as st

# An error of these classes names no library; Python itself raises them for wrong arguments.
PLAIN_ERRORS = (
    TypeError,
    AttributeError,
    KeyError,
    StopIteration,
    BufferError,
    RecursionError,
    odd.Own,
)
# Python's words about its own objects, which go through us as they are.
FOREIGN = (
    "base 10: [\"']|released memoryview|sub-views|closed file|index-sized|^[a-z]+ index out of"
    "|^could not convert string to float: [\"']|^cannot convert float"
    "|^The truth value of an array"
    "|^setting an array element with a sequence|^only integers, slices"
    "|^operands could not be broadcast together|is out of bounds for (axis|array)"
    "|^too many indices for|^No module named 'jax'"
    "|^matmul: Input operand"
    r"|^tuple\.index\(x\)"  # a batch is a tuple
    "|^Python int too large to convert to C int"  # an axis that goes to NumPy with `out`
    "|^attempt to get arg(max|min) of an empty|^zero-size array to reduction"  # NumPy's
    "|^Unable to coerce to (DataFrame|Series)|^Data must be 1-dimensional"  # pandas' operators
)
# docs/training.md: batches that were finished before an exception stay finished.
IN_BATCHES = re.compile(r"ModuleTrainer\.(fit|train_epoch|evaluate)|SpiralSession\.train_epoch")
# What the generator does to any object, beside the library's own calls.
COMMON = [
    *("repr({any})", "str({any})", "hash({any})", "{any} == {any}", "list({any})", "len({any})"),
    *(
        "copy.copy({any})",
        "copy.deepcopy({any})",
        "pickle.loads(pickle.dumps({any}))",
        "np.asarray({any})",
    ),
    *(
        "memoryview({any})",
        "iter({any})",
        "next({any})",
        "bool({any})",
        "{T} {op} {any}",
        "{any} {op} {T}",
    ),
    *("np.from_dlpack({any})", "int({any})", "float({any})", "del", "{any}[{odd}]", "{any}({any})"),
]
FILES = r"'(edges|points|lines|state|cut|empty|embedding|checkpoint)\b"
OPERATORS = ("+", "-", "*", "/", "@", "**", "<", "==", "%", "//")


def namespace() -> dict[str, object]:
    """What the steps see."""
    helpers = {name: value for name, value in vars(odd).items() if not name.startswith("_")}
    modules = (copy, decimal, fractions, gc, itertools, pathlib, pickle, weakref)
    named = {module.__name__: module for module in modules}
    return {**helpers, **named, "st": st, "np": np, "nan": math.nan, "inf": math.inf}


def complaint(error: BaseException) -> str:
    """What is wrong about an exception, or nothing."""
    text = str(error)
    if "std::" in text or "nanobind:" in text:
        return "an error of C++"
    if isinstance(error, st.Error):
        if getattr(error, "code", "") == "internal":
            return "an internal error"
        # A value, or else the operation and a statement of several words, also in Python's form.
        statement = re.match(r"(\[[^]]+\]|[\w.]+\(\)) \S+ \S+ \S", text)
        says = "got" in text or "expected" in text or statement
        return "" if says else "an error that names nothing"
    if isinstance(error, pickle.PicklingError) and "<lambda>" in text:
        return ""  # the program's own function
    if isinstance(error, ImportError) and "pip install" in text:
        return ""  # an optional package
    if isinstance(error, PLAIN_ERRORS) or re.search(FOREIGN, text):
        return ""
    return f"a bare {type(error).__name__}"


class Writer:
    """The program so far, its variables and their states."""

    def __init__(self, emit: Emit, rng: random.Random) -> None:
        self.emit, self.rng = emit, rng
        self.seen = namespace()
        self.states: dict[str, str] = {}
        self.calls: list[str] = []
        self.count = 0
        self.has_files = False
        warnings.simplefilter("ignore")

    def step(self, text: str, label: str) -> bool:
        """Runs a statement; whether it did not raise."""
        self.emit("step", text, label)
        if not self.has_files and re.search(FILES, text):
            odd.write_files()
            self.has_files = True
        try:
            exec(compile(text, "<step>", "exec"), self.seen)
        except NameError as error:  # a step that was left out
            if re.match(r"name 'v\d+' is not", str(error)):
                return False
            self._judge(error, label)
            return False
        except Exception as error:
            self.emit("raised")
            self._judge(error, label)
            return False
        self.states = self._read()
        return True

    def _read(self) -> dict[str, str]:
        return {name: state(v) for name, v in self.seen.items() if re.fullmatch(r"v\d+", name)}

    def _judge(self, error: Exception, label: str) -> None:
        text = f"{type(error).__name__}: {str(error)[:600]}"
        if label.startswith("st.") and (wrong := complaint(error)):
            self.emit("finding", wrong, label, text)
        now = self._read()
        # A callback of the program itself may have raised, when work was done already.
        frames = [frame.f_code.co_filename for frame, _ in traceback.walk_tb(error.__traceback__)]
        from_callback = "<step>" in frames[2:] or odd.__file__ in frames[2:]
        watched = label.startswith("st.") and not from_callback and not IN_BATCHES.search(label)
        for name, before in self.states.items():
            if watched and now.get(name, before) != before:
                changed = f"{name} was {before[:300]}, is {now[name][:300]} after {text}"
                self.emit("finding", "changed by a call that raised", label, changed)
                break
        self.states = now

    # From here on: choosing.

    def variables(self, kind: type = object) -> list[str]:
        return [n for n, v in self.seen.items() if re.fullmatch(r"v\d+", n) and isinstance(v, kind)]

    def new(self, expression: str, label: str) -> str | None:
        """Names what an expression gives."""
        self.count += 1
        name = f"v{self.count}"
        return name if self.step(f"{name} = {expression}", label) else None

    def make(self, name: str, depth: int = 0) -> str:
        """A variable of a class, by recipe or by any function that returns one; else None."""
        for _ in range(3):
            if name in RECIPES:
                first, *others = self.rng.choice(RECIPES[name])
                made = self.new(self.fill(first, depth + 1), "recipe")
                for other in others:
                    if made:
                        self.step(self.fill(other.replace("{v}", made), depth + 1), "recipe")
            else:
                found = [t for t in targets() if t.returns == name and t.flavour == "call"]
                if not found:
                    break
                made = self.new(self.call(self.rng.choice(found), depth + 1, 0), "recipe")
            if made:
                return made
        return "None"

    def fill(self, template: str, depth: int = 0) -> str:
        return re.sub(r"\{([A-Za-z]\w*)\}", lambda found: self._slot(found[1], depth), template)

    def _slot(self, name: str, depth: int) -> str:
        if name == "op":
            return self.rng.choice(OPERATORS)
        if name == "odd":
            return self.fill(arguments.odd(self.rng), depth + 1)
        if name == "half":
            path = self.rng.choice(list(classes()))
            return f"{path}.__new__({path})"
        if name == "empty":
            return f"st.topk({self._slot('T', depth)}, 0).values"
        if name == "call":
            return self.rng.choice(self.calls) if self.calls else "None"
        name = SHORT.get(name, name)
        kinds = {kind.__name__: kind for kind in classes().values()}
        known = self.variables(object if name == "any" else kinds.get(name, type(None)))
        if known and (self.rng.random() < 0.6 or depth > 4):
            return self.rng.choice(known)
        if name == "any" and self.rng.random() < 0.04:
            return self._slot("half", depth)
        if name == "any":
            name = self.rng.choice(list(kinds))
        return self.make(name, depth) if depth <= 4 else "None"

    def call(self, target: Target, depth: int = 0, strange: float = 0.45) -> str:
        """The text of a call, with an argument or two that nobody expects if `strange`."""
        if (together := TOGETHER.get(target.name)) and self.rng.random() < 0.4:
            text = f"{target.text}({self.fill(self.rng.choice(together), depth)})"
            return f"{self._slot(target.owner.__name__, depth)}.{text}" if target.owner else text
        parameters = self.rng.choice(target.overloads)
        owner = target.owner.__name__ if target.owner else ""
        given = [p for p in parameters if p.required or self.rng.random() < 0.35]
        odd_ones: set[int] = set()
        if given and self.rng.random() < strange:
            odd_ones = {self.rng.randrange(len(given)) for _ in range(self.rng.choice((1, 1, 2)))}
        texts, skipped = [], False
        for i, p in enumerate(given):
            value = (
                arguments.odd(self.rng)
                if i in odd_ones
                else arguments.expected(self.rng, p.name, p.kind, owner)
            )
            value = self.fill(value, depth)
            skipped = skipped or p.by_name or p is not parameters[i]
            texts.append(f"{p.name}={value}" if skipped else value)
        text = f"{target.text}({', '.join(texts)})"
        if target.owner is None:
            return text
        if target.text == "__setstate__" and self.rng.random() < 0.9:
            path = next(path for path, kind in classes().items() if kind is target.owner)
            state = self.fill(
                arguments.expected(self.rng, "state of itself", "", target.owner.__name__)
            )
            return f"restored({path}, {state})"
        if strange and self.rng.random() < 0.03:
            return f"{self.fill('{half}')}.{text}"
        itself = self._slot(target.owner.__name__, depth)
        if target.flavour == "get":
            return f"{itself}.{target.text}"
        return f"{itself}.{text}"

    def random_step(self, target: Target) -> None:
        """Calls the target, or does something that Python does to all objects."""
        if self.rng.random() < 0.15:
            text = self.fill(self.rng.choice(COMMON))
            if text != "del":
                self.new(text, "st. any object")
            elif names := self.variables():
                gone = self.rng.choice(names)
                self.states.pop(gone)
                self.step(f"del {gone}; gc.collect()", "del")
            return
        if target.flavour == "set":
            assert target.owner is not None
            owner = self._slot(target.owner.__name__, 0)
            value = self.fill(self.rng.choice(["{T}", "{odd}", "{odd}", "None", "{any}"]))
            self.step(f"{owner}.{target.text} = {value}", target.name)
            return
        text = self.call(target)
        self.calls.append(text)
        self.new(text, target.name)
