"""One table as editors, spreadsheets and databases save it: the same edges each time."""

import csv
import gzip
import io
import json
import lzma
import random
import time

import pytest

import spiraltorch as st
from spiraltorch.embed import Hierarchy

pytestmark = pytest.mark.filterwarnings("ignore:no column name says")

TABLES = {
    "ids and names": [
        ["id", "name", "parent_id"],
        ["1", "Animals", ""],
        ["2", "Fish, bony", "1"],
        ["3", "Älchen", "2"],
        ["4", 'The "Weird" eel', "2"],
    ],
    "parent first": [
        ["Parent", "Child"],
        ["animal", "mammal"],
        ["mammal", "dog"],
        ["mammal", "café"],
    ],
    "an organisation": [
        ["Name", "Title", "Manager"],
        ["Ann Lee", "CEO", ""],
        ["Bob", "CTO", "Ann Lee"],
        ["Cid", "Dev", "Bob"],
        ["Zoë", "Dev", "Bob"],
    ],
    "levels": [
        ["Kingdom", "Phylum", "Class"],
        ["Animalia", "Chordata", "Mammalia"],
        ["Animalia", "Chordata", "Aves"],
        ["Animalia", "Arthropoda", "Insecta"],
    ],
    "pairs without a header": [
        ["dog", "mammal"],
        ["cat", "mammal"],
        ["mammal", "animal"],
        ["sea lion", "mammal"],
    ],
}


def text(rows, delimiter=",", end="\n", **options):
    out = io.StringIO()
    csv.writer(out, delimiter=delimiter, lineterminator=end, **options).writerows(rows)
    return out.getvalue()


def aligned(rows, delimiter=", "):
    """Typed by hand: a blank behind each delimiter."""
    quoted = [
        ['"' + c.replace('"', '""') + '"' if set(c) & set(',"') else c for c in r] for r in rows
    ]
    return "".join(delimiter.join(row) + "\n" for row in quoted)


def with_gaps(rows):
    """Rows and columns that a spreadsheet exports though nobody filled them."""
    wide = [[*row, "", ""] for row in rows]
    gap = [""] * len(wide[0])
    return text([wide[0], gap, *wide[1:], gap, gap])


CHANGES = {
    "Windows' line ends": lambda rows: text(rows, end="\r\n"),
    "old Macs' line ends": lambda rows: text(rows, end="\r"),
    "no last line end": lambda rows: text(rows).rstrip("\n"),
    "a byte-order mark": lambda rows: "\ufeff" + text(rows),
    "semicolons": lambda rows: text(rows, ";"),
    "tabs": lambda rows: text(rows, "\t"),
    "bars": lambda rows: text(rows, "|"),
    "every cell quoted": lambda rows: text(rows, quoting=csv.QUOTE_ALL),
    "quoted, with tabs": lambda rows: text(rows, "\t", quoting=csv.QUOTE_ALL),
    "the line sep=;": lambda rows: "sep=;\r\n" + text(rows, ";", "\r\n"),
    "typed by hand": aligned,
    "white space at ends": lambda rows: text(
        [[f" {c}\u00a0" if c else " " for c in r] for r in rows]
    ),
    "empty rows and columns": with_gaps,
    "blank lines": lambda rows: text(rows).replace("\n", "\n\n  \n"),
    "a remark above": lambda rows: "# made by hand, 2024\n" + text(rows),
    "Excel's Unicode text": lambda rows: text(rows, "\t", "\r\n").encode("utf-16"),
    "UTF-16, the other way round": lambda rows: ("\ufeff" + text(rows)).encode("utf-16-be"),
    "gzip": lambda rows: gzip.compress(text(rows).encode()),
    "xz": lambda rows: lzma.compress(text(rows).encode()),
}


def edges_of(path, **options):
    return sorted(Hierarchy.read(path, **options).edges_by_name())


def saved(path, content):
    path.write_bytes(content if isinstance(content, bytes) else content.encode())
    return path


