"""Safetensors files: canonical bytes, strict reading, nothing half done."""

import base64
import json
import os
import random
import struct

import pytest

import spiraltorch as st
from spiraltorch import nn, optim
from spiraltorch.embed import Hierarchy, HierarchyEmbedding


@pytest.fixture
def golden(root):
    with open(root / "tests" / "golden" / "learning.json", encoding="utf-8") as file:
        return json.load(file)


def values_of(case, name):
    dtype, shape, flat = case["tensors"][name]
    assert dtype == "F32"
    return st.Tensor(shape[0], shape[1], flat)


CHECKSUM = "spiraltorch.checksum"


def without_checksum(data):
    """The same file in the canonical form, as it was before files had one, or a description."""
    length = int.from_bytes(data[:8], "little")
    header = json.loads(data[8 : 8 + length])
    assert len(header["__metadata__"].pop(CHECKSUM)) == 16
    header["__metadata__"].pop("layers", None)
    text = json.dumps(header, separators=(",", ":"), ensure_ascii=False).encode()
    text += b" " * (-len(text) % 8)
    return struct.pack("<Q", len(text)) + text + data[8 + length :]


def test_golden_files_are_written_to_the_byte(golden, tmp_path):
    linear, ball = golden["state_files"][0], golden["state_files"][1]
    layer = nn.Linear(2, 2, name="layer")
    layer.load_state_dict({n: values_of(linear, n) for n in linear["tensors"]})
    layer.save(tmp_path / "a")
    assert without_checksum((tmp_path / "a").read_bytes()) == base64.b64decode(linear["base64"])
    table = nn.PoincareEmbedding(3, 2, curvature=-0.5)
    table.load_state_dict({n: values_of(ball, n) for n in ball["tensors"]})
    table.save(str(tmp_path / "b"))
    assert without_checksum((tmp_path / "b").read_bytes()) == base64.b64decode(ball["base64"])
    other = nn.PoincareEmbedding(3, 2, curvature=-0.5)
    other.load(tmp_path / "b")
    assert other.parameters()[0].data() == table.parameters()[0].data()
    assert sorted(os.listdir(tmp_path)) == ["a", "b"]


def test_golden_malformed_files_are_rejected(golden, tmp_path):
    for case in golden["malformed_files"]:
        path = tmp_path / case["name"]
        path.write_bytes(base64.b64decode(case["base64"]))
        if case["name"] == "leading_space":  # which the format's package accepts
            assert list(st.load_safetensors(path)) == ["a"]
            continue
        with pytest.raises(st.FormatError) as caught:
            nn.Linear(2, 2).load(path)
        assert isinstance(caught.value, (ValueError, OSError))
        words = {"missing data_offsets": "missing", "JSON": "JSON"}.get(case["reason"])
        message = str(caught.value)
        assert str(path) in message
        for word in (words or case["reason"]).split():
            assert word in message, (case["name"], message)


def build(tree, shared):
    kind, *rest = tree
    if kind == "linear":
        return nn.Linear(2, 2, name=rest[0])
    if kind == "act":
        return nn.Tanh()
    if kind == "seq":
        return nn.Sequential([build(part, shared) for part in rest])
    if kind == "ref":
        return shared.setdefault(rest[0], build(rest[1], shared))

    class User(nn.Module):
        def __init__(self):
            super().__init__()
            for name, part in rest:
                setattr(self, name, build(part, shared))

        def forward(self, x):
            for name, _ in rest:
                x = getattr(self, name)(x)
            return x

    return User()


def test_golden_names_survive_nesting_and_files(golden, tmp_path):
    for i, case in enumerate(golden["names"]):
        module = build(case["tree"], {})
        assert [n for n, _ in module.named_parameters()] == case["names"]
        module.save(tmp_path / str(i))
        twin = build(case["tree"], {})
        twin.load(tmp_path / str(i))
        for a, b in zip(module.parameters(), twin.parameters(), strict=True):
            assert a.data() == b.data()


