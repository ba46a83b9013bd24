"""Two properties of `Hierarchy.read`. `conftest.py` checks them on the readers' small tables."""

import csv
import json
import random

import spiraltorch as st


def outcome(read, path, text):
    """The nodes with their labels and the edges, or None if the text is refused."""
    path.write_text(text, encoding="utf-8", newline="")
    try:
        hierarchy = read(path)
    except st.Error:
        return None
    return {node: hierarchy.label(node) for node in hierarchy.nodes}, set(hierarchy.edges_by_name())


def check_repeated_row(read, path, lines):
    """Repeating a row does not change the hierarchy. The first lines may be titles."""
    row = random.Random("".join(lines)).randrange(len(lines) // 2, len(lines))
    repeated = [*lines[: row + 1], *lines[row:]]
    once, twice = (outcome(read, path, "".join(some)) for some in (lines, repeated))
    assert twice == once, f"line {row + 1} was repeated"


def check_records_under_a_key(read, path, lines):
    """Records under a key such as `data` read as the bare list does."""
    titles, *rows = csv.reader(lines)
    if len(set(titles)) < max(2, len(titles)) or any(len(row) != len(titles) for row in rows):
        return
    records = [dict(zip(titles, row, strict=True)) for row in rows]
    wrapped = {"version": "1", "data": records, "meta": {"count": len(records)}}
    bare, inside = (outcome(read, path, json.dumps(value)) for value in (records, wrapped))
    assert inside == bare, "the records were put under the key 'data'"


def check_invariants(read, table, hierarchy, folder):
    """`hierarchy` is what `read` gave for the file `table` without options."""
    report = hierarchy.report()
    is_text_table = table.suffix in (".csv", ".tsv") and table.stat().st_size < 5000
    # A row's number is its name in one layout, and titles above the header are no rows.
    has_plain_rows = report["options"].get("layout") != "parent_rows" and not any(
        "header" in reason for reason in report["skipped"]
    )
    if not is_text_table or not has_plain_rows:
        return
    try:
        lines = [f"{line}\n" for line in table.read_bytes().decode().removesuffix("\n").split("\n")]
    except UnicodeError:
        return
    if len(lines) < 3 or any(line.count('"') % 2 or "\r" in line[:-2] for line in lines):
        return  # a record may span lines
    check_repeated_row(read, folder / f"repeated{table.suffix}", lines)
    check_records_under_a_key(read, folder / "records.json", lines)
