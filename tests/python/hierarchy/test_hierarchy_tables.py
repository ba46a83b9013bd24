"""People's tables: as databases, data frames and spreadsheets write them, and what they hold."""

import pytest
from conftest import ROOT

import spiraltorch as st
from spiraltorch.embed import Hierarchy

pytestmark = pytest.mark.filterwarnings("ignore:no column name says")

FILES = ROOT / "tests" / "files" / "hierarchies"
CHAIN = [("dog", "mammal"), ("mammal", "animal")]
IDS = [("2", "1"), ("3", "2")]


def edges(h):
    return sorted(h.edges_by_name())


READ = {
    "parent-child.csv": CHAIN,
    "header-unknown.csv": [("Bob", "Ann"), ("Cid", "Bob")],
    "child-id.csv": IDS,
    "comma-space.csv": CHAIN,
    "trailing-space.csv": CHAIN,
    "mac-cr.csv": CHAIN,
    "lines.json": CHAIN,
    "LINES.JSONL": CHAIN,
    "quoted-header.tsv": [("dog", "mammal")],
    "hash-name.csv": [("#metal", "music"), ("#1 hits", "music"), ("rock", "music")],
    "excel-tabs.txt": [("Fish, bony", "Animals"), ("Eel", "Fish, bony")],
    "semicolon-comma.csv": [("Fish, bony", "Animals"), ("Eel", "Fish, bony")],
    "root-empty.csv": [("mammal", "animal")],
    "root-null.jsonl": [("mammal", "animal")],
    "excel-tail.csv": CHAIN,
    "spaces-line.csv": CHAIN,
    "excel-sep.csv": CHAIN,
    "excel-unicode.txt": CHAIN,
    "float-parent.jsonl": IDS,
    "dropna-float.csv": IDS,
    "pandas-index.csv": CHAIN,
    "newline-in-name.csv": [("Dogs\nand wolves", "mammal")],
    "id-name-parent.csv": IDS,
    "org-chart.csv": [("Bob", "Ann"), ("Cid", "Bob")],
    "childid-childname.csv": IDS,
    "levels.csv": [("Chordata", "Animalia"), ("Mammalia", "Chordata"), ("Aves", "Chordata")],
    "triples.tsv": CHAIN,
    "concatenated.csv": CHAIN,
    "nfc-nfd.csv": [("caf\u00e9", "drink"), ("latte", "caf\u00e9")],
    "records.json": CHAIN,
    "arrows.txt": CHAIN,
    "aligned.txt": CHAIN,
    "nodes.dmp": IDS,
    "flare-min.json": CHAIN,
    "skos.nt": [(f"http://ex.org/{child}", f"http://ex.org/{parent}") for child, parent in CHAIN],
    "tree.nwk": [
        ("dog", "mammal"),
        ("cat", "mammal"),
        ("mammal", "animal"),
        ("bird", "animal"),
    ],
    "google.txt": [("Live pets", "Pets & more")],
    "paths.txt": CHAIN,
    "outline.txt": CHAIN,
    "term.obo": [("X:2", "X:1")],
    "sheet.xlsx": CHAIN,
    "table.parquet": CHAIN,
}
# What is not read: the message names the cause.
NAMED = {"excel-ansi.csv": "UTF-8"}


def test_every_file_is_described():
    described = READ.keys() | NAMED.keys()
    assert {path.name for path in FILES.iterdir()} == described


@pytest.mark.parametrize("name", READ)
def test_files_are_read(name):
    assert edges(Hierarchy.read(FILES / name)) == sorted(READ[name])


@pytest.mark.parametrize("name", NAMED)
def test_what_is_not_read_is_named(name):
    with pytest.raises(st.FormatError) as caught:
        Hierarchy.read(FILES / name)
    message = str(caught.value)
    assert NAMED[name] in message and name in message and "expected" in message


def test_a_code_page_is_an_option():
    h = Hierarchy.read(FILES / "excel-ansi.csv", encoding="windows-1252")
    assert edges(h) == [("h\u00e9ron", "oiseau"), ("oiseau", "animal")]