@pytest.mark.parametrize("table", TABLES)
@pytest.mark.parametrize("change", CHANGES)
def test_read_gives_the_same_edges_for_each_way_of_saving_a_table(tmp_path, table, change):
    rows = TABLES[table]
    clean = edges_of(saved(tmp_path / "clean.csv", text(rows)))
    assert len(clean) >= 3
    assert edges_of(saved(tmp_path / "table.csv", CHANGES[change](rows))) == clean


@pytest.mark.parametrize("encoding", ["windows-1252", "latin-1", "cp850", "utf-8"])
def test_code_pages(tmp_path, encoding):
    rows = TABLES["an organisation"]
    clean = edges_of(saved(tmp_path / "clean.csv", text(rows)))
    path = saved(tmp_path / "table.csv", text(rows).encode(encoding))
    assert edges_of(path, encoding=encoding) == clean


def test_json(tmp_path):
    rows = TABLES["ids and names"]
    clean = edges_of(saved(tmp_path / "clean.csv", text(rows)))
    objects = [dict(zip(rows[0], row, strict=True)) for row in rows[1:]]
    numbered = [
        {"id": int(o["id"]), "name": o["name"], "parent_id": int(o["parent_id"] or 0) or None}
        for o in objects
    ]
    for records in (objects, numbered):
        lines = [json.dumps(o) for o in records]
        for content in (
            "\n".join(lines),
            "\r\n".join(lines) + "\r\n\r\n",
            "\ufeff" + "\n".join(lines),
            json.dumps(records),
            json.dumps(records, indent=2, ensure_ascii=False),
            json.dumps(records).encode("utf-16"),
        ):
            for name in ("table.json", "table.txt"):
                assert edges_of(saved(tmp_path / name, content)) == clean


