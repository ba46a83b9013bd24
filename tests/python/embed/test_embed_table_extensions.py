"""Writers of tables refuse an extension that does not describe what they write."""

import pytest

import spiraltorch as st


@pytest.fixture
def embedding():
    return st.HierarchyEmbedding.from_points(["a", "b"], [[0.0, 0.25], [0.5, 0.0]])


@pytest.mark.parametrize("name", ["v.csv.gz", "v.tsv.gz", "v.npy", "v.jsonl", "v.xlsx", "v.pq"])
def test_an_extension_of_another_format_is_refused(embedding, tmp_path, name):
    tree = st.Hierarchy.from_edges([("a", "b")])
    for write in (embedding.export_table, embedding.export_csv, tree.write_tsv):
        with pytest.raises(st.InvalidArgument, match=f"named \\*.{name.split('.')[-1]}"):
            write(tmp_path / name)
    assert not (tmp_path / name).exists()


def test_a_stated_format_overrides_the_extension_but_compresses_nothing(embedding, tmp_path):
    embedding.export_table(tmp_path / "v.npy", format="tsv")
    assert (tmp_path / "v.npy").read_text().startswith("id\tx0\tx1\n")
    with pytest.raises(st.InvalidArgument, match="uncompressed"):
        embedding.export_table(tmp_path / "v.tsv.gz", format="tsv")


@pytest.mark.parametrize("name", ["v.txt.gz", "v.xlsx", "v.parquet", "v.npy", "v.zip"])
def test_no_writer_puts_text_under_the_name_of_a_binary_format(embedding, tmp_path, name):
    tree = st.Hierarchy.from_edges([("a", "b")])
    for write in (
        embedding.export_word2vec,
        lambda path: tree.embed().export_vectors(path, for_="qdrant"),
        tree.view,
    ):
        with pytest.raises(st.InvalidArgument, match=f"named \\*.{name.split('.')[-1]}"):
            write(tmp_path / name)
    assert not (tmp_path / name).exists()
