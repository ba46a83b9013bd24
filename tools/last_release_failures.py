"""A pytest plug-in that marks the tests of the last release which this build is expected to fail.

Each has its reason in `FAILURES`. Any other failure is a break. `tools/check_last_release.sh` uses
the plug-in.
"""

import gc
from collections.abc import Sequence
from fnmatch import fnmatchcase

import pytest

FAILED_ASSERTIONS = AssertionError, pytest.fail.Exception  # `pytest.raises` throws the last

# The tests that fail, by their reason. Each must fail in an assertion.
FAILURES = {
    "inventory of names: its table lacks the new ones": (
        "test_package.py::test_stubs_are_current",
        "test_package.py::test_the_wheel_declares_no_dependency_and_its_version",
        "test_torch_calls.py::test_every_layer_has_bounds",
        "test_torch_deployment.py::test_every_public_layer_loss_and_operation_has_a_row",
        "test_torch_loading.py::test_the_list_has_every_class",
        "test_torch_modes.py::test_the_table_has_every_class_in_every_pair_of_modes",
    ),
    "corrected result: a column of losses times a list of weights is no outer product": (
        "test_loss_reductions.py::test_other_columns_and_other_lengths_still_broadcast",
    ),
}


def pytest_collection_modifyitems(items: Sequence[pytest.Item]) -> None:
    for item in items:
        name = f"{item.path.name}::{item.name}"
        for reason, patterns in FAILURES.items():
            if any(fnmatchcase(name, tests) for tests in patterns):
                failure = pytest.mark.xfail(reason=reason, raises=FAILED_ASSERTIONS, strict=True)
                item.add_marker(failure)


def pytest_runtest_setup(item: pytest.Item) -> None:
    """Collects garbage before the test that counts Arrow's allocated bytes. The traceback of an
    expected failure may still hold Arrow memory."""
    if item.name == "test_memory_is_given_back":
        gc.collect()
