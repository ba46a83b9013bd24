"""Parquet and Feather, through pyarrow and through Polars."""

import gzip
import sys

import pytest

import spiraltorch as st
from spiraltorch import _cli, _columnar
from spiraltorch.classify import PathClassifier
from spiraltorch.hierarchy import Hierarchy

pl = pytest.importorskip("polars")
pa = pytest.importorskip("pyarrow")
pytestmark = pytest.mark.filterwarnings("error")
WRITE = {"parquet": pl.DataFrame.write_parquet, "feather": pl.DataFrame.write_ipc}
READ = {"parquet": pl.read_parquet, "feather": pl.read_ipc}


@pytest.fixture(params=[pa, pl], ids=["pyarrow", "polars"], autouse=True)
def library(request, monkeypatch):
    if request.node.originalname != "test_a_missing_library_is_named":
        monkeypatch.setattr(_columnar, "_library", lambda: request.param)


@pytest.fixture(params=WRITE)
def form(request):
    return request.param


def test_hierarchies_are_read(tmp_path, form):
    path = tmp_path / f"t.{form}"
    parents = [[], [1], [1, 2]]
    WRITE[form](pl.DataFrame({"id": [1, 2, 3], "parents": parents, "name": list("abc")}), path)
    (tmp_path / "packed.gz").write_bytes(gzip.compress(path.read_bytes()))
    for h in (Hierarchy.read(path), Hierarchy.read(tmp_path / "packed.gz")):
        assert h.edges_by_name() == [("2", "1"), ("3", "1"), ("3", "2")]
        assert h.labels == list("abc")


def test_hierarchies_are_written(tmp_path, form):
    edges = [("007", 'a "b",\nc', 0.5), ("1.10", "007", 2.0)]
    Hierarchy.from_edges(edges).write(tmp_path / f"t.{form}")
    assert READ[form](tmp_path / f"t.{form}").rows() == [*edges, (edges[0][1], None, 1.0)]
    assert Hierarchy.read(tmp_path / f"t.{form}").edges == Hierarchy.from_edges(edges).edges


def test_the_command_converts(tmp_path, form):
    (tmp_path / "a.csv").write_text("code,title\n1,a\n11,b\n12,c\n")
    assert _cli.main(["convert", tmp_path / "a.csv", tmp_path / f"b.{form}"]) == 0
    assert _cli.main(["convert", tmp_path / f"b.{form}", tmp_path / "c.csv"]) == 0
    assert (tmp_path / "c.csv").read_text() == "id,label,parent\n11,b,1\n12,c,1\n1,a,\n"


def test_embeddings_are_exported(tmp_path, form):
    embedding = Hierarchy.read({"id": [1, 2], "parent": [None, 1], "name": list("ab")}).embed(dim=2)
    embedding.save(tmp_path / "e.safetensors")
    for name in ("e.csv", f"e.{form}"):
        assert _cli.main(["export", tmp_path / "e.safetensors", tmp_path / name]) == 0
    text = pl.read_csv(tmp_path / "e.csv", schema_overrides={"id": pl.String})
    assert text.columns == ["id", "label", "x0", "x1"]
    assert READ[form](tmp_path / f"e.{form}").equals(text)


def test_tables_equal_their_frames(tmp_path, form):
    frame = pl.DataFrame({"x": [0.5 * i for i in range(20)], "y": ["a", "b"] * 10})
    WRITE[form](frame, tmp_path / f"t.{form}")
    read = st.dataset.from_table(tmp_path / f"t.{form}", "y").loader().encoding
    assert read.agrees_with(st.dataset.from_table(frame, "y").loader().encoding)


def test_the_classifier_reads_and_writes(tmp_path, form):
    frame = pl.DataFrame(
        {
            "n": range(8),
            "text": ["hand saw", "power drill"] * 4,
            "vector": [[0.0, 1.0], [1.0, 0.0]] * 4,
            "label": ["Tools > Saws", "Tools > Drills"] * 4,
        }
    )
    WRITE[form](frame, tmp_path / f"t.{form}")
    classifier = PathClassifier()
    classifier.fit_file(tmp_path / f"t.{form}", "text", "label", features="vector")
    assert classifier.label_file(tmp_path / f"t.{form}", tmp_path / f"out.{form}", top=2) == 8
    out = READ[form](tmp_path / f"out.{form}")
    assert out.select(frame.columns).equals(frame)
    assert out["path"].to_list() == frame["label"].to_list()
    assert out["confidence"].dtype == out["choice_2_confidence"].dtype == pl.Float64


def test_a_damaged_file_is_a_format_error(tmp_path):
    (tmp_path / "t.parquet").write_bytes(b"PAR1\x15 and no more")
    with pytest.raises(st.FormatError, match=r"t\.parquet: cannot read a Parquet file"):
        Hierarchy.read(tmp_path / "t.parquet")


def test_a_missing_library_is_named(tmp_path, monkeypatch):
    monkeypatch.setitem(sys.modules, "pyarrow", None)
    monkeypatch.setitem(sys.modules, "polars", None)
    with pytest.raises(st.Error, match=r"spiraltorch-cpp\[parquet\]"):
        Hierarchy.from_edges([("a", "b")]).write(tmp_path / "t.parquet")
    assert not list(tmp_path.iterdir())
