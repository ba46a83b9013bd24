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

NEW_NAMES = "inventory of names: its table lacks the new ones"
NEW_ADVICE = "corrected advice: the former one led to wrong programs"
OTHER_ERRORS: dict[str, Errors] = {NEW_NAMES: (KeyError, AttributeError), NEW_ADVICE: (NameError,)}

# The tests that fail, by their reason. Each must fail in an assertion, or with another error that
# is listed for its reason.
FAILURES = {
    NEW_NAMES: (
        "test_docstrings.py::test_native_functions_name_their_arguments",
        "test_gpu_emulated.py::test_whole_steps_take_one_kernel?cuda-*",
        "test_kernels_page.py::test_every_operation_has_one_row",
        "test_package.py::test_stubs_are_current",
        "test_package.py::test_the_wheel_declares_no_dependency_and_its_version",
    ),
    NEW_ADVICE: (
        "test_advice.py::test_each_piece_of_advice_runs?advice75?",
        "test_advice.py::test_the_errors_of_a_first_program_*?x?0???2, 0??-*",
    ),
    "corrected result: two single elements compare by value": (
        "test_foreign_arrays.py::test_one_element_beside_a_frame_is_a_number",
        "test_tensor.py::test_truth_identity_and_repr",
        "test_torch_idioms.py::test_an_idiom_*?bool(x.sum() == x.clone().sum())?",
        "test_torch_spellings.py::test_each_row_is_true?bool(one == one.clone())?",
    ),
    "corrected result: an update finds a new class about as often as a new training": (
        "test_classifier_multilabel.py::test_an_update_learns_a_class_from_few_texts?5?",
        "test_classifier_updates.py::test_new_classes_are_learnt_beside_known_ones*",
    ),
    "corrected result: files with the same titles are one table": (
        "test_formats_containers.py::test_files_without_a_common_node_are_reported",
    ),
    "corrected message: a summary prints each count after what was skipped": (
        "test_formats_ontologies.py::test_owl_is_the_same_in_all_forms",
        "test_hierarchy_options.py::test_a_region_called_na_stays_where_another_marker_is_in_use",
        "test_hierarchy_tables.py::test_the_report",
    ),
    "no longer refused: losses take a reduction": (
        "test_torch_idioms.py::test_an_idiom_*?nn.MSELoss(reduction=*",
    ),
    "no longer refused: an operand on the CPU follows one on a GPU": (
        "test_gather.py::test_devices_must_agree",
        "test_wgpu.py::test_a_tape_stays_where_its_gradient_is",
        "test_wgpu.py::test_tensors_move_only_on_demand",
    ),
    "no longer refused: a step may change the parameters of a live result": (
        "test_training_faults.py::test_a_step_of_tapes_is_taken_whole_or_not_at_all",
        "test_training_lost_parameters.py::test_an_output_that_is_kept_stops_fit_with_its_remedy",
    ),
    "no longer refused: a precomputed tensor is saved as a constant, as in 0.9.0": (
        "test_nn_recorded_caches.py::test_a_weight_that_was_cached_with_its_graph_is_refused",
    ),
}


def pytest_collection_modifyitems(items: Sequence[pytest.Item]) -> None:
    for item in items:
        name = f"{item.path.name}::{item.name}"
        for reason, patterns in FAILURES.items():
            if any(fnmatchcase(name, tests) for tests in patterns):
                raises = FAILED_ASSERTIONS + OTHER_ERRORS.get(reason, ())
                item.add_marker(pytest.mark.xfail(reason=reason, raises=raises, strict=True))


def pytest_runtest_setup(item: pytest.Item) -> None:
    """Collects garbage before the test that counts Arrow's allocated bytes. The traceback of an
    expected failure may still hold Arrow memory."""
    if item.name == "test_memory_is_given_back":
        gc.collect()
