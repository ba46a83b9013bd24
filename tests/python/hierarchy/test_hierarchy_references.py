"""Which column of people's tables refers to another record, where several could."""

import pytest
from reading_advice import readings

import spiraltorch as st
from spiraltorch.embed import Hierarchy

pytestmark = pytest.mark.filterwarnings("ignore:no column name says")

IDS = [("2", "1"), ("3", "2")]
CHAIN = [("B", "A"), ("C", "B")]
PARTS = [("B1", "A1"), ("C1", "A1"), ("D1", "B1"), ("E1", "B1")]


def read(tmp_path, table, **options):
    path = tmp_path / "table.csv"
    path.write_text(table.replace(" / ", "\n") + "\n")
    return Hierarchy.read(path, **options)


REFERENCES = {
    # Another column groups the records.
    "Employee,Department,Manager Email,Email / Ann,Ops,,a@x / Bob,IT,a@x,b@x / Cy,IT,b@x,c@x": [
        ("b@x", "a@x"),
        ("c@x", "b@x"),
    ],
    "Company,Country,Held by / A,DE, / B,FR,A / C,DE,B": CHAIN,
    "Employee,Department,Approver / A,Ops, / B,IT,A / C,IT,B": CHAIN,
    "Region,Country,Upper region / A,DE, / B,DE,A / C,DE,B": CHAIN,
    # Another column says who is responsible.
    "Unit,Manager,Higher Unit / A,Ann, / B,Bob,A / C,Bob,B": CHAIN,
    "Project,Project Manager,Program / A,Ann, / B,Bob,A / C,Bob,B": CHAIN,
    "Name,Owner,In folder / A,Ann, / B,Bob,A / C,Bob,B": CHAIN,
    "Asset,Owner,Installed on / A,Ann, / B,Bob,A / C,Bob,B": CHAIN,
    # The capital and the accepted name stand for themselves: nothing leads up from them.
    "City,Country,Capital / A,X,A / B,X,A / C,X,A / D,Y,D / E,Y,D / F,Y,D": [
        ("A", "X"),
        ("B", "X"),
        ("C", "X"),
        ("D", "Y"),
        ("E", "Y"),
        ("F", "Y"),
    ],
    # Several records an id.
    "EMPLID,EFFDT,NAME,SUPERVISOR_ID / 1,2020-01-01,Ann, / 2,2020-02-01,Bob,1 / "
    "2,2021-03-01,Bob,1 / 3,2020-04-01,Cy,2": IDS,
    "ID,Lang,Parent ID,Name / 1,en,0,Home / 1,de,0,Haus / 2,en,1,Bed / "
    "2,de,1,Bett / 3,en,2,Sheet": IDS,
    # A column between parts says nothing of how they are related.
    "Assembly,Unit,Component,Qty / A1,EA,B1,1 / A1,EA,C1,2 / B1,EA,D1,1 / B1,EA,E1,4": PARTS,
    "Assembly,Component,Qty / Car,Wheel,4 / Car,Door,4 / Bike,Frame,1": [
        ("Door", "Car"),
        ("Frame", "Bike"),
        ("Wheel", "Car"),
    ],
    "Group,Member / A,x / A,y / B,z": [("x", "A"), ("y", "A"), ("z", "B")],
    "Kit SKU,Component SKU / A,x / A,y / B,z": [("x", "A"), ("y", "A"), ("z", "B")],
    # Numbers that refer to others of the same kind.
    "menu_id,menu_name,up_menu_id / 1,Home, / 2,Bed,1 / 3,Sheet,2": IDS,
    "DeptID,DeptName,HeadDeptID / 1,Home, / 2,Bed,1 / 3,Sheet,2": IDS,
    "post_id,text,quoted_post_id / 1,Hi, / 2,Yes,1 / 3,No,2": IDS,
    "post_id,text,replied_to_id / 101,Hi, / 205,Yes,101 / 309,No,205": [
        ("205", "101"),
        ("309", "205"),
    ],
    # A source is a remark beside a superclass.
    "subclass,superclass,source / Dog,Mammal,wiki / Cat,Mammal,dbp / Cow,Mammal,dbp": [
        ("Cat", "Mammal"),
        ("Cow", "Mammal"),
        ("Dog", "Mammal"),
    ],
    # Small numbers beside names of levels.
    "Upper Unit ID,Org Unit,Manager,Org Unit ID / ,Board,Ann,1 / 1,Sales,Bob,2 / 2,North,Cy,3": IDS,
    "Department ID,Department,Manager,Lead Department ID / 1,Board,Ann, / 2,Sales,Bob,1 / "
    "3,North,Cy,2": IDS,
    "Region ID,Region,Country,Greater Region ID / 1,A,X, / 2,B,X,1 / 3,C,Y,2": IDS,
    "id,replied_to_id,text / 1,,Hi / 2,1,Yes / 3,2,No": IDS,
    # A head is a boss, and a group of companies one of them.
    "Employee,Head,Department / A,,Board / B,A,IT / C,B,IT": CHAIN,
    "Company,Country,Group / A,DE, / B,FR,A / C,DE,B": CHAIN,
    # Who leads a store is nobody's parent.
    "Store,Manager,Region / Rome,Ann,South / Nice,Ann,South / Oslo,Cy,North": [
        ("Nice", "South"),
        ("Oslo", "North"),
        ("Rome", "South"),
    ],
    # What is related to a thing, or was above it once, is not above it.
    "Item,Related item,Category / Hat,,Clothes / Cap,Hat,Clothes / Saw,,Tools": [
        ("Cap", "Clothes"),
        ("Hat", "Clothes"),
        ("Saw", "Tools"),
    ],
    "Name,Manager,Previous Manager / A,, / B,A, / C,B,A / D,A,B": [*CHAIN, ("D", "A")],
    # Dates and units beside parts.
    "Group,Member,Since / A,x,2020-01-02 / A,y,2021-03-04 / B,z,2020-05-06": [
        ("x", "A"),
        ("y", "A"),
        ("z", "B"),
    ],
    "BillOfMaterialsID,ProductAssemblyID,ComponentID,StartDate,UnitMeasureCode,BOMLevel / "
    "893,,749,2010-05-26,EA,0 / 271,749,807,2010-03-04,EA,1 / 34,807,1,2010-08-05,EA,2 / "
    "830,807,2,2010-08-05,EA,2": [("1", "807"), ("2", "807"), ("807", "749")],
    # A kind before the number, as Reddit writes parents.
    "id,parent_id,author / x2,t1_x1,a / x3,t1_x2,b / x1,t3_p,c / x4,t3_p,d": [
        ("x1", "t3_p"),
        ("x2", "x1"),
        ("x3", "x2"),
        ("x4", "t3_p"),
    ],
    # Some labels are other records' ids; section numbers name their parents themselves.
    "id,label,parent / 1,x,2 / 2,2, / 3,3,2 / 4,y,3": [("1", "2"), ("3", "2"), ("4", "3")],
    "id,title,parent / 1,1,0 / 2,1.1,1 / 3,1.2,1 / 4,2,0 / 5,2.1,2": [
        ("1.1", "1"),
        ("1.2", "1"),
        ("2.1", "2"),
    ],
}


