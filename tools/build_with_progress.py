"""The build backend: scikit-build-core, with progress messages on the terminal.

pip shows what a build prints only if it fails, so the lines go to the terminal itself. Without one
nothing is printed.
"""

from __future__ import annotations

import contextlib
import pathlib
import re
import threading
import time
from collections.abc import Iterator
from typing import Any, TextIO

from scikit_build_core import build
from scikit_build_core.build import (
    build_sdist,
    get_requires_for_build_editable,
    get_requires_for_build_sdist,
    get_requires_for_build_wheel,
    prepare_metadata_for_build_editable,
    prepare_metadata_for_build_wheel,
)

__all__ = [
    "build_editable",
    "build_sdist",
    "build_wheel",
    "get_requires_for_build_editable",
    "get_requires_for_build_sdist",
    "get_requires_for_build_wheel",
    "prepare_metadata_for_build_editable",
    "prepare_metadata_for_build_wheel",
]

EVERY = 10.0  # seconds between two lines


def plans_in(folder: pathlib.Path) -> list[pathlib.Path]:
    """Ninja's build files below `folder`, the newest last."""
    return sorted(folder.glob("**/build.ninja"), key=lambda path: path.stat().st_mtime)


def lacks_server(folder: pathlib.Path) -> bool:
    return any("serve/http.cpp" not in plan.read_text() for plan in plans_in(folder)[-1:])


def steps(folder: pathlib.Path) -> tuple[int, int]:
    """Returns the numbers of compiled files and of all files in the latest build below `folder`."""
    plans = plans_in(folder)
    if not plans:
        return 0, 0
    wanted = set(re.findall(r"^build (\S+\.o):", plans[-1].read_text(), re.MULTILINE))
    log = plans[-1].with_name(".ninja_log")
    done = (
        {line.split("\t")[3] for line in log.read_text().splitlines()[1:]}
        if log.exists()
        else set()
    )
    return len(wanted & done), len(wanted)


def report(terminal: TextIO, finished: threading.Event) -> None:
    start = time.monotonic()
    while not finished.wait(EVERY):
        with contextlib.suppress(OSError, IndexError):
            done, wanted = steps(pathlib.Path("build"))
            if done < wanted:
                spent = time.monotonic() - start
                terminal.write(f"\n  {done} of {wanted} files compiled after {spent:.0f} s")
                terminal.flush()


@contextlib.contextmanager
def progress() -> Iterator[None]:
    try:
        terminal = open("/dev/tty", "w", encoding="utf-8")  # noqa: SIM115
    except OSError:
        yield
        return
    with terminal:
        terminal.write("\nSpiralTorch is compiled here. docs/install.md says how long that takes.")
        terminal.flush()
        finished = threading.Event()
        thread = threading.Thread(target=report, args=(terminal, finished), daemon=True)
        thread.start()
        try:
            yield
            if lacks_server(pathlib.Path("build")):
                terminal.write(
                    "\nBuilt without `spiraltorch serve`, which needs cpp-httplib: "
                    "see docs/install.md."
                )
        finally:
            finished.set()
            thread.join()
            terminal.write("\n")


def forget_configuration(folder: pathlib.Path) -> None:
    """Deletes the settings of earlier builds, which name pip's former temporary environment.

    If scikit-build-core finds them, it deletes the compiled objects too.
    """
    for stale in (*folder.glob("*/CMakeCache.txt"), *folder.glob("*/.skbuild-info.json")):
        stale.unlink()


def build_wheel(
    wheel_directory: str,
    config_settings: dict[str, Any] | None = None,
    metadata_directory: str | None = None,
) -> str:
    # ./run.sh and ./test.sh pack a build that they have compiled already.
    is_compiled = (config_settings or {}).get("build-dir") == "build/dev"
    if "build-dir" not in (config_settings or {}):
        forget_configuration(pathlib.Path("build/wheel"))
    with contextlib.nullcontext() if is_compiled else progress():
        return build.build_wheel(wheel_directory, config_settings, metadata_directory)


def build_editable(*arguments: Any, **named: Any) -> str:
    with progress():
        return build.build_editable(*arguments, **named)
