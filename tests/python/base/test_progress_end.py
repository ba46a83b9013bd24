"""What `progress=True` leaves behind when a fit is interrupted or fails."""

import os
import pty
import signal
import subprocess
import sys
import types

import pytest

from spiraltorch.embed import Hierarchy, HierarchyEmbedding

PAIRS = [(str(i), str(i // 2)) for i in range(1, 200)]
FIT = f"""
import threading, signal
from spiraltorch.embed import Hierarchy, HierarchyEmbedding
signal.signal(signal.SIGINT, signal.default_int_handler)  # ignored in a job behind a shell
tree = Hierarchy.from_edges({PAIRS})
threading.Timer(2, lambda: signal.raise_signal(signal.SIGINT)).start()
HierarchyEmbedding(dim=2, epochs=10_000_000).fit(tree, progress=True)
"""


@pytest.fixture
def notebook(monkeypatch):
    """What the library uses of IPython, in a notebook's process."""
    cell = []

    def display(page, display_id):
        assert display_id is True
        cell.append(page)
        return types.SimpleNamespace(update=cell.append)

    ipython = types.SimpleNamespace(
        display=types.SimpleNamespace(HTML=str, display=display),
        get_ipython=lambda: types.SimpleNamespace(kernel=object()),
    )
    monkeypatch.setitem(sys.modules, "IPython", ipython)
    return cell


def test_an_interrupted_fit_in_a_notebook(notebook):
    signal.setitimer(signal.ITIMER_REAL, 0.5)
    before = signal.signal(signal.SIGALRM, signal.default_int_handler)
    try:
        with pytest.raises(KeyboardInterrupt):
            HierarchyEmbedding(dim=2, epochs=10_000_000).fit(
                Hierarchy.from_edges(PAIRS), progress=True
            )
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.signal(signal.SIGALRM, before)
    assert " s left" in notebook[-2]
    assert notebook[-1].endswith("  stopped") and " s left" not in notebook[-1]


def test_an_interrupted_fit_on_a_terminal():
    ours, theirs = pty.openpty()
    with subprocess.Popen([sys.executable, "-c", FIT], stdout=theirs, stderr=theirs) as process:
        os.close(theirs)
        said = b""
        try:
            while part := os.read(ours, 65536):
                said += part
        except OSError:  # how a terminal ends
            pass
        os.close(ours)
    assert process.returncode != 0
    lines = said.decode().split("\r\n")
    assert lines[0].endswith("  stopped\033[K") and lines[1].startswith("Traceback")
