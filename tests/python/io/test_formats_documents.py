"""JSON as other programs write it, JSON-LD, YAML, and what decides a file's format."""

import json
import random

import pytest

import spiraltorch as st
from spiraltorch.hierarchy import Hierarchy

yaml = pytest.importorskip("yaml")
pytestmark = pytest.mark.filterwarnings("error")
PETS = [("cat", "mammal"), ("dog", "mammal")]


@pytest.fixture
def read(tmp_path):
    def read(name, text, **options):
        (tmp_path / name).write_text(text, encoding="utf-8")
        return Hierarchy.read(tmp_path / name, **options)

    return read


def labelled(h):
    labels = h.labels
    return sorted((labels[child], labels[parent]) for child, parent, _ in h.edges)


def random_children(seed):
    rng = random.Random(seed)
    children = {0: []}
    for node in range(1, 30):
        children[rng.randrange(node)].append(node)
        children[node] = []
    return children


def nested(kids, n=0):
    below = [nested(kids, c) for c in kids[n]]
    return {"deptId": n, "deptName": f"n{n}", **({"units": below} if below else {})}


def any_key(kids, n=0):
    return {"thing": f"n{n}", "children": [any_key(kids, c) for c in kids[n]]}


def treelib(kids, n=0, **data):
    if not kids[n]:
        return {f"n{n}": data} if data else f"n{n}"
    return {f"n{n}": {"children": [treelib(kids, c, **data) for c in kids[n]], **data}}


def names(kids, n=0):
    return {f"n{n}": {key: value for c in kids[n] for key, value in names(kids, c).items()} or None}


def above(kids, n):
    return [p for p in kids if n in kids[p]]


DOCUMENTS = {
    "own keys": nested,
    "any key": any_key,
    "treelib": treelib,
    "treelib with data": lambda kids: treelib(kids, data={"size": [1, "x"]}),
    "names": names,
    "child ids": lambda kids: [
        {"id": f"/m/{n}", "name": f"n{n}", "child_ids": [f"/m/{c}" for c in kids[n]], "tags": ["x"]}
        for n in kids
    ],
    "records": lambda kids: [
        {"id": n, "name": f"n{n}", "parent": next(iter(above(kids, n)), None)} for n in kids
    ],
    "jskos": lambda kids: [
        {
            "uri": f"http://e/{n}",
            "prefLabel": {"de": "x", "en": f"n{n}"},
            "broader": [{"uri": f"http://e/{p}"} for p in above(kids, n)],
        }
        for n in kids
    ],
}


@pytest.mark.parametrize("kind", DOCUMENTS)
def test_random_documents_are_read_back(read, kind):
    for seed in range(8):
        kids = random_children(seed)
        right = sorted((f"n{c}", f"n{p}") for p in kids for c in kids[p])
        document = DOCUMENTS[kind](kids)
        assert labelled(read("t.json", json.dumps(document))) == right
        assert (
            labelled(read("t.yml", yaml.safe_dump(document, default_flow_style=seed % 2))) == right
        )
        if kind in ("records", "child ids", "own keys"):
            assert labelled(read("t.txt", yaml.safe_dump(document))) == right


@pytest.mark.filterwarnings("ignore::DeprecationWarning")
@pytest.mark.parametrize("context", ["none", "prefixes", "terms", "vocabulary"])
def test_json_ld_has_the_edges_that_rdflib_wrote(read, context):
    rdflib = pytest.importorskip("rdflib")
    rdfs, graph, kids = rdflib.RDFS, rdflib.Graph(), random_children(1)
    for n in kids:
        graph.add((rdflib.URIRef(f"http://e/{n}"), rdfs.label, rdflib.Literal(f"n{n}", "en")))
        for c in kids[n]:
            graph.add(
                (rdflib.URIRef(f"http://e/{c}"), rdfs.subClassOf, rdflib.URIRef(f"http://e/{n}"))
            )
    contexts = {
        "none": None,
        "prefixes": {"r": str(rdfs), "e": "http://e/"},
        "terms": {"up": {"@id": str(rdfs.subClassOf), "@type": "@id"}, "word": str(rdfs.label)},
        "vocabulary": {"@vocab": str(rdfs), "@base": "http://e/"},
    }
    h = read("t.json", graph.serialize(format="json-ld", context=contexts[context]))
    assert set(h.edges_by_name()) == {(str(c), str(p)) for c, p in graph[: rdfs.subClassOf :]}
    assert sorted(h.labels) == sorted(f"n{n}" for n in kids)


def test_json_ld_with_a_remote_context_and_reverse_properties(read):
    mammal = {"@context": "https://example.org/context.json", "id": "e:m", "prefLabel": "mammal"}
    mammal["narrower"] = [{"id": "e:d", "prefLabel": "dog"}]
    mammal["@reverse"] = {"broader": {"id": "e:c", "prefLabel": "cat"}}
    assert labelled(read("t.json", json.dumps(mammal))) == PETS


