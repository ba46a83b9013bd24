"""An embedding whose training was stopped says so wherever it is loaded."""

import json
import pickle
import shlex
import subprocess
import sys
from pathlib import Path

import pytest
from cli_walk import run
from conftest import skip_without
from safetensors.numpy import load_file, safe_open, save_file

import spiraltorch as st
from spiraltorch import HierarchyEmbedding

pytestmark = pytest.mark.filterwarnings("error")
TREE = st.Hierarchy.from_edges([(f"n{i}", f"n{(i - 1) // 3}") for i in range(1, 40)])
FILE = "my tree.safetensors"
WARNING = "unfinished, at 3 of 30 epochs.*spiraltorch embed --resume .*my tree.safetensors'"


def stopped(**options):
    embedding = HierarchyEmbedding(dim=3, epochs=30, **options)
    embedding.fit(TREE, lambda progress: progress.epoch < 3)
    return embedding


@pytest.fixture(autouse=True)
def checkpoint(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    stopped(burn_in=0).save(FILE, index=True)


@pytest.mark.parametrize(
    "load",
    [HierarchyEmbedding.load, HierarchyEmbedding.read_points, st.search.Index.load, st.Tensor.load],
)
def test_each_loader_warns(load):
    stopped(burn_in=0).save(FILE, index=load is not st.Tensor.load)
    with pytest.warns(RuntimeWarning, match=WARNING):
        load(FILE)


@pytest.mark.parametrize(
    "words", [["export", "out.csv"], ["nearest", "n1"], ["eval"], ["view"], ["info"]], ids=str
)
def test_each_command_warns_with_the_command_that_resumes(words):
    done = run(words[0], FILE, *words[1:])
    assert done.code == 0 and done.err.count("3 of 30 epochs") == 1
    advice = done.err.partition("run: spiraltorch ")[2].splitlines()[0]
    resumed = run(*shlex.split(advice))
    assert resumed.code == 0 and "unfinished" not in resumed.err
    assert HierarchyEmbedding.load(FILE).epochs_done == 30


def test_info_says_whether_it_is_finished():
    facts = json.loads(run("info", FILE, "--json").out)
    assert (facts["finished"], facts["epochs"], facts["epochs_planned"]) == (False, 3, 30)
    run("embed", "--resume", FILE)
    assert json.loads(run("info", FILE, "--json").out)["finished"] is True


def test_it_stays_unfinished_when_it_is_copied_or_grown():
    embedding = pickle.loads(pickle.dumps(stopped(goal="distances")))
    embedding.save(FILE)
    assert json.loads(run("info", FILE, "--json").out)["epochs_planned"] == 30
    embedding = stopped(burn_in=5)
    embedding.add("new", "n1")
    embedding.save(FILE, hierarchy=False)
    with pytest.warns(RuntimeWarning, match="3 of 35 epochs.*embed EDGES --resume"):
        HierarchyEmbedding.load(FILE)


def test_an_earlier_release_has_the_number_among_its_options():
    with safe_open(FILE, "numpy") as file:
        metadata = file.metadata()
    del metadata["epochs_planned"], metadata["spiraltorch.checksum"]
    save_file(load_file(FILE), FILE, metadata)
    with pytest.warns(RuntimeWarning, match=WARNING):
        HierarchyEmbedding.load(FILE)


def test_the_server_logs_it_after_a_reload():
    skip_without("server")
    run("embed", "--resume", FILE, "-o", "served.safetensors")
    command = [sys.executable, "-m", "spiraltorch", "serve", "served.safetensors", "--port", "0"]
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
    with subprocess.Popen([*command, "--reload-interval", "0.05"], **pipes) as server:
        try:
            assert server.stdout.readline().startswith("Serving on")
            Path(FILE).replace("served.safetensors")
            log = ""
            while "reload" not in (line := server.stderr.readline()) and line:
                log += line
        finally:
            server.terminate()
    assert "3 of 30 epochs" in log and "--resume" in log