@pytest.mark.filterwarnings("ignore:.* gives the parents by its values alone")
@pytest.mark.parametrize("table", REFERENCES)
def test_the_column_that_refers_to_other_records_holds_the_parents(tmp_path, table):
    assert sorted(read(tmp_path, table).edges_by_name()) == sorted(REFERENCES[table])


@pytest.mark.parametrize(
    "table",
    [
        "Company,Parent Company,Ultimate Parent / A,,A / B,A,A / C,B,A",
        "Company,Ultimate Parent,Parent Company / A,, / B,A,A / C,A,B",
    ],
)
def test_a_column_of_higher_ancestors_is_a_second_reading(tmp_path, table):
    first, *_ = readings(lambda **options: read(tmp_path, table, **options), "ambiguous")
    assert sorted(first.edges_by_name()) == CHAIN


@pytest.mark.parametrize(
    "mark",
    ["NO_MANAGER", "No Manager", "Unassigned", "Vacant", "n.a.", "(blank)", "#REF!", "00000000"],
)
def test_a_word_among_numbers_marks_a_root(tmp_path, mark):
    h = read(tmp_path, f"ID,Name,Manager ID / 1,Ann,{mark} / 2,Bob,1 / 3,Cy,2 / 4,Di,{mark}")
    assert sorted(h.edges_by_name()) == IDS
    assert sorted(h.nodes) == ["1", "2", "3", "4"]
    assert mark in h.summary()