def test_yaml_keeps_texts_and_resolves_aliases(read):
    h = read("t.yaml", "- {id: 1.10, parent: no}\n- {id: 010, parent: 'null x'}\n")
    assert h.edges_by_name() == [("1.10", "no"), ("010", "null x")]
    merged = "- &m {name: dog, parent: mammal}\n- <<: *m\n  name: cat\n"
    assert labelled(read("t.yaml", merged)) == PETS
    assert (
        labelled(read("t.yaml", "name: dog\nparent: mammal\n---\nname: cat\nparent: mammal\n"))
        == PETS
    )
    assert labelled(read("t.yaml", "dog: mammal\ncat: mammal\n")) == PETS
    lists = read("t.yaml", "Parenting: [a, b]\nReports: [c, d]\n")
    assert lists.roots() == ["Parenting", "Reports"] and len(lists.edges) == 4


BOMB = "a0: &a0 [x, x]\n" + "".join(f"a{i + 1}: &a{i + 1} [*a{i}, *a{i}]\n" for i in range(60))


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (BOMB, "aliases expand to more than 64 MiB"),
        ("[" * 600 + "]" * 600, "deeper than 512 levels"),
        ("[" * 10**5, "deeper than 512 levels|maximum nesting depth"),  # libyaml 0.2.7's own limit
        ("a: &a [*a]\n", r"alias \*a has no anchor"),
        ("a:\n  - b\n c: d\n", "line 3: invalid YAML"),
        ("a: [b]\na: [c]\n", "line 2: the key 'a' appears twice"),
        ("- {id: a, parent: b}\n\n- {id: [c], parent: b}\n", "line 3"),
    ],
    ids=["bomb", "nesting", "endless nesting", "recursion", "syntax", "repeated key", "record"],
)
def test_bad_yaml_is_refused(read, text, message):
    with pytest.raises(st.FormatError, match=message):
        read("t.yaml", text)


def test_a_suffix_and_a_stated_format_decide(read):
    is_a = "<http://www.w3.org/2000/01/rdf-schema#subClassOf>"
    trig = f"<http://e/g> {{\n<http://e/dog> {is_a} <http://e/mammal> .\n}}\n"
    assert read("t.trig", trig).edges_by_name() == [("http://e/dog", "http://e/mammal")]
    relative = f"<dog> {is_a} <mammal> .\n<cat> {is_a} <mammal> .\n"
    assert labelled(read("t.ttl", relative)) == PETS
    assert labelled(read("t.txt", relative, format="turtle")) == PETS
    with pytest.raises(st.FormatError):
        read("t.nt", "a/b\na/c\n")


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("0 HEAD\n1 CHAR UTF-8\n0 TRLR\n", "GEDCOM.*CSV"),
        ("<phyloxml><phylogeny><clade><clade/></clade></phylogeny></phyloxml>", "phyloXML.*Newick"),
        ('<nex:nexml xmlns:nex="http://www.nexml.org/2009"><otus/></nex:nexml>', "NeXML.*Newick"),
    ],
)
def test_unsupported_formats_are_named_with_a_conversion(read, text, message):
    with pytest.raises(st.FormatError, match=message):
        read("t", text)


def test_xml_keeps_its_codes(read):
    item = "<item><name>{}</name><description>{}</description>"
    text = item.format("IV", "Engines") + item.format("E10", "Boilers") + "</item></item>"
    assert read("t.xml", f"<codes>{text}</codes>").edges_by_name() == [("E10", "IV")]
    partly = '<n name="Engines"><n id="E10" name="Boilers"/></n>'
    assert read("t.xml", f"<codes>{partly}</codes>").parents("E10") == ["Engines"]


def test_a_list_of_terms_refers_to_its_narrower_terms(read):
    kids = random_children(3)

    def links(nodes):
        return [{"name": f"n{n}", "uri": f"e:{n}"} for n in nodes] or None

    terms = [
        {**links([n])[0], "narrower": links(kids[n]), "broader": links(above(kids, n))}
        for n in kids
    ]
    h = read("t.json", json.dumps(terms))
    assert len(h) == len(kids)
    assert labelled(h) == sorted((f"n{c}", f"n{p}") for p in kids for c in kids[p])


@pytest.mark.parametrize(
    "text",
    ["mammal\n  dog\n  cat\n", "- mammal\n  - dog\n  - cat\n", "mammal:\n\tdog:\n\tcat:\n"],
)
def test_an_outline_called_yaml_keeps_its_lines_apart(read, text):
    assert labelled(read("t.yaml", text)) == PETS


@pytest.mark.parametrize(
    "name, text",
    [
        ("t.yaml", "a:\n  - b\n  -\n  - ~\n  - 'null'\n"),
        ("t.yaml", "a:\n  - b:\n      -\n  - 'null'\n"),
        ("t.json", '{"name": "a", "children": [{"name": "b"}, null, {"name": "null"}]}'),
    ],
)
def test_a_null_item_is_no_node(tmp_path, name, text):
    (tmp_path / name).write_text(text)
    assert sorted(Hierarchy.read(tmp_path / name).nodes) == ["a", "b", "null"]
    (tmp_path / name).write_text(text.replace("'null'", "c").replace('"null"', '"c"'))
    assert sorted(Hierarchy.read(tmp_path / name).nodes) == ["a", "b", "c"]
