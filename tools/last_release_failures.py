"""A pytest plug-in that marks the tests of the last release which this build is expected to fail.

The only reasons are an inventory of names, a corrected result, a new warning, a lifted refusal and
a private function. Any other failure is a break. `tools/check_last_release.sh` uses it.
"""

import gc
from collections.abc import Sequence
from fnmatch import fnmatchcase

import pytest

# A test that gets a new warning runs on without it. The patterns match the beginning of a message.
NEW_WARNINGS = {
    "test_golden.py::*": r".resonate. the input lies outside the ball",
}

Errors = tuple[type[BaseException], ...]
FAILED_ASSERTIONS: Errors = AssertionError, pytest.fail.Exception  # the latter of `pytest.raises`
LACKING_ENTRIES: Errors = KeyError, TypeError

NEW_NAMES = "inventory of names: its table lacks the new ones"
DEFAULT_STEP = "corrected result: the default step depended on the value of the loss"

# Each of these must fail in an assertion, or an inventory for lack of an entry.
FAILURES = {
    "test_array_arguments.py::test_every_argument_has_a_case": NEW_NAMES,
}


def pytest_collection_modifyitems(items: Sequence[pytest.Item]) -> None:
    for item in items:
        name = f"{item.path.name}::{item.name}"
        for tests, message in NEW_WARNINGS.items():
            if fnmatchcase(name, tests):
                item.add_marker(pytest.mark.filterwarnings(f"ignore:{message}"))
        for tests, reason in FAILURES.items():
            if fnmatchcase(name, tests):
                raises = FAILED_ASSERTIONS + (LACKING_ENTRIES if reason == NEW_NAMES else ())
                item.add_marker(pytest.mark.xfail(reason=reason, raises=raises, strict=True))


def pytest_runtest_setup(item: pytest.Item) -> None:
    """This test counts Arrow's bytes, which the traceback of an expected failure may still hold."""
    if item.name == "test_memory_is_given_back":
        gc.collect()