def test_records_of_one_name_are_told_apart_by_their_ids(tmp_path):
    h = read(tmp_path, "id,name,parent / 1,Hats, / 2,Women,Hats / 3,Shirts, / 4,Women,Shirts")
    assert sorted(h.edges_by_name()) == [("2", "1"), ("4", "3")]
    assert h.labels == ["Hats", "Women", "Shirts", "Women"]
    with pytest.raises(st.FormatError, match="'Ann Lee' in 'Manager', as several records"):
        read(tmp_path, "ID,Name,Manager / 1,Ann Lee, / 2,Ann Lee,Bob / 3,Bob, / 4,Cy,Ann Lee")


def test_a_name_among_numbers_is_a_node(tmp_path):
    h = read(tmp_path, "id,name,parent / 1,Dogs,Animals / 2,Pugs,1 / 3,Cats,Animals")
    assert sorted(h.edges_by_name()) == [("1", "Animals"), ("2", "1"), ("3", "Animals")]


def test_a_group_of_numbered_records_is_no_mark(tmp_path):
    h = read(tmp_path, "id,name,category / 1,Hat,Clothes / 2,Shirt,Clothes")
    assert sorted(h.edges_by_name()) == [("1", "Clothes"), ("2", "Clothes")]


@pytest.mark.parametrize("prefix", ["", "E"])
def test_zero_marks_a_root_where_a_parent_has_no_record(tmp_path, prefix):
    table = (
        f"ID,Name,Manager ID / {prefix}1,Ann,0 / {prefix}2,Bob,{prefix}1 / {prefix}3,Cy,{prefix}9"
    )
    [h] = readings(lambda **options: read(tmp_path, table, **options), f"record: '{prefix}9'")
    assert h.roots() == [f"{prefix}1", f"{prefix}9"]


def test_zero_is_a_group_where_no_parent_has_a_record(tmp_path):
    h = read(tmp_path, "id,name,parent_id / a,Hat,0 / b,Cap,0 / c,Nail,1 / d,Saw,2")
    assert sorted(h.edges_by_name()) == [("a", "0"), ("b", "0"), ("c", "1"), ("d", "2")]


@pytest.mark.parametrize(
    "table",
    [
        # Parents by their full names, which stand in two columns.
        "Employee #,First Name,Last Name,Reporting to / 1,Ann,Lee, / 2,Bob,Fox,Ann Lee / "
        "3,Cy,Roe,Bob Fox",
        "First Name,Last Name,Manager / Ann,Lee, / Ann,Fox,Ann Lee / Cy,Roe,Ann Fox",
        "ID,Name,Manager / 1,Ann, / 2,Bob,Ann (1) / 3,Cy,Bob (2)",
        "ID,Name,Manager ID / 1,Ann, / 2,Bob,0001 / 3,Cy,0002",
        # The same where no record lacks a parent.
        "id,name,parent / 1,Ann,0002 / 2,Bob,0003 / 3,Cy,0009",
        "id,name,parent / E-1,Ann,2 / E-2,Bob,3 / E-3,Cy,9",
    ],
)
def test_parents_in_another_form_than_the_records_are_refused(tmp_path, table):
    with pytest.raises(st.FormatError, match="no record"):
        read(tmp_path, table)


