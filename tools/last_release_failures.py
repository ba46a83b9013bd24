"""A pytest plug-in that marks the tests of the last release which this build is expected to fail.

Each has its reason in `FAILURES`. Any other failure is a break. `tools/check_last_release.sh` uses
the plug-in.
"""

import gc
from collections.abc import Sequence
from fnmatch import fnmatchcase
from pathlib import Path

import pytest

FAILED_ASSERTIONS = AssertionError, pytest.fail.Exception  # `pytest.raises` throws the last

# These files import private modules that have moved.
NOT_IMPORTABLE = "test_torch_calls.py", "test_torch_fused.py"

# The tests that fail, by their reason. Each must fail in an assertion.
FAILURES = {
    "inventory of names: its table lacks the new ones": (
        "test_package.py::test_stubs_are_current",
        "test_package.py::test_the_wheel_declares_no_dependency_and_its_version",
        "test_torch_deployment.py::test_every_public_layer_loss_and_operation_has_a_row",
        "test_torch_loading.py::test_the_list_has_every_class",
    ),
    "private names: the emulation of a GPU replaces functions that have moved": (
        "test_torch_emulated.py::test_a_frozen_program_without_the_sources_*",
        "test_torch_emulated.py::test_operations_gradients_and_topk*",
        "test_torch_emulated.py::test_the_layers_equal_their_formulas_*",
        "test_torch_emulated.py::test_whole_models_launch_few_kernels_*",
        "test_torch_emulated.py::test_without_kernels_*",
    ),
    "corrected result: an update finds a new class about as often as a new training": (
        "test_classifier_multilabel.py::test_an_update_learns_a_class_from_few_texts?5?",
        "test_classifier_updates.py::test_new_classes_are_learnt_beside_known_ones*",
        "test_compat.py::test_released_api_still_works?0.11.0/taggers.py?",
    ),
    "corrected result: a regression at the default rate no longer diverges": (
        "test_default_step_of_networks.py::test_a_loss_that_grows_over_epochs_of_one_batch_*",
        "test_training_faults.py::test_divergence_on_unscaled_inputs_warns",
    ),
    "corrected result: files with the same titles are one table": (
        "test_formats_containers.py::test_files_without_a_common_node_are_reported",
    ),
    "corrected message: a summary prints each count after what was skipped": (
        "test_formats_ontologies.py::test_owl_is_the_same_in_all_forms",
        "test_hierarchy_options.py::test_a_region_called_na_stays_where_another_marker_is_in_use",
        "test_hierarchy_tables.py::test_the_report",
    ),
    "no longer refused: `compute_dtype` takes half precision, and `dist_matrix` batches": (
        "test_torch_float64.py::test_float64_refuses_what_float32_refuses",
        "test_torch_nn.py::test_bad_input_raises_*compute_dtype=torch.half*",
    ),
}


def pytest_configure(config: pytest.Config) -> None:
    """Drops the files from the arguments, since pytest never ignores a file that is named there."""
    config.args[:] = [path for path in config.args if Path(path).name not in NOT_IMPORTABLE]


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
