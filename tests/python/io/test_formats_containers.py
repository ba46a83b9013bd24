"""Workbooks, archives, folders, and hierarchies in several files."""

import datetime
import gzip
import io
import shutil
import tarfile
import zipfile

import pytest

from spiraltorch.embed import Hierarchy

CHAIN = [("dog", "mammal"), ("mammal", "animal")]
NODES = "id,parent_id\n1,\n2,1\n3,2\n4,2\n"
NAMES = "id,name\n1,animal\n2,mammal\n3,dog\n4,cat\n4,pussycat\n"


def edges(h):
    return sorted((h.nodes[c], h.nodes[p]) for c, p, _ in h.edges)


def labelled(h):
    return sorted((h.labels[c], h.labels[p]) for c, p, _ in h.edges)


ANIMALS = sorted([("mammal", "animal"), ("dog", "mammal"), ("cat", "mammal")])


def refused(*arguments, **options):
    with pytest.raises(ValueError) as error:
        Hierarchy.read(*arguments, **options)
    return str(error.value)


def write(folder, **files):
    paths = [folder / f"{name}.csv" for name in files]
    for path, content in zip(paths, files.values(), strict=True):
        path.write_text(content)
    return paths


def test_workbooks_of_openpyxl(tmp_path):
    openpyxl = pytest.importorskip("openpyxl")
    book = openpyxl.Workbook()
    book.active.title = "Empty"
    sheet = book.create_sheet("Tree")
    for row in [["id", "name", "parent_id"], [1, "animal"], [2, "mammal", 1.0], [], [3, "dog", 2]]:
        sheet.append(row)
    hidden = book.create_sheet("Old", 0)
    hidden.append(["old", "older"])
    hidden.sheet_state = "hidden"
    path = tmp_path / "animals.xlsx"
    book.save(path)
    h = Hierarchy.read(path)
    assert edges(h) == [("2", "1"), ("3", "2")]
    assert h.labels[h.index("3")] == "dog"
    assert edges(Hierarchy.read(path, part="Old")) == [("old", "older")]
    assert "'Tree'" in refused(path, part="Bush")


def test_workbooks_of_pandas(tmp_path):
    pytest.importorskip("openpyxl")
    pd = pytest.importorskip("pandas")
    path = tmp_path / "animals.xlsx"
    frame = pd.DataFrame(CHAIN, columns=["child", "parent"])
    frame["since"] = datetime.datetime(2020, 1, 31)
    frame.to_excel(path)  # with an index
    assert edges(Hierarchy.read(path)) == sorted(CHAIN)
    with zipfile.ZipFile(tmp_path / "animals.zip", "w") as archive:
        archive.write(path, "data/animals.xlsx")
    assert edges(Hierarchy.read(tmp_path / "animals.zip")) == sorted(CHAIN)


def save(path, *sheets, merged=()):
    """Sheets of rows; `merged` are ranges of the last one."""
    openpyxl = pytest.importorskip("openpyxl")
    book = openpyxl.Workbook()
    book.remove(book.active)
    for rows in sheets:
        sheet = book.create_sheet()
        for row in rows:
            sheet.append(row)
    for cells in merged:
        sheet.merge_cells(cells)
    book.save(path)
    return path


def test_merged_cells_hold_their_value_once(tmp_path):
    rows = [
        ["class", "order", "species"],
        ["Mammals", "Carnivores", "dog"],
        [None, None, "cat"],
        [None, "Rodents", "mouse"],
        ["Birds", "Owls", "barn owl"],
    ]
    found = edges(Hierarchy.read(save(tmp_path / "animals.xlsx", rows, merged=["A2:A4", "B2:B3"])))
    assert ("cat", "Carnivores") in found and ("Rodents", "Mammals") in found
    assert len(found) == 7


def test_merged_parents_are_those_of_each_row(tmp_path):
    rows = [
        ["Staff of 2024"],
        ["Manager", "Employee"],
        ["Ann", "Bob"],
        [None, "Cy"],
        [None, None],
        ["Bob", "Di"],
        [None, "Ed"],
        [None, "Flo"],
    ]
    path = save(tmp_path / "staff.xlsx", rows, merged=["A1:B1", "A3:A5", "A6:A7"])
    h = Hierarchy.read(path)
    assert edges(h) == [("Bob", "Ann"), ("Cy", "Ann"), ("Di", "Bob"), ("Ed", "Bob")]
    assert "Flo" in h.roots()  # below the merged cells