# What a table holds: its text, and the edges as child<parent.
FURTHER = {
    "a header in French, and a third column": (
        "Personne,Rattach\u00e9 \u00e0,Site\nAnn,,Paris\nBob,Ann,Lyon\nCy,Bob,Lyon\nDi,Bob,Nice",
        "Bob<Ann;Cy<Bob;Di<Bob",
    ),
    "prices look like ids": (
        "id,name,parent,price\n1,A,,3\n2,B,1,2\n3,C,1,1",
        "2<1;3<1",
    ),
    "an order looks like ids": (
        "id,name,parent,sort_order\n1,A,,1\n2,B,1,2\n3,C,1,3\n4,D,2,1\n5,E,2,2",
        "2<1;3<1;4<2;5<2",
    ),
    "an ontology with lists": (
        "id,name,namespace,parents\nGO:1,a,p,\nGO:2,b,p,GO:1\nGO:3,c,p,GO:1|GO:2\n"
        "GO:4,d,p,GO:1|GO:2",
        "GO:2<GO:1;GO:3<GO:1;GO:3<GO:2;GO:4<GO:1;GO:4<GO:2",
    ),
    "broader and narrower": (
        "concept,broader,narrower\nanimal,,mammal\nmammal,animal,dog\ndog,mammal,",
        "dog<mammal;mammal<animal",
    ),
    "a thesaurus": (
        "Term,BT,NT,RT\nanimal,,mammal,\nmammal,animal,dog,fur\ndog,mammal,,",
        "dog<mammal;mammal<animal",
    ),
    "SNOMED CT's relationships": (
        "id\teffectiveTime\tactive\tmoduleId\tsourceId\tdestinationId\trelationshipGroup\t"
        "typeId\tcharacteristicTypeId\tmodifierId\n"
        "1\t20020131\t1\t900\t22\t21\t0\t116680003\t900000000000011006\t900\n"
        "2\t20020131\t1\t900\t23\t21\t0\t116680003\t900000000000011006\t900\n"
        "3\t20020131\t1\t900\t24\t22\t0\t116680003\t900000000000011006\t900",
        "22<21;23<21;24<22",
    ),
    "Polish, with an order": (
        "id,nazwa,nadrz\u0119dny,kolejno\u015b\u0107\n1,A,,1\n2,B,1,1\n3,C,1,2\n4,D,2,1",
        "2<1;3<1;4<2",
    ),
    "Chinese, with an order": (
        "\u7f16\u53f7,\u540d\u79f0,\u4e0a\u7ea7\u7f16\u53f7,\u6392\u5e8f\n1,A,,1\n2,B,1,1\n"
        "3,C,1,2\n4,D,2,1",
        "2<1;3<1;4<2",
    ),
    "classes of classes": (
        "class,subclass\nAnimal,Mammal\nMammal,Dog",
        "Dog<Mammal;Mammal<Animal",
    ),
    "categories of any depth": (
        "category,subcategory\nAnimal,Mammal\nMammal,Dog\nMammal,Cat",
        "Cat<Mammal;Dog<Mammal;Mammal<Animal",
    ),
    "subclass first": (
        "subclass,class\nMammal,Animal\nDog,Mammal",
        "Dog<Mammal;Mammal<Animal",
    ),
    "Wikidata's classes": (
        "item,itemLabel,class,classLabel\nQ2,dog,Q1,mammal\nQ1,mammal,Q0,animal",
        "Q1<Q0;Q2<Q1",
    ),
    "names, addresses and teams": (
        "name,email,team\nAnn,a@x,IT\nBob,b@x,IT\nCy,c@x,HR",
        "Ann<IT;Bob<IT;Cy<HR",
    ),
    "goods with two names": (
        "sku,title,category\nS1,Tea,Food\nS2,Ham,Food\nS3,Car,Toys",
        "S1<Food;S2<Food;S3<Toys",
    ),
    "countries and their codes": (
        "code,name,region\nFR,France,Europe\nDE,Germany,Europe\nJP,Japan,Asia",
        "DE<Europe;FR<Europe;JP<Asia",
    ),
    "pairs with remarks, no header": (
        "dog,mammal,Hund\nmammal,animal,Tier\nanimal,being,Wesen",
        "animal<being;dog<mammal;mammal<animal",
    ),
    "positions": (
        "Position ID,Position Title,Incumbent,Reports To Position ID\nP1,CEO,Ann,\n"
        "P2,CTO,Bob,P1\nP3,Dev,Cy,P2",
        "P2<P1;P3<P2",
    ),
    "a list in the first line": (
        "x,a|b\na,c\nb,c",
        "a<c;b<c;x<a;x<b",
    ),
    "a pivot table whose top comes again": (
        "Company,Department,Team\nAcme,Sales,North\n,,South\nBeta,IT,Web\nAcme,HR,Pay",
        "HR<Acme;IT<Beta;North<Sales;Pay<HR;Sales<Acme;South<Sales;Web<IT",
    ),
    "Darwin Core with ranks": (
        "taxonID,scientificName,taxonRank,kingdom,phylum,class,order,family,genus\n"
        "1,Felis,genus,Animalia,Chordata,Mammalia,Carnivora,Felidae,Felis\n"
        "2,Canis,genus,Animalia,Chordata,Mammalia,Carnivora,Canidae,Canis",
        "Canidae<Carnivora;Canis<Canidae;Carnivora<Mammalia;Chordata<Animalia;"
        "Felidae<Carnivora;Felis<Felidae;Mammalia<Chordata",
    ),
    "packages without rows of their own": (
        "package,requires\nflask,werkzeug;jinja2\njinja2,markupsafe\nclick,colorama",
        "click<colorama;flask<jinja2;flask<werkzeug;jinja2<markupsafe",
    ),
    "lists of children": (
        "name,children\nAnimals,Mammals|Birds\nMammals,Dogs|Cats\nBirds,",
        "Birds<Animals;Cats<Mammals;Dogs<Mammals;Mammals<Animals",
    ),
    "ends of edges": (
        "src,dst\na,b\nc,d\nd,e",
        "a<b;c<d;d<e",
    ),
    "Neo4j": (
        ":START_ID,:END_ID\na,b\nc,d\nd,e",
        "a<b;c<d;d<e",
    ),
    "files in folders": (
        "file,folder\na,b\nc,d\nd,e",
        "a<b;c<d;d<e",
    ),
    "three classes in a row": (
        "superclass,class,subclass\nAnimal,Mammal,Dog\nAnimal,Mammal,Cat\nAnimal,Bird,Hen",
        "Bird<Animal;Cat<Mammal;Dog<Mammal;Hen<Bird;Mammal<Animal",
    ),
    "three generations": (
        "Grandparent,Parent,Child\nAnimal,Mammal,Dog\nAnimal,Mammal,Cat\nAnimal,Bird,Hen",
        "Bird<Animal;Cat<Mammal;Dog<Mammal;Hen<Bird;Mammal<Animal",
    ),
    "regions of the world": (
        "City,Country,Region\nParis,France,Europe\nLyon,France,Europe\nRome,Italy,Europe\n"
        "Tokyo,Japan,Asia",
        "France<Europe;Italy<Europe;Japan<Asia;Lyon<France;Paris<France;Rome<Italy;Tokyo<Japan",
    ),
    "regions of a country": (
        "Pays,Region,Ville\nFrance,Bretagne,Brest\nFrance,Bretagne,Rennes\nFrance,Alsace,Colmar",
        "Alsace<France;Brest<Bretagne;Bretagne<France;Colmar<Alsace;Rennes<Bretagne",
    ),
    "Markdown": (
        "| id | name | parent |\n|:---|:---:|---:|\n| 1 | A | |\n| 2 | B | 1 |\n| 3 | C | 1 |",
        "2<1;3<1",
    ),
    "SQL Server": (
        "id,name,parent_id\n--,----,---------\n1,A,NULL\n2,B,1\n3,C,1",
        "2<1;3<1",
    ),
    "OWL": (
        "subject,predicate,object\ndog,rdf:type,owl:Class\ndog,rdfs:subClassOf,mammal\n"
        "mammal,rdf:type,owl:Class\nmammal,rdfs:subClassOf,animal",
        "dog<mammal;mammal<animal",
    ),
    "line ends of two kinds": (
        "child,parent\ra,b\rb,c\r\nd,c\r",
        "a<b;b<c;d<c",
    ),
    "Odoo": (
        '[{"id":1,"name":"All","parent_id":false},{"id":2,"name":"Sale","parent_id":[1,'
        '"All"]},{"id":3,"name":"Rent","parent_id":[1,"All"]}]',
        "2<1;3<1",
    ),
    "a top category that stands below as well": (
        "Category,Subcategory\nFood,Other\nOther,Pens\nFood,Fruit\nToys,Cars\nToys,Dolls",
        "Cars<Toys;Dolls<Toys;Food/Other<Food;Fruit<Food;Pens<Other",
    ),
    "reports_to_id": (
        "id,name,reports_to_id\n1,A,\n2,B,1\n3,C,1",
        "2<1;3<1",
    ),
    "belongs_to_unit_id": (
        "id,name,belongs_to_unit_id\n1,A,\n2,B,1\n3,C,1",
        "2<1;3<1",
    ),
    "replies": (
        "id,name,in_reply_to_id\n1,A,\n2,B,1\n3,C,1",
        "2<1;3<1",
    ),
    "a relation that says the direction": (
        "subject,predicate,object\ndog,subClassOf,mammal\ndog,subClassOf,pet\n"
        "mammal,subClassOf,animal",
        "dog<mammal;dog<pet;mammal<animal",
    ),
    "pandas by columns": (
        '{"child":{"0":"dog","1":"mammal"},"parent":{"0":"mammal","1":"animal"}}',
        "dog<mammal;mammal<animal",
    ),
    "objects under a key": (
        '{"data":[{"child":"dog","parent":"mammal"},{"child":"mammal","parent":"animal"}]}',
        "dog<mammal;mammal<animal",
    ),
    "pandas, split": (
        '{"columns":["child","parent"],"index":[0,1],"data":[["dog","mammal"],["mammal",'
        '"animal"]]}',
        "dog<mammal;mammal<animal",
    ),
    "a pivot table with titles that nobody knows": (
        "Dzial,Sekcja,Osoba\nA,B,C\n,,D\n,E,F\n,,G\nH,I,J\n,,K",
        "B<A;C<B;D<B;E<A;F<E;G<E;I<H;J<I;K<I",
    ),
    "parents as objects": (
        '[{"id": "b", "parent": {"id": "a"}}, {"id": "c", "parent": {"id": "b"}}]',
        "b<a;c<b",
    ),
    "a printed data frame": (
        "  child  parent\n0   dog  mammal\n1   cat  mammal\n2  mammal  animal",
        "dog<mammal;cat<mammal;mammal<animal",
    ),
    "R's NA": (
        "id,name,parent_id\n1,A,NA\n2,B,1\n3,C,1",
        "2<1;3<1",
    ),
    "Chinese codes": (
        "\u4ee3\u7801,\u540d\u79f0,\u7236\u4ee3\u7801,\u7ea7\u522b\n1,x,,1\n11,y,1,2\n12,z,1,2",
        "11<1;12<1",
    ),
    "codes that begin with their parent's": ("Foo,Bar,Baz\n1,x,\n11,y,1\n12,z,1", "11<1;12<1"),
    "an object of pairs": (
        '{"dog": "mammal", "mammal": "animal"}',
        "dog<mammal;mammal<animal",
    ),
    "supervisors by address": (
        "employee,supervisor_email,email\nAnn,,a@x\nBob,a@x,b@x\nCy,b@x,c@x",
        "b@x<a@x;c@x<b@x",
    ),
    "edges with their type": (
        "source,target,type\ndog,mammal,is_a\nmammal,animal,is_a\ntail,dog,part_of",
        "dog<mammal;mammal<animal",
    ),
    "stairs": (
        "Animals,,\n,Mammals,\n,,Dogs\n,Birds,",
        "Birds<Animals;Dogs<Mammals;Mammals<Animals",
    ),
    "psql": (
        " id | name | parent_id \n----+------+-----------\n  1 | A    |          \n"
        "  2 | B    |         1\n  3 | C    |         1\n(3 rows)",
        "2<1;3<1",
    ),
    "mysql": (
        "+----+------+-----------+\n| id | name | parent_id |\n+----+------+-----------+\n"
        "|  1 | A    |      NULL |\n|  2 | B    |         1 |\n|  3 | C    |         1 |\n"
        "+----+------+-----------+",
        "2<1;3<1",
    ),
    "0 for none in two columns": (
        "id,parent_id\n1,0\n2,0\n3,1",
        "3<1",
    ),
    "WordPress": (
        "ID,post_title,post_parent,menu_order\n5,Home,0,1\n7,Team,5,2\n9,Jobs,5,1\n11,Dev,9,1",
        "11<9;7<5;9<5",
    ),
    "Magento": (
        "entity_id,parent_id,path,position,level,children_count,name\n1,0,1,0,0,3,Root\n"
        "2,1,1/2,1,1,2,Default\n3,2,1/2/3,1,2,0,Gear\n4,2,1/2/4,2,2,0,Bags",
        "2<1;3<2;4<2",
    ),
    "jsTree": (
        '[{"id":"a1","parent":"#","text":"A"},{"id":"a2","parent":"a1","text":"B"},'
        '{"id":"a3","parent":"a1","text":"C"}]',
        "a2<a1;a3<a1",
    ),
    "comments": (
        "id,author,in_reply_to,text\n1,a,,x\n2,b,1,y\n3,c,1,z\n4,a,2,w",
        "2<1;3<1;4<2",
    ),
    "parts of countries": (
        "Code,Name,Parent Code,Sort\nFR,France,,1\nFR-B,Bretagne,FR,2\nFR-A,Alsace,FR,3",
        "FR-A<FR;FR-B<FR",
    ),
    "industries": (
        "Sector,Subsector,Industry Group,Industry\n11,111,1111,11111\n11,111,1111,11112\n"
        "11,112,1121,11211",
        "111<11;1111<111;11111<1111;11112<1111;112<11;1121<112;11211<1121",
    ),
    "parts of parts": (
        "Assembly,Component,Qty\nBike,Wheel,2\nBike,Frame,1\nWheel,Spoke,36\nWheel,Rim,1",
        "Frame<Bike;Rim<Wheel;Spoke<Wheel;Wheel<Bike",
    ),
    "father and mother": (
        "name,father,mother\nCy,Al,Bea\nDi,Al,Bea\nEve,Cy,Fay",
        "Cy<Al;Cy<Bea;Di<Al;Di<Bea;Eve<Cy;Eve<Fay",
    ),
    "staff": (
        "Employee ID,Full Name,Job Title,Department,Manager ID,Salary\nE1,Ann,CEO,X,,9\n"
        "E2,Bob,CTO,Y,E1,8\nE3,Cy,Dev,Y,E2,7\nE4,Di,Dev,Y,E2,7",
        "E2<E1;E3<E2;E4<E2",
    ),
    "remarks that are numbers": (
        "dog,mammal,4\ncat,mammal,4\nmammal,animal,0",
        "cat<mammal;dog<mammal;mammal<animal",
    ),
}
UNKNOWN = {
    "flowers": "5.1,3.5,1.4,a\n3.5,3.0,1.4,a\n4.7,3.2,5.1,b\n3.0,3.1,1.5,b",
    "orders": "order_id,customer_id,product_id\n1,2,3\n2,1,2\n3,2,1\n4,3,3",
    "flights": "origin,destination,count\nA,B,3\nB,C,4\nC,A,5\nA,C,1",
    "temperatures": "city,temp\nRome,20\nOslo,5\nNice,20",
    "prices and a stock": "id,price\n1,2\n2,1\n3,1",
    "a stock": "id,name,stock\n1,Ann,3\n2,Bob,1\n3,Cy,2",
    "a nested set": "id,name,lft,rgt\n1,a,1,6\n2,b,2,3\n3,c,4,5",
    "a remark or a level": "dog,mammal,pet\ncat,mammal,pet",
    "dates": "event,start,end\nA,2020,2021\nB,2021,2022\nC,2022,2023",
    "places on a map": "name,lat,lon\nA,1.5,2.5\nB,2.5,3.5\nC,3.5,1.5",
    "sales": "date,store,qty\n2020,1,2\n2021,2,1\n2022,3,3",
    "measurements": "sepal,petal,species\n5.1,1.4,a\n4.9,1.4,a\n6.3,1.5,b",
}