def write(path, entries, metadata=None, separators=None):
    """A file by another hand: entries are (name, dtype, shape, bytes)."""
    header, data = {}, b""
    if metadata:
        header["__metadata__"] = metadata
    for name, dtype, shape, raw in entries:
        header[name] = {
            "dtype": dtype,
            "shape": shape,
            "data_offsets": [len(data), len(data) + len(raw)],
        }
        data += raw
    text = json.dumps(header, separators=separators).encode()
    path.write_bytes(struct.pack("<Q", len(text)) + text + data)


def floats(*values):
    return struct.pack(f"<{len(values)}f", *values)


def test_foreign_files_with_the_right_names_are_read(tmp_path):
    layer = nn.Linear(2, 2, name="l")
    path = tmp_path / "f"
    write(
        path,
        [("l::bias", "F32", [2], floats(5, 6)), ("l::weight", "F32", [2, 2], floats(1, 2, 3, 4))],
    )
    layer.load(path)
    assert layer.parameters()[0].data() == [1, 2, 3, 4]
    assert layer.parameters()[1].data() == [5, 6]


def xxh64(data, seed):
    """After the specification, with Python's whole numbers."""
    p1, p2, p3 = 0x9E3779B185EBCA87, 0xC2B2AE3D27D4EB4F, 0x165667B19E3779F9
    p4, p5, most = 0x85EBCA77C2B2AE63, 0x27D4EB2F165667C5, 2**64 - 1

    def turn(x, n):
        x &= most
        return (x << n | x >> (64 - n)) & most

    def mix(lane, word):
        return turn(lane + word * p2, 31) * p1 & most

    size, words = len(data), len(data) // 32 * 4
    lanes = [seed + p1 + p2, seed + p2, seed, seed - p1]
    for i, word in enumerate(struct.unpack(f"<{words}Q", data[: 8 * words])):
        lanes[i % 4] = mix(lanes[i % 4], word)
    total = seed + p5
    if size >= 32:
        total = sum(turn(lane, n) for lane, n in zip(lanes, (1, 7, 12, 18), strict=True))
        for lane in lanes:
            total = (total ^ mix(0, lane)) * p1 + p4 & most
    total = total + size & most
    rest = data[8 * words :]
    while len(rest) >= 8:
        total = turn(total ^ mix(0, int.from_bytes(rest[:8], "little")), 27) * p1 + p4 & most
        rest = rest[8:]
    if len(rest) >= 4:
        total = turn(total ^ int.from_bytes(rest[:4], "little") * p1 & most, 23) * p2 + p3 & most
        rest = rest[4:]
    for byte in rest:
        total = turn(total ^ byte * p5 & most, 11) * p1 & most
    total = (total ^ total >> 33) * p2 & most
    total = (total ^ total >> 29) * p3 & most
    return total ^ total >> 32


def test_the_checksum_is_that_of_the_documentation(tmp_path):
    assert xxh64(b"", 0) == 0xEF46DB3751D8E999  # the specification's
    layer = nn.Linear(5, 3, name="l")
    layer.save(tmp_path / "f")
    data = (tmp_path / "f").read_bytes()
    begin = 8 + int.from_bytes(data[:8], "little")
    header = json.loads(data[8:begin])
    found = header["__metadata__"][CHECKSUM]
    at = data.index(found.encode())
    total = xxh64(data[at + 16 : begin], xxh64(data[:at], 0))
    for name in ("l::bias", "l::weight"):
        first, end = header[name]["data_offsets"]
        total = xxh64(data[begin + first : begin + end], total)
    assert found == f"{total:016x}"