def test_a_sheet_of_notes_before_the_table(tmp_path):
    notes = [["This workbook holds the staff."], [None], ["See the next sheet."]]
    path = save(tmp_path / "staff.xlsx", notes, [["child", "parent"], *CHAIN])
    assert edges(Hierarchy.read(path)) == sorted(CHAIN)


@pytest.mark.parametrize(
    "lines",
    [
        ["animal", "  mammal", "    dog"],
        ["path", "animal > mammal", "animal > mammal > dog"],
        ["dog -> mammal", "mammal -> animal"],
    ],
)
def test_a_sheet_with_one_column_is_read_as_lines(tmp_path, lines):
    path = save(tmp_path / "animals.xlsx", [[None, line] for line in lines])
    assert edges(Hierarchy.read(path)) == sorted(CHAIN)
    packed = tmp_path / "animals.xlsx.gz"
    packed.write_bytes(gzip.compress(path.read_bytes()))
    assert edges(Hierarchy.read(packed)) == sorted(CHAIN)


def test_a_table_pasted_into_one_column(tmp_path):
    rows = [["child;parent"], ["dog;mammal"], ["mammal;animal"]]
    path = save(tmp_path / "animals.xlsx", rows)
    assert "delimiter=" in refused(path)
    assert edges(Hierarchy.read(path, delimiter=";")) == sorted(CHAIN)


def test_cells_with_an_error_are_counted(tmp_path):
    rows = [["child", "parent"], *CHAIN, ["cat", "#N/A"]]
    h = Hierarchy.read(save(tmp_path / "animals.xlsx", rows))
    assert h.report()["skipped"] == {"cells with an error": 1}


@pytest.mark.parametrize("packing", [zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED])
def test_zip_archives(tmp_path, packing):
    path = tmp_path / "animals.zip"
    with zipfile.ZipFile(path, "w", packing) as archive:
        archive.writestr("README.md", "Read me.")
        archive.writestr("__MACOSX/._edges.tsv", b"\0\1")
        with archive.open("däta/edges.tsv", "w", force_zip64=True) as file:  # with a descriptor
            file.write(b"dog\tmammal\nmammal\tanimal\n")
    assert edges(Hierarchy.read(path)) == sorted(CHAIN)
    assert edges(Hierarchy.read(path, part="däta/edges.tsv")) == sorted(CHAIN)


def test_zip_to_a_pipe(tmp_path):
    class Pipe(io.RawIOBase):  # cannot seek, so sizes follow the data
        def __init__(self):
            self.bytes = b""

        def writable(self):
            return True

        def write(self, data):
            self.bytes += bytes(data)
            return len(data)

    pipe = Pipe()
    with zipfile.ZipFile(pipe, "w", zipfile.ZIP_DEFLATED) as archive:
        archive.writestr("edges.tsv", "dog\tmammal\nmammal\tanimal\n")
    (tmp_path / "animals.zip").write_bytes(pipe.bytes)
    assert edges(Hierarchy.read(tmp_path / "animals.zip")) == sorted(CHAIN)


@pytest.mark.parametrize("form", [tarfile.USTAR_FORMAT, tarfile.GNU_FORMAT, tarfile.PAX_FORMAT])
@pytest.mark.parametrize("mode", ["w", "w:gz", "w:xz"])
def test_tar_archives(tmp_path, form, mode):
    path = tmp_path / f"animals.tar{mode[1:].replace(':', '.')}"
    name = "/".join(["folder " * 8] * 3) + "/edges.tsv"
    with tarfile.open(path, mode, format=form) as archive:
        for member, data in [("LICENSE", b"Free."), (name, b"dog\tmammal\nmammal\tanimal\n")]:
            info = tarfile.TarInfo(member)
            info.size = len(data)
            archive.addfile(info, io.BytesIO(data))
    assert edges(Hierarchy.read(path)) == sorted(CHAIN)
    assert edges(Hierarchy.read(path, part=name)) == sorted(CHAIN)


def test_a_bomb_is_refused_quickly(tmp_path):
    path = tmp_path / "bomb.zip"
    with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as archive:
        archive.writestr("edges.tsv", b"\n" * 10**8)
    assert "extract it first" in refused(path)


