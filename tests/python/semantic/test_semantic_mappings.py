"""Mapping files as `confirmed`: ranks, and SSSOM's predicates and prefixes."""

import gzip

import pandas as pd
import pytest

import spiraltorch as st
from spiraltorch.hierarchy import Hierarchy
from spiraltorch.semantic import SemanticIndex

A, B = "http://a.example/", "http://b.example/onto#"
OURS = SemanticIndex(Hierarchy.from_edges([(A + "Chairs", A + "Home"), (A + "Tables", A + "Home")]))
THEIRS = [(B + name, B + "House") for name in ("Chairs", "Tables", "Caf\u00e9")]
HEAD = f'# curie_map:\n#   a: {A}\n#   "b": "{B}"\n#   s: http://www.w3.org/2004/02/skos/core#\n'


def counterpart(path):
    """That of Chairs, which is Chairs unless another is confirmed."""
    return OURS.match(THEIRS, confirmed=path)[A + "Chairs"][0][0].removeprefix(B)


@pytest.fixture
def sssom(tmp_path):
    def write(*rows, head=HEAD, last="confidence"):
        lines = [f"subject_id predicate_id object_id {last}", *rows]
        path = tmp_path / "given.sssom.tsv"
        path.write_text(head + "\n".join(lines).replace(" ", "\t") + "\n", "utf-8")
        return path

    return write


@pytest.mark.parametrize(
    "predicate", ["skos:exactMatch", "s:closeMatch", "skos:broadMatch", "owl:equivalentClass"]
)
def test_declared_prefixes_are_expanded(sssom, predicate):
    assert counterpart(sssom(f"a:Chairs {predicate} b:Tables 1")) == "Tables"


def test_spellings_of_the_metadata_and_of_iris(sssom, tmp_path):
    row = "a:Chairs skos:exactMatch c:onto#Caf%C3%A9 1"
    path = sssom(row, head=f"#curie_map: {{a: '{A}', c: 'http://b.example/'}}\t\t\r\n")
    assert counterpart(path) == "Caf\u00e9"
    (tmp_path / "packed.sssom.tsv.gz").write_bytes(gzip.compress(path.read_bytes()))
    assert counterpart(tmp_path / "packed.sssom.tsv.gz") == "Caf\u00e9"
    with pytest.raises(st.FormatError, match="curie_map"):
        counterpart(sssom(row, head="#curie_map: [a, c]\n"))
    with pytest.raises(st.OutOfRange, match="c:onto"):
        counterpart(sssom(row))


@pytest.mark.parametrize("predicate", ["owl:differentFrom", "skos:narrowMatch", "s:relatedMatch"])
def test_other_predicates_confirm_nothing(sssom, predicate):
    name = predicate.partition(":")[2]  # a known predicate is shown with its usual prefix
    with pytest.warns(RuntimeWarning, match=f"1 rows with the predicate '.*{name}'"):
        assert counterpart(sssom(f"a:Chairs {predicate} b:Tables 1")) == "Chairs"


def test_the_closest_and_then_the_most_confident_row_counts(sssom):
    exact = "a:Chairs skos:exactMatch b:Tables 0.5"
    assert counterpart(sssom("a:Chairs skos:broadMatch b:House 1", exact)) == "Tables"
    assert counterpart(sssom(exact, "a:Chairs skos:exactMatch b:House 0.9")) == "House"
    with pytest.raises(ValueError, match="two confirmed counterparts"):
        counterpart(sssom(exact, "a:Chairs skos:exactMatch b:House 0.5"))


@pytest.mark.parametrize("score", ["", "NA", "0.2"])
def test_an_exact_match_precedes_a_more_similar_broad_one(sssom, score):
    rows = "a:Chairs skos:broadMatch b:House 0.4", f"a:Chairs skos:exactMatch b:Tables {score}"
    assert counterpart(sssom(*rows, last="similarity_score")) == "Tables"


def test_a_missing_confidence_is_full(sssom):
    rows = "a:Chairs skos:exactMatch b:House 0.1", "a:Chairs skos:exactMatch b:Tables "
    assert counterpart(sssom(*rows)) == "Tables"


@pytest.mark.parametrize("modifier", ["Not", "NOT"])
def test_a_negated_row_confirms_nothing(sssom, modifier):
    row = f"a:Chairs skos:exactMatch b:Tables {modifier}"
    assert counterpart(sssom(row, last="predicate_modifier")) == "Chairs"
    assert (
        counterpart(sssom(row.replace("Tables", "Chairs"), last="predicate_modifier")) != "Chairs"
    )


def test_comments_around_the_prefixes_may_be_free_text(sssom):
    head = f"# Check the curie_map\n#\n{HEAD}#\n# Status: draft: do not cite\n"
    assert counterpart(sssom("a:Chairs skos:exactMatch b:Tables 1", head=head)) == "Tables"


def test_the_best_rank_counts(tmp_path):
    def table(*rows):
        lines = [f"{A}Chairs,{target and B + target},{rank}" for target, rank in rows]
        (tmp_path / "m.csv").write_text("\n".join(["source,target,rank", *lines]))
        return tmp_path / "m.csv"

    path = table(("House", 3), ("Tables", 2))
    assert counterpart(path) == counterpart(pd.read_csv(path)) == "Tables"
    assert counterpart(table(("", 1), ("Tables", 2))) == "Chairs"  # the suggestion was erased
    assert counterpart(table(("Tables", "species"))) == "Tables"
    with pytest.raises(ValueError, match="two confirmed counterparts"):
        counterpart(table(("House", 1), ("Tables", "2nd")))


@pytest.mark.parametrize("name", ["m.csv", "m.tsv", "m.sssom.tsv"])
def test_several_candidates_with_equal_scores_read_back(tmp_path, name):
    theirs = [(f"http://{site}.example/Chairs", B + "House") for site in "xyz"]
    mapping = OURS.match(theirs, k=3)
    mapping.write(tmp_path / name)
    again = OURS.match(theirs, confirmed=tmp_path / name)
    for node in OURS.hierarchy.nodes:
        assert again[node][0] == (mapping[node][0][0], 1)


def test_a_leaf_matches_the_leaf_below_a_chain_of_namesakes(tmp_path):
    def index(*rows):
        (tmp_path / "tree.csv").write_text("\n".join(["id,parent,label", *rows]))
        return SemanticIndex(Hierarchy.read(tmp_path / "tree.csv"))

    old = index("a,,Shops", "a1,a,Street traders", "a11,a1,Coal sellers", "a12,a1,Stalls")
    chain = ["b1,b,Coal sellers", "b11,b1,Coal sellers", "b111,b11,Coal sellers"]
    new = index("b,,Shops", *chain, "b2,b,Stalls")
    ranked = old.match(new, k=9)["a11"]
    assert ranked[0][0] == "b111" and sum(score for _, score in ranked) == pytest.approx(1)
    assert old.match(new, confirmed={"a11": "b1"})["a11"][0][0] == "b1"
    assert old.match(new, rejected=[("a11", "b111")])["a11"][0][0] in ("b1", "b11")
    assert old.match(new, equivalent=True)["a11"][0][0] == "b111"
    assert new.match(new)["b1"][0][0] == "b1"