@pytest.mark.parametrize(
    "table",
    [
        "name,parent_id / A, / B,1 / C,1 / D,2",
        "name,parent_id / A,0 / B,1 / C,1 / D,2",
        "name,age,parent_id / A,50,0 / B,20,1 / C,21,1 / D,9,2",
        "name,parent / A, / B,1 / C,1 / D,2",
    ],
)
def test_numbers_of_parents_without_a_column_of_ids_are_refused(tmp_path, table):
    with pytest.raises(st.FormatError, match=r"no column.*ids.*columns=\['name', 'parent"):
        read(tmp_path, table)


def test_numbers_of_groups_are_nodes(tmp_path):
    h = read(tmp_path, "name,folder_id / a,1 / b,2 / c,2")
    assert sorted(h.edges_by_name()) == [("a", "1"), ("b", "2"), ("c", "2")]


def test_records_without_ids_are_refused_in_json_too(tmp_path):
    path = tmp_path / "records.json"
    path.write_text('[{"name": "A", "parent_id": null}, {"name": "B", "parent_id": 1}]')
    with pytest.raises(st.FormatError, match="no column.*ids"):
        Hierarchy.read(path)
    assert Hierarchy.read(path, columns=("name", "parent_id")).edges_by_name() == [("B", "1")]


@pytest.mark.parametrize(
    "table",
    [
        "Component,Price / Wheel,4 / Door,4 / Frame,1",
        "Item,Similar to / Hat, / Cap,Hat / Nail, / Saw,Nail",
        # Amounts, and people beside each other.
        "Category,Amount / Food,4.5 / Food,3.25 / Rent,9.5",
        "Order No,Customer,Product,Total / K1,Ann,Hat,4 / K2,Bob,Hat,4 / K3,Ann,Cap,3",
        "Sender,Recipient,Sent / Ann,Bob,2020-01-01 / Ann,Cy,2020-01-02 / Bob,Cy,2020-01-03 / "
        "Bob,Di,2020-01-04",
        # A manager of departments is no department, an owner of pets no pet.
        "dept_id,dept_name,manager_id / 1,IT,2 / 2,HR,3 / 3,Ops,3 / 4,Legal,3",
        "pet_id,name,owner_id / 1,Rex,1 / 2,Tom,1 / 3,Kit,2",
    ],
)
def test_columns_that_group_nothing_are_refused(tmp_path, table):
    with pytest.raises(st.FormatError):
        read(tmp_path, table)


@pytest.mark.parametrize(
    ("table", "message"),
    [
        (
            "Store,Manager / Rome,Ann / Nice,Ann / Oslo,Cy",
            r"leads or owns.*columns=\['Store', 'Manager'\]",
        ),
        (
            "Recipe,Ingredient / Cake,Flour / Cake,Eggs / Bread,Flour / Bread,Yeast",
            r"each with several.*columns=\[0, 1\].*columns=\[1, 0\]",
        ),
        ("cat,feline / dog,canine / wolf,canine / canine,animal", "header=True.*header=False"),
        (
            "Animalia,Chordata,Mammalia / Plantae,Pinophyta,Pinopsida / "
            "Plantae,Pinophyta,Gnetopsida / Plantae,Bryophyta,Bryopsida",
            "header=True.*header=False",
        ),
    ],
)
def test_two_readings_are_shown_with_the_option_that_chooses(tmp_path, table, message):
    with pytest.raises(st.FormatError, match=message):
        read(tmp_path, table)


def test_a_department_may_be_called_like_a_column(tmp_path):
    h = read(tmp_path, "Store,Department,Sales / Rome,Sales,3 / Rome,Toys,2 / Oslo,Food,1")
    assert sorted(h.edges_by_name()) == [("Food", "Oslo"), ("Sales", "Rome"), ("Toys", "Rome")]


def test_an_unlinked_first_line_of_a_long_list_is_refused(tmp_path):
    table = "cat,feline / canine,animal" + "".join(f" / {c}og,canine" for c in "abcdefgh")
    both = readings(lambda **options: read(tmp_path, table, **options), "'cat' and 'feline'")
    assert [len(h.edges) for h in both] == [9, 10]