def test_names_in_another_file(tmp_path):
    files = write(tmp_path, nodes=NODES, names=NAMES)
    for paths in (files, files[::-1]):
        h = Hierarchy.read(paths)
        assert edges(h) == [("2", "1"), ("3", "2"), ("4", "2")]
        assert labelled(h) == ANIMALS
        assert h.index("pussycat") == h.index("4")
    assert labelled(Hierarchy.read(tmp_path)) == ANIMALS
    with zipfile.ZipFile(tmp_path / "animals.zip", "w") as archive:
        for file in files:
            archive.write(file, file.name)
    assert labelled(Hierarchy.read(tmp_path / "animals.zip")) == ANIMALS


def test_further_names_are_no_labels(tmp_path):
    files = write(
        tmp_path,
        a_synonyms="id,synonym\n1,beast\n4,pussycat\n",
        b_about="id,description\n3,barks\n4,purrs\n",
        names="id,name\n1,animal\n2,mammal\n3,dog\n4,cat\n",
        nodes=NODES,
    )
    h = Hierarchy.read(files)
    assert labelled(h) == ANIMALS
    assert h.index("pussycat") == h.index("4")
    with pytest.raises(ValueError):
        h.index("purrs")


@pytest.mark.parametrize("number", ["", "t"])
def test_a_darwin_core_archive(tmp_path, number):
    """Taxa, and what their extensions tell of them: https://dwc.tdwg.org/text/."""

    def rows(titles, *lines):
        return "\n".join([titles, *(number + line for line in lines)]).replace(",", "\t") + "\n"

    taxa = ["1,,Animalia", f"2,{number}1,Canis", f"3,{number}2,Canis lupus"]
    files = {
        "meta.xml": "<archive/>",
        "taxon.txt": rows("taxonID,parentNameUsageID,scientificName", *taxa),
        "vernacularname.txt": rows(
            "taxonID,vernacularName,language,isPreferredName", "3,wolf,en,true", "3,loup,fr,true"
        ),
        "distribution.txt": rows("taxonID,locality,countryCode", "3,Gotland,SE", "3,Jura,FR"),
        "reference.txt": rows("taxonID,title,creator", "2,Systema naturae,Linnaeus"),
        "measurement.txt": rows("taxonID,mass", "3,40"),
    }
    with zipfile.ZipFile(tmp_path / "taxa.zip", "w") as archive:
        for name, content in files.items():
            archive.writestr(name, content)
    h = Hierarchy.read(tmp_path / "taxa.zip")
    assert labelled(h) == [("Canis", "Animalia"), ("Canis lupus", "Canis")]
    assert h.index("wolf") == h.index("loup") == h.index("Canis lupus")
    assert h.report()["skipped"] == {"tables without names": 3}
    for other in ["Gotland", "Systema naturae", "true"]:
        with pytest.raises(ValueError):
            h.index(other)


def test_nodes_and_edges_of_a_graph(tmp_path):
    files = write(
        tmp_path,
        nodes="Id,Label,Colour\na1,animal,red\na2,mammal,blue\na3,dog,red\na4,cat,red\n",
        edges="Source,Target,Type\na2,a1,Directed\na3,a2,Directed\na4,a2,Directed\n",
    )
    assert labelled(Hierarchy.read(files)) == ANIMALS


def test_parents_in_several_files(tmp_path):
    files = write(tmp_path, a="child,parent\ndog,mammal\n", b="child,parent\nmammal,animal\n")
    assert edges(Hierarchy.read(files)) == sorted(CHAIN)


def test_a_tree_may_have_the_keys_of_an_empty_frame(tmp_path):
    (tmp_path / "tree.json").write_text('{"columns": {"ionic": {}, "doric": {}}, "data": {}}')
    expected = [("doric", "columns"), ("ionic", "columns")]
    assert sorted(Hierarchy.read(tmp_path / "tree.json").edges_by_name()) == expected
    (tmp_path / "tree.json").write_text('{"columns": ["ionic"], "data": [], "rows": ["a", "b"]}')
    assert len(Hierarchy.read(tmp_path / "tree.json").edges) == 3


