"""A pytest plug-in that marks the tests of the last release which this build is expected to fail.

The reasons are an inventory of names, a corrected result, a new or changed warning, a further entry
in a report, a private mechanism and a removed detector. Any other failure is a break.
`tools/check_last_release.sh` uses it.
"""

import gc
import importlib
import warnings
from collections.abc import Generator, Sequence
from fnmatch import fnmatchcase
from types import SimpleNamespace

import pytest

CLIPPED_ROWS = r".* most rows that \w+ got in the sampled batches"
NO_STATISTICS = r".* is frozen and has its initial running statistics"

# New warnings that are ignored in these tests. The patterns match the beginning of a message.
NEW_WARNINGS = {
    "test_training_defaults.py::test_a_layer_trains_as_well_as_linear?LearnableBall*": CLIPPED_ROWS,
    "test_training_default_step.py::test_layers_behind_a_frozen_*": NO_STATISTICS,
}

# These tests expect a warning once, although their filter asks for each repetition. They get each
# message once, so that their other assertions still count.
EXPECT_NO_REPETITION = (
    "test_nn_cache.py::test_a_call_without_attention_warns_once*",
    "test_nn_curvatures.py::test_a_chain_warns_once_*",
    "test_nn_curvatures.py::test_a_layer_with_a_learnable_ball_takes_any_curvature",
    "test_nn_curvatures.py::test_a_loss_sees_the_curvature_of_a_loaders_targets",
    "test_nn_curvatures.py::test_every_layer_marks_its_points*",
    "test_nn_curvatures.py::test_points_of_another_space_get_one_warning*",
    "test_nn_curvatures.py::test_the_pairs_of_a_table_have_its_curvature",
    "test_nn_loading.py::test_a_plain_collection_of_modules_warns_*",
    "test_prediction_endings.py::test_a_loss_that_takes_logits_warns_once_*",
    "test_schedules.py::test_a_softmax_too_many_warns_once",
    "test_trainer_edges.py::test_an_optimizer_trains_layers_of_a_plain_list",
    "test_training_default_step.py::test_a_hyperbolic_model_without_tapes_warns_once*",
    "test_training_defaults.py::test_divergence_warns_once",
    "test_training_faults.py::test_a_layer_that_was_added_later_is_named_once",
    "test_training_faults.py::test_a_schedule_that_has_ended_warns",
    "test_training_lost_parameters.py::test_a_lost_parameter_warns_once*",
)

Errors = tuple[type[BaseException], ...]
FAILED_ASSERTIONS: Errors = AssertionError, pytest.fail.Exception  # `pytest.raises` throws the last

NEW_NAMES = "inventory of names: its table lacks the new ones"
REPEATED = "corrected result: a warning came once, although Python's filter asked for each"
CATEGORY = "changed warning: its class is now a subclass of RuntimeWarning"
REWORDED = "changed warning: it states a fact, without a count or a guess"
LOADED_WEIGHTS = "corrected result: a tape's count did not follow the loaded weights"
REMOVED = "removed detector: it kept a hidden history, or tested a proxy"
OTHER_ERRORS: dict[str, Errors] = {
    NEW_NAMES: (KeyError,),
    REPEATED: (ValueError,),  # the test unpacks a list of one warning
    REWORDED: (RuntimeWarning,),  # pytest repeats a warning that does not match
    REMOVED: (ValueError,),
}