BOSS = [("Bob", "Ann"), ("Cid", "Bob")]
# What a table holds, as its writers spell it: name, text, edges of child and parent.
KINDS = [
    # a parent beside its child, in any order and spelling
    ("Parent first", "Parent,Child\nanimal,mammal\nmammal,dog\n", CHAIN),
    ("codes", "system,parent_code,child_code\nA,animal,mammal\nA,mammal,dog\n", CHAIN),
    ("spaces in titles", "Parent Name\tChild Name\nanimal\tmammal\nmammal\tdog\n", CHAIN),
    ("capitals", "PARENT_ID;CHILD_ID\n1;2\n2;3\n", IDS),
    ("SKOS", "concept,skos:broader\ndog,mammal\nmammal,animal\n", CHAIN),
    ("thesaurus", "term,BT\ndog,mammal\nmammal,animal\n", CHAIN),
    ("ontology", "class,is_a\ndog,mammal\nmammal,animal\n", CHAIN),
    ("lexicon", "Hyponym,Hypernym\ndog,mammal\nmammal,animal\n", CHAIN),
    ("classes", "subclass,superclass\ndog,mammal\nmammal,animal\n", CHAIN),
    ("packages", "package,depends_on\napp,web\nweb,core\n", [("app", "web"), ("web", "core")]),
    (
        "German",
        "Unterbegriff;Oberbegriff\nHund;Tier\nKatze;Tier\n",
        [("Hund", "Tier"), ("Katze", "Tier")],
    ),
    ("French", "Employ\u00e9;Sup\u00e9rieur\nBob;Ann\nCid;Bob\n", BOSS),
    ("Spanish", "Empleado,Jefe\nBob,Ann\nCid,Bob\n", BOSS),
    ("words that nobody knows", "foo,bar\nBob,Ann\nCid,Bob\n", BOSS),
    ("numpy's comment", "# parent,child\nanimal,mammal\nmammal,dog\n", CHAIN),
    ("a title above", "Our animals,,\n,,\nname,parent,legs\ndog,mammal,4\nmammal,animal,\n", CHAIN),
    # tables of a database: an id, names and the parent's id
    ("ids last", "name,parent_id,id\nAnimals,,1\nMammals,1,2\nDogs,2,3\n", IDS),
    ("NULL", "id,name,parent_id\n1,Animals,NULL\n2,Mammals,1\n3,Dogs,2\n", IDS),
    ("MySQL's \\N", "id\tparent_id\tname\n1\t\\N\tAnimals\n2\t1\tMammals\n3\t2\tDogs\n", IDS),
    ("pandas' floats", "id,name,parent_id\n1,Animals,\n2,Mammals,1.0\n3,Dogs,2.0\n", IDS),
    ("pandas' nan", "id,parent\n1,nan\n2,1.0\n3,2.0\n", IDS),
    ("0 for none", "id,title,parent\n1,Animals,0\n2,Mammals,1\n3,Dogs,2\n", IDS),
    ("-1 for none", "id,parent\n1,-1\n2,1\n3,2\n", IDS),
    ("its own parent", "taxid,parent_taxid,rank\n1,1,no rank\n2,1,superkingdom\n3,2,phylum\n", IDS),
    ("parents by name", "id,name,parent\n7,animal,\n8,mammal,animal\n9,dog,mammal\n", CHAIN),
    ("Darwin Core", "taxonID,parentNameUsageID,scientificName\n1,,A\n2,1,B\n3,2,C\n", IDS),
    ("Chinese", "id,pid,\u540d\u79f0\n1,,\u52a8\u7269\n2,1,\u54fa\u4e73\n3,2,\u72d7\n", IDS),
    ("processes", "PID PPID CMD\n2 1 sh\n3 2 ls\n", IDS),
    ("quoted by R", '"child" "parent"\n"1" "dog" "mammal"\n"2" "mammal" "animal"\n', CHAIN),
    ("no header", "1,Animals,\n2,Mammals,1\n3,Dogs,2\n", IDS),
    (
        "two parents in a cell",
        "id,is_a\nA,\nB,A\nC,A\nD,B|C\n",
        [("B", "A"), ("C", "A"), ("D", "B"), ("D", "C")],
    ),
    (
        "a code beside a code",
        "Level;Code;Parent;Title\n1;1;;Managers\n2;11;1;Chiefs\n3;111;11;Lawyers\n",
        [("11", "1"), ("111", "11")],
    ),
    (
        "short names above data",
        "n,st\np1,WA\np2,WA\np3,OR\np4,CT\n",
        [("p1", "WA"), ("p2", "WA"), ("p3", "OR"), ("p4", "CT")],
    ),
    (
        "notes above, commas left out",
        "Scheme,http://x/wear/,Main address\nPREFIX,wear,http://x/,Prefix\nTerms\n\n"
        'Identifier,prefLabel@en,altLabel,"skos:broader(separator="","")",note\nw:Tower,Tower\nw:Blades,Blades\n'
        'w:Steel,Steel,,"w:Tower, w:Blades"\nw:Wood,Wood,,w:Tower\n',
        [("w:Steel", "w:Tower"), ("w:Steel", "w:Blades"), ("w:Wood", "w:Tower")],
    ),
    # organisation charts
    ("Northwind", "EmployeeID,LastName,ReportsTo\n1,Ann,\n2,Bob,1\n3,Cid,2\n", IDS),
    (
        "Oracle's EMP",
        "EMPNO,ENAME,JOB,MGR\n1,KING,PRESIDENT,\n2,BLAKE,MANAGER,1\n3,ALLEN,SALESMAN,2\n",
        IDS,
    ),
    (
        "names, not numbers",
        "Employee Name;Department;Manager Name\nAnn;;\nBob;IT;Ann\nCid;IT;Bob\n",
        BOSS,
    ),
    ("HR", "emp_id,name,dept_id,manager_id\n1,Ann,1,\n2,Bob,2,1\n3,Cid,2,2\n", IDS),
    (
        "departments beside managers",
        "ID,Name,Dept,Parent Dept,Manager\n7,Ann,A1,A,8\n8,Bob,A,Z,9\n9,Cid,A,Z,10\n10,Dan,Z,,\n",
        [("7", "8"), ("8", "9"), ("9", "10")],
    ),
    # one column a level
    (
        "taxonomy",
        "Family,Genus,Species\nCanidae,Canis,C. lupus\nCanidae,Vulpes,V. vulpes\n",
        [
            ("Canis", "Canidae"),
            ("C. lupus", "Canis"),
            ("Vulpes", "Canidae"),
            ("V. vulpes", "Vulpes"),
        ],
    ),
    ("numbered", "level1,level2\nFood,Fruit\nFood,Bread\n", [("Fruit", "Food"), ("Bread", "Food")]),
    (
        "from the leaves up",
        "City,Country\nParis,France\nLyon,France\n",
        [("Paris", "France"), ("Lyon", "France")],
    ),
    ("unequal depth", "Category,Subcategory\nFood,\nFood,Fruit\nToys,\n", [("Fruit", "Food")]),
    (
        "merged cells",
        "Division,Department,Team\nTech,Web,A\n,,B\n,Ops,C\nArt,Ink,D\n",
        [
            ("Web", "Tech"),
            ("A", "Web"),
            ("B", "Web"),
            ("Ops", "Tech"),
            ("C", "Ops"),
            ("Ink", "Art"),
            ("D", "Ink"),
        ],
    ),
    (
        "codes beside names",
        "Sector Code,Sector,Industry Code,Industry\n10,Energy,1010,Oil\n10,Energy,1020,Gas\n",
        [("1010", "10"), ("1020", "10")],
    ),
    (
        "levels without a header",
        "animal,hound,beagle\nanimal,hound,basset\nanimal,cat,tabby\n",
        [
            ("hound", "animal"),
            ("beagle", "hound"),
            ("basset", "hound"),
            ("cat", "animal"),
            ("tabby", "cat"),
        ],
    ),
    (
        "lineages",
        "k__Bacteria;p__A;g__x\nk__Bacteria;p__A;g__\nk__Bacteria;p__B;g__y\n",
        [("p__A", "k__Bacteria"), ("g__x", "p__A"), ("p__B", "k__Bacteria"), ("g__y", "p__B")],
    ),
    (
        "groups of goods",
        "Segment,Family,Class\nFood,Fruit,Apples\nFood,Fruit,Pears\nFood,Fish,Eels\n",
        [
            ("Fruit", "Food"),
            ("Apples", "Fruit"),
            ("Pears", "Fruit"),
            ("Fish", "Food"),
            ("Eels", "Fish"),
        ],
    ),
    (
        "main and sub",
        "main_category,sub_category\nFood,Fruit\nFood,Fish\nToys,Cars\n",
        [("Fruit", "Food"), ("Fish", "Food"), ("Cars", "Toys")],
    ),
    (
        "an index, and levels that one word tells",
        ",Country,Zone,AirportName,Flights\n0,X,North,Aa,5\n3,X,North,Bb,7\n"
        "12,X,South,Cc,9\n41,Y,West,Dd,2\n43,Y,West,Ee,3\n",
        [
            ("North", "X"),
            ("Aa", "North"),
            ("Bb", "North"),
            ("South", "X"),
            ("Cc", "South"),
            ("West", "Y"),
            ("Dd", "West"),
            ("Ee", "West"),
        ],
    ),
    (
        "others everywhere",
        "Sektor;Branche;Sparte\nA;Land;Korn\nA;Land;Vieh\nA;Land;Rest\nA;Berg;Erz\nA;Berg;Rest\n"
        "B;Bau;Haus\nB;Bau;Rest\nB;Werk;Holz\nB;Werk;Rest\n",
        [
            ("Land", "A"),
            ("Korn", "Land"),
            ("Vieh", "Land"),
            ("Land/Rest", "Land"),
            ("Berg", "A"),
            ("Erz", "Berg"),
            ("Berg/Rest", "Berg"),
            ("Bau", "B"),
            ("Haus", "Bau"),
            ("Bau/Rest", "Bau"),
            ("Werk", "B"),
            ("Holz", "Werk"),
            ("Werk/Rest", "Werk"),
        ],
    ),
    (
        "ages and their ranges",
        "17,<25,<40,*\n18,<25,<40,*\n26,25-30,<40,*\n41,40-50,40+,*\n42,40-50,40+,*\n",
        [
            ("<25", "<40"),
            ("17", "<25"),
            ("18", "<25"),
            ("25-30", "<40"),
            ("26", "25-30"),
            ("40-50", "40+"),
            ("41", "40-50"),
            ("42", "40-50"),
        ],
    ),
    # triples and other lists
    (
        "Wikidata",
        "item,itemLabel,parent,parentLabel\nQ2,dog,Q1,mammal\nQ1,mammal,Q0,animal\n",
        [("Q2", "Q1"), ("Q1", "Q0")],
    ),
    ("several relations", "dog\tis_a\tmammal\ntail\tpart_of\tdog\nmammal\tis_a\tanimal\n", CHAIN),
    ("an inverse relation", "mammal,has_child,dog\nanimal,has_child,mammal\n", CHAIN),
    ("networkx", "dog mammal {}\nmammal animal {}\n", CHAIN),
    (
        "a parent and its children",
        "animal cat dog\ndog pug husky\n",
        [("cat", "animal"), ("dog", "animal"), ("pug", "dog"), ("husky", "dog")],
    ),
    ("parents by line", "animal -1\nmammal 0\ndog 1\n", CHAIN),
    (
        "WordNet's relations",
        "01\t_hypernym\t02\n03\t_also_see\t04\n05\t_also_see\t06\n07\t_instance_hypernym\t01\n",
        [("01", "02"), ("07", "01")],
    ),
    (
        "a colon between",
        "dog: mammal\nsea lion: mammal\nmammal: animal\n",
        [("dog", "mammal"), ("sea lion", "mammal"), ("mammal", "animal")],
    ),
    (
        "lists in JSON",
        '{"id": "a", "parents": []}\n{"id": "b", "parents": ["a"]}\n'
        '{"id": "c", "parents": ["a", "b"]}\n',
        [("b", "a"), ("c", "a"), ("c", "b")],
    ),
    (
        "JSON keys",
        '{"id": 1, "name": "A"}\n{"id": 2, "name": "B", "parentId": 1}\n{"id": 3, "parentId": 2}\n',
        IDS,
    ),
    # cells
    ("Namibia", "country,parent\nNA,Africa\nWindhoek,NA\n", [("NA", "Africa"), ("Windhoek", "NA")]),
    ("versions", "1.10,1\n1.1,1\n1,v\n", [("1.10", "1"), ("1.1", "1"), ("1", "v")]),
    ("leading zeros", "01,0\n011,01\n", [("01", "0"), ("011", "01")]),
    ("no-break spaces", "dog,mammal\u00a0\nmammal,animal\n", CHAIN),
]