@pytest.mark.parametrize(
    ("suffix", "content"),
    [
        (".jsonl", ""),
        (".jsonl", "\n\n"),
        (".json", "[]"),
        (".json", "{}"),
        (".json", '{"columns":["name","parent"],"index":[],"data":[]}'),
        (".json", '{"name":{},"parent":{}}'),
        (".yaml", "# nothing yet\n"),
        (".csv", ""),
        (".csv", "child,parent\n"),
        (".csv", "category,subcategory\n"),
        (".csv", "employee,manager\n"),
        (".csv", ",id,name\n"),
    ],
)
def test_a_table_without_records_is_refused_alone_and_skipped_among_others(
    suffix, content, tmp_path
):
    [whole] = write(tmp_path, b="child,parent\ndog,mammal\nmammal,animal\n")
    empty = tmp_path / f"a{suffix}"
    empty.write_text(content)
    assert "delimiter" not in refused(empty) + refused([empty, empty])
    for source in tmp_path, [whole, empty]:
        h = Hierarchy.read(source)
        assert edges(h) == sorted(CHAIN) and h.report()["skipped"] == {"empty tables": 1}


def test_a_lone_line_is_an_edge_unless_all_its_cells_are_titles(tmp_path):
    one, other = write(tmp_path, a="dog,category\n", b="category,subcategory\n")
    assert edges(Hierarchy.read(one)) == [("dog", "category")]
    assert edges(Hierarchy.read(other, header=False)) == [("category", "subcategory")]


@pytest.mark.parametrize("line", ["Account,Parent Account", "tag,parent", "word,hypernym"])
def test_a_lone_line_that_says_parent_is_a_header(tmp_path, line):
    [path] = write(tmp_path, a=line + "\n")
    assert "no edges" in refused(path)
    assert edges(Hierarchy.read(path, header=False)) == [tuple(line.split(","))]


@pytest.mark.parametrize("line", ["Ann,manager", "Zeus,father", "glass,transparent"])
def test_a_lone_line_with_another_word_for_parents_is_an_edge(tmp_path, line):
    assert edges(Hierarchy.read(write(tmp_path, a=line + "\n"))) == [tuple(line.split(","))]


def test_files_need_no_common_node(tmp_path):
    files = write(tmp_path, a="child,parent\ndog,mammal\n", b="name,parent\noak,tree\n")
    assert edges(Hierarchy.read(files)) == [("dog", "mammal"), ("oak", "tree")]


def test_read_refuses_files_that_number_different_things(tmp_path):
    categories = "id,name,parent_id\n1,food,\n2,fruit,1\n3,nuts,1\n"
    products = "id,name,price\n1,apple,0.5\n2,pear,0.7\n3,almond,2.5\n"
    plants = "id,name,parent_id\n1,plant,\n2,tree,1\n3,oak,2\n"
    assert "'apple' as number 1" in refused(write(tmp_path, a=categories, b=products))
    assert "'1' has another label" in refused(write(tmp_path, a=categories, b=plants))
    assert "no hierarchy was found" in refused(write(tmp_path, a=products, b=products))


def test_taxonomy_of_ncbi(tmp_path):
    def rows(*lines):
        return "".join("\t|\t".join(line) + "\t|\n" for line in lines)

    files = {
        "division.dmp": rows(["0", "BCT", "Bacteria", ""]),
        "merged.dmp": rows(["12", "7"]),
        "names.dmp": rows(
            ["1", "all", "", "synonym"],
            ["1", "root", "", "scientific name"],
            ["2", '"Bacteria" Cavalier-Smith 1987', "", "authority"],
            ["2", "Bacteria", "Bacteria <bacteria>", "scientific name"],
            ["2", "eubacteria", "", "genbank common name"],
            ["7", "Azorhizobium caulinodans", "", "scientific name"],
        ),
        "nodes.dmp": rows(
            ["1", "1", "no rank", "", "8", "0"],
            ["2", "1", "domain", "", "0", "0"],
            ["7", "2", "species", "AC", "0", "1"],
        ),
        "readme.txt": "about\n",
    }
    with tarfile.open(tmp_path / "taxdump.tar.gz", "w:gz") as archive:
        for name, text in files.items():
            info = tarfile.TarInfo(name)
            info.size = len(text)
            archive.addfile(info, io.BytesIO(text.encode()))
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    h = Hierarchy.read(tmp_path / "nodes.dmp")
    assert edges(h) == labelled(h) == [("2", "1"), ("7", "2")]
    assert "expected nodes.dmp as well" in refused(tmp_path / "names.dmp")
    (tmp_path / "nodes.dmp").write_text("dog,mammal\nmammal,animal\n")  # of somebody else
    assert edges(Hierarchy.read(tmp_path / "nodes.dmp")) == sorted(CHAIN)
    h = Hierarchy.read(tmp_path / "taxdump.tar.gz")
    assert edges(h) == [("2", "1"), ("7", "2")]
    assert labelled(h) == [("Azorhizobium caulinodans", "Bacteria"), ("Bacteria", "root")]
    assert h.index("eubacteria") == h.index('"Bacteria" Cavalier-Smith 1987') == h.index("2")


