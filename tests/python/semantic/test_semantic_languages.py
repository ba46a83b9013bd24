"""The Unigram tokenizer against Hugging Face's, prompts, and the warning about languages."""

import base64
import json
import os
import pickle
import random
import shutil
import struct
import unicodedata
from pathlib import Path

import numpy as np
import pytest
from cli_walk import run
from huggingface_hub import snapshot_download
from safetensors.numpy import load_file, save_file
from tiny_encoder import mixed_texts, reference, tiny_model, write_settings
from tokenizers import Regex, Tokenizer, models, normalizers, pre_tokenizers, processors

import spiraltorch as st
from spiraltorch.classify import PathClassifier
from spiraltorch.semantic import SemanticIndex, SentenceEncoder

STRESS = [
    "ｶﾞｷﾞ ﾊﾟｿｺﾝ", "\u1112\u1161\u11ab\u1100\u1173\u11af",
    "ㅎㅏㄴ", "e\u0301\u0323\u0302 a\u0301\u0301",
    "👩\u200d🔬 👍🏽 ™\ufe0f 1\ufe0f\u20e3", "a\r\nb\n\u0301\tc", "\u0600e\u0301 ª\u0301",
    "  a  b ", "", "a <mask>b</s> <unk>🦜<s", "▁a▁▁b", "\0a\u200b\u0301", "Ｃａｆé ﬁ",
    "ab " * 100,
]  # fmt: skip
GERMAN = [
    "Tiere und Tierbedarf",
    "Zubehör für Haustiere",
    "Lebende Tiere",
    "Vogelkäfige",
    "Hundefutter",
]
SHOP = [("chairs", "furniture"), ("tables", "furniture"), ("phones", "devices")]


def character_map(replacements):
    """SentencePiece's double-array trie, with a block of 256 units for each node."""
    units, values = [0] * 256, b""

    def add(node, keys):
        nonlocal values
        block = len(units)
        units.extend([0] * 256)
        units[node] |= (node ^ block) << 10
        if b"" in keys:
            units[node] |= 256
            units[block] = 1 << 31 | len(values)
            values += keys[b""].encode() + b"\0"
        for byte in sorted({key[0] for key in keys if key}):
            units[block ^ byte] = byte
            add(block ^ byte, {key[1:]: to for key, to in keys.items() if key[:1] == bytes([byte])})

    add(0, {key.encode(): to for key, to in replacements.items()})
    return struct.pack(f"<{len(units) + 1}I", 4 * len(units), *units) + values


def unigram_model(path, splits=True, size=0, **options):
    """Writes a random model of at least `size` tokens, and returns its tokenizer and weights."""
    keys = [*"ｶｷﾊﾞﾟㅎㅏ™ªＣａｆﬁ", "ｶﾞ", "e\u0301", "\u1112\u1161"]
    replacements = {key: unicodedata.normalize("NFKC", key) for key in keys}
    replacements |= {"\n": " ", "\r": " ", "\u200b": " ", "\u0323": ""}
    r, letters = random.Random(0), "▁abcefioé\u0301カキ\u3099\u1112\u1161TMC"
    words = sorted(
        {*letters, *("".join(r.choices(letters, k=r.randint(2, 3))) for _ in range(900))}
    )
    words += [f"t{i}" for i in range(size)]
    special = ["<s>", "<pad>", "</s>", "<unk>", "<mask>"]
    pieces = [(s, 0.0) for s in special] + [(word, -r.randrange(16, 160) / 16) for word in words]
    theirs = Tokenizer(models.Unigram(pieces, 3))
    theirs.add_special_tokens(special)
    steps = [normalizers.Precompiled(character_map(replacements))]
    if splits:  # as XLM-R
        theirs.normalizer = steps[0]
        both = [pre_tokenizers.WhitespaceSplit(), pre_tokenizers.Metaspace()]
        theirs.pre_tokenizer = pre_tokenizers.Sequence(both)
    else:  # as SentencePiece
        spaces = normalizers.Replace(Regex(" {2,}"), " ")
        theirs.normalizer = normalizers.Sequence([*steps, spaces])
        theirs.pre_tokenizer = pre_tokenizers.Metaspace()
    wrap = [("<s>", 0), ("</s>", 2)]
    theirs.post_processor = processors.TemplateProcessing("<s> $A </s>", special_tokens=wrap)
    theirs.enable_truncation(40)
    (path / "lines").write_text("\n" * len(pieces))
    weights = tiny_model(path, path / "lines", **options)
    theirs.save(str(path / "tokenizer.json"))
    return theirs, weights


