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
    "*": r".*the embedding is unfinished",
    "test_hierarchy_names.py::test_an_update_keeps_the_names_*": r"fit. the hierarchy lacks",
}

Errors = tuple[type[BaseException], ...]
FAILED_ASSERTIONS: Errors = AssertionError, pytest.fail.Exception  # the latter of `pytest.raises`
LACKING_ENTRIES: Errors = KeyError, TypeError

NEW_NAMES = "inventory of names: its table lacks the new ones"
DEFAULT_STEP = (
    "corrected result: the default step depended on the loss's type and the layers' order"
)

# Each of these must fail in an assertion, or an inventory for lack of an entry.
FAILURES = {
    "test_array_arguments.py::test_every_argument_has_a_case": NEW_NAMES,
    **{
        f"test_array_arguments.py::test_arrays_and_lists_give_equal_results?{name}?": NEW_NAMES
        for name in (
            *("Euclidean.*", "LastTokenPooling.forward", "MultiheadAttention.forward", "cumsum"),
            *("from_tokens", "gather", "multinomial", "sample_logits", "save_safetensors"),
        )
    },
    "test_gpu_launches.py::test_every_operation_and_layer_has_a_case*": NEW_NAMES,
    "test_kernels_page.py::test_every_operation_has_one_row": NEW_NAMES,
    "test_package.py::test_examples_in_docstrings": NEW_NAMES,
    "test_random_programs.py::test_no_random_program_finds_a_fault?calls-*": NEW_NAMES,
    "test_round_trips.py::test_every_class_that_is_stored_has_an_example": NEW_NAMES,
    "test_round_trips.py::test_every_plain_result_can_be_pickled": NEW_NAMES,
    "test_table_rules.py::test_no_row_is_left_out_without_a_warning?from_tokens?": NEW_NAMES,
    "test_training_defaults.py::test_every_layer_has_a_model": NEW_NAMES,
    "test_training_defaults.py::test_a_classifiers_steps_are_bounded_up_to_*": DEFAULT_STEP,
    "test_training_defaults.py::test_a_schedule_shortens_bounded_steps": DEFAULT_STEP,
    "test_training_defaults.py::test_offsets_take_a_sixteenth_*?MeanSquaredError-*": DEFAULT_STEP,
    "test_training_defaults.py::test_other_steps_are_those_of_sgd?MeanSq*-True-None?": DEFAULT_STEP,
    "test_gpu_exchange.py::test_the_bridge_uses_the_callers_stream_*": (
        "private function: _bridge.gradients has one argument less"
    ),
    "test_hierarchy_options.py::test_ids_that_do_not_identify_*t.json?": (
        "lifted refusal: the root needs no id"
    ),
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
                raises = FAILED_ASSERTIONS + (LACKING_ENTRIES if reason == NEW_NAMES else ())
                item.add_marker(pytest.mark.xfail(reason=reason, raises=raises, strict=True))


def pytest_runtest_setup(item: pytest.Item) -> None:
    """This test counts Arrow's bytes, which the traceback of an expected failure may still hold."""
    if item.name == "test_memory_is_given_back":
        gc.collect()
