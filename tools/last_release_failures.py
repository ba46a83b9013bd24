"""A pytest plug-in that marks the tests of the last release which this build is expected to fail.

Each has its reason in `FAILURES`. Any other failure is a break. `tools/check_last_release.sh` uses
the plug-in.
"""

import gc
from collections.abc import Sequence
from fnmatch import fnmatchcase

import pytest

Errors = tuple[type[BaseException], ...]
FAILED_ASSERTIONS: Errors = AssertionError, pytest.fail.Exception  # `pytest.raises` throws the last

# New warnings that are ignored in these tests. The patterns match the beginning of a message.
NEW_WARNINGS: dict[str, str] = {}

OTHER_ERRORS: dict[str, Errors] = {}

# The tests that fail, by their reason. Each must fail in an assertion, or with another error that
# is listed for its reason.
FAILURES: dict[str, tuple[str, ...]] = {}


def pytest_collection_modifyitems(items: Sequence[pytest.Item]) -> None:
    for item in items:
        name = f"{item.path.name}::{item.name}"
        for tests, message in NEW_WARNINGS.items():
            if fnmatchcase(name, tests):
                item.add_marker(pytest.mark.filterwarnings(f"ignore:{message}"))
        for reason, patterns in FAILURES.items():
            if any(fnmatchcase(name, tests) for tests in patterns):
                raises = FAILED_ASSERTIONS + OTHER_ERRORS.get(reason, ())
                item.add_marker(pytest.mark.xfail(reason=reason, raises=raises, strict=True))


def pytest_runtest_setup(item: pytest.Item) -> None:
    """Collects garbage before the test that counts Arrow's allocated bytes. The traceback of an
    expected failure may still hold Arrow memory."""
    if item.name == "test_memory_is_given_back":
        gc.collect()
