"""A pytest plug-in that marks the tests of the last release which this build is expected to fail.

The only reasons are an inventory of names, a corrected result, a new warning, a lifted refusal, a
further entry in a file and a private function. Any other failure is a break.
`tools/check_last_release.sh` uses it.
"""

import gc
from collections.abc import Sequence
from fnmatch import fnmatchcase

import pytest

NO_TAPE = r".* the model has a hyperbolic layer, but no tape for"
LARGE_TARGETS = r".* the targets have a root mean square of"

# New warnings that are ignored in these tests. The patterns match the beginning of a message.
NEW_WARNINGS = {
    "test_training_default_step.py::test_other_steps_are_those_of_sgd*": NO_TAPE,
    "test_training_default_step.py::test_tapes_fit_a_regression_on_skewed_*": LARGE_TARGETS,
    "test_training_default_step.py::test_the_advice_on_a_diverging_*": LARGE_TARGETS,
    "test_embed_construction.py::test_auto_keeps_the_better_result*": (
        r".*the embedding is approximate"
    ),
}

Errors = tuple[type[BaseException], ...]
FAILED_ASSERTIONS: Errors = AssertionError, pytest.fail.Exception  # `pytest.raises` throws the last
LACKING_ENTRIES: Errors = KeyError, TypeError

NEW_NAMES = "inventory of names: its table lacks the new ones"
DEFAULT_STEP = "corrected result: the default step depended on how a model was written"
SECOND_DERIVATIVES = "lifted refusal: all layers and operations have second derivatives"
FATAL_WARNING = "new warning, which the test's module turns into an error"
LEADING_SPACE = "lifted refusal: spaces may precede the header of a safetensors file"
TRIED_CONSTRUCTION = "corrected result: the construction is tried, and the warning has both scores"
OTHER_ERRORS: dict[str, Errors] = {
    NEW_NAMES: LACKING_ENTRIES,
    FATAL_WARNING: (RuntimeWarning,),
    LEADING_SPACE: (ValueError,),  # the file is read, but has other tensors than the module
    TRIED_CONSTRUCTION: (RuntimeWarning,),
}

# Each of these tests must fail in an assertion, or with another error that is listed for its
# reason.
FAILURES = {
    "test_array_arguments.py::test_every_argument_has_a_case": NEW_NAMES,
    "test_array_arguments.py::test_arrays_and_lists_give_equal_results?from_text?": NEW_NAMES,
    "test_array_arguments.py::test_arrays_and_lists_give_equal_results?LogSoftmax.*": NEW_NAMES,
    "test_gpu_launches.py::test_every_operation_and_layer_has_a_case*": NEW_NAMES,
    "test_package.py::test_stubs_are_current": NEW_NAMES,
    "test_round_trips.py::test_every_plain_result_can_be_pickled": NEW_NAMES,
    "test_training_defaults.py::test_every_layer_has_a_model": NEW_NAMES,
    "test_package.py::test_the_wheel_declares_no_dependency_and_its_version": (
        "inventory of names: the version is new"
    ),
    **{
        f"test_training_default_step.py::test_{name}*": DEFAULT_STEP
        for name in (
            "every_way_of_writing_takes_the_step_of_the_rule",
            "a_sum_at_the_matching_rate_",
            "accumulated_parts_",
            "a_chain_of_backward_calls_",
            "the_hyperbolic_layer_may_belong_to_the_loss",
            "each_part_may_take_its_step_alone",
            "a_gradient_that_is_cleared_and_assigned_again_",
            "layers_behind_a_frozen_",
            "a_checkpoint_between_backward_and_the_step_",
            "other_rates_follow_the_same_rule",
            "a_schedule_shortens_bounded_steps",
            "ignored_rows_do_not_change_the_step",
        )
    },
    "test_training_row_gradients.py::test_the_default_step_does_not_*read?Embedding?": DEFAULT_STEP,
    # These releases' checkpoints with tapes resume training with the new default step.
    "test_compat.py::test_released_api_still_works?0.[57].0-files?": DEFAULT_STEP,
    "test_torch_compat.py::test_released_bridges_still_work?0.5.0-files?": DEFAULT_STEP,
    "test_prediction.py::test_a_class_that_gives_probabilities_is_pointed_out*": (
        "corrected result: probabilities are read as such, so there is nothing to warn of"
    ),
    "test_embed_construction.py::test_auto_falls_back_to_training_and_says_why?dense?": (
        TRIED_CONSTRUCTION
    ),
    "test_hierarchy_layouts.py::test_labelled_texts_are_not_records": FATAL_WARNING,
    "test_state_files.py::test_golden_malformed_files_are_rejected": LEADING_SPACE,
    "test_state_files.py::test_golden_files_are_written_to_the_byte*": (
        "further entry: a module's file describes its layers"
    ),
    "test_torch.py::test_bad_arguments_are_refused": SECOND_DERIVATIVES,
    "test_torch.py::test_a_second_derivative_by_the_curvature_is_refused*": SECOND_DERIVATIVES,
    "test_torch_nn.py::test_second_derivatives_raise_an_error*": SECOND_DERIVATIVES,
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


@pytest.fixture(autouse=True)
def new_warnings_of_ranks(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    """Ignores a new warning in the ranks, which run their tests in separate processes."""
    if request.node.name.startswith("test_every_rank_passes_its_tests"):
        message = "[train_epoch] the targets have a root mean square of"
        monkeypatch.setenv("PYTEST_ADDOPTS", f"-W 'ignore:{message}'")


def pytest_runtest_setup(item: pytest.Item) -> None:
    """Collects garbage before the test that counts Arrow's allocated bytes. The traceback of an
    expected failure may still hold Arrow memory."""
    if item.name == "test_memory_is_given_back":
        gc.collect()
