"""A thesaurus's owner is told of losses and invented IRIs, and `diff` lists only real changes."""

import csv
import json
import pickle
import subprocess
import sys
import unicodedata
import warnings

import pytest

import spiraltorch as st
from spiraltorch import Hierarchy

V = "http://v.example/"
PREFIXES = f"""@prefix skos: <http://www.w3.org/2004/02/skos/core#> . @prefix : <{V}> .
@prefix dct: <http://purl.org/dc/terms/> . @prefix xsd: <http://www.w3.org/2001/XMLSchema#> .
"""
TOOLS = """:tools a skos:Concept ; skos:prefLabel "Werkzeug"@de .
:saws a skos:Concept ; skos:prefLabel "Sägen"@de ; skos:broader :tools .
:files a skos:Concept ; skos:prefLabel "Feilen"@de ; skos:broader :tools .
"""
SCHEME = """:scheme a skos:ConceptScheme ; skos:hasTopConcept :tools .
:tools skos:inScheme :scheme . :saws skos:inScheme :scheme . :files skos:inScheme :scheme .
"""
LICENCE = ":scheme dct:license <http://licences.example/by> .\n"
HEADER = f"id,parent,prefLabel,related\n{V}tools,,Tools,\n"


@pytest.fixture(autouse=True)
def in_a_folder_and_strict(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        yield


def read(text, name="in.ttl", encoding="utf-8"):
    with open(name, "w", encoding=encoding, newline="") as file:
        file.write((PREFIXES if name.endswith(".ttl") else "") + text)
    return Hierarchy.read(name)


def as_table(hierarchy):
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        hierarchy.write("table.csv", layout="concepts")
    return Hierarchy.read("table.csv")


def content(name):
    with open(name, "rb") as file:
        return file.read()


def skos(hierarchy, **options):
    hierarchy.write("out.ttl", **options)
    return content("out.ttl").decode()


def test_diff_counts_what_a_table_cannot_hold():
    source = read(
        TOOLS + SCHEME + LICENCE + ':saws dct:created "2019" . :files dct:created "2020" .'
    )
    table = as_table(source)
    for old, new, side in ((source, table, "old"), (table, source, "new")):
        with pytest.warns(
            RuntimeWarning, match=rf"{side} version.*dct:created \(2\).*resources \(1\)"
        ):
            assert len(old.diff(new)) == 0


def test_diff_is_silent_if_the_table_holds_everything():
    source = read(TOOLS + SCHEME)
    table = as_table(source)
    assert len(source.diff(table)) == len(table.diff(read(skos(table)))) == 0


@pytest.mark.parametrize(
    ("statement", "properties"),
    [
        (LICENCE.replace("/by", "/by-nc"), ["dct:license"]),
        ("", ["dct:license"]),
        (LICENCE + ':scheme dct:title "Werkzeuge"@de .', ["dct:title@de"]),
        (LICENCE + ':scheme dct:creator [ dct:title "Library" ] .', ["dct:creator"]),
    ],
)
def test_diff_lists_an_edited_scheme(statement, properties):
    old, new = (
        read(TOOLS + SCHEME + LICENCE, "old.ttl"),
        read(TOOLS + SCHEME + statement, "new.ttl"),
    )
    changes = pickle.loads(pickle.dumps(old.diff(new)))
    assert (len(changes), changes.edited_schemes) == (1, {V + "scheme": properties})
    assert str(changes).strip() == f"edited   scheme {V}scheme: {properties[0]}"
    record = {"name": V + "scheme", "properties": properties}
    assert json.loads(changes.to_json())["edited_schemes"] == [record]
    row = list(csv.reader(changes.to_csv().splitlines()))[1]
    assert [cell for cell in row if cell] == ["edited", f"{V}scheme", properties[0]]
    command = [sys.executable, "-m", "spiraltorch", "diff", "old.ttl", "new.ttl", "--exit-code"]
    assert subprocess.run(command, capture_output=True, check=False).returncode == 1


def test_a_new_top_concept_does_not_edit_its_scheme():
    more = (
        ':toys a skos:Concept ; skos:prefLabel "Spielzeug"@de . :scheme skos:hasTopConcept :toys .'
    )
    changes = read(TOOLS + SCHEME + LICENCE).diff(read(TOOLS + SCHEME + LICENCE + more))
    assert (len(changes), changes.added) == (1, [V + "toys"])
    assert "edited_schemes" not in changes.to_dict()


@pytest.mark.parametrize("name", ["a.csv", "a.tsv"])
@pytest.mark.parametrize("layout", ["concepts", "paths"])
def test_the_byte_order_mark_is_an_option(name, layout):
    warnings.filterwarnings("ignore", ".*leaves out")
    tools = read(TOOLS)
    tools.write(name, layout=layout)
    plain = content(name)
    tools.write(name, layout=layout, byte_order_mark=True)
    assert content(name) == plain.decode().encode("utf-8-sig") != plain
    with pytest.raises(st.InvalidArgument, match="byte_order_mark applies only to csv and tsv"):
        tools.write("a.ttl", byte_order_mark=True)


def test_a_code_page_is_refused_until_it_is_named():
    table = "id,parent,prefLabel\na,,Tools\nb,a,Sägen\nc,a,Dübel für 5 €\n"
    with pytest.raises(st.FormatError, match='encoding="windows-1252"'):
        read(table, "t.csv", "cp1252")
    assert Hierarchy.read("t.csv", encoding="windows-1252").label("c") == "Dübel für 5 €"
    assert read(table, "t.csv", "utf-16").label("c") == "Dübel für 5 €"


def test_every_canonically_equivalent_spelling_is_one_node():
    """Python's unicodedata gives each character that has a decomposition in its other forms."""
    characters = [chr(code) for code in range(0x80, 0x30000) if not 0xAC80 < code < 0xE000]
    rows = [
        f"n{i}_{spelling}_,root\n"
        for i, character in enumerate(characters)
        if unicodedata.normalize("NFD", character) != character and not character.isspace()
        for spelling in {character, *(unicodedata.normalize(f, character) for f in ("NFD", "NFC"))}
    ]
    distinct = {unicodedata.normalize("NFC", row) for row in rows}
    assert len(rows) > 2 * 2000
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # of the spellings that were merged
        assert len(read("child,parent\n" + "".join(rows), "t.csv")) == len(distinct) + 1


@pytest.mark.parametrize(
    ("table", "rows"),
    [
        (
            HEADER + f"{V}saws,{V}tools,Saws,\nN999,{V}tools,Rasps,\n",
            "'N999', and names the scheme",
        ),
        ("id,parent,prefLabel\nind:A,,Farming\nind:01,ind:A,Crops\n", "'ind:01', 'ind:A'"),
    ],
)
def test_a_placeholder_among_iris_gets_a_warning(table, rows):
    hierarchy = read(table, "t.csv")
    with pytest.warns(RuntimeWarning, match=f"example.org/thesaurus/ begins .*{rows}.*base_iri"):
        skos(hierarchy)
    assert "example.org" not in skos(hierarchy, base_iri=V)


def test_a_hierarchy_without_iris_gets_none():
    assert "example.org" in skos(read("id,parent,prefLabel\n1,,Tools\n2,1,Note: saws\n", "t.csv"))
    assert "example.org" in skos(Hierarchy.from_edges([("ISO:9001", "standards")]))


def test_a_link_to_a_deleted_row_gets_a_warning():
    saws, files = f"{V}saws,{V}tools,Saws,{V}files\n", f"{V}files,{V}tools,Files,Saws\n"
    skos(read(HEADER + saws + files, "t.csv"))
    with pytest.warns(RuntimeWarning, match=f"'{V}files', which no row defines.* from '{V}saws'"):
        skos(read(HEADER + saws, "t.csv"))


def test_a_schemes_title_is_compared_by_its_own_property():
    old, new = (
        read(TOOLS + SCHEME + f':scheme <http://purl.org/dc/{space}/title> "Werkzeuge" .')
        for space in ("elements/1.1", "terms")
    )
    assert old.diff(new).edited_schemes == {V + "scheme": ["dc:title", "dct:title"]}


def test_the_datatype_of_strings_is_no_change_and_no_column():
    """RDF 1.1 Concepts, section 3.3."""
    plain = TOOLS.replace("@de", "") + SCHEME + ':saws skos:note "a" . :scheme dct:title "b" .'
    typed = plain.replace('" ', '"^^xsd:string ')
    assert len(read(typed).diff(read(plain))) == 0
    assert list(read(typed).to_columns("concepts")) == list(read(plain).to_columns("concepts"))
    assert read(typed).diff(read(typed.replace('"a"^^xsd:string', '"a"^^xsd:token'))).edited


@pytest.mark.parametrize("label", ['"Saws"@en', '"Saws"', '"Scies"@fr'])
def test_a_translation_is_an_edit(label):
    old, new = read(TOOLS), read(TOOLS + f":saws skos:prefLabel {label} .")
    for changes in (old.diff(new), new.diff(old)):
        assert (changes.renamed, changes.edited) == ([], [V + "saws"])


def test_a_new_label_is_a_rename_even_if_another_language_keeps_the_old_one():
    old, new = (read(TOOLS + f':saws skos:prefLabel "{word}"@en .') for word in ("Sägen", "Saws"))
    for changes in (old.diff(new), new.diff(old)):
        assert (changes.renamed, changes.edited) == ([V + "saws"], [])


@pytest.mark.parametrize("cell", ["{},\n{}", "{};\r\n{};", "{}, {}", "{},{}", "{} ,\n{},"])
def test_no_iri_ends_in_a_separator(cell):
    first, second = V + "a,b", V + "find?in=http://x.example/,http://y.example/"
    cell = cell.format(first, second)
    table = f'URI,broader,prefLabel,exactMatch\n{V}1,,Tools,\n{V}2,{V}1,Saws,"{cell}"\n'
    assert read(table, "t.csv").to_columns("concepts")["exactMatch"][1] == f"{first}|{second}"


@pytest.mark.filterwarnings("ignore:write")
@pytest.mark.parametrize(
    ("name", "layout"),
    [("t.csv", "concepts"), ("t.csv", "edges"), ("t.json", "edges"), ("t.graphml", "edges")],
)
def test_written_iris_with_separators_are_read_whole(name, layout):
    iris = ["http://x.example/Robotics;", "http://x.example/pair/urn:a:1,urn:a:2,"]
    tools = read(TOOLS + f":saws skos:exactMatch <{iris[0]}>, <{iris[1]}> .")
    tools.write(name, layout=layout)
    assert "|".join(iris) in Hierarchy.read(name).to_columns("concepts")["exactMatch"]


@pytest.mark.parametrize("title", ["ID", "identifier", "Concept ID", "URI"])
def test_a_column_of_iris_identifies_the_concepts(title):
    rows = f"{V}1,soil,\n{V}2,clay,soil\n{V}3,sand,soil\n{V}4,loam,soil\n{V}5,kaolin,clay\n"
    soils = read(f"{title},prefLabel,broader\n{rows}", "t.csv")
    assert soils.parents(V + "5") == [V + "2" if title == "URI" else "clay"]
    written = skos(soils)
    assert "example.org" not in written and "hasAlternativeId" not in written
    assert read(written).parents("kaolin") == [V + "2"]


@pytest.mark.parametrize("last_id", ["", V + "1"])
def test_iris_that_are_missing_or_repeated_leave_the_labels_as_names(last_id):
    rows = "".join(f"{V}{i},soil {i},soil\n" for i in range(1, 30))
    soils = read(f"ID,prefLabel,broader\n{V}0,soil,\n{rows}{last_id},clay,soil\n", "t.csv")
    assert (len(soils), soils.parents("clay")) == (31, ["soil"])


def test_a_construction_that_is_not_exact_gets_a_warning(root):
    mammals = Hierarchy.read(root / "data" / "wordnet_mammals.tsv")
    with pytest.warns(RuntimeWarning, match="construction is not exact.*more than 2 dimensions"):
        assert mammals.embed(dim=2, method="construct").evaluate(mammals).map < 1
    assert mammals.embed(dim=5, method="construct").evaluate(mammals).map == 1


def test_diff_counts_changed_branch_lengths():
    read("((a:1,b:2)x:1,c:1)r;", "old.nwk")
    read("(c:1,(b:2,a:5)x:0.5)r;", "new.nwk")
    old, new = (Hierarchy.read(name, lengths=True) for name in ("old.nwk", "new.nwk"))
    with pytest.warns(RuntimeWarning, match=r"changed branch lengths \(2\)"):
        old.diff(new)
    assert len(old.diff(old)) == len(old.diff(Hierarchy.read("new.nwk"))) == 0


@pytest.mark.parametrize(
    ("before", "after", "subject", "edit"),
    [
        (":k skos:member :saws .", ":k skos:member :files .", "k", "skos:member"),
        (
            ":k skos:memberList (:saws :files) .",
            ":k skos:memberList (:files :saws) .",
            "k",
            "skos:memberList",
        ),
        ("", ":scheme skos:hasTopConcept :saws .", "scheme", "skos:hasTopConcept"),
    ],
)
def test_diff_lists_edits_of_collections_and_top_concepts(before, after, subject, edit):
    old, new = (read(TOOLS + SCHEME + ":k a skos:Collection . " + text) for text in (before, after))
    for changes in (old.diff(new), new.diff(old)):
        assert (len(changes), changes.edited_schemes) == (1, {V + subject: [edit]})
    assert len(new.diff(new)) == 0