def test_levels_that_are_filled_up_with_their_last_name(tmp_path):
    h = read(
        tmp_path,
        "Animalia,Animalia,Animalia / Animalia,Chordata,Chordata / Animalia,Chordata,Aves / "
        "Plantae,Plantae,Plantae",
    )
    assert ("Aves", "Chordata") in h.edges_by_name()
    assert ("Chordata", "Animalia") in h.edges_by_name()


@pytest.mark.parametrize(
    "table",
    [
        "id,parent,amount / a,,3 / b,a,2 / c,a,1 / Total,,6",
        "parent,child,amount / a,b,2 / a,c,1 / Grand Total,,3",
        "Region,Country,Sales / a,b,3 / a,c,2 / Total,,5",
        "Region,Country,Sales / a,b,3 / ,c,2 / a Total,,5 / Total,,5",
    ],
)
def test_totals_are_not_nodes(tmp_path, table):
    h = read(tmp_path, table)
    assert sorted(h.edges_by_name()) == [("b", "a"), ("c", "a")]
    assert len(h) == 3 and "total" in h.summary()


def test_relations_of_a_table_are_read_by_name(tmp_path):
    table = "child,relation,parent / dog,is_a,mammal / tail,part_of,dog / paw,part of,dog"
    assert read(tmp_path, table).edges_by_name() == [("dog", "mammal")]
    h = read(tmp_path, table, relation="part_of")
    assert h.edges_by_name() == [("tail", "dog"), ("paw", "dog")]
    assert len(read(tmp_path, table, relation=["is_a", "part_of"]).edges) == 3
    with pytest.raises(st.FormatError, match="relation 'likes'"):
        read(tmp_path, table, relation="likes")


@pytest.mark.parametrize("option", ["relation", "part"])
def test_options_that_a_table_has_no_use_for_are_refused(tmp_path, option):
    table = "child,parent / dog,mammal / mammal,animal"
    assert len(read(tmp_path, table)) == 3
    with pytest.raises(st.FormatError, match=f"{option} 'part_of'(, expected none| cannot be)"):
        read(tmp_path, table, **{option: "part_of"})


OTHER_TREES = {
    # Both parents, whatever their columns are called.
    "id,name,father_id,mother_id / 1,John,, / 2,Mary,, / 3,Paul,1,2": [("3", "1"), ("3", "2")],
    "id,name,fatherId,motherId / 1,John,, / 2,Mary,, / 4,Eve,, / 3,Paul,1,2 / 5,Kim,1,4": [
        ("3", "1"),
        ("3", "2"),
        ("5", "1"),
        ("5", "4"),
    ],
    "Animal ID,Sire ID,Dam ID / C,A,B / D,A,B / E,C,F": [
        ("C", "A"),
        ("C", "B"),
        ("D", "A"),
        ("D", "B"),
        ("E", "C"),
        ("E", "F"),
    ],
    "Name,Father's name,Mother's name / C,A,B / D,C,": [("C", "A"), ("C", "B"), ("D", "C")],
    "Name;Vater;Mutter / C;A;B / D;C;": [("C", "A"), ("C", "B"), ("D", "C")],
    "nom,père,mère / C,A,B / D,C,": [("C", "A"), ("C", "B"), ("D", "C")],
    "nombre,padre,madre / C,A,B / D,C,": [("C", "A"), ("C", "B"), ("D", "C")],
    # What a record is in its family turns nothing round.
    "parent_sku,sku,type / S,S1,child / S,S2,child / T,T1,child": [
        ("S1", "S"),
        ("S2", "S"),
        ("T1", "T"),
    ],
    "sku,parent_sku,relationship / S,,parent / S1,S,child / S2,S,child": [("S1", "S"), ("S2", "S")],
    "parent,child,relation / A,B,has part / B,C,has part": CHAIN,
    "name,parent,relation,type / wheel,car,part of,child / car,vehicle,is a,child": [
        ("car", "vehicle")
    ],
    # Numbers of the same things as the parents', beside others.
    "account,name,parent_account,legacy_id / 1000,Assets,0,51 / 1100,Cash,1000,52 / "
    "1110,Petty,1100,53": [("1100", "1000"), ("1110", "1100")],
    "tsn,name,parent_tsn,rank_id / 7,A,0,10 / 8,B,7,30 / 9,C,8,60": [("8", "7"), ("9", "8")],
    # One column of parents is filled where the other is not.
    "Issue key,Epic Link,Parent / P-1,, / P-2,P-1, / P-3,,P-2 / P-4,P-1,": [
        ("P-2", "P-1"),
        ("P-3", "P-2"),
        ("P-4", "P-1"),
    ],
    "id,parent_id,superior_id / 1,NULL,NULL / 2,1,NULL / 3,NULL,2": IDS,
    # The thread stands beside each comment's parent.
    "id,parent_id,link_id / c1,t3_x,t3_x / c2,t1_c1,t3_x / c3,t1_c2,t3_x": [
        ("c1", "t3_x"),
        ("c2", "c1"),
        ("c3", "c2"),
    ],
    # One column has the keys of parents, the other their numbers.
    "Summary,Issue key,Issue id,Parent,Epic Link / A,P-1,101,, / B,P-2,102,101,P-1 / "
    "C,P-3,103,102, / D,P-4,104,101,P-1": [("P-2", "P-1"), ("P-3", "P-2"), ("P-4", "P-1")],
    "Issue key,Issue id,Parent id,Custom field (Epic Link) / P-1,101,, / P-2,102,,P-1 / "
    "P-3,103,102,": [("P-2", "P-1"), ("P-3", "P-2")],
    "FID,IID,PAT,MAT,SEX / F1,3,1,2,1 / F1,1,0,0,1 / F1,2,0,0,2": [("3", "1"), ("3", "2")],
}


