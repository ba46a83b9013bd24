"""`export_table` says when a file's extension does not describe what it writes."""

import pytest

import spiraltorch as st


@pytest.fixture
def embedding():
    return st.HierarchyEmbedding.from_points(["a", "b"], [[0.0, 0.25], [0.5, 0.0]])


@pytest.mark.parametrize("name", ["v.csv.gz", "v.tsv.gz", "v.npy", "v.jsonl", "v.xlsx", "v.pq"])
def test_an_extension_of_another_format_gives_a_warning(embedding, tmp_path, name):
    with pytest.warns(RuntimeWarning, match="gets uncompressed csv"):
        embedding.export_table(tmp_path / name)
    assert (tmp_path / name).read_text().startswith("id,x0,x1\n")


def test_a_stated_format_overrides_the_extension_but_compresses_nothing(embedding, tmp_path):
    embedding.export_table(tmp_path / "v.npy", format="tsv")
    with pytest.warns(RuntimeWarning, match="gets uncompressed tsv"):
        embedding.export_table(tmp_path / "v.tsv.gz", format="tsv")
    assert (tmp_path / "v.tsv.gz").read_bytes() == (tmp_path / "v.npy").read_bytes()