def stress_texts(count):
    r, letters = random.Random(1), sorted(set("".join(STRESS)))
    return STRESS + ["".join(r.choices(letters, k=r.randint(1, 12))) for _ in range(count)]


@pytest.mark.parametrize("splits", [True, False])
def test_unigram_tokens_equal_those_of_hugging_face(tmp_path, splits):
    theirs, _ = unigram_model(tmp_path, splits)
    ours = SentenceEncoder(tmp_path)
    for text in stress_texts(3000) + mixed_texts(500):
        assert ours.tokenize(text) == theirs.encode(text).ids, ascii(text)


@pytest.mark.parametrize("dtype", [np.float32, np.float16])
def test_a_large_table_of_token_vectors_is_mapped(tmp_path, dtype):
    theirs, weights = unigram_model(tmp_path, size=100_000, dtype=dtype)
    ours, texts = SentenceEncoder(tmp_path), ["t99999 t7", *STRESS[:5]]
    expected = [reference(weights, theirs.encode(text).ids, 2) for text in texts]
    np.testing.assert_allclose(ours.encode(texts).numpy(), expected, atol=1e-5)
    if (maps := Path("/proc/self/maps")).exists():
        assert str(tmp_path / "model.safetensors") in maps.read_text()
    del ours
    weights["embeddings.word_embeddings.weight"][-1, 0] = np.nan
    save_file(weights, tmp_path / "model.safetensors")
    with pytest.raises(st.FormatError, match="not finite"):
        SentenceEncoder(tmp_path)


def test_a_damaged_trie_is_refused_or_harmless(tmp_path):
    unigram_model(tmp_path)
    spec, r, refused = json.loads((tmp_path / "tokenizer.json").read_bytes()), random.Random(0), 0
    whole = base64.b64decode(spec["normalizer"]["precompiled_charsmap"])
    used = [i for i in range(len(whole)) if any(whole[i & ~3 : (i | 3) + 1])]
    for turn in range(5000 if os.environ.get("SPIRALTORCH_LONG_TESTS") else 150):
        damaged = bytearray(whole)
        for position in r.sample(used, r.randint(1, 3)):
            damaged[position] = r.randrange(256)
        end = len(whole) if turn % 10 else r.choice(used)
        spec["normalizer"]["precompiled_charsmap"] = base64.b64encode(damaged[:end]).decode()
        write_settings(tmp_path, tokenizer=spec)
        try:
            encoder = SentenceEncoder(tmp_path)
        except st.FormatError as error:
            refused += "damaged precompiled_charsmap" in str(error)
            continue
        assert all(encoder.tokenize(text)[-1] == 2 for text in STRESS)
    assert refused > 50


@pytest.mark.parametrize(
    ("part", "key", "value", "error"),
    [
        ("model", "unk_id", 10**6, st.FormatError),
        ("model", "unk_id", None, st.FormatError),
        ("model", "vocab", [], st.FormatError),
        ("model", "vocab", [["a", 0], ["a", 0]], st.FormatError),
        ("model", "vocab", [["a", "b"]], st.FormatError),
        ("model", "byte_fallback", True, st.Unsupported),
        ("normalizer", "precompiled_charsmap", "!", st.FormatError),
        ("normalizer", "type", "NFKC", st.Unsupported),
        ("pre_tokenizer", "pretokenizers", [], st.Unsupported),
        ("post_processor", "single", [], st.Unsupported),
        ("post_processor", "special_tokens", {}, st.FormatError),
    ],
)
def test_other_faults_of_a_tokenizer(tmp_path, part, key, value, error):
    spec = json.loads(unigram_model(tmp_path)[0].to_str())
    spec[part][key] = value
    write_settings(tmp_path, tokenizer=spec)
    with pytest.raises(error, match=tmp_path.name):
        SentenceEncoder(tmp_path)


E5_CARD = "---\nmodel-index:\n- name: e5-small-v2\n---\n"


