"""All readers of tables find the header and the columns by the same rules."""

import io

import pytest

import spiraltorch as st

Hierarchy = st.embed.Hierarchy
ROWS = [(f"saw {i}" if i % 2 else f"nail {i}", "tools" if i % 2 else "parts", i) for i in range(40)]


def write(tmp_path, titles, header="name,parent,size", pad=",,"):
    path = tmp_path / "stock.csv"
    lines = [f"Note {i}{pad}" for i in range(titles)] + [header]
    path.write_text("\n".join(lines + [",".join(map(str, row)) for row in ROWS * 3]) + "\n")
    return path


@pytest.mark.parametrize(("titles", "pad"), [(12, ",,"), (12, ""), (50, ",,"), (50, "")])
def test_every_reader_finds_the_header_below_title_rows(tmp_path, titles, pad):
    path = write(tmp_path, titles, pad=pad)
    assert set(Hierarchy.read(path).edges_by_name()) == {row[:2] for row in ROWS}
    assert sorted(st.dataset.from_table(path, "parent").classes) == ["parts", "tools"]
    model = st.classify.PathClassifier()
    with pytest.warns(Warning, match=f"header is in line {titles + 1}"):
        model.fit_file(path, "name", "parent")
    assert sorted(model.classes) == [("parts",), ("tools",)]
    with pytest.warns(Warning, match=f"header is in line {titles + 1}"):
        loader = st.dataset.from_csv(path, ["size"], ["size"])
    assert [x.tolist() for x, _ in loader] == [[[row[2]]] for row in ROWS * 3]
    shuffled = [x.tolist() for x, _ in loader.shuffle(0)]
    assert sorted(shuffled) == sorted([[row[2]]] for row in ROWS * 3)


@pytest.mark.parametrize("delimiter", [",", ";", "\t"])
@pytest.mark.parametrize("title", ["Note {}", "Stock report, page {}", "Note{}"])
def test_title_rows_may_outnumber_the_records(tmp_path, delimiter, title):
    path = tmp_path / "stock.csv"
    rows = [("name", "parent", "size"), *ROWS[:4]]
    lines = [title.format(i) for i in range(12)] + [delimiter.join(map(str, row)) for row in rows]
    path.write_text("\n".join(lines) + "\n")
    assert set(Hierarchy.read(path).edges_by_name()) == {row[:2] for row in ROWS[:4]}
    with pytest.warns(Warning, match="header is in line 13"):
        loader = st.dataset.from_csv(path, ["size"], ["size"])
    assert [x.item() for x, _ in loader] == [0, 1, 2, 3]


def test_lists_in_the_last_records_do_not_make_the_others_titles(tmp_path):
    path = tmp_path / "pets.txt"
    path.write_text(
        "oak tree\nelm tree\npet thing\nmammal thing\nfish thing\ntree thing\n"
        "dog mammal;pet\ncat mammal;pet\nkoi fish;pet\n"
    )
    assert {("oak", "tree"), ("koi", "pet")} < set(Hierarchy.read(path).edges_by_name())


def test_named_columns_identify_a_header_without_known_words(tmp_path):
    path = write(tmp_path, 12, header="foo,bar,baz")
    edges = Hierarchy.read(path, columns=("foo", "bar")).edges_by_name()
    assert set(edges) == {row[:2] for row in ROWS}


@pytest.mark.parametrize("pad", ["", ","])
def test_a_title_that_repeats_a_named_column_is_not_the_header(tmp_path, pad):
    path = tmp_path / "stock.csv"
    path.write_text(f"parent{pad}\nname,parent\nsaw,tools\nnail,parts\ntools,stock\n")
    edges = Hierarchy.read(path, columns=(0, "parent")).edges_by_name()
    assert set(edges) == {("saw", "tools"), ("nail", "parts"), ("tools", "stock")}


READERS = [
    (st.FormatError, lambda path, name: Hierarchy.read(path, columns=("name", name))),
    (IndexError, lambda path, name: st.dataset.from_table(path, name)),
    (IndexError, lambda path, name: st.dataset.from_csv(path, ["size"], [name])),
    (ValueError, lambda path, name: st.classify.PathClassifier().fit_file(path, "name", name)),
]


@pytest.mark.parametrize(("error", "read"), READERS)
def test_no_reader_looks_beyond_fifty_title_rows(tmp_path, error, read):
    with pytest.raises(error, match=r"got column '\w+', expected one of 'Note 0'"):
        read(write(tmp_path, 51), "parent")


@pytest.mark.parametrize(("error", "read"), READERS)
def test_an_unknown_column_gets_a_suggestion(tmp_path, error, read):
    message = "got column 'parnet', expected one of 'name', 'parent', 'size'; did you mean 'parent'"
    with pytest.raises(error, match=message):
        read(write(tmp_path, 0), "parnet")


def test_a_root_called_zero_may_be_the_only_parent(tmp_path):
    path = tmp_path / "tree.csv"
    path.write_text("id,parent\n0,NULL\n1,0\n2,0\n")
    assert set(Hierarchy.read(path).edges_by_name()) == {("1", "0"), ("2", "0")}


def test_a_first_root_without_children_is_no_caption():
    table = io.StringIO("Paint,\nTools,\nSaws,Tools\nDrills,Tools\nJigsaws,Saws\n")
    assert Hierarchy.read(table).roots() == ["Paint", "Tools"]


def test_a_line_that_names_a_node_above_it_is_no_header():
    table = io.StringIO("Food,\nShop,Food\nGarden,\nCars,Garden\nLamps,Garden\n")
    assert Hierarchy.read(table).parents("Shop") == ["Food"]


def test_the_refusal_of_a_line_that_was_taken_for_a_header_names_the_option(tmp_path):
    path = tmp_path / "new.csv"
    path.write_text("Sleep,Parent guides\n")
    with pytest.raises(ValueError, match=r"no edges.*taken for a header.*header=False"):
        Hierarchy.read(path)
    assert Hierarchy.read(path, header=False).edges_by_name() == [("Sleep", "Parent guides")]
