"""A pytest plug-in that lists the last release's documented programs that this build breaks.

Any other failure is an unannounced break. `tools/check_last_release.sh` uses the plug-in, and names
the changelog in `SPIRALTORCH_CHANGELOG`.
"""

import os
import pathlib
from collections.abc import Sequence

import pytest

# The words of a line under "Upgrading", and the tests of the programs that need that line. A name
# without brackets stands for all cases of its test.
BREAKS: dict[str, tuple[str, ...]] = {
    "A vector (n,) beside a column (n, 1)": (
        "test_a_program_of_a_page[embedding-tables.md:7]",
        "test_a_program_of_a_page[saving.md:112]",
        "test_the_cpp_of_a_page[saving.md]",
        "test_the_baseline_of_features_equals_a_dense_formula",
        "test_a_graph_network_reads_edges_features_and_labels",
    ),
    "`v.T`, `v.rows` and `v.cols` of a vector": (
        "test_a_program_of_a_page[graphs.md:24]",
        "test_digits_are_read_by_both_heads",
        "test_wrong_targets_are_left_out",
        "test_recall_counts_the_held_out_items_among_the_ten_best_unseen_ones",
        "test_the_recommender_finds_the_items_of_a_user_s_group",
    ),
    "Rows selected by a column of indices": (
        "test_roth_ranks_held_out_ancestors_of_mammals",
        "test_roth_reads_a_file_of_triples",
        "test_a_query_lists_ten_new_answers_after_the_known_ones",
        "test_roth_takes_a_published_split_and_answers_from_its_file",
    ),
    "of vectors and reductions have fewer axes": (
        "test_a_program_of_a_page[tensors.md:8]",
        "test_entailment_cones_improve_on_their_start",
        "test_cones_do_not_end_below_their_start_with_several_parents",
        "test_saved_cones_name_ancestors",
        "test_cones_take_the_options_that_the_reader_advises",
    ),
    "Trainers without an optimiser take one default step": (
        "test_training",
        "test_a_session_program_prints_what_the_guide_shows[training]",
        "test_each_cell_gives_its_stored_output",
    ),
    "`len(loader)` counts the batches": ("test_an_example_in_cpp[classifier]",),
    "A loss that you call yourself no longer warns": ("test_a_program_of_a_page[errors.md:71]",),
    "`ZSpaceProjector` multiplies its rows": ("test_spiral",),
    "`x(i, j)` is a number": ("test_an_example_in_cpp[first]",),
}


def pytest_configure() -> None:
    changelog = pathlib.Path(os.environ["SPIRALTORCH_CHANGELOG"]).read_text(encoding="utf-8")
    newest_release = changelog.split("\n## ")[1]
    upgrading = newest_release.partition("### Upgrading")[2].partition("\n### ")[0]
    for words in BREAKS:
        if words not in upgrading:
            raise pytest.UsageError(f'"Upgrading" has no line with the words {words!r}')


def pytest_collection_modifyitems(items: Sequence[pytest.Item]) -> None:
    for item in items:
        name = item.name.partition("@")[0]  # pytest-xdist appends a test's group
        for words, tests in BREAKS.items():
            if name in tests or name.partition("[")[0] in tests:
                item.add_marker(pytest.mark.xfail(reason=words, strict=True))
