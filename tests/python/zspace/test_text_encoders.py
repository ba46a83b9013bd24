import random
from collections import Counter
from math import log, tanh
from xml.etree import ElementTree

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import LanguageWaveEncoder, NgramEncoder, TextEncoder, dataset

ALL = (1 << 64) - 1
NAMES = [
    "Coffee Makers",
    "Coffee Filters",
    "Tea Pots",
    "Garden Hoses",
    "Headphones",
    "Hedge Trimmers",
]


def hashed(group):
    """FNV-1a over code points, then MurmurHash3's last step."""
    h = 0xCBF29CE484222325
    for c in group:
        h = (h ^ ord(c)) * 0x100000001B3 & ALL
    for factor in (0xFF51AFD7ED558CCD, 0xC4CEB9FE1A85EC53):
        h = (h ^ h >> 33) * factor & ALL
    return h ^ h >> 33


def groups(text):
    text = f" {' '.join(text.lower().split())} "
    return [text[i : i + n] for n in (2, 3, 4) for i in range(len(text) - n + 1)]


def expected(text, dim, weight=lambda group: 1 / len(group)):
    row = [0.0] * dim
    for group in groups(text):
        h = hashed(group)
        row[(h >> 1) % dim] += weight(group) if h & 1 else -weight(group)
    norm = sum(x * x for x in row) ** 0.5
    return [x / norm for x in row]


def random_texts(count, letters, seed):
    r = random.Random(seed)
    return ["".join(r.choices(letters, k=r.randint(1, 30))) or "x" for _ in range(count)]


def test_rows_follow_their_definition():
    texts = random_texts(200, "abcdeXYZ éÖяЖ日本\t,-7", 1)
    for dim in (31, 64, 257):
        encoder = NgramEncoder(dim)
        for text in texts:
            assert encoder.encode(text).data() == pytest.approx(expected(text, dim), abs=1e-6)


def test_rare_ngrams_weigh_more():
    texts = random_texts(60, "abc ", 2)
    seen = Counter(group for text in texts for group in set(groups(text)))
    weighted = NgramEncoder(64, texts=texts)
    for text in random_texts(60, "abcd ", 3):
        want = expected(text, 64, lambda g: log(62 / (1 + seen[g])))
        assert weighted.encode(text).data() == pytest.approx(want, abs=1e-6)
    assert NgramEncoder(64, texts=[]).encode("abc").data() == NgramEncoder(64).encode("abc").data()
    assert repr(weighted) == "NgramEncoder(dim=64, curvature=-1, texts=60)"


def test_lower_casing_equals_pythons():
    encoder = NgramEncoder(4096)
    scripts = [
        *range(0x100, 0x180),
        *range(0x386, 0x3CF),
        *range(0x400, 0x530),
        *range(0x531, 0x557),
    ]
    for code in [*range(0x21, 0x7F), *range(0xA1, 0x100), *scripts, *range(0x1E00, 0x1E95)]:
        capital, small = chr(code), chr(code).lower()
        if len(small) == 1:
            assert encoder.encode(capital).data() == encoder.encode(small).data(), hex(code)
    assert encoder.encode("é").data() != encoder.encode("e").data()


def test_a_typing_error_is_forgiven():
    encoder = NgramEncoder(256)
    shelf = encoder.encode_rows(NAMES)
    assert shelf.shape() == (6, 256) and encoder.dim() == 256
    ball = st.PoincareBall()
    for typed, name in (("cofee maker", 0), ("TEAPOT", 2), ("hedphones", 4), ("hege trimers", 5)):
        gaps = ball.dist_matrix(encoder.encode_z_space(typed), shelf).tolist()[0]
        assert gaps.index(min(gaps)) == name


def test_points_lie_in_the_ball():
    encoder = NgramEncoder(16, curvature=-4.0)
    flat = encoder.encode("spiral")
    want = [x * tanh(2) / 2 for x in flat.data()]
    assert encoder.encode_z_space("spiral").data() == pytest.approx(want, abs=1e-6)
    assert encoder.encode_z_space("spiral", dim=5).shape() == (1, 5)
    assert [z.shape() for z in encoder.encode_many(["a", "b"], 3)] == [(1, 3), (1, 3)]