@pytest.mark.parametrize(("text", "right"), [k[1:] for k in KINDS], ids=[k[0] for k in KINDS])
def test_kinds_of_tables(tmp_path, text, right):
    path = tmp_path / "table.csv"
    path.write_text(text, encoding="utf-8")
    assert edges(Hierarchy.read(path)) == sorted(right)


REFUSED = [
    (
        "ids of other things",
        "car_id,name,make,make_id\n0,A 1,A,0\n1,B 1,B,1\n2,B 2,B,1\n3,C 1,C,2\n",
        "'car_id' and 'name' were not taken for child and parent, because both are unique",
    ),
    ("two trees", "a_id,parent_a,b_id,parent_b\n1,,5,\n2,1,6,5\n3,1,7,6\n4,2,8,7\n", "columns="),
    ("no parents", "id,name\n1,A\n2,B\n", r"columns.*'id', 'name'"),
    ("nothing refers to anything", "box,mouse,rank\n1,blue,a\n1,red,b\n2,red,a\n", "columns="),
    ("it reads both ways", "animal,cat\nanimal,dog\ndog,pug\n", "reverse=True"),
    ("one record", "animal cat dog\n", "the table has other columns"),
    (
        "relations without a kind",
        "a,likes,b\nb,eats,c\nc,likes,a\na,eats,c\n",
        "relations|columns=",
    ),
    ("an unquoted comma", "child,parent\nEel,Fish, bony\n", r"line 2.*3 columns"),
    ("a child is missing", "child,parent\n,animal\n", "line 2.*empty name"),
    ("names alone", "dog\ncat\n", "one column"),
    ("more cells than titles", "child,parent\na,b,c\nd,e,f\n", r"line 2.*3 columns"),
]