@pytest.mark.parametrize("name", FURTHER)
def test_further_tables(tmp_path, name):
    text, right = FURTHER[name]
    path = saved(tmp_path / "table", text + "\n")
    assert edges_of(path) == sorted(tuple(edge.split("<")) for edge in right.split(";"))


@pytest.mark.parametrize("name", UNKNOWN)
def test_tables_without_a_parent(tmp_path, name):
    with pytest.raises(st.FormatError, match="columns="):
        Hierarchy.read(saved(tmp_path / "table", UNKNOWN[name] + "\n"))


# Titles of children and of parents, which stand in either order.
ENDS = [
    ("Subordinate", "Manager"),
    ("member", "leader"),
    ("student", "advisor"),
    ("part", "whole"),
    ("specific", "general"),
    ("hyponym", "hypernym"),
    ("descendant", "ancestor"),
    ("Subsidiary", "Parent Company"),
    ("File", "Folder"),
    ("Unterbegriff", "Begriff"),
    ("enfant", "parent"),
    ("hijo", "padre"),
]


@pytest.mark.parametrize("ends", ENDS)
def test_titles_say_which_end_is_the_parent(tmp_path, ends):
    rows = [ends, ("b", "a"), ("c", "b"), ("d", "a")]
    for order in (rows, [row[::-1] for row in rows]):
        assert edges_of(saved(tmp_path / "table.csv", text(order))) == rows[1:]