# The tests that fail, by their reason. Each must fail in an assertion, or with another error that
# is listed for its reason.
FAILURES = {
    NEW_NAMES: (
        "test_boolean_parameters.py::test_a_flag_takes_nothing_else_silently?RecordedModule.*",
        "test_gpu_launches.py::test_every_operation_and_layer_has_a_case*",
        "test_nn_curvatures.py::test_every_layer_and_loss_with_a_curvature_is_given_points",
        "test_nn_curvatures.py::test_every_layer_with_a_curvature_has_a_row",
        "test_nn_skip_init.py::test_every_layer_has_a_row",
        "test_package.py::test_stubs_are_current",
        "test_package.py::test_the_wheel_declares_no_dependency_and_its_version",
        "test_random_programs.py::test_no_random_program_finds_a_fault?calls-*",
        "test_round_trips.py::test_every_class_that_is_stored_has_an_example",
        "test_training_defaults.py::test_every_layer_has_a_model",
    ),
    REPEATED: (  # these run in another process, or count the warnings of each object
        "test_nn_curvatures.py::test_a_chain_warns_once_whether_*?first0?",
        "test_nn_curvatures.py::test_points_of_another_space_get_one_warning?*Loss?",
        "test_nn_curvatures.py::test_points_of_another_space_get_one_warning?*CrossEntropy?",
        "test_prediction_endings.py::test_probabilities_without_a_mark_are_pointed_out?*-1-st.*",
        "test_wgpu_errors.py::test_mps_without_an_adapter_on_metal",
    ),
    CATEGORY: (
        "test_errors.py::test_an_absent_device_warns_once_and_says_so",
        "test_namesake.py::test_an_import_that_works_warns_once*",
        "test_rank.py::test_an_absent_device_computes_on_the_cpu_with_one_warning",
        "test_rank.py::test_tuning_is_stored_used_and_guarded",
        "test_torch_spellings.py::test_taking_a_pair_apart_is_never_silent?{}*",
        "test_wgpu.py::test_session_programs_with_an_adapter_and_without?barycenter?",
        "test_wgpu.py::test_session_programs_with_an_adapter_and_without?trace?",
        "test_wgpu_errors.py::test_an_absent_device_becomes_the_cpu_with_one_warning*",
    ),
    REWORDED: (
        "test_boolean_parameters.py::test_the_warning_names_the_parameter_that_was_probably_meant*",
        "test_nn_adapters.py::test_an_inverse_projector_warns_once_of_rows_that_were_clipped*",
        "test_nn_open.py::test_the_maps_of_a_ball_are_opened_as_projectors*",
        "test_torch_arguments.py::test_one_warning_names_the_parameter_that_was_probably_meant*",
    ),
    LOADED_WEIGHTS: (
        "test_training_default_step.py::test_a_schedule_shortens_bounded_steps*",
        "test_training_row_gradients.py::test_the_default_step_does_not_*read?PoincareEmbedding?",
    ),
    REMOVED: (
        "test_dataset_repeated_order.py::test_new_loaders_in_a_loop_get_one_warning*",
        "test_tensor_marks.py::test_only_operations_on_whole_rows_*?a view that is scaled-p*",
        "test_training_default_step.py::test_large_targets_get_advice_after_*",
        "test_training_default_step.py::test_large_targets_get_advice_once?*-targets[01]-*",
    ),
    "corrected result: a frozen batch norm uses its running statistics": (
        "test_training_default_step.py::test_layers_behind_a_frozen_*?PoincareBatchNorm-*",
    ),
    "corrected result: a later table is given in the model's encoding, so nothing is invalid": (
        "test_table_rules.py::test_rows_and_classes_with_names_are_joined_by_name",
    ),
    "corrected result: a float32 label has the name of the equal float64 label": (
        "test_cells.py::test_a_value_as_a_name?np.float32(7.0)*",
    ),
    "further entry: a report lists the root mark 0": (
        "test_hierarchy_accounting.py::test_each_idle_row_is_counted_once?two parents?",
    ),
    "private mechanism: a file is read instead of mapped": (
        "test_safetensors_parts.py::test_an_unchanged_file_is_verified_once*",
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


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report(collector: pytest.Collector) -> Generator[None, object, object]:
    """Hides the new layers from the module that makes an example of each layer at its import."""
    with pytest.MonkeyPatch.context() as patch:
        if collector.path.name == "test_nn_open.py":
            core = importlib.import_module("spiraltorch._core")
            patch.delattr(core, "RecordedModule")
            patch.delattr(core, "ManifoldMap")
        return (yield)


@pytest.fixture(autouse=True)
def new_inputs(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    """Ignores a new warning in the ranks, which are separate processes, and gives the test of all
    options a value for the new one."""
    if request.node.name.startswith("test_every_rank_passes_its_tests"):
        options = (f"-W 'ignore:[{op}] most rows that'" for op in ("fit", "train_epoch"))
        monkeypatch.setenv("PYTEST_ADDOPTS", " ".join(options))
    if request.path.name == "test_unused_options.py":
        monkeypatch.setitem(request.module.VALUES, "--parent-columns", "absent")


@pytest.fixture(autouse=True)
def without_repetitions(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    """Drops the repetitions of each message in the tests that expect a warning once."""
    name = f"{request.path.name}::{request.node.name}"
    if not any(fnmatchcase(name, tests) for tests in EXPECT_NO_REPETITION):
        return
    seen: set[str] = set()

    def warn_once(message: str, category: type[Warning], stacklevel: int) -> None:
        if message not in seen:
            seen.add(message)
            warnings.warn(message, category, stacklevel=stacklevel + 1)

    monkeypatch.setattr("spiraltorch._warnings.warnings", SimpleNamespace(warn=warn_once))


def pytest_runtest_setup(item: pytest.Item) -> None:
    """Collects garbage before the test that counts Arrow's allocated bytes. The traceback of an
    expected failure may still hold Arrow memory."""
    if item.name == "test_memory_is_given_back":
        gc.collect()