@pytest.mark.parametrize(("text", "message"), [k[1:] for k in REFUSED], ids=[k[0] for k in REFUSED])
def test_ambiguous_tables_are_refused(tmp_path, text, message):
    path = tmp_path / "table.csv"
    path.write_text(text)
    with pytest.raises(st.FormatError, match=message) as caught:
        Hierarchy.read(path)
    assert "table.csv" in str(caught.value)


def test_options_choose_the_layout(tmp_path):
    path = tmp_path / "t.txt"
    path.write_text("animal,cat\nanimal,dog\ndog,pug\n")
    right = [("cat", "animal"), ("dog", "animal"), ("pug", "dog")]
    assert edges(Hierarchy.read(path, reverse=True)) == right
    assert edges(Hierarchy.read(path, columns=(1, 0))) == right
    assert edges(Hierarchy.read(path, columns=(0, 1))) == sorted((p, c) for c, p in right)
    path.write_text("x|y|z|n\na|b|c|2\nd|b|c|0.5\n")
    h = Hierarchy.read(path, columns=("Z", "y", "n"), delimiter="|")
    assert h.nodes == ["c", "b"] and h.edges == [(0, 1, 2.5)]
    path.write_text("x|y|z|n\na|b|c|2\na|b|d|0.5\n")
    levels = Hierarchy.read(path, columns=("x", "y", "z"), delimiter="|")
    assert edges(levels) == [("b", "a"), ("c", "b"), ("d", "b")]
    with pytest.raises(st.FormatError, match="got column 'w'.*'x', 'y'"):
        Hierarchy.read(path, columns=("w", "y"))
    path.write_text("a,b\nb,c\n")
    assert len(Hierarchy.read(path, header=True)) == 2
    assert len(Hierarchy.read(path, header=False)) == 3