def test_a_changed_bit_is_no_other_file(tmp_path):
    """Each of these files has an error, or what was saved; no other values, names or options."""
    draw = random.Random(3)
    layer = nn.Linear(4, 3, name="l")
    trainer = st.ModuleTrainer(optimizer=optim.Adam(layer.parameters()))
    trainer.train_epoch(layer, nn.MeanSquaredError(), [(st.Tensor(1, 4), st.Tensor(1, 3))])
    embedding = HierarchyEmbedding(dim=3, epochs=1, burn_in=0)
    embedding.fit(Hierarchy.from_edges([("b", "a"), ("c", "a")]))

    def load_module(path):
        layer.load(path)
        return layer.save

    def resume(path):
        trainer.resume(path, layer)
        return trainer.checkpoint

    path, again = tmp_path / "f", tmp_path / "again"
    for save, load in (
        (embedding.save, lambda p: HierarchyEmbedding.load(p).save),
        (layer.save, load_module),
        (trainer.checkpoint, resume),
    ):
        save(path)
        whole = path.read_bytes()
        data_begin = 8 + int.from_bytes(whole[:8], "little")
        for at in draw.sample(range(len(whole)), 120):
            damaged = bytearray(whole)
            damaged[at] ^= 1 << draw.randrange(8)
            path.write_bytes(damaged)
            try:
                write = load(path)
            except st.IoError as error:
                if at >= data_begin:
                    assert "the file is damaged" in str(error)
                continue
            assert at < data_begin
            write(again)
            assert again.read_bytes() == whole


def test_programs_that_rewrite_files(tmp_path):
    """Some copy our metadata, and with it a checksum that says nothing of their contents."""
    layer = nn.Linear(2, 1, name="l")
    layer.save(tmp_path / "ours")
    data = (tmp_path / "ours").read_bytes()
    metadata = json.loads(data[8 : 8 + int.from_bytes(data[:8], "little")])["__metadata__"]
    weight, bias = (floats(*layer.state_dict()[f"l::{n}"].data()) for n in ("weight", "bias"))
    path, want = tmp_path / "theirs", layer.parameters()[0].data()
    entries = [("l::weight", "F32", [2, 1], weight), ("l::bias", "F32", [1, 1], bias)]
    write(path, entries, metadata)
    layer.load(path)
    assert layer.parameters()[0].data() == want
    entries[0] = ("l::weight", "F32", [2, 1], floats(7, 8))
    for separators in ((", ", ": "), (",", ":")):
        write(path, entries, metadata, separators)
        layer.load(path)
        assert layer.parameters()[0].data() == [7, 8]
    public = pytest.importorskip("safetensors.numpy", reason="safetensors is not installed")
    tensors = public.load_file(tmp_path / "ours")
    tensors["l::weight"] = tensors["l::weight"] * 0 + 5
    public.save_file(tensors, path, metadata)
    layer.load(path)
    assert layer.parameters()[0].data() == [5, 5]


def test_every_type_of_the_format_is_passed_over(tmp_path):
    layer = nn.Linear(1, 1, name="l")
    for dtype in ("F8_E4M3FNUZ", "F8_E5M2FNUZ", "F8_E8M0"):
        entries = [("l::weight", "F32", [1, 1], floats(1)), ("l::bias", "F32", [1], floats(2))]
        write(tmp_path / "f", [*entries, ("other", dtype, [3], b"abc")])
        layer.load(tmp_path / "f", strict=False)
        assert layer.parameters()[0].data() == [1]


def test_other_float_types_need_cast_and_round_to_even(tmp_path):
    layer = nn.Linear(1, 4, name="l", bias=False)
    path = tmp_path / "f"
    tie = 1 + 2**-24  # between two float32 numbers, the even one is 1
    cases = {
        "F64": (struct.pack("<4d", tie, 1 + 3 * 2**-24, -0.1, 3.0), [1.0, 1 + 2**-22, -0.1, 3.0]),
        "F16": (struct.pack("<4e", 0.5, -2.0, 65504.0, 2**-24), [0.5, -2.0, 65504.0, 2**-24]),
        "BF16": (struct.pack("<4H", 0x3F80, 0xC000, 0x0001, 0x7F7F), [1.0, -2.0, None, None]),
    }
    before = layer.parameters()[0].data()
    for dtype, (raw, want) in cases.items():
        write(path, [("l::weight", dtype, [1, 4], raw)])
        with pytest.raises(TypeError, match=dtype):
            layer.load(path)
        assert layer.parameters()[0].data() == before
        layer.load(path, cast=True)
        for got, value in zip(layer.parameters()[0].data(), want, strict=True):
            if value is not None:
                assert got == pytest.approx(value, rel=6e-8)
        before = layer.parameters()[0].data()
    assert before[0] == 1.0
    write(path, [("l::weight", "I32", [1, 4], bytes(16))])
    with pytest.raises(TypeError, match="I32"):
        layer.load(path, cast=True)


