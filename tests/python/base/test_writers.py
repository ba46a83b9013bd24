"""What writing a file does to what was there: links, rights, devices, killed runs."""

import copy
import os
import random
import signal
import stat
import struct
import subprocess
import sys
import time

import pytest

import spiraltorch as st
from spiraltorch import nn, optim
from spiraltorch.embed import Hierarchy, HierarchyEmbedding

KILLS = 100 if os.environ.get("SPIRALTORCH_LONG_TESTS") == "1" else 3


def trained(seed):
    net = nn.Linear(100, 100, name="l")
    trainer = st.ModuleTrainer(optimizer=optim.Adam(net.parameters()))
    x = st.Tensor.randn(4, 100, seed=seed)
    trainer.train_epoch(net, nn.MeanSquaredError(), [(x, x)])
    return net, trainer


@pytest.fixture(scope="module")
def writers():
    """For each writer of the library two functions that write different files."""
    first = Hierarchy.from_edges([(f"node {i}", f"node {i // 3}") for i in range(1, 2000)])
    second = Hierarchy.from_edges([(f"node {i}", f"node {i // 2}") for i in range(1, 2100)])
    one = HierarchyEmbedding(dim=10, epochs=1, burn_in=0)
    one.fit(first)
    other = HierarchyEmbedding(dim=10, epochs=1, burn_in=0)
    other.fit(second)
    (net, trainer), (net2, trainer2) = trained(1), trained(2)
    ball, a, b = st.PoincareBall(), st.Tensor(500, 2), st.Tensor.full(600, 2, 0.1)
    return {
        "embedding": (one.save, other.save),
        "csv": (one.export_csv, other.export_csv),
        "word2vec": (
            lambda p: one.export_word2vec(p, "_"),
            lambda p: other.export_word2vec(p, "_"),
        ),
        "view": (one.view, other.view),
        "hierarchy": (lambda p: first.write(p, "json"), lambda p: second.write(p, "json")),
        "tsv": (first.write_tsv, second.write_tsv),
        "module": (net.save, net2.save),
        "checkpoint": (trainer.checkpoint, trainer2.checkpoint),
        "drawing": (lambda p: ball.view(a, p), lambda p: ball.view(b, p)),
    }


NAMES = [
    "embedding", "csv", "word2vec", "view", "hierarchy", "tsv", "module", "checkpoint", "drawing",
]  # fmt: skip


@pytest.mark.parametrize("name", NAMES)
@pytest.mark.filterwarnings("ignore:This process .* is multi-threaded")
def test_a_killed_run_leaves_a_whole_file(writers, name, tmp_path):
    path = tmp_path / "file"
    whole = []
    for write in writers[name]:
        write(path)
        whole.append(path.read_bytes())
    assert whole[0] != whole[1]
    moments = random.Random(5)
    for _ in range(KILLS):
        if not (child := os.fork()):
            try:
                while True:
                    for write in writers[name]:
                        write(path)
            finally:
                os._exit(1)
        time.sleep(moments.uniform(0.001, 0.06))
        os.kill(child, signal.SIGKILL)
        assert os.waitpid(child, 0)[1] == signal.SIGKILL
        assert path.read_bytes() in whole
    writers[name][0](path)
    assert os.listdir(tmp_path) == ["file"]  # what the killed ones left is gone


def test_devices_are_written_to(tmp_path):
    tree = Hierarchy.from_edges([("a", "b")])
    master, terminal = os.openpty()
    name = os.ttyname(terminal)
    tree.write_tsv(name)
    with open(master, "rb", closefd=False) as screen:  # a terminal may deliver a line in pieces
        assert screen.readline() == b"a\tb\r\n"
    assert stat.S_ISCHR(os.stat(name).st_mode)
    os.close(master)
    os.close(terminal)


def access_list(*entries):
    """As the kernel keeps it: version 2, then tag, rights and number of each."""
    return struct.pack("<I", 2) + b"".join(struct.pack("<HHI", *entry) for entry in entries)


def test_further_users_keep_their_rights(tmp_path):
    path, nobody = tmp_path / "file", 2**32 - 1
    path.write_text("old")
    users = access_list(
        (1, 6, nobody), (2, 4, 4321), (4, 0, nobody), (16, 4, nobody), (32, 0, nobody)
    )
    try:
        os.setxattr(path, "system.posix_acl_access", users)
    except OSError as error:
        pytest.skip(f"no access lists here: {error}")
    Hierarchy.from_edges([("a", "b")]).write_tsv(path)
    assert path.read_text() == "a\tb\n"
    assert os.getxattr(path, "system.posix_acl_access") == users