def test_ids_and_labels(tmp_path):
    path = tmp_path / "t.csv"
    path.write_text("id,name,parent_id\n1,All,\n2,Hats,1\n3,Shirts,1\n4,Women's,2\n5,Women's,3\n")
    h = Hierarchy.read(path)
    assert h.nodes == ["1", "2", "3", "4", "5"]
    assert h.labels == ["All", "Hats", "Shirts", "Women's", "Women's"]
    assert h.index("Hats") == h.index("2") == h.index(2) == 1
    assert "Shirts" in h and "Women's" not in h and "6" not in h
    with pytest.raises(IndexError, match="several"):
        h.index("Women's")


def test_equal_names_under_different_parents(tmp_path):
    path = tmp_path / "t.csv"
    path.write_text("Category,Subcategory\nHats,Women\nShirts,Women\nShirts,Men\nBags,Bags\n")
    h = Hierarchy.read(path)
    assert edges(h) == [("Hats/Women", "Hats"), ("Men", "Shirts"), ("Shirts/Women", "Shirts")]
    assert h.labels[h.index("Hats/Women")] == "Women"
    assert "Bags" in h and h.report()["roots"] == 3


def test_the_report(tmp_path):
    path = tmp_path / "t.csv"
    path.write_text(
        "# a note\nid,name,parent_id\n1,A,\n2,B,1\n,,\nid,name,parent_id\n3,C,1\n9,D,\n"
    )
    h = Hierarchy.read(path)
    report = h.report()
    assert (report["nodes"], report["edges"], report["roots"], report["depth"]) == (4, 2, 2, 1)
    assert report["first_roots"] == ["1", "9"]
    assert report["skipped"] == {"comments": 1, "blank": 1, "repeated headers": 1}
    line = h.summary()
    for part in (
        "4 nodes, 2 edges, 2 roots (A, D)",
        "depth 1",
        "parent 'parent_id'",
        "comments: 1",
    ):
        assert part in line
    assert "\n" not in line