def test_any_encoder_will_do(tmp_path):
    ngrams, waves = NgramEncoder(8), LanguageWaveEncoder(-1.0, 0.5)
    assert (ngrams.dim(), waves.dim()) == (8, None)
    for encoder in (ngrams, waves):
        assert isinstance(encoder, TextEncoder)
        projector = st.nn.ZSpaceProjector(st.OpenTopos(-1.0), encoder)
        assert type(projector.text_encoder()) is type(encoder)
        point = encoder.encode_z_space("spiral", 8)
        assert projector.encode_text("spiral", 8).data() == point.data()
        tape = st.Hypergrad(-1.0, 0.1, 2, 4)
        tape.absorb_text(encoder, "spiral")
        assert tape.gradient() == point.data()
        [(x, _)] = dataset.from_text(["spiral", "wave"], encoder).batched(2)
        assert x.data() == encoder.encode_rows(["spiral", "wave"]).data()
    path = tmp_path / "names.txt"
    path.write_text("spiral\nwave\n")
    [(x, _)] = dataset.from_text(path, ngrams).batched(2)
    assert x.data() == ngrams.encode_rows(["spiral", "wave"]).data()
    [(x, _)] = dataset.from_text(path, ngrams, width=3).batched(2)
    assert x.shape() == (2, 3)


@pytest.mark.parametrize(
    ("use", "error", "message"),
    [
        (lambda e: NgramEncoder(0), ValueError, "dim: got 0"),
        (lambda e: NgramEncoder(4, texts=["a", ""]), ValueError, "text 1:.*empty"),
        (lambda e: NgramEncoder(4, texts="abc"), TypeError, "sequence of str"),
        (lambda e: e.encode(""), ValueError, "empty"),
        (lambda e: e.encode("\udc00"), ValueError, "surrogate"),
        (lambda e: e.encode(b"a"), TypeError, "expected a str"),
        (lambda e: e.encode_rows([]), ValueError, "texts must not be empty"),
        (lambda e: e.encode_rows(["a"], 0), ValueError, "dim: got 0"),
        (lambda e: TextEncoder(), TypeError, "constructor"),
    ],
)
def test_encoders_refuse_bad_arguments(use, error, message):
    with pytest.raises(error, match=message):
        use(NgramEncoder(4))


def test_a_picture_of_closeness(tmp_path):
    path = tmp_path / "names.svg"
    NgramEncoder(64).view(path, ["<tea>", "<tea>", "x" * 50])
    picture = ElementTree.parse(path).getroot()
    space = "{http://www.w3.org/2000/svg}"
    squares = [r for r in picture.iter(space + "rect") if r.find(space + "title") is not None]
    assert [r.findtext(space + "title") for r in squares[:2]] == ["<tea> – <tea>"] * 2
    assert len(squares) == 9 and len({r.get("fill") for r in squares[:2]}) == 1
    assert squares[0].get("fill") != squares[2].get("fill")
    with pytest.raises(ValueError, match="at most 100"):
        NgramEncoder(8).view(path, ["a"] * 101)
    with pytest.raises(OSError, match="absent"):
        NgramEncoder(8).view(tmp_path / "absent" / "a.svg", ["a"])


def test_rows_are_made_on_the_sessions_device(device):
    encoder = NgramEncoder(8)
    with st.SpiralSession(device):
        gaps = encoder.encode_rows(NAMES) - encoder.encode_z_space(NAMES[0])
    assert gaps[0].abs().max().item() == 0


def test_the_points_of_a_stream_record_their_space():
    points = LanguageWaveEncoder(-2.0, 0.5).encode_stream(NAMES, 4, 4)
    with pytest.raises(st.InvalidArgument, match="curvature"):
        st.nn.PoincareMLR(8, 2)(points)


def test_a_projector_applies_its_guard_to_a_text():
    encoder = NgramEncoder(8)
    projector = st.nn.ZSpaceProjector(st.OpenTopos(-1.0, 1e-6, 0.1, 5), encoder)
    point = encoder.encode_z_space("thé")
    expected = point * (0.1 / point.abs().max().item())
    assert projector.encode_text("thé").data() == pytest.approx(expected.data(), abs=1e-6)
    with pytest.warns(st.UsageWarning, match="max_depth"):
        projector.encode_text("tisane")


@pytest.mark.parametrize("length", [1, 2, 17, 34, 47, 106, 1500, 40_009])
def test_waves_and_their_points_follow_numpys_transform(length):
    codes = np.random.default_rng(0).integers(97, 123, length)
    text, encoder = "".join(map(chr, codes)), LanguageWaveEncoder(-1.0, 0.01)
    wave = 0.01 * np.fft.fft(codes / 1024 + np.sin(np.arange(1, length + 1) / length))
    assert encoder.encode_wave(text).data() == pytest.approx(wave, rel=2e-7, abs=1e-12)

    radii = np.tanh(abs(wave))
    norm = np.linalg.norm(radii)
    point = (wave / abs(wave) * radii * min(np.tanh(norm), 1 - 1e-5) / norm).view(float)
    for dim in (2 * length, 2 * length - 1):
        assert encoder.encode_z_space(text, dim).data() == pytest.approx(point[:dim], abs=1e-7)
