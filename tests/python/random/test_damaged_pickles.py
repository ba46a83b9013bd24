"""A damaged pickle raises an exception, and never ends the process.

The classes and their examples are those of stored_objects.py, so a new class is tested too.
"""

import contextlib
import copy
import os
import subprocess
import sys
import warnings
from collections.abc import Iterator
from itertools import islice
from typing import Any

import stored_objects as examples

NO_STATES = [(), [], {}, 0, "text", b"", (None,), (0,) * 12]
MOST_PARTS = 12  # of a sequence or dict that are damaged in turn


def damaged(value: Any, depth: int = 0) -> Iterator[Any]:
    """Copies of a value, of which one part is missing, too long, out of range or None."""
    yield None
    if isinstance(value, bytes | str):
        yield from (value[:0], value[:-1], value[: len(value) // 2], value * 2)
    elif isinstance(value, int | float) and not isinstance(value, bool):
        yield from (-1, 0, value + 1, 2**31 - 1)
    elif isinstance(value, dict) and depth < 4:
        for key in islice(value, MOST_PARTS):
            yield {name: part for name, part in value.items() if name != key}
            yield from (value | {key: part} for part in damaged(value[key], depth + 1))
    elif isinstance(value, tuple | list) and depth < 4:
        kind, parts = tuple if isinstance(value, tuple) else list, list(value)
        yield from (kind(), kind(parts[:-1]), kind(parts[1:]), kind(parts + parts[-1:]))
        for i in range(min(len(parts), MOST_PARTS if kind is tuple else 1)):
            for part in damaged(parts[i], depth + 1):
                yield kind([*parts[:i], part, *parts[i + 1 :]])


def without_bytes(state: Any) -> Iterator[Any]:
    """Copies of a state in which a block of bytes is empty or cut in half."""
    if isinstance(state, bytes) and state:
        yield from (b"", state[: len(state) // 2])
    for i, value in enumerate(state if isinstance(state, tuple) else ()):
        yield from ((*state[:i], part, *state[i + 1 :]) for part in without_bytes(value))


def use(thing: Any) -> None:
    """Reads an object in all general ways, each of which may raise."""
    for read in (examples.facts, str, copy.copy, lambda x: list(islice(x, 300)), dict):
        with contextlib.suppress(Exception):
            read(thing)
    for method in ("to_dict", "to_pandas", "json", "text", "summary", "_repr_html_"):
        with contextlib.suppress(Exception):
            getattr(thing, method)()


def is_refused(reduced: tuple[Any, ...], state: Any) -> bool:
    thing = reduced[0](*reduced[1])
    try:
        thing.__setstate__(state)
    except Exception:
        return True
    use(thing)
    return False


def damage_all(names: list[str]) -> None:
    """Prints each class before it is tried, so that a crash can be attributed."""
    warnings.simplefilter("ignore")
    for kind, thing in {type(thing): thing for thing in examples.objects(200)}.items():
        if not hasattr(kind, "__setstate__") or not examples.is_pickled(kind):
            continue
        reduced = thing.__reduce_ex__(4)
        if len(reduced) < 3 or (names and kind.__name__ not in names):
            continue
        print(kind.__name__, flush=True)
        for state in NO_STATES:
            assert is_refused(reduced, state), f"{kind.__name__} takes the state {state!r}"
        # The state of a hierarchy does not count its edges, so fewer edges are a valid state.
        for state in without_bytes(reduced[2]) if kind.__name__ != "Hierarchy" else ():
            assert is_refused(reduced, state), f"{kind.__name__} takes a state without its data"
        if kind.__name__ != "SentenceEncoder" or examples.LONG:  # each attempt loads the model
            for state in damaged(reduced[2]):  # some of these describe another valid object
                is_refused(reduced, state)


def test_setstate_raises_for_a_damaged_state() -> None:
    command = [sys.executable, "-X", "faulthandler", __file__]
    environment = os.environ | {"PYTHONPATH": os.pathsep.join(sys.path)}
    done = subprocess.run(command, capture_output=True, text=True, check=False, env=environment)
    tried = done.stdout.split()
    assert done.returncode == 0, f"{tried[-1:]}: {done.stderr[:2000]}"
    assert {"Tensor", "Hierarchy", "HierarchyMapping", "PathAnswers", "Linear"} <= set(tried)


if __name__ == "__main__":
    damage_all(sys.argv[1:])