def test_warnings():
    star = [(f"leaf {i}", "root") for i in range(20)]
    with pytest.warns(RuntimeWarning, match="20 of 21 nodes are roots.*upside down"):
        h = Hierarchy.from_edges([(p, c) for c, p in star])
    assert "upside down" in h.report()["warnings"][0]
    with pytest.warns(RuntimeWarning, match="'a ' and 'a' differ only in case, spacing"):
        Hierarchy.from_edges([("a ", "b"), ("a", "b")])
    assert Hierarchy.from_edges(star).report()["warnings"] == []


# Lines stand between slashes; parent>children. None: there is no hierarchy.
LOOK_ALIKES = {
    # A folder is the parent of files, but not beside its own parent.
    "Directory,Parent Directory,Files / usr,,1 / bin,usr,2": "usr>bin",
    "Folder,Parent,Items / a,,3 / b,a,1": "a>b",
    "id,folder,parent_folder / 1,Inbox, / 2,Work,Inbox / 3,Bills,Work": "Inbox>Work Work>Bills",
    "directory_id,name,parent_directory_id / 1,usr, / 2,bin,1 / 3,x,2": "1>2 2>3",
    "Folder ID,Folder Name,Parent Folder ID / a,Root, / b,Docs,a / c,Old,b": "a>b b>c",
    "folder,parent_folder / a, / b,a / c,b": "a>b b>c",
    "owner_id,owner_name,parent_owner_id / 7,Ann, / 8,Bob,7 / 9,Cy,8": "7>8 8>9",
    "File,Folder / x.txt,a / y.txt,a": "a>x.txt,y.txt",
    "File,Folder,Parent Folder / x.txt,b,a / y.txt,b,a / z.txt,c,a": None,
    "id,folder,parent_folder / 1,a, / 2,b,a / 3,c,a / 4,old,b / 5,old,c": "1>2,3 2>4 3>5",
    "Folder,Size / a,1 / b,2 / c,3": None,
    # Levels beside those whose names are known.
    "Land;Bundesland;Gemeinde;Einwohner / DE;BY;Gauting;2 / DE;BY;Gilching;3 / DE;HE;Fulda;4": (
        "DE>BY,HE BY>Gauting,Gilching HE>Fulda"
    ),
    "Department,Team,Person,Phone / IT,Web,Ann,1 / IT,Web,Bob,2 / HR,Pay,Cy,3": (
        "IT>Web Web>Ann,Bob HR>Pay Pay>Cy"
    ),
    "Family,Genus,Scientific Name / Felidae,Felis,F.catus / Felidae,Felis,F.nigripes": (
        "Felidae>Felis Felis>F.catus,F.nigripes"
    ),
    "Categoría,Subcategoría,Producto / Ropa,Camisas,A / Ropa,Camisas,B / Casa,Luz,C": (
        "Ropa>Camisas Camisas>A,B Casa>Luz Luz>C"
    ),
    "Continent,Country,Capital / Asia,Japan,Tokyo / Asia,China,Beijing / Europe,Italy,Rome": (
        "Asia>Japan,China Europe>Italy"
    ),
    "ISO,Country,City,Mayor / DE,Germany,Bonn,Ann / DE,Germany,Ulm,Bob / FR,France,Paris,Cy": (
        "Germany>Bonn,Ulm France>Paris"
    ),
    "Name,Department,Team,Email / Ann,IT,Web,a@x / Bob,IT,Web,b@x / Cy,HR,Pay,c@x / Di,IT,Ops,d": (
        "IT>Web,Ops Web>Ann,Bob Ops>Di HR>Pay Pay>Cy"
    ),
    "Order ID,Category,Sub-Category / O1,Chairs,Stools / O2,Chairs,Stools / O3,Tables,Desks": (
        "Chairs>Stools Tables>Desks"
    ),
    "Status,Country,City / new,DE,Bonn / new,DE,Ulm / old,FR,Paris": "DE>Bonn,Ulm FR>Paris",
    # The state of an issue, and of a country.
    "id,title,state / 1,Crash,open / 2,Typo,closed / 3,Slow,open": None,
    "State,City / Texas,Austin / Texas,Waco / Ohio,Dayton": "Texas>Austin,Waco Ohio>Dayton",
    "Site,Building,Room,State / X,B1,R1,ok / X,B1,R2,ok / X,B2,R3,bad": "X>B1,B2 B1>R1,R2 B2>R3",
    # Lists of children.
    "Company,Subsidiaries / A,B; C / B,D / C,E; F": "A>B,C B>D C>E,F",
    "Manager,Subordinates / Ann,Bob; Cy / Cy,Ed; Flo": "Ann>Bob,Cy Cy>Ed,Flo",
    "Manager,Direct Reports / Ann,Bob; Cy / Dee,Ed; Flo": "Ann>Bob,Cy Dee>Ed,Flo",
    "Manager,Descendants / Ann,Bob; Cy / Bob,Di": "Ann>Bob,Cy Bob>Di",
    "Parent,Components / BIKE,FRAME|WHEEL / WHEEL,RIM|HUB": "BIKE>FRAME,WHEEL WHEEL>RIM,HUB",
    "Manager,Direct Reports / Ann,3 / Bob,2 / Cy,5": None,
    # Sums of groups.
    "Region,Country,City,Sales / EU,DE,Bonn,1 / EU,DE,Ulm,2 / EU,DE Total,,3": (
        "EU>DE DE>Bonn,Ulm"
    ),
    "Region,Country,City,Sales / EU,DE,Bonn,1 / EU,DE,Ulm,2 / EU,Total DE,,3": (
        "EU>DE DE>Bonn,Ulm"
    ),
    # An id and its name are one level.
    "Code,Name,Region Code,Region Name / B,Bonn,DE,East / K,Köln,DE,East / P,Paris,FR,West": (
        "DE>B,K FR>P"
    ),
    # Who leads a thing is nothing above it.
    "Restaurant,Chef,City / Noma,Ann,Rome / Alma,Bob,Bonn / Luna,Ann,Bonn": None,
    "Party,Leader,Founded / Left,Ann,1901 / Right,Bob,1920 / Green,Cy,1980": None,
    # Words.
    "id,summary,parent_id,parent_summary / 1,A,, / 2,B,1,A / 3,C,2,B": "1>2 2>3",
    "Nr.;Name;Gehört zu / 1;A; / 2;B;1 / 3;C;1": "1>2,3",
    "Název;Nadřazený;Velikost / pes;savec;1 / kočka;savec;2": "savec>pes,kočka",
    "Nimi,Yläluokka,Koko / koira,nisäkäs,1 / kissa,nisäkäs,2": "nisäkäs>koira,kissa",
}