def test_e5_is_recognised_by_its_files_and_not_by_its_path(tmp_path):
    (named := tmp_path / "e5-small-v2").mkdir()
    unigram_model(named)
    with pytest.warns(RuntimeWarning, match="do not say that the model is E5"):
        assert SentenceEncoder(named).query_prompt == ""
    below = shutil.copytree(named, tmp_path / "e5-base-and-others" / "model")
    assert SentenceEncoder(below).query_prompt == ""
    (named / "README.md").write_text(E5_CARD)
    original, copied = map(SentenceEncoder, (named, shutil.copytree(named, tmp_path / "copy")))
    assert (copied.query_prompt, copied.fingerprint) == ("query: ", original.fingerprint)

    # A pickle of 0.3.0 has only the fingerprint, from which its prompts are found again.
    old = SentenceEncoder.__new__(SentenceEncoder)
    old.__setstate__((str(below), "", "cpu", -1.0, original.fingerprint))
    assert (old.query_prompt, old.document_prompt) == ("query: ", "passage: ")


def test_files_and_pickles_record_their_prompts(tmp_path):
    unigram_model(tmp_path)
    encoder = SentenceEncoder(tmp_path).with_prompts("ab ", "fi ")
    SemanticIndex(SHOP, encoder).save(tmp_path / "index")
    loaded = SemanticIndex.load(tmp_path / "index", encoder=tmp_path).encoder
    for other in (loaded, pickle.loads(pickle.dumps(encoder))):
        assert (other.query_prompt, other.document_prompt) == ("ab ", "fi ")


def test_the_estimate_of_the_search_uses_the_query_prompt(tmp_path, sentence_encoder):
    # Names and synonyms share no n-gram, so the weights of the n-grams do not matter.
    lay = {"pyrexia": "fever", "emesis": "throwing up", "pruritus": "itch", "syncope": "blackout"}
    lay |= {"alopecia": "bald head", "myalgia": "sore muscles", "dyspnea": "out of breath"}
    terms = ["[Term]\nid: symptom\n"]
    terms += [f'[Term]\nid: {n}\nis_a: symptom\nsynonym: "{s}" EXACT []\n' for n, s in lay.items()]
    (tmp_path / "lay.obo").write_text("\n".join(terms))
    encoder = sentence_encoder.with_prompts("hair loss and baldness, not ", "")

    plain = SemanticIndex([(name, "symptom") for name in lay], encoder)
    assert not any(SemanticIndex(plain.hierarchy).search(list(lay.values())))
    found = [[node for node, _ in ranking] for ranking in plain.search(list(lay.values()))]
    ranks = np.array(
        [r.index(n) + 1 if n in r else np.inf for n, r in zip(lay, found, strict=True)]
    )
    expected = {"top1": np.mean(ranks == 1), "top5": np.mean(ranks <= 5), "mrr": np.mean(1 / ranks)}
    scores = SemanticIndex(tmp_path / "lay.obo", encoder).evaluate_search()
    assert scores == pytest.approx({"queries": len(lay), **expected})


@pytest.mark.parametrize("document", ["d ", ""])
def test_the_document_prompt_precedes_the_others_even_if_it_is_empty(tmp_path, document):
    unigram_model(tmp_path)
    prompts = {"query": "q ", "passage": "p ", "document": document}
    settings = {"prompts": prompts, "default_prompt_name": "query"}
    write_settings(tmp_path, config_sentence_transformers=settings)
    assert SentenceEncoder(tmp_path).document_prompt == document


def test_queries_are_composed_before_they_are_encoded(tmp_path):
    spec = json.loads(unigram_model(tmp_path)[0].to_str())
    write_settings(tmp_path, tokenizer=spec | {"normalizer": None})
    index = SemanticIndex(SHOP, tmp_path)
    assert index.search(unicodedata.normalize("NFD", "café chairs")) == index.search("café chairs")


def test_a_token_with_lstrip_takes_all_white_space(tmp_path):
    spec = json.loads(unigram_model(tmp_path)[0].to_str())
    spec["normalizer"], spec["pre_tokenizer"] = (
        None,
        json.loads(pre_tokenizers.Metaspace().__getstate__()),
    )
    for token in spec["added_tokens"]:
        token["lstrip"] = True
    write_settings(tmp_path, tokenizer=spec)
    ours, theirs = SentenceEncoder(tmp_path), Tokenizer.from_str(json.dumps(spec))
    for space in ("\u2003", " \u00a0\x0b", "\u3000\x85", "\x1c", "\u200b"):
        assert ours.tokenize(f"a{space}<mask>") == theirs.encode(f"a{space}<mask>").ids