def test_many_columns_of_digits_are_not_compared_pair_by_pair(tmp_path):
    def cost(columns):
        rows = [[str(r * c % 7) for c in range(1, columns + 1)] for r in range(200)]
        path = saved(tmp_path / "table.csv", text(rows))
        begin = time.process_time()
        with pytest.raises(st.FormatError):
            Hierarchy.read(path)
        return time.process_time() - begin

    assert cost(3200) < 64 * cost(200)  # 16 times the columns, 256 times the pairs


# Titles of a child, its name and its parent; of a child and its parent alone.
TITLES = [
    ("id", "name", "parent_id"),
    ("ID", "Name", "Parent"),
    ("employee_id", "employee", "manager_id"),
    ("Mitarbeiter-Nr", "Bezeichnung", "Vorgesetzter"),
    ("codigo", "nombre", "padre"),
    ("id", "nazwa", "nadrz\u0119dny"),
    ("\u7f16\u53f7", "\u540d\u79f0", "\u4e0a\u7ea7\u7f16\u53f7"),
    ("Dipendente", "Nome", "Riporta a"),
    ("Foo", "Bar", "Baz"),
]
PAIRS = [
    ("child", "parent"),
    ("Employee", "Reports To"),
    ("Personne", "Rattach\u00e9 \u00e0"),
    ("\u00c7al\u0131\u015fan", "Y\u00f6netici"),
    ("Stanowisko", "Podlega"),
    ("foo", "bar"),
]
# What stands beside them, by the place of the row.
BESIDE = {
    "price": lambda rng, _: str(rng.randrange(1, 9)),
    "sort_order": lambda _, i: str(i + 1),
    "Menge": lambda rng, _: str(rng.randrange(5)),
    "note": lambda rng, _: rng.choice(["", "ok", "see file", "new"]),
    "city": lambda rng, _: rng.choice(["Rome", "Nice", "Oslo"]),
    "email": lambda _, i: f"p{i}@example.org",
    "created": lambda _, i: f"2024-01-{i % 28 + 1:02}",
    "active": lambda rng, _: rng.choice("01"),
}


