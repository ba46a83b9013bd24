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
NEW_WARNINGS = {"test_nn_recording.py::test_an_overridden_*": r".save. \w+ overrides `train`"}

NEW_NAMES = "inventory of names: its table lacks the new ones"
OUT_OF_RANGE = "new warning: most values of a column lie outside the model's encoding"
OTHER_ERRORS: dict[str, Errors] = {
    NEW_NAMES: (KeyError, AttributeError),
    OUT_OF_RANGE: (RuntimeWarning,),
}

# The tests that fail, by their reason. Each must fail in an assertion, or with another error that
# is listed for its reason.
FAILURES = {
    NEW_NAMES: (
        "test_boolean_parameters.py::test_a_flag_takes_nothing_else_silently?Mask.*-keepdim?",
        "test_classifier_rules.py::test_an_option_for_files_has_an_effect_or_warns*",
        "test_docstrings.py::test_native_functions_name_their_arguments",
        "test_gpu_launches.py::test_every_operation_and_layer_has_a_case*",
        "test_names_in_results.py::test_each_iterable_result_is_known",
        "test_nn_operations.py::test_every_public_operation_is_in_the_table_*",
        "test_nn_operations.py::test_the_cases_use_every_operation",
        "test_package.py::test_stubs_are_current",
        "test_package.py::test_the_wheel_declares_no_dependency_and_its_version",
        "test_random_programs.py::test_no_random_program_finds_a_fault?calls-*",
        "test_round_trips.py::test_every_class_that_is_stored_has_an_example",
        "test_table_rules.py::test_an_option_without_effect_warns?*_texts?",
        "test_table_rules.py::test_an_option_without_effect_warns?ignore_rounding?",
        "test_table_rules.py::test_an_option_without_effect_warns?periods_as_dates?",
        "test_tensor_marks.py::test_no_other_method_keeps_a_mark",
        "test_torch_spellings.py::test_each_*?native?",
    ),
    OUT_OF_RANGE: ("test_further_tables.py::test_every_entrance_*?an unknown name-*",),
    "corrected result: these spellings no longer differ from PyTorch's": (
        "test_torch_spellings.py::test_each_row_is_true?x == y?",
        "test_torch_spellings.py::test_each_row_is_true?x.data?",
    ),
    "no longer refused: a recording follows sizes and comparisons, and has the version 2": (
        "test_nn_operations.py::test_a_size_that_is_equal_only_in_the_examples_is_refused*",
        "test_nn_recording.py::test_a_damaged_or_absurd_program_*needs a later release?",
        "test_nn_recording.py::test_a_forward_that_treats_arrays_otherwise_*eq or ne?",
        "test_nn_recording.py::test_a_second_example_is_asked_for_if_none_can_be_derived",
        "test_nn_recording.py::test_what_cannot_be_recorded_*-Tensor.ones?",
        "test_nn_recording.py::test_what_cannot_be_recorded_*-x / x.rows?",
        "test_nn_recording.py::test_what_cannot_be_recorded_*-x.rows < 1000?",
    ),
    "no longer refused: a frame stands for the names of its columns, as in 0.8.0": (
        "test_holders.py::test_every_holder_gives_*?dataset.from_arrow-targets?",
        "test_holders.py::test_every_holder_gives_*?dataset.from_csv-inputs?",
    ),
    "corrected result: the call warned, and is now right": (
        "test_further_tables.py::test_a_model_of_nanoseconds_is_not_trained_on_seconds_*",
        "test_further_tables.py::test_rows_in_a_later_tables_own_encoding_cause_a_warning?[!f]*",
        "test_further_training.py::test_a_batch_norm_that_never_gets_statistics_causes_*",
        "test_further_training.py::test_a_frozen_batch_norm_without_statistics_also_warns_*",
        "test_stored_preprocessing.py::test_another_text_encoder_and_wrong_texts_are_reported",
        "test_tensor_sampling.py::test_comparing_a_drawn_token_with_a_number_warns*",
    ),
    "corrected result: a frozen batch norm without statistics normalises": (
        "test_training_default_step.py::test_layers_behind_a_frozen_*?PoincareBatchNorm-*",
    ),
    "default step: a Euclidean network takes it, and new tapes begin with longer steps": (
        "test_model_life.py::test_checkpoints_and_copies_at_any_point_change_no_later_bit?67?",
        "test_training_default_step.py::test_a_euclidean_twin_in_the_same_loop_keeps_*",
    ),
    "further entry: a file has the counts of steps, which opening it raises": (
        "test_nn_open.py::test_cpp_opens_every_layer_with_equal_output",
    ),
}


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


@pytest.fixture(autouse=True)
def without_new_metadata(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    """Hides a new entry from the tests that expect a second fit to leave all metadata unchanged."""
    if request.path.name != "test_further_tables.py":
        return
    module_class = request.module.nn.Module
    metadata = module_class.metadata

    def former_metadata(module: object) -> dict[str, str]:
        new_keys = "converted_rows", "converted_weights"
        return {key: text for key, text in metadata(module).items() if key not in new_keys}

    monkeypatch.setattr(module_class, "metadata", former_metadata)


def pytest_runtest_setup(item: pytest.Item) -> None:
    """Collects garbage before the test that counts Arrow's allocated bytes. The traceback of an
    expected failure may still hold Arrow memory."""
    if item.name == "test_memory_is_given_back":
        gc.collect()
