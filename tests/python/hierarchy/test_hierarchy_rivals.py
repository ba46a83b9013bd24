"""A doubtful reading names its rival, and `reverse` says what it did. All their advice works."""

import ast
import itertools
import re

import pytest
from reading_advice import advised, readings

import spiraltorch as st
from spiraltorch import Hierarchy

pytestmark = pytest.mark.filterwarnings("ignore::RuntimeWarning")


@pytest.fixture
def read(tmp_path):
    def read(columns, /, **options):
        """`columns` maps each title to its cells."""
        rows = [columns, *zip(*columns.values(), strict=True)]
        (tmp_path / "t.csv").write_text("".join(",".join(map(str, row)) + "\n" for row in rows))
        return Hierarchy.read(tmp_path / "t.csv", **options)

    return read


def edges(hierarchy):
    return {(hierarchy.label(c), hierarchy.label(p)) for c, p in hierarchy.edges_by_name()}


def path_edges(*levels):
    pairs = itertools.pairwise(levels)
    return {edge for above, below in pairs for edge in zip(below, above, strict=True)}


def advice(warning):
    """The options after each "pass"."""
    calls = [f"f({text})" for text in re.findall(r"pass (.*?)(?:\. For|$)", warning)]
    keywords = [ast.parse(call, mode="eval").body.keywords for call in calls]
    return [{one.arg: ast.literal_eval(one.value) for one in some} for some in keywords]