@pytest.mark.parametrize("name", ["model", "e5"])
def test_prompts_for_queries_and_documents(tmp_path, name):
    (folder := tmp_path / name).mkdir()
    if name == "e5":
        (folder / "README.md").write_text(E5_CARD)
    theirs, weights = unigram_model(folder)
    query, document = ("query: ", "passage: ") if "e5" in name else ("abc ", "fi ")
    if "e5" not in name:
        prompts = {"query": query, "document": document}
        write_settings(folder, config_sentence_transformers={"prompts": prompts})
    encoder = SentenceEncoder(folder)
    plain = encoder.without_prompts()
    for encode, prompt in [
        (encoder.encode, ""), (encoder.encode_query, query), (encoder.encode_document, document),
        (plain.encode_query, ""), (pickle.loads(pickle.dumps(plain)).encode_document, ""),
    ]:  # fmt: skip
        expected = reference(weights, theirs.encode(prompt + "café").ids, 2)
        np.testing.assert_allclose(encode("café").numpy()[0], expected, atol=1e-5)

    # A file is used with the prompts that it was made with.
    found = []
    for model in (encoder, plain):
        index, classifier = SemanticIndex(SHOP, model), PathClassifier(encoder=model)
        classifier.fit(["chair", "phone"], ["a", "b"])
        index.save(tmp_path / "index")
        classifier.save(tmp_path / "classifier")
        found.append((index.search("chairs"), classifier.predict("face").confidence))
        assert SemanticIndex.load(tmp_path / "index").search("chairs") == found[-1][0]
        assert (
            PathClassifier.load(tmp_path / "classifier").predict("face").confidence == found[-1][1]
        )
    assert found[0][0][0][1] < 0.99999 < found[1][0][0][1] and found[0][1] != found[1][1]


@pytest.mark.usefixtures("sentence_encoder")
@pytest.mark.parametrize(
    "texts", [GERMAN, ["ペット用品", "鳥かごのアクセサリー", "犬用フード"] * 3]
)
def test_the_english_encoder_warns_once(recwarn, texts):
    encoder = SentenceEncoder()
    encoder.encode("crème brûlée")
    encoder.encode(["Tyrannosaurus rex", "acetylsalicylic acid", "pseudohypoparathyroidism"] * 9)
    encoder.encode(["a table and four chairs for the kitchen"] * 30 + texts)
    assert not recwarn
    for _ in range(2):
        encoder.encode(texts * 2)
    assert ['encoder="multilingual"' in str(one.message) for one in recwarn] == [True]


@pytest.mark.skipif(not os.environ.get("SPIRALTORCH_LONG_TESTS"), reason="downloads 470 MB")
def test_the_multilingual_model(root):
    ours = SentenceEncoder("multilingual")
    folder = Path(snapshot_download(ours.name, revision=ours.revision, allow_patterns=["*.json"]))
    theirs = Tokenizer.from_file(str(folder / "tokenizer.json"))
    for text in stress_texts(10_000) + mixed_texts(10_000):
        assert ours.tokenize(text) == theirs.encode(text).ids, ascii(text)
    weights, texts = load_file(folder / "model.safetensors"), GERMAN + STRESS[:5]
    expected = [reference(weights, theirs.encode(text).ids, 12) for text in texts]
    np.testing.assert_allclose(ours.encode(texts).numpy(), expected, atol=1e-5)
    done = run("search", str(root / "examples/shop.csv"), "--encoder", "multilingual", "Stühle")
    assert done.out.splitlines()[0].count("Chairs") == 1


@pytest.mark.parametrize("splits", [True, False])
def test_version_2_of_the_format_gives_the_same_tokens(tmp_path, splits):
    """The parts are as tokenizers 1.0.1 saves them."""
    theirs, _ = unigram_model(tmp_path, splits)
    spec = json.loads(theirs.to_str())
    first, last = theirs.encode("").ids
    spaces = {"type": "Metaspace", "prepend": "always", "replacement": "▁"}
    spec["piece_normalizer"] = spaces | {
        "whitespace_match": "any_unicode" if splits else "only_space"
    }
    spec["pre_tokenizer"] = {
        "type": "Split",
        "behavior": "MergedWithNext",
        "pattern": {"String": "▁"},
    }
    spec["post_processor"] = {"single": [{"ids": [first]}, {"seq": "A"}, {"ids": [last]}]}
    for step in spec["normalizer"].get("normalizers", [])[1:]:
        step["pattern"] = {"Regex": {"pattern": " {2,}", "syntax": "oniguruma"}}
    older = SentenceEncoder(tmp_path)
    write_settings(tmp_path, tokenizer=spec | {"version": "2.0"})
    newer = SentenceEncoder(tmp_path)
    for text in mixed_texts(300):
        assert newer.tokenize(text) == older.tokenize(text)
