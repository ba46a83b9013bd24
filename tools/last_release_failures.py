"""A pytest plug-in that marks the tests of the last release which this build is expected to fail.

The only reasons are an inventory of names, a corrected result, a new warning and a lifted refusal.
Any other failure is a break. `tools/check_last_release.sh` uses it.
"""

from collections.abc import Sequence
from fnmatch import fnmatchcase

import pytest

# A test that gets a new warning runs on without it. The patterns match the beginning of a message.
NEW_WARNINGS = {
    "*": r".*the embedding is unfinished",
    "test_hierarchy_names.py::test_an_update_keeps_the_names_*": r"fit. the hierarchy lacks",
}

# Each of these must fail in an assertion.
FAILURES = {
    "test_dataset_arrow.py::test_errors": "lifted refusal: a column of lists is read as vectors",
    "test_snippets.py::test_a_program_of_a_page?embeddings.md:9?": "new warning for a checkpoint",
    "test_package.py::test_stubs_are_current": "inventory of names: the stubs have new ones",
    "test_package.py::test_the_wheel_declares_no_dependency_and_its_version": (
        "inventory of names: the version is new"
    ),
    "test_torch.py::test_what_else_is_refused": "lifted refusal: torch.func works",
    "test_torch_nn_models.py::test_torch_func_is_refused_by_name?[!b]*": (
        "lifted refusal: torch.func works, except with batch_norm in training"
    ),
}


def pytest_collection_modifyitems(items: Sequence[pytest.Item]) -> None:
    for item in items:
        name = f"{item.path.name}::{item.name}"
        for tests, message in NEW_WARNINGS.items():
            if fnmatchcase(name, tests):
                item.add_marker(pytest.mark.filterwarnings(f"ignore:{message}"))
        for tests, reason in FAILURES.items():
            if fnmatchcase(name, tests):
                failures = AssertionError, pytest.fail.Exception  # the latter of `pytest.raises`
                item.add_marker(pytest.mark.xfail(reason=reason, raises=failures, strict=True))
