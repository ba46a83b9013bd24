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
BREAKS: dict[str, tuple[str, ...]] = {}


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