@pytest.mark.parametrize("table", OTHER_TREES)
def test_no_column_beside_the_parents_makes_another_tree(tmp_path, table):
    assert sorted(read(tmp_path, table).edges_by_name()) == sorted(OTHER_TREES[table])


def test_each_parent_has_its_own_label(tmp_path):
    h = read(
        tmp_path,
        "id,name,father_id,father_name,mother_id,mother_name / 3,Paul,1,John,2,Mary / "
        "4,Kim,3,Paul,5,Eve",
    )
    assert len(h.edges) == 4
    labels = dict(zip(h.nodes, h.labels, strict=True))
    assert labels["1"] == "John" and labels["2"] in ("2", "Mary")


@pytest.mark.parametrize(
    "table",
    [
        "Country,Imports,Exports / Germany,1200,1500 / France,700,600 / Spain,700,380",
        "name,pid / nginx,812 / cron,433 / sshd,100",
        "Region,General,Upper / N,10,20 / S,11,22 / W,12,25",
        "Country,Continent,Imports / Germany,Europe,1200 / France,Europe,700 / Japan,Asia,700",
    ],
)
def test_amounts_are_no_parents(tmp_path, table):
    with pytest.raises(
        st.FormatError, match="numbers of its own|were not taken for child and parent"
    ):
        read(tmp_path, table)


def test_persons_that_are_numbered_in_each_family_are_refused(tmp_path):
    table = "family_id,id,father_id,mother_id / F1,3,1,2 / F1,1,0,0 / F2,3,1,2 / F2,2,0,0"
    with pytest.raises(st.FormatError, match="'3' in 'id' for persons of several families"):
        read(tmp_path, table)


def test_a_parent_may_be_an_object_with_the_key_of_databases(tmp_path):
    path = tmp_path / "nodes.json"
    path.write_text('[{"_id":"a","parent":null},{"_id":"b","parent":{"_id":"a"}}]')
    assert Hierarchy.read(path).edges_by_name() == [("b", "a")]


def test_pairs_without_titles_have_the_child_first(tmp_path):
    table = "dog,mammal / dog,pet / cat,mammal / cat,pet / cat,pet"
    h = read(tmp_path, table)
    assert h.roots() == ["mammal", "pet"] and len(h.edges) == 4