def random_table(rng):
    """A tree as a table of some form, and its edges."""
    count = rng.randrange(4, 14)
    parents = [rng.choice([None, *range(i), *range(i)]) for i in range(count)]
    names = [f"{rng.choice(['Ann', 'Bob', 'Cy', 'Di'])} {chr(65 + i)}" for i in range(count)]
    codes = rng.sample(range(100, 999), count)
    form = rng.randrange(4)
    ids = [[str(i + 1) for i in range(count)], list(map(str, codes)), [f"K-{c}" for c in codes]]
    ids = [*ids, names][form]
    root = rng.choice(["", "NULL", "0"] if form < 2 else ["", "NULL", "-", "N/A", "none"])
    above = [root if p is None else ids[p] for p in parents]
    if form == 3:
        columns = list(zip(rng.choice(PAIRS), (ids, above), strict=True))
    else:
        columns = list(zip(rng.choice(TITLES), (ids, names, above), strict=True))
    for title in rng.sample(sorted(BESIDE), rng.randrange(4)):
        cells = [BESIDE[title](rng, i) for i in range(count)]
        columns.insert(rng.randrange(1, len(columns) + 1), (title, cells))
    rows = list(zip(*(cells for _, cells in columns), strict=True))
    if rng.random() < 0.3:
        rng.shuffle(rows)
    table = text([[title for title, _ in columns], *rows], rng.choice(",;\t"))
    return table, sorted((ids[i], ids[p]) for i, p in enumerate(parents) if p is not None)


@pytest.mark.filterwarnings("ignore::RuntimeWarning")  # trees of roots look torn apart
def test_random_trees_come_back_or_are_refused(tmp_path):
    refused, count = 0, 1500
    for seed in range(count):
        table, right = random_table(random.Random(seed))
        try:
            read = edges_of(saved(tmp_path / "table.csv", table))
        except st.FormatError:
            refused += 1
        else:
            assert read == right, f"seed {seed}:\n{table}"
    assert refused < count // 20