def test_a_nul_does_not_cut_a_path(tmp_path):
    tree = Hierarchy.from_edges([("a", "b")])
    (tmp_path / "a").write_text("a,b\n")
    for call in (tree.write_tsv, Hierarchy.read, HierarchyEmbedding.load, nn.Linear(1, 1).save):
        with pytest.raises(st.InvalidArgument, match="expected one without NULs"):
            call(f"{tmp_path}/a\0b")
    assert (tmp_path / "a").read_text() == "a,b\n"


def test_names_have_no_nuls_wherever_they_come_from(tmp_path):
    (tmp_path / "a.json").write_text('[{"id": "a\\u0000b", "parent": "r"}]')
    (tmp_path / "a.dot").write_text('digraph { "a\0b" -> r }')
    for make in (
        lambda: Hierarchy.from_edges([("a\0b", "r")]),
        lambda: Hierarchy.read(tmp_path / "a.json"),
        lambda: Hierarchy.read(tmp_path / "a.dot"),
    ):
        with pytest.raises(st.InvalidArgument, match="NUL"):
            make()
    # Hierarchies that were stored before that rule open.
    version, _, *rest = Hierarchy.from_edges([("a+b", "r")]).__getstate__()
    old = Hierarchy.__new__(Hierarchy)
    old.__setstate__((version, ["a\0b", "r"], *rest))
    assert old.subtree("r").nodes == old.nodes == ["a\0b", "r"]


def test_messages_escape_terminal_control_characters(tmp_path):
    clear = "\x1b[2J\x9b2J\r"
    embedding = HierarchyEmbedding(dim=2, epochs=1, burn_in=0)
    embedding.fit(Hierarchy.from_edges([(clear + "x", "a")]))
    for call in (
        lambda: embedding.save(f"{tmp_path}/no/{clear}"),
        lambda: HierarchyEmbedding.load(clear),
        lambda: Hierarchy.read(clear),
        lambda: embedding.distance(clear, "a"),
        lambda: embedding.export_word2vec(tmp_path / "w"),
        lambda: st.dataset.from_csv(clear, [0], [1]),
        lambda: st.Tensor(1, 1, device=clear),
    ):
        with pytest.raises(st.Error) as caught:
            call()
        assert r"\x1B[2J\xC2\x9B2J\x0D" in str(caught.value)
        assert str(caught.value).isprintable()
    embedding.save(tmp_path / "e")
    for more in ([], ["--json"]):
        done = subprocess.run(
            [sys.executable, "-m", "spiraltorch", "nearest", str(tmp_path / "e"), "a", *more],
            capture_output=True, text=True, check=True,
        )  # fmt: skip
        assert "[2J" in done.stdout
        assert done.stdout.replace("\n", "").isprintable()


def test_copies_write_equal_files(writers, tmp_path):
    embedding = writers["embedding"][0].__self__
    embedding.save(tmp_path / "a")
    copy.copy(embedding).save(tmp_path / "b")
    HierarchyEmbedding.load(tmp_path / "a").save(tmp_path / "c")
    assert (tmp_path / "a").read_bytes() == (tmp_path / "b").read_bytes()
    assert (tmp_path / "a").read_bytes() == (tmp_path / "c").read_bytes()


def test_a_damaged_name_of_the_checksum_is_noticed(tmp_path):
    file = tmp_path / "w"
    layer = st.nn.Linear(3, 2, name="a")
    layer.save(file)
    whole = file.read_bytes()
    for at in range(8, 45):
        damaged = bytearray(whole)
        damaged[at] ^= 1
        damaged[-1] ^= 0x40
        file.write_bytes(damaged)
        with pytest.raises(st.FormatError):
            st.nn.Linear(3, 2, name="a").load(file)


@pytest.mark.parametrize("suffix", [".ttl", ".dot", ".nwk", ".graphml", ".json", ".csv"])
@pytest.mark.parametrize("length", [2000, 20_000, 1_200_000])
def test_a_long_name_is_refused_or_read_back(suffix, length, tmp_path):
    tree = Hierarchy.from_edges([("x" * length, "top"), ("short", "top")])
    try:
        tree.write(tmp_path / f"tree{suffix}")
    except st.InvalidArgument:
        assert length > 2000 and not (tmp_path / f"tree{suffix}").exists()
    else:
        assert len(Hierarchy.read(tmp_path / f"tree{suffix}")) == 3