@pytest.mark.parametrize("packed", [False, True])
@pytest.mark.parametrize("unread", [None, "part-00001", "licenses.txt", "more/b.dat"])
def test_unread_files_are_named_in_one_warning(tmp_path, recwarn, packed, unread):
    path = tmp_path / "tree"
    for name in ("a.csv", "README.md", "LICENSE", "a.csv.md5", "_SUCCESS", ".hidden", unread):
        if name:
            (path / name).parent.mkdir(exist_ok=True)
            (path / name).write_text("dog,mammal\nmammal,animal\n")
    if packed:
        path = shutil.make_archive(path, "zip", path)
    assert edges(Hierarchy.read(path)) == sorted(CHAIN)
    assert len(recwarn) == bool(unread)
    if unread:
        assert f"1 file is not read: '{unread.split('/')[0]}" in str(recwarn[0].message)


def test_a_folder_without_tables_says_what_to_do(tmp_path):
    (tmp_path / "photos").mkdir()
    message = refused(tmp_path)
    assert "find" in message and "paths.txt" in message
    assert "unknown file 'a.csv', expected part=" in refused(tmp_path, part="a.csv")
    (tmp_path / "animals.dat").write_text("dog,mammal\nmammal,animal\n")
    assert edges(Hierarchy.read(tmp_path, part="animals.dat")) == sorted(CHAIN)


@pytest.mark.parametrize(
    ("files", "told"),
    [
        (
            {"mimetype": "application/vnd.oasis.opendocument.spreadsheet"},
            "opendocument.spreadsheet",
        ),
        ({"Index/Document.iwa": "\0\1"}, "Numbers"),
    ],
)
def test_documents_of_other_offices_are_named(tmp_path, files, told):
    rdf = '<r:RDF xmlns:r="http://www.w3.org/1999/02/22-rdf-syntax-ns#">'
    rdf += '<r:Description r:about="content.xml"><r:type r:resource="urn:x#ContentFile"/>'
    with zipfile.ZipFile(tmp_path / "animals.ods", "w") as archive:
        for name, content in files.items():
            archive.writestr(name, content)
        archive.writestr("manifest.rdf", rdf + "</r:Description></r:RDF>")
    message = refused(tmp_path / "animals.ods")
    assert told in message and "save it as .xlsx" in message


def test_what_offices_and_downloads_leave_beside_a_table(tmp_path):
    write(tmp_path, animals="child,parent\ndog,mammal\nmammal,animal\n")
    (tmp_path / "~$animals.xlsx").write_bytes(b"\x03Ann" + bytes(161))  # while Excel has it open
    (tmp_path / "checksums.txt").write_text("d41d8cd98f00b204e9800998ecf8427e  animals.csv\n")
    assert edges(Hierarchy.read(tmp_path)) == sorted(CHAIN)


@pytest.mark.parametrize("method", [zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED])
def test_sizes_and_offsets_in_zip64_fields(tmp_path, monkeypatch, method):
    monkeypatch.setattr(zipfile, "ZIP64_LIMIT", 10)
    with zipfile.ZipFile(tmp_path / "a.zip", "w", method) as archive:
        archive.writestr("nodes.csv", NODES)
        archive.writestr("names.csv", NAMES)
    assert b"PK\x06\x06" in (tmp_path / "a.zip").read_bytes()
    assert labelled(Hierarchy.read(tmp_path / "a.zip")) == ANIMALS


def test_a_member_whose_name_is_not_utf8_is_read_and_shown_with_escapes(tmp_path):
    content = io.BytesIO()
    with zipfile.ZipFile(content, "w") as archive:
        archive.writestr("B_ume.csv", "child,parent\ndog,mammal\nmammal,animal\n")
    path = tmp_path / "a.zip"
    path.write_bytes(content.getvalue().replace(b"B_ume", "Bäume".encode("cp437")))
    assert edges(Hierarchy.read(path)) == CHAIN
    assert r"B\x84ume.csv" in refused(path, part="absent.csv")
