"""The server logs how the versions of its parts differ."""

import os

import pytest
from serve_client import SHOP, command, train

from spiraltorch.hierarchy import Hierarchy
from spiraltorch.semantic import SemanticIndex
from spiraltorch.serve import Server

ORIGINAL = SHOP.read_text(encoding="utf-8")
CHANGES = {
    "1 renamed": ORIGINAL.replace("Tables", "Rugs"),
    "1 moved": ORIGINAL.replace("12,10,", "12,20,"),
    "1 added": ORIGINAL + "14,10,Beds\n",
}


def replace(path, text):
    path.with_suffix(".part").write_text(text, encoding="utf-8")
    os.replace(path.with_suffix(".part"), path)


@pytest.mark.filterwarnings("ignore:.*not in the embedding")
@pytest.mark.parametrize("change", CHANGES)
@pytest.mark.parametrize("part", ["embedding", "classifier"])
def test_each_load_logs_what_differs(tmp_path, capfd, part, change):
    table, file = tmp_path / "shop.csv", tmp_path / f"{part}.safetensors"
    replace(table, ORIGINAL)
    train(file) if part == "classifier" else Hierarchy.read(table).embed().save(file)
    server = Server(table, file, port=0)
    assert capfd.readouterr().err == ""
    replace(table, CHANGES[change])
    for load in (server.reload, server.reload, lambda: Server(table, file, port=0)):
        load()
        line = capfd.readouterr().err
        assert f"differs from that of '{file}'" in line and change in line


def test_an_index_is_compared_with_the_embedding(tmp_path, capfd):
    index, file = tmp_path / "index.safetensors", tmp_path / "e.safetensors"
    SemanticIndex(Hierarchy.read(SHOP)).save(index)
    replace(tmp_path / "shop.csv", CHANGES["1 added"])
    Hierarchy.read(tmp_path / "shop.csv").embed().save(file)
    Server(index, file, port=0)
    assert "Beds (14) is removed" in capfd.readouterr().err


def test_the_command_prints_a_warning_again_at_each_reload(tmp_path):
    table, file = tmp_path / "shop.csv", tmp_path / "m.safetensors"
    replace(table, ORIGINAL)
    train(file, {"a": "Shop > Garden", "b": "Shop > Furniture"}, hierarchy=None)
    with command(table, file, "--reload-interval", "0.02") as process:
        for text in (CHANGES["1 added"], ORIGINAL, None):
            assert "1 classes of" in next(line for line in process.stderr if "warning" in line)
            if text is not None:
                replace(table, text)