def test_what_does_not_fit_changes_nothing(tmp_path):
    layer = nn.Linear(2, 2, name="l")
    before = [p.data() for p in layer.parameters()]
    good = ("l::weight", "F32", [2, 2], floats(1, 2, 3, 4))
    path = tmp_path / "f"
    nan = floats(1, float("nan"))
    for entries, error in (
        ([good], ValueError),  # a name is missing
        ([good, ("l::bias", "F32", [1, 2], nan)], ValueError),
        ([good, ("l::bias", "F32", [1, 3], floats(1, 2, 3))], ValueError),
        ([good, ("l::bias", "F32", [1, 1, 2], floats(1, 2))], ValueError),
        (
            [good, ("l::bias", "F32", [1, 2], floats(1, 2)), ("x", "F32", [1], floats(1))],
            ValueError,
        ),
    ):
        write(path, entries)
        with pytest.raises(error):
            layer.load(path)
        assert [p.data() for p in layer.parameters()] == before
    layer.load(path, strict=False)  # the last one: 'x' is passed over
    assert layer.parameters()[1].data() == [1, 2]
    with pytest.raises(OSError):
        layer.load(tmp_path / "absent")
    with pytest.raises(OSError):
        layer.load(tmp_path)
    with pytest.raises(OSError):
        layer.save(tmp_path / "no" / "folder")
    target = tmp_path / "kept"
    target.mkdir()
    (target / "inside").write_text("x")
    with pytest.raises(OSError):
        layer.save(target)  # cannot be renamed over
    assert sorted(os.listdir(tmp_path)) == ["f", "kept"]


def test_recorded_curvatures_must_match(tmp_path):
    path = tmp_path / "f"
    nn.PoincareEmbedding(3, 2, curvature=-2.0).save(path)
    with pytest.raises(ValueError, match="curvature"):
        nn.PoincareEmbedding(3, 2, curvature=-1.0).load(path)
    nn.PoincareEmbedding(3, 2, curvature=-2.0).load(path)
    with pytest.raises(ValueError, match="curvature"):
        nn.Embedding(3, 2, name="poincare_embedding").load(path)


def test_the_public_package_reads_ours_and_we_read_its(tmp_path):
    numpy = pytest.importorskip("numpy")
    public = pytest.importorskip("safetensors.numpy", reason="safetensors is not installed")
    layer = nn.Linear(3, 2, name="l")
    layer.save(tmp_path / "ours")
    read = public.load_file(tmp_path / "ours")
    assert read["l::weight"].ravel().tolist() == layer.parameters()[0].data()
    theirs = {
        "l::weight": numpy.arange(6, dtype=numpy.float32).reshape(3, 2),
        "l::bias": numpy.ones(2, dtype=numpy.float32),
    }
    public.save_file(theirs, tmp_path / "theirs")
    layer.load(tmp_path / "theirs")
    assert layer.parameters()[0].data() == [0, 1, 2, 3, 4, 5]


def test_random_state_comes_back():
    st.manual_seed(7)
    assert st.rng_state() == (7, 0)
    st.Tensor.rand(1, 5)
    state = st.rng_state()
    assert state == (7, 2)
    first = st.Tensor.randn(2, 3).data()
    st.set_rng_state(state)
    assert st.Tensor.randn(2, 3).data() == first
    for bad, error in (((1,), TypeError), ((1, "a"), TypeError), ((-1, 0), ValueError)):
        with pytest.raises(error):
            st.set_rng_state(bad)
    with pytest.raises(ValueError):
        st.set_rng_state((2**64, 0))
    st.set_rng_state((2**64 - 1, 3))
    assert st.rng_state() == (2**64 - 1, 3)
