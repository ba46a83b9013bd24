"""An open file is read like its path, from its position."""

import gzip
import io
import os
import zipfile
from pathlib import Path
from typing import IO, Any

import pytest

from spiraltorch.hierarchy import Hierarchy

TOOLS = [("Drills", "Tools"), ("Jigsaws", "Saws"), ("Saws", "Tools")]
TABLE = "child,parent\nDrills,Tools\nJigsaws,Saws\nSaws,Tools\n"
LISTS = "Tools:\n- Saws\n- Drills\nSaws:\n- Jigsaws\n"


def edges(file: IO[Any] | gzip.GzipFile, **options: Any) -> list[tuple[str, str]]:
    with file:
        return sorted(Hierarchy.read(file, **options).edges_by_name())


def written(path: Path, text: str) -> Path:
    path.write_text(text, encoding="utf-8")
    return path


@pytest.mark.parametrize("mode", ["r", "rb"])
@pytest.mark.parametrize(
    "text",
    [
        LISTS,
        "Tools:\n  Saws: [Jigsaws]\n  Drills: []\n",
        "# our tools\n- Tools:\n  - Drills\n  - Saws:\n    - Jigsaws\n",
    ],
)
def test_the_suffix_chooses_the_format(tmp_path: Path, text: str, mode: str) -> None:
    assert edges(written(tmp_path / "tools.yaml", text).open(mode)) == TOOLS


def test_the_name_may_be_bytes_or_a_descriptor(tmp_path: Path) -> None:
    with open(os.fsencode(written(tmp_path / "tools.yaml", LISTS))) as file:
        assert edges(file) == TOOLS
    with open(os.open(written(tmp_path / "tools.csv", TABLE), os.O_RDONLY)) as file:
        assert edges(file) == TOOLS


@pytest.mark.parametrize(("name", "text"), [("tools.yaml.gz", LISTS), ("tools.csv.gz", TABLE)])
def test_a_suffix_of_compression_is_passed_over(tmp_path: Path, name: str, text: str) -> None:
    path = tmp_path / name
    path.write_bytes(gzip.compress(text.encode()))
    with gzip.open(path) as plain:
        assert edges(plain) == edges(path.open("rb")) == TOOLS


def test_the_content_decides_if_the_format_of_the_suffix_refuses_it(tmp_path: Path) -> None:
    assert edges(written(tmp_path / "tools.json", TABLE).open()) == TOOLS


def test_a_given_format_wins(tmp_path: Path) -> None:
    found = edges(written(tmp_path / "tools.yaml", LISTS).open(), format="outline")
    assert found == edges(io.StringIO(LISTS), format="outline") != TOOLS


def test_an_error_names_the_file(tmp_path: Path) -> None:
    with pytest.raises(ValueError, match=r"^\[read\] .*tools\.csv: no edges"):
        edges(written(tmp_path / "tools.csv", "child,parent\n").open())


def test_the_nodes_of_ncbi_get_no_labels(tmp_path: Path) -> None:
    rows = [(1, 1, "no rank"), (2, 1, "domain"), (3, 2, "phylum")]
    text = "".join(f"{a}\t|\t{b}\t|\t{rank}\t|\t\t|\t0\t|\n" for a, b, rank in rows)
    with written(tmp_path / "nodes.dmp", text).open() as file:
        assert Hierarchy.read(file).labels == ["1", "2", "3"]


def test_a_file_is_read_from_its_position(tmp_path: Path) -> None:
    file = written(tmp_path / "tools.yaml", "Old: [Stock]\n" + LISTS).open()
    file.readline()
    assert edges(file) == TOOLS


def test_a_file_is_not_opened_again(tmp_path: Path) -> None:
    def archive(table: str) -> bytes:  # all such archives begin alike
        out = io.BytesIO()
        with zipfile.ZipFile(out, "w") as members:
            members.writestr(zipfile.ZipInfo("README"), " " * 400_000)
            members.writestr(zipfile.ZipInfo("tools.csv"), table)
        return out.getvalue()

    other = tmp_path / "tools.zip"
    other.write_bytes(archive("child,parent\ndog,mammal\n"))
    file = io.BytesIO(archive(TABLE))
    file.name = str(other)
    assert edges(file) == TOOLS


@pytest.mark.parametrize("encoding", ["ISO-8859-1", "windows-1252", "UTF-16", "UTF-8"])
def test_xml_in_a_text_file_is_decoded_once(tmp_path: Path, encoding: str) -> None:
    text = f"""<?xml version="1.0" encoding="{encoding}" standalone="yes"?>
        <Stück name="Essen"><Stück name="Käse"/><Stück name="Ís"/></Stück>"""
    path = tmp_path / "food.xml"
    path.write_text(text, encoding=encoding)
    for file in path.open(encoding=encoding), io.StringIO(text):
        assert edges(file) == [("Käse", "Essen"), ("Ís", "Essen")]