@pytest.mark.parametrize("table", LOOK_ALIKES)
def test_tables_that_look_like_another_tree(table, tmp_path):
    path = tmp_path / "t.csv"
    path.write_text(table.replace(" / ", "\n") + "\n", encoding="utf-8")
    if LOOK_ALIKES[table] is None:
        with pytest.raises(st.FormatError):
            Hierarchy.read(path)
        return
    groups = [group.split(">") for group in LOOK_ALIKES[table].split()]
    right = [(child, parent) for parent, children in groups for child in children.split(",")]
    assert edges(Hierarchy.read(path)) == sorted(right)


@pytest.mark.parametrize("joint", [" > ", " -> ", "|", "; "])
def test_ids_beside_a_column_of_paths_name_the_nodes(tmp_path, joint):
    path = tmp_path / "paths.csv"
    path.write_text(f"id,path\n1,Pets\n2,Pets{joint}Dogs\n3,Pets{joint}Cats\n")
    tree = st.embed.Hierarchy.read(path)
    assert tree.edges_by_name() == [("2", "1"), ("3", "1")]
    assert tree.labels == ["Pets", "Dogs", "Cats"]


@pytest.mark.parametrize("records", [1, 3])
def test_records_without_fields_are_refused(tmp_path, records):
    path = tmp_path / "empty.jsonl"
    path.write_text("{}\n" * records)
    with pytest.raises(st.FormatError, match="needs a column of children"):
        st.Hierarchy.read(path)
