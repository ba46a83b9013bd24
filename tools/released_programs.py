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
    "Sequence layers refuse a matrix without `lengths`": (
        "test_a_program_of_a_page[fine-tuning.md:136]",
        "test_a_program_of_a_page[generation.md:65]",
        "test_the_text_ends_at_the_count_the_end_token_or_the_last_position",
        "test_a_character_of_two_tokens_is_printed_whole",
        "test_a_stored_head_is_used_even_if_the_configuration_ties_it",
        "test_shards_and_missing_weights_are_named",
        "test_a_tuned_folder_keeps_the_files_that_the_model_has",
    ),
    "The default step gives other weights": (
        "test_a_program_of_a_page[session.md:5]",
        "test_training",
        "test_a_session_program_prints_what_the_guide_shows[training]",
    ),
    "A tape projects a row outside the ball to the boundary": ("test_hypergrad",),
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
