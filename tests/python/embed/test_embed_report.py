"""Where an embedding is weak, and which settings would help: from Python and the command line."""

import errno
import json
import os
import pickle
import shlex
import signal
import subprocess
import sys
import time

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch.embed import Hierarchy, HierarchyEmbedding, compare_settings

PROGRAM = shlex.split(os.environ.get("SPIRALTORCH_PROGRAM", "")) or [
    sys.executable, "-m", "spiraltorch"
]  # fmt: skip
PARENTS = [-1] + [(i - 1) // 3 for i in range(1, 60)]
EDGES = "".join(f"{i},{p}\n" for i, p in enumerate(PARENTS) if p >= 0)


@pytest.fixture(scope="module")
def tree():
    return Hierarchy.from_parents(PARENTS)


@pytest.fixture(scope="module")
def trained(tree):
    embedding = HierarchyEmbedding(dim=3, epochs=4, burn_in=0)
    embedding.fit(tree)
    return embedding


def command(*args, **options):
    return subprocess.run(
        [*PROGRAM, *map(str, args)],
        capture_output=True, text=True, check=False, timeout=120, **options,
    )  # fmt: skip


def ranks_by_numpy(points):
    """Of each node but the root: mean rank of its ancestors, and average precision."""
    gaps = 1 - (points**2).sum(1)
    apart = ((points[:, None] - points[None]) ** 2).sum(2)
    distances = np.arccosh(1 + 2 * apart / (gaps[:, None] * gaps))
    out = {}
    for node in range(1, len(PARENTS)):
        above, at = [], PARENTS[node]
        while at >= 0:
            above.append(at)
            at = PARENTS[at]
        others = np.setdiff1d(np.arange(len(PARENTS)), [node, *above])
        hits = np.sort(distances[node, above])
        closer = (distances[node, others][None] < hits[:, None]).sum(1)
        place = np.arange(1, len(hits) + 1)
        out[str(node)] = np.mean(closer + 1), np.mean(place / (closer + place))
    return out


def test_worst_nodes_and_branches_are_those_of_numpy(trained, tree):
    report = trained.report(tree, worst=100, compare=False)
    want = ranks_by_numpy(trained.numpy())
    named = {n.name: (n.mean_rank, n.average_precision) for n in report.worst_nodes}
    assert set(named) == {name for name, (rank, _) in want.items() if rank > 1}
    for name, figures in named.items():
        assert figures == pytest.approx(want[name], rel=1e-12)
    assert [n.mean_rank for n in report.worst_nodes] == sorted(
        (rank for rank, _ in want.values() if rank > 1), reverse=True
    )
    assert report.evaluation.map == trained.evaluate(tree).map
    assert report.evaluation.map == pytest.approx(np.mean([ap for _, ap in want.values()]))
    # The root's children, each with all nodes below it.
    assert {b.name for b in report.branches} == {"1", "2", "3"}
    assert sum(b.nodes for b in report.branches) == 59
    assert report.comparison is None and report.advice == ""


def test_a_report_is_text_dict_and_pickle(trained, tree):
    stages = []
    report = trained.report(tree, worst=2, progress=lambda p: stages.append((p.epoch, p.epochs)))
    assert stages == [(i, 20) for i in range(1, 21)]
    assert len(report.worst_nodes) == len(report.branches) == 2
    assert str(report).startswith("MAP ") and report.advice in str(report)
    facts = report.to_dict()
    assert facts == pickle.loads(pickle.dumps(report)).to_dict() == json.loads(json.dumps(facts))
    assert facts["evaluation"]["map"] == report.evaluation.map
    assert facts["worst_nodes"][0]["name"] == report.worst_nodes[0].name
    tried = [(s["dim"], s["objective"]) for s in facts["comparison"]["settings"]]
    assert tried == [(3, "papers"), (5, "papers"), (10, "papers"), (20, "papers"), (3, "focused")]
    assert facts["comparison"]["advice"] == report.advice != ""
    assert report.worst_nodes[0].name in repr(report.worst_nodes)


def test_settings_are_compared_with_an_embeddings_other_options(trained, tree):
    tried = compare_settings(tree, dims=(2, 3), objectives=("papers",), like=trained)
    assert [s.dim for s in tried.settings] == [2, 3] and tried.finished and not tried.sampled
    assert tried.settings[1].map == trained.evaluate(tree).map
    assert tried.smallest_dim(within=1.0) == 2
    assert tried.to_dict()["nodes"] == tried.nodes == 60
    stopped = compare_settings(tree, like=trained, sample=30, progress=lambda p: False)
    assert not stopped.finished and stopped.settings == [] and stopped.sampled
    with pytest.raises(st.Error, match="sample: got 1"):
        compare_settings(tree, sample=1)


def test_ctrl_c_ends_a_comparison(tree, interruptible):
    seen = []

    def interrupt(progress):
        seen.append(progress.epoch)
        os.kill(os.getpid(), signal.SIGINT)

    with pytest.raises(KeyboardInterrupt):
        compare_settings(tree, progress=interrupt)
    assert len(seen) <= 2


def test_the_command_reports(tmp_path):
    (tmp_path / "t.csv").write_text(EDGES)
    args = ["embed", "t.csv", "--dim", 3, "--epochs", 4, "--burn-in", 0, "--out", "e", "--report"]
    done = command(*args, "--json", cwd=tmp_path)
    assert done.returncode == 0, done.stderr
    tree = Hierarchy.read(tmp_path / "t.csv")
    report = HierarchyEmbedding.load(tmp_path / "e").report(tree)
    assert json.loads(done.stdout)["report"] == report.to_dict()
    shown = command(*args, cwd=tmp_path)
    assert shown.returncode == 0 and shown.stdout == str(report)


def test_a_large_hierarchy_gets_no_fewer_dimensions_than_by_default(tmp_path):
    """A part of it does with fewer than the whole."""
    (tmp_path / "t.csv").write_text("".join(f"{i},{i // 8}\n" for i in range(1, 5002)))
    done = command("embed", "t.csv", "--epochs", 1, "--burn-in", 0, "--out", "e", "--dim", "auto",
                   cwd=tmp_path)  # fmt: skip
    assert done.returncode == 0, done.stderr
    assert "trying 10, 20 dimensions" in done.stderr and "a sample of " in done.stderr
    assert HierarchyEmbedding.load(tmp_path / "e").dim in (10, 20)


def test_the_command_chooses_the_dimensions(tmp_path):
    (tmp_path / "t.csv").write_text(EDGES)
    options = ["--epochs", 30, "--burn-in", 2, "--seed", 3]
    args = ["embed", "t.csv", *options, "--out", "auto", "--json", "--dim"]
    done = command(*args, "auto", cwd=tmp_path)
    assert done.returncode == 0, done.stderr
    like = HierarchyEmbedding(epochs=30, burn_in=2, seed=3)
    tried = compare_settings(
        Hierarchy.read(tmp_path / "t.csv"), objectives=["papers"], like=like
    ).settings
    best = max(s.map for s in tried)
    want = min(s.dim for s in tried if s.map >= best - 0.005)
    assert json.loads(done.stdout)["options"]["dim"] == want
    assert f"--dim auto: {want}; MAP by dimensions on 60 nodes: 2: " in done.stderr
    chosen = (tmp_path / "auto").read_bytes()
    assert command(*args, want, cwd=tmp_path).returncode == 0
    assert (tmp_path / "auto").read_bytes() == chosen  # as if it had been given
    refused = command("embed", "t.csv", "--resume", "auto", "--dim", "auto", cwd=tmp_path)
    assert refused.returncode == 2 and "--dim" in refused.stderr
    for bad in ("0", "car"):
        refused = command(*args, bad, cwd=tmp_path)
        assert refused.returncode == 2 and "dim" in refused.stderr


def started(*args, program=PROGRAM, **options):
    return subprocess.Popen(
        [*program, *map(str, args)],
        stderr=subprocess.PIPE, stdout=subprocess.PIPE, text=True, **options,
    )  # fmt: skip


def writing_end(pipe, process):
    """Of a named pipe, once the process reads it."""
    while True:
        try:
            return os.open(pipe, os.O_WRONLY | os.O_NONBLOCK)
        except OSError as e:
            assert e.errno == errno.ENXIO and process.poll() is None  # nobody reads yet
            time.sleep(0.002)


IN_A_PROCESS_OF_OTHERS = """
import sys
from spiraltorch import _core
sys.exit(_core.run_command(sys.argv[1:]))
"""


@pytest.mark.parametrize("program", [PROGRAM, [sys.executable, "-c", IN_A_PROCESS_OF_OTHERS]])
def test_ctrl_c_while_the_hierarchy_is_read_says_that_nothing_was_saved(
    program, tmp_path, interruptible
):
    """The command reads a pipe that does not end: it cannot have got any further."""
    os.mkfifo(tmp_path / "pipe")
    process = started("embed", "pipe", "--out", "e", program=program, cwd=tmp_path)
    pipe = writing_end(tmp_path / "pipe", process)
    process.send_signal(signal.SIGINT)
    process.wait(60)  # the pipe is still open
    os.close(pipe)
    _, stderr = process.communicate(timeout=60)
    assert (process.returncode, stderr) == (130, "spiraltorch: interrupted; nothing was saved\n")
    assert [p.name for p in tmp_path.iterdir()] == ["pipe"]


def test_ctrl_c_while_dimensions_are_compared_says_that_nothing_was_saved(tmp_path, interruptible):
    (tmp_path / "t.csv").write_text(EDGES)
    process = started(
        "embed", "t.csv", "--dim", "auto", "--epochs", 10**8, "--out", "e", cwd=tmp_path
    )
    while "trying" not in process.stderr.readline():
        assert process.poll() is None
    process.send_signal(signal.SIGINT)
    _, stderr = process.communicate(timeout=60)
    assert process.returncode == 130
    assert stderr.endswith("spiraltorch: interrupted; nothing was saved\n")
    assert not (tmp_path / "e").exists()


def test_ctrl_c_before_the_first_epoch_leaves_a_checkpoint(tmp_path):
    """Sent once the command says what it read: closing the hierarchy and epoch 1 come after it."""
    parents = [-1] + [(i - 1) // 2 for i in range(1, 4000)]
    table = "".join(f"{i},{p}\n" for i, p in enumerate(parents) if p >= 0)
    (tmp_path / "t.csv").write_text(table)
    process = started("embed", "t.csv", "--dim", 2, "--epochs", 100000, "--out", "e", cwd=tmp_path)
    assert process.stderr.readline().startswith("t.csv: 4,000 nodes")
    process.send_signal(signal.SIGINT)
    _, stderr = process.communicate(timeout=60)
    assert process.returncode == 130 and "--resume e\n" in stderr
    part = HierarchyEmbedding.load(tmp_path / "e")
    tree = Hierarchy.read(tmp_path / "t.csv")
    last = part.epochs_done + 2
    part.resume(tree, lambda p: p.epoch < last)
    whole = HierarchyEmbedding(dim=2, epochs=100000)
    whole.fit(tree, lambda p: p.epoch < last)
    assert whole.vectors.data() == part.vectors.data()
