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
    "test_hierarchy_references.py::test_the_column_that_refers_to_other_records_*": (
        r"the parents were taken from .* give another hierarchy"
    ),
}

Errors = tuple[type[BaseException], ...]
FAILED_ASSERTIONS: Errors = AssertionError, pytest.fail.Exception  # the latter of `pytest.raises`
LACKING_ENTRIES: Errors = KeyError, TypeError

NEW_NAMES = "inventory of names: its table lacks the new ones"
DEFAULT_STEP = "corrected result: the default step depended on the value of the loss"
FATAL_WARNING = "new warning, which the test's module turns into an error"
OTHER_ERRORS: dict[str, Errors] = {NEW_NAMES: LACKING_ENTRIES, FATAL_WARNING: (RuntimeWarning,)}

# Each of these must fail in an assertion, or with one of the other errors of its reason.
FAILURES = {
    "test_array_arguments.py::test_every_argument_has_a_case": NEW_NAMES,
    **{
        f"test_array_arguments.py::test_arrays_and_lists_give_equal_results?{name}?": NEW_NAMES
        for name in (
            "GatedFeedForward.forward",
            "RMSNorm.forward",
            "RotaryPositions.forward",
            "SiLU.forward",
            "positions",
        )
    },
    "test_gpu_launches.py::test_every_operation_and_layer_has_a_case*": NEW_NAMES,
    "test_kernels_page.py::test_every_operation_has_one_row": NEW_NAMES,
    "test_package.py::test_stubs_are_current": NEW_NAMES,
    "test_round_trips.py::test_every_class_that_is_stored_has_an_example": NEW_NAMES,
    "test_training_defaults.py::test_every_layer_has_a_model": NEW_NAMES,
    "test_package.py::test_the_wheel_declares_no_dependency_and_its_version": (
        "inventory of names: the version is new"
    ),
    "test_hierarchy_layouts.py::test_a_level_beside_parents_or_groups_*": FATAL_WARNING,
    "test_copies.py::test_uncopyable_objects_explain_the_refusal": (
        "lifted refusal: a schedule can be pickled"
    ),
    "test_training_default_step.py::test_every_way_of_writing_takes_the_step_of_*": DEFAULT_STEP,
    "test_training_default_step.py::test_lower_rates_may_take_steps_of_*": DEFAULT_STEP,
    "test_training_default_step.py::test_a_schedule_shortens_bounded_steps": DEFAULT_STEP,
    "test_training_default_step.py::test_ignored_rows_do_not_change_the_step": DEFAULT_STEP,
    # A checkpoint with tapes trains on by the new step, and its next loss is 0.1% lower.
    "test_compat.py::test_released_api_still_works?0.5.0-files?": DEFAULT_STEP,
    "test_torch_compat.py::test_released_bridges_still_work?0.5.0-files?": DEFAULT_STEP,
}


def pytest_collection_modifyitems(items: Sequence[pytest.Item]) -> None:
    for item in items:
        name = f"{item.path.name}::{item.name}"
        for tests, message in NEW_WARNINGS.items():
            if fnmatchcase(name, tests):
                item.add_marker(pytest.mark.filterwarnings(f"ignore:{message}"))
        for tests, reason in FAILURES.items():
            if fnmatchcase(name, tests):
                raises = FAILED_ASSERTIONS + OTHER_ERRORS.get(reason, ())
                item.add_marker(pytest.mark.xfail(reason=reason, raises=raises, strict=True))


def pytest_runtest_setup(item: pytest.Item) -> None:
    """This test counts Arrow's bytes, which the traceback of an expected failure may still hold."""
    if item.name == "test_memory_is_given_back":
        gc.collect()