COUNT = 24
NAMES = [f"Holder {chr(65 + i)}" for i in range(COUNT)]
IDS = [f"E{100 + i}" for i in range(COUNT)]
TOPS = [f"Top {'PQ'[i % 2]}" for i in range(COUNT)]
GROUPS = [f"Group {'WXYZ'[i % 4]}" for i in range(COUNT)]
MENTORS = [i // 3 if i > 4 else None for i in range(COUNT)]
FLAGS = ["No", "Yes", "Yes"] * 8

# Tables that titles alone read, and their edges.
TITLED = {
    "levels": (
        {"name": NAMES, "category": TOPS, "subcategory": GROUPS},
        path_edges(TOPS, GROUPS, NAMES),
    ),
    "levels with records": (
        {"employee_id": IDS, "name": NAMES, "department": TOPS, "team": GROUPS},
        path_edges(TOPS, GROUPS, NAMES),
    ),
    "numbered levels": (
        {"level1": TOPS, "level2": GROUPS, "level3": NAMES},
        path_edges(TOPS, GROUPS, NAMES),
    ),
    "one level": ({"name": NAMES, "category": GROUPS}, path_edges(GROUPS, NAMES)),
    "parents without records": ({"name": NAMES, "parent": GROUPS}, path_edges(GROUPS, NAMES)),
}
# Further columns, for which only the values or only the title speak.
DOUBTFUL = {
    "mentor": ["" if i is None else NAMES[i] for i in MENTORS],
    "created_by": ["" if i is None else NAMES[i] for i in MENTORS],
    "basis": [NAMES[0], NAMES[0], "Accrual"] * 8,
    "Reports to Regulator": FLAGS,
    "Report to Board": ["Annually", "Monthly", "Never"] * 8,
}


@pytest.mark.parametrize("is_first", [False, True])
@pytest.mark.parametrize("title", DOUBTFUL)
@pytest.mark.parametrize("table", TITLED)
def test_no_doubtful_column_displaces_titles_in_silence(read, table, title, is_first):
    titled, wanted = TITLED[table]
    doubtful = {title: DOUBTFUL[title]}
    columns = doubtful | titled if is_first else titled | doubtful
    assert edges(read(titled)) == wanted

    try:
        hierarchy = read(columns)
    except st.FormatError as refusal:
        assert f"'{title}'" in str(refusal)
        found = [edges(read(columns, **options)) for options in advised(refusal)]
        assert wanted in found and len(found) > 1
    else:
        assert edges(hierarchy) >= wanted or hierarchy.report()["warnings"]


def test_paths_are_a_rival_too(read):
    paths = [" > ".join(names) for names in zip(TOPS, GROUPS, NAMES, strict=True)]
    columns = {"name": NAMES, "path": paths, "Reports to Regulator": FLAGS}
    other, _ = readings(lambda **options: read(columns, **options), "another hierarchy")
    assert edges(other) == path_edges(TOPS, GROUPS, NAMES)


@pytest.mark.parametrize("title", ["Reports to Board", "active"])
def test_another_flag_is_neither_a_rival_nor_a_record(read, title):
    titled, wanted = TITLED["levels"]
    columns = titled | {"Reports to Regulator": FLAGS, title: ["Yes"] * 5 + ["No"] * 19}
    other, _ = readings(lambda **options: read(columns, **options), "another hierarchy")
    assert edges(other) == wanted


@pytest.mark.parametrize(
    "columns",
    [
        TITLED["levels with records"][0] | {"manager": DOUBTFUL["mentor"]},
        {"name": NAMES, "parent": GROUPS, "price": range(100, 100 + COUNT)},
        {"id": IDS, "parent_id": [f"G{i % 4}" for i in range(COUNT)], "parent_name": GROUPS},
        {"name": NAMES, "parent": GROUPS, "category": GROUPS},
        {"source": ["a", "a-1", "a-2", "a-1-1", "a-1-2", "b", "b-1"], "target": GROUPS[:7]},
    ],
    ids=[
        "title and values agree",
        "no rival",
        "the parents' labels",
        "the same hierarchy",
        "codes",
    ],
)
def test_a_parent_column_without_doubt_is_quiet(read, columns):
    assert read(columns).report()["warnings"] == []


def test_parents_may_have_their_records_beyond_the_first_thousand(read):
    ids = range(5000, 0, -1)
    columns = {
        "id": [f"N{i}" for i in ids],
        "parent_id": [f"N{i // 4}" if i > 3 else "" for i in ids],
        "category": [GROUPS[i % 4] for i in ids],
    }
    assert read(columns).report()["warnings"] == []


@pytest.mark.parametrize("order", list(itertools.permutations(range(3))), ids=str)
@pytest.mark.parametrize("leaves", [NAMES, [str(500 + i) for i in range(COUNT)]], ids=["a", "1"])
def test_reverse_turns_levels_round_or_says_what_it_did(read, order, leaves):
    levels = [TOPS, GROUPS, leaves]
    columns = {f"level{i + 1}": levels[i] for i in order}
    plain = path_edges(*levels)
    turned = {(parent, child) for child, parent in plain}
    assert edges(read(columns)) == plain

    hierarchy = read(columns, reverse=True)
    said = [one for one in hierarchy.report()["warnings"] if one.startswith("reverse")]
    assert len(said) == (edges(hierarchy) != turned)
    for warning in said:
        assert "no effect" in warning
        assert edges(hierarchy) == plain
        assert edges(read(columns, **advice(warning)[0])) == turned


def test_reverse_keeps_the_labels_of_levels(read):
    columns, plain = TITLED["levels with records"]
    assert edges(read(columns, reverse=True)) == {edge[::-1] for edge in plain}


@pytest.mark.parametrize("options", [{}, {"layout": "levels"}])
def test_reverse_turns_shuffled_levels_that_do_not_nest(read, options):
    columns = {"level3": ["Small", "Large", "Other"] * 8, "level1": TOPS, "level2": GROUPS}
    turned = path_edges(columns["level3"], GROUPS, TOPS)
    assert edges(read(columns, reverse=True, **options)) == turned


@pytest.mark.parametrize("repeats", [1, 3])
def test_the_options_of_reversed_paths_are_complete(read, repeats):
    paths = [f"{top} > {group}" for top, group in zip(TOPS[:4], GROUPS[:4], strict=True)] * repeats
    columns = {"path": paths, "price": range(100, 100 + len(paths))}
    options = read(columns, reverse=True).report()["options"]
    assert options == {"layout": "paths", "columns": ["path"], "header": True, "reverse": True}
    assert edges(read(columns, **options)) == path_edges(GROUPS, TOPS)


@pytest.mark.parametrize("title", ["Shortname", "Short name", "fullname", "display_name"])
@pytest.mark.parametrize("ids", [("ID number", "Parent ID number"), ("id", "parent_id")])
def test_a_name_labels_a_record_before_its_description(read, ids, title):
    columns = {
        ids[1]: ["", "K1", "K1"],
        ids[0]: ["K1", "K2", "K3"],
        title: ["Skills", "Reading", "Writing"],
        "Description": ["<p>All</p>", "<p>Can read</p>", "<p>Can write</p>"],
    }
    assert edges(read(columns)) == {("Reading", "Skills"), ("Writing", "Skills")}
    columns["Description"] = ["All", "Can read", "Can write"]
    assert edges(read(columns)) == {("Can read", "All"), ("Can write", "All")}


@pytest.mark.parametrize("title", ["Manager Email", "supervisor_email", "Reports To Email"])
def test_a_managers_address_has_the_title_of_a_parent(read, title):
    emails = [f"user{i}@example.org" for i in range(COUNT)]
    managers = ["", *(emails[i // 3] for i in range(COUNT - 1))]
    columns = {"name": NAMES, "department": TOPS, "team": GROUPS, "email": emails, title: managers}
    hierarchy = read(columns)
    assert len(edges(hierarchy)) == COUNT - 1 and hierarchy.report()["warnings"] == []


def test_a_titled_child_and_parent_have_no_rival(read):
    columns = {"child": NAMES, "parent": TOPS, "city": ["Nice", "Nice", "Oslo"] * 8}
    assert read(columns).report()["warnings"] == []


def test_the_advice_to_turn_levels_keeps_their_codes_and_names(read):
    codes = [[10 + i // 4 for i in range(COUNT)], range(500, 500 + COUNT)]
    lands = [f"Land {code}" for code in codes[0]]
    columns = {"l1_code": codes[0], "l1_name": lands, "l2_code": codes[1], "l2_name": NAMES}
    (warning, *_) = read(columns, reverse=True).report()["warnings"]
    assert edges(read(columns, **advice(warning)[0])) == path_edges(NAMES, lands)


@pytest.mark.parametrize(
    "text",
    [
        "[INFO] app\n[INFO] +- a:jar\n[INFO] |  \\- b:jar\n[INFO] \\- c:jar\n",
        "dog\ncat\n",
        "Canis\nLupus\nVulpes\nFelis\n" * 300 + "Lynx Kerr, 1792\n",
    ],
    ids=["Maven", "names", "a late comma"],
)
def test_a_text_that_is_no_table_is_told_of_format(tmp_path, text):
    (tmp_path / "list.txt").write_text(text)
    with pytest.raises(st.FormatError, match="format="):
        Hierarchy.read(tmp_path / "list.txt")


def test_the_suggested_format_reads_an_outline_with_commas(tmp_path):
    lines = ["Canidae Fischer, 1817", "  Canis Linnaeus, 1758", "    C. lupus Linnaeus, 1758"]
    lines += [f"    C. a{i} Say, 1823" for i in range(40)] + ["  Vulpes Frisch, Garsault, 1775"]
    (tmp_path / "species.txt").write_text("\n".join(lines))
    with pytest.raises(st.FormatError, match=r"got 3 columns.*format='outline'"):
        Hierarchy.read(tmp_path / "species.txt", header=False)
    assert len(Hierarchy.read(tmp_path / "species.txt", format="outline").edges) == len(lines) - 1
