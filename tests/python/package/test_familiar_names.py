"""Familiar names give the results of the released ones, and wrong calls get one line."""

import errno
import logging
import subprocess
import sys

import pytest

import spiraltorch as st
from spiraltorch import nn
from spiraltorch.classify import PathClassifier

EDGES = [("dog", "mammal"), ("cat", "mammal"), ("mammal", "animal"), ("bird", "animal")]
TEXTS = ["black tea", "green tea", "dark coffee", "ground coffee", "red apple", "sour apple"] * 5
LABELS = ["drink > tea"] * 2 + ["drink > coffee"] * 2 + ["food > fruit"] * 2


def run(*arguments, cwd=None):
    command = [sys.executable, "-m", "spiraltorch", *map(str, arguments)]
    return subprocess.run(command, capture_output=True, text=True, check=False, cwd=cwd)


def test_random_state_is_the_seed(root):
    tree = st.Hierarchy.from_edges(EDGES)
    points = [
        tree.embed(3, **how).vectors.tolist() for how in ({"random_state": 7}, {"seed": 7}, {})
    ]
    assert points[0] == points[1] != points[2]
    assert PathClassifier(random_state=7).options["seed"] == 7
    mammals = st.Hierarchy.read(root / "data/wordnet_mammals.tsv")
    assert mammals.split(random_state=7)[1].edges == mammals.split(seed=7)[1].edges
    pets = root / "examples/pets.csv"
    fits = [
        st.fit_table(pets, "kind", epochs=2, **how) for how in ({"random_state": 7}, {"seed": 7})
    ]
    first, second = (next(iter(fit.model.state_dict().values())).tolist() for fit in fits)
    assert first == second
    with pytest.raises(TypeError, match="give only one"):
        st.HierarchyEmbedding(seed=1, random_state=2)


@pytest.mark.filterwarnings("ignore")
def test_a_threshold_shortens_the_path():
    classifier = PathClassifier(dim=32)
    classifier.fit(TEXTS, LABELS * 5)
    whole = classifier.predict("tea or coffee")
    limit = (whole.confidences[0] + whole.confidences[1]) / 2
    assert classifier.predict("tea or coffee", threshold=limit).path == whole.path[:1]


def test_layers_as_pytorch_writes_them():
    first, second = nn.Linear(2, 3), nn.ReLU()
    for model in (nn.Sequential(first, second), nn.Sequential([first, second])):
        assert list(model) == [first, second]
    assert list(nn.Sequential(first)) == [first]
    assert (nn.ReLU, nn.GELU) == (nn.Relu, nn.Gelu)


def test_gpu_is_a_gpu_or_an_unavailable_device():
    device = st.describe_device("auto")["device"]
    if device == "cpu":
        with pytest.raises(st.DeviceError, match="'gpu'"):
            st.SpiralSession(device="gpu", strict=True)
    else:
        assert st.SpiralSession(device="gpu", strict=True).device == device


@pytest.mark.parametrize(
    "call",
    [
        st.Hierarchy.read,
        st.Hierarchy.wordnet_nouns,
        st.HierarchyEmbedding.load,
        st.HierarchyEmbedding.read_points,
        st.Tensor.load,
        st.TableModel.open,
        st.search.Index.load,
        lambda path: st.dataset.from_npy(path, path),
        PathClassifier.load,
        lambda path: st.fit_table(path, "y"),
    ],
)
def test_a_missing_file_is_a_file_not_found_error(call, tmp_path):
    with pytest.raises(FileNotFoundError, match=r"cannot open '.*x\.csv': no such file") as caught:
        call(tmp_path / "x.csv")
    assert isinstance(caught.value, st.IoError)
    assert (caught.value.code, caught.value.errno) == ("io", errno.ENOENT)


@pytest.mark.parametrize(
    ("call", "message"),
    [
        (
            lambda: st.embed.smallest_exact_dim("tree.csv"),
            "smallest_exact_dim() argument 'hierarchy' must be Hierarchy, not str",
        ),
        (
            lambda: st.HierarchyEmbedding().fit(),
            "HierarchyEmbedding.fit() missing required argument 'hierarchy'",
        ),
        (
            lambda: st.HierarchyEmbedding(dims=3),
            "HierarchyEmbedding() got an unexpected keyword argument 'dims'. Did you mean 'dim'?",
        ),
        (
            lambda: st.HierarchyEmbedding(dim="3"),
            "HierarchyEmbedding() argument 'dim' must be int, not str",
        ),
        (lambda: st.is_strict(1), "is_strict() takes at most 0 positional arguments, not 1"),
    ],
)
def test_a_wrong_argument_is_named(call, message):
    with pytest.raises(TypeError) as caught:
        call()
    assert str(caught.value) == message


def test_no_function_lists_its_signatures():
    core = sys.modules["spiraltorch._core"]
    classes = [x for x in vars(core).values() if isinstance(x, type)]
    members = [m for owner in (core, *classes) for m in vars(owner).values()]
    functions = [m for m in members if hasattr(m, "__nb_signature__")]
    assert len(functions) > 900
    for function in functions:
        if all("**" not in signature for signature, *_ in function.__nb_signature__):
            try:
                function(no_such_keyword=1)
            except TypeError as error:
                assert "\n" not in str(error)


def test_progress_is_logged_without_a_terminal(root, caplog, capfd):
    with caplog.at_level(logging.INFO, logger="spiraltorch"):
        st.fit_table(root / "examples/pets.csv", "kind", epochs=3, progress=True)
    assert any("epoch" in record.getMessage() for record in caplog.records)
    assert capfd.readouterr().err == ""


def test_commands_and_flags(tmp_path):
    rows = "".join(f"{text},{label}\n" for text, label in zip(TEXTS, LABELS * 5, strict=True))
    (tmp_path / "shop.csv").write_text("name,path\n" + rows)
    flags = "--text", "name", "--label", "path", "-o", "train.safetensors"
    assert run("train", "shop.csv", *flags, cwd=tmp_path).returncode == 0
    predict = "predict", "train.safetensors", "shop.csv"
    tables = {run(*predict, flag, 1, cwd=tmp_path).stdout for flag in ("--threshold", "--thres")}
    assert len(tables) == 1
    assert tables != {run(*predict, cwd=tmp_path).stdout}
    assert "--threads" in run(*predict, "--thre", 0, cwd=tmp_path).stderr


def test_a_short_fit_shows_no_progress_and_quiet_no_notes(tmp_path):
    (tmp_path / "tree.csv").write_text("".join(f"{a},{b}\n" for a, b in EDGES))
    embed = "embed", "tree.csv", "-o", "e.safetensors", "--epochs", 2, "--burn-in", 0
    assert "loss" not in run(*embed, cwd=tmp_path).stderr
    done = run(*embed, "--quiet", "--eval", cwd=tmp_path)
    assert done.stderr == ""
    assert "MAP" in done.stdout.upper()
    assert (
        "no such file" in run("embed", "none.csv", "-o", "e.safetensors", "-q", cwd=tmp_path).stderr
    )


def test_an_argument_that_may_be_right_is_not_blamed(tmp_path):
    why = st.SpiralSession("cpu").trace(st.ones(1, 12)).via(st.nn.Linear(12, 1)).resonate()
    with pytest.raises(TypeError, match=r"among \(path: str, shape: tuple\)"):
        why.view(str(tmp_path / "why.svg"), shape=(4, "3"))
