"""SentenceEncoder against Hugging Face's tokenizers and against BERT written out in NumPy."""

import json
import os
import pickle
import sys
import types
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import numpy as np
import pytest
from huggingface_hub import snapshot_download
from safetensors.numpy import load_file, save_file
from tiny_encoder import mixed_texts, reference, tiny_model, write_settings
from tokenizers import Tokenizer
from tokenizers.implementations import BertWordPieceTokenizer

import spiraltorch as st
from spiraltorch.semantic import SentenceEncoder

TEXTS = ["laptop", "Crème brûlée", "a longer sentence, with 3 commas, 東京, and 🙂", "x", "[SEP]"]
SETTINGS = ["modules", "tokenizer_config", "sentence_bert_config", "config_sentence_transformers"]


@pytest.fixture(scope="module")
def folder(sentence_encoder):
    name, revision = sentence_encoder.name, sentence_encoder.revision
    return Path(snapshot_download(name, revision=revision, allow_patterns=["*.json", "vocab.txt"]))


def test_tokens_equal_those_of_hugging_face(sentence_encoder, folder):
    theirs = Tokenizer.from_file(str(folder / "tokenizer.json"))
    theirs.no_padding()
    theirs.enable_truncation(256)
    for text in mixed_texts(10_000):
        assert sentence_encoder.tokenize(text) == theirs.encode(text).ids, ascii(text)


@pytest.mark.filterwarnings("ignore:.*are truncated")
def test_vectors_equal_the_reference(sentence_encoder, folder):
    weights, texts = load_file(folder / "model.safetensors"), [*TEXTS, "", "word " * 400]
    expected = np.array([reference(weights, sentence_encoder.tokenize(t), 12) for t in texts])
    expected /= np.linalg.norm(expected, axis=1, keepdims=True)
    np.testing.assert_allclose(sentence_encoder.encode(texts).numpy(), expected, atol=1e-5)


def test_a_vector_does_not_depend_on_its_batch_or_thread(sentence_encoder):
    together = sentence_encoder.encode(TEXTS * 60).numpy()
    with ThreadPoolExecutor(3) as pool:
        alone = np.vstack([x.numpy() for x in pool.map(sentence_encoder.encode, TEXTS)])
    np.testing.assert_allclose(together, np.tile(alone, (60, 1)), atol=1e-6)


def add_modules(path, pooling, *more):
    kinds = {"": "Transformer", "1_Pooling": "Pooling"} | {f"2_{kind}": kind for kind in more}
    modules = [{"path": at, "type": f"sentence_transformers.models.{k}"} for at, k in kinds.items()]
    (path / "modules.json").write_text(json.dumps(modules))
    (path / "1_Pooling").mkdir(exist_ok=True)
    (path / "1_Pooling" / "config.json").write_text(json.dumps({f"pooling_mode_{pooling}": True}))


def add_all_settings(path):
    add_modules(path, "mean_tokens")
    write_settings(path, **dict.fromkeys(SETTINGS[1:], {}))


def test_older_names_of_weights_and_null_settings(tmp_path, folder):
    weights = tiny_model(tmp_path, folder / "vocab.txt")
    older = {
        "bert." + name.replace("Norm.weight", "Norm.gamma").replace("Norm.bias", "Norm.beta"): value
        for name, value in weights.items()
    }
    save_file(older, tmp_path / "model.safetensors")
    write_settings(tmp_path, sentence_bert_config={"max_seq_length": None, "do_lower_case": None})
    encoder = SentenceEncoder(tmp_path)
    expected = [reference(weights, encoder.tokenize(text), 2) for text in TEXTS]
    np.testing.assert_allclose(encoder.encode(TEXTS).numpy(), expected, atol=1e-5)


def test_a_decoder_with_truncated_vectors(tmp_path, folder):
    weights = tiny_model(tmp_path, folder / "vocab.txt", is_decoder=True)
    add_modules(tmp_path, "mean_tokens", "Normalize")
    write_settings(tmp_path, config_sentence_transformers={"truncate_dim": 5})
    encoder = SentenceEncoder(tmp_path)
    whole = np.array([reference(weights, encoder.tokenize(text), 2, causal=True) for text in TEXTS])
    whole /= np.linalg.norm(whole, axis=1, keepdims=True)  # sentence-transformers truncates last
    assert encoder.dim() == 5
    np.testing.assert_allclose(encoder.encode(TEXTS).numpy(), whole[:, :5], atol=1e-5)


@pytest.mark.parametrize("side", ["left", "right"])
def test_long_texts_are_truncated_with_one_warning(tmp_path, folder, recwarn, side):
    tiny_model(tmp_path, folder / "vocab.txt")
    write_settings(tmp_path, tokenizer_config={"truncation_side": side, "model_max_length": 5})
    encoder, theirs = SentenceEncoder(tmp_path), BertWordPieceTokenizer(str(folder / "vocab.txt"))
    theirs._tokenizer.enable_truncation(5, direction=side)
    assert [encoder.tokenize(text) for text in TEXTS] == [theirs.encode(t).ids for t in TEXTS]
    encoder.encode(["one two three"])
    assert not recwarn
    for _ in range(2):
        encoder.encode(["one two three four", *TEXTS])
    assert ["more than 5 tokens are truncated" in str(one.message) for one in recwarn] == [True]


@pytest.mark.parametrize(
    ("file", "key", "value"),
    [
        ("1_Pooling/config", "include_prompt", False),
        ("tokenizer_config", "padding_side", "left"),
        ("tokenizer_config", "split_special_tokens", True),
        ("tokenizer_config", "cls_token", {"content": "[MASK]"}),
        ("sentence_bert_config", "transformer_task", "fill-mask"),
        ("sentence_bert_config", "config_args", {"num_hidden_layers": 1}),
    ],
)
def test_settings_that_are_not_applied_are_refused(tmp_path, folder, file, key, value):
    tiny_model(tmp_path, folder / "vocab.txt")
    add_modules(tmp_path, "mean_tokens")
    prompts = {"prompts": {"q": "query: "}, "default_prompt_name": "q"}
    write_settings(tmp_path, config_sentence_transformers=prompts)
    write_settings(tmp_path, **{file: {"pooling_mode": "mean", key: value}})
    with pytest.raises(st.Error, match=f"the {key} of .* cannot be used"):
        SentenceEncoder(tmp_path)


@pytest.mark.parametrize(("distilled", "dtype"), [(False, np.float16), (True, np.float32)])
@pytest.mark.parametrize("first_token", [False, True])
def test_other_checkpoints_on_each_device(tmp_path, folder, device, distilled, dtype, first_token):
    weights = tiny_model(tmp_path, folder / "vocab.txt", distilled, dtype)
    if first_token:
        add_modules(tmp_path, "cls_token")
    encoder = SentenceEncoder(tmp_path, device=device)
    assert encoder.max_length == 40
    expected = [reference(weights, encoder.tokenize(text), 2, first_token) for text in TEXTS]
    np.testing.assert_allclose(encoder.encode(TEXTS).numpy(), expected, atol=1e-5)


@pytest.mark.parametrize(("lowercase", "strip"), [(False, None), (True, False), (False, True)])
def test_tokenizer_settings(tmp_path, folder, lowercase, strip):
    tiny_model(tmp_path, folder / "vocab.txt")
    settings = {"do_lower_case": lowercase, "strip_accents": strip}
    (tmp_path / "tokenizer_config.json").write_text(json.dumps(settings))
    theirs = BertWordPieceTokenizer(
        str(folder / "vocab.txt"), lowercase=lowercase, strip_accents=strip
    )
    theirs.enable_truncation(40)
    ours = SentenceEncoder(tmp_path)
    for text in mixed_texts(500):
        assert ours.tokenize(text) == theirs.encode(text).ids, ascii(text)


@pytest.mark.parametrize(
    ("config", "error", "words"),
    [
        ({"model_type": "mpnet"}, st.Unsupported, r"architecture .*\(mpnet\).* BERT"),
        ({"hidden_act": "relu"}, st.Unsupported, "hidden_act"),
        ({"position_embedding_type": "relative_key"}, st.Unsupported, "relative_key"),
        ({"hidden_size": 10**9}, st.FormatError, "another shape"),
        ({"num_hidden_layers": 10**9}, st.FormatError, "layer.2.* is missing"),
        ({"num_attention_heads": 3}, ValueError, "heads"),
        ({"vocab_size": "many"}, st.FormatError, "configuration"),
    ],
)
def test_a_configuration_that_does_not_fit(tmp_path, folder, config, error, words):
    tiny_model(tmp_path, folder / "vocab.txt", **config)
    with pytest.raises(error, match=words):
        SentenceEncoder(tmp_path)


def test_unsupported_parts_are_named(tmp_path, folder):
    for name, modules in {"max_tokens": ["max_tokens"], "Dense": ["mean_tokens", "Dense"]}.items():
        tiny_model(tmp_path / name, folder / "vocab.txt")
        add_modules(tmp_path / name, *modules)
        with pytest.raises(st.Unsupported, match=f"{name}\\)"):
            SentenceEncoder(tmp_path / name)
    tiny_model(tmp_path, folder / "vocab.txt")
    (tmp_path / "tokenizer.json").write_text('{"model": {"type": "BPE"}}')
    with pytest.raises(st.Unsupported, match="tokenizer .*BPE"):
        SentenceEncoder(tmp_path)
    with pytest.raises(FileNotFoundError, match="neither a folder nor a model name"):
        SentenceEncoder(tmp_path / "absent")


@pytest.mark.parametrize(
    ("variables", "cache"),
    [
        ({"HF_HUB_CACHE": "~/new", "HUGGINGFACE_HUB_CACHE": "~/old"}, "new"),
        ({"HUGGINGFACE_HUB_CACHE": "~/old", "HF_HOME": "~/home"}, "old"),
        ({"HF_HOME": "~/home", "XDG_CACHE_HOME": "~/caches"}, "home/hub"),
        ({"XDG_CACHE_HOME": "~/caches"}, "caches/huggingface/hub"),
        ({}, ".cache/huggingface/hub"),
    ],
)
def test_the_cache_is_that_of_huggingface_hub(variables, cache, tmp_path, folder, monkeypatch):
    model = tmp_path / cache / "models--acme--tiny"
    (model / "snapshots" / "abc").mkdir(parents=True)
    tiny_model(model / "snapshots" / "abc", folder / "vocab.txt")
    add_all_settings(model / "snapshots" / "abc")
    for name in ("HF_HUB_CACHE", "HUGGINGFACE_HUB_CACHE", "HF_HOME", "XDG_CACHE_HOME"):
        monkeypatch.delenv(name, raising=False)
    for name, value in {"HOME": str(tmp_path), **variables}.items():
        monkeypatch.setenv(name, value)
    monkeypatch.setitem(sys.modules, "huggingface_hub", None)
    assert SentenceEncoder("acme/tiny", revision="abc").revision == "abc"


def test_downloads_happen_once_and_weights_come_last(tmp_path, folder, monkeypatch):
    calls, snapshot = [], tmp_path / "models--acme--tiny" / "snapshots" / "abc"

    def download(name, revision, allow_patterns):
        calls.append((name, revision, allow_patterns))
        snapshot.mkdir(parents=True, exist_ok=True)
        tiny_model(snapshot, folder / "vocab.txt", model_type="t5" if revision == "t5" else "bert")
        add_all_settings(snapshot)
        if allow_patterns != ["model.safetensors"]:
            (snapshot / "model.safetensors").unlink()
        return str(snapshot)

    monkeypatch.setenv("HF_HUB_CACHE", str(tmp_path))
    monkeypatch.setitem(sys.modules, "huggingface_hub", None)
    with pytest.raises(OSError, match="install huggingface_hub"):
        SentenceEncoder("acme/tiny")
    monkeypatch.setitem(
        sys.modules, "huggingface_hub", types.SimpleNamespace(snapshot_download=download)
    )
    with pytest.raises(st.Unsupported):
        SentenceEncoder("acme/tiny", revision="t5")
    assert SentenceEncoder("acme/tiny").revision == "abc"
    SentenceEncoder("acme/tiny", revision="abc")
    small = ["*.json", "vocab.txt", *(f"{name}.json" for name in SETTINGS)]
    assert [call[1:] for call in calls] == [
        ("t5", small),
        ("main", small),
        ("abc", ["model.safetensors"]),
    ]


@pytest.mark.parametrize("file", [*SETTINGS, "1_Pooling/config"])
def test_a_partial_cache_is_completed_or_refused(file, tmp_path, folder, monkeypatch):
    model, file = tmp_path / "models--acme--tiny", f"{file}.json"
    snapshot = model / "snapshots" / "abc"
    snapshot.mkdir(parents=True)
    tiny_model(snapshot, folder / "vocab.txt")
    add_all_settings(snapshot)
    (snapshot / file).unlink()

    # Without a connection, the hub's client returns the folder as it is.
    hub = types.SimpleNamespace(
        snapshot_download=lambda *_, **__: str(snapshot),
        hf_hub_download=lambda *_, **__: (snapshot / "absent").read_text(),
        errors=types.SimpleNamespace(EntryNotFoundError=FileNotFoundError),
    )
    monkeypatch.setenv("HF_HUB_CACHE", str(tmp_path))
    monkeypatch.setitem(sys.modules, "huggingface_hub", hub)
    with pytest.raises(FileNotFoundError, match=f"lacks {file}"):
        SentenceEncoder("acme/tiny", revision="abc")

    hub.snapshot_download = lambda *_, **__: add_all_settings(snapshot) or str(snapshot)
    SentenceEncoder("acme/tiny", revision="abc")
    assert (snapshot / file).exists()


@pytest.mark.parametrize("record", [".no_exist/abc/modules.json", "trees/abc.json"])
def test_the_cache_may_record_that_a_model_is_plain(record, tmp_path, folder, monkeypatch):
    model = tmp_path / "models--acme--tiny"
    for path in (model / "snapshots", (model / record).parent):
        path.mkdir(parents=True)
    tiny_model(model / "snapshots" / "abc", folder / "vocab.txt")
    write_settings(model / "snapshots" / "abc", tokenizer_config={})
    (model / record).write_text(json.dumps({"files": {"config.json": {}}}))
    monkeypatch.setenv("HF_HUB_CACHE", str(tmp_path))
    monkeypatch.setitem(sys.modules, "huggingface_hub", None)
    assert SentenceEncoder("acme/tiny", revision="abc").revision == "abc"


def test_it_is_a_text_encoder(sentence_encoder):
    vectors = sentence_encoder.encode(TEXTS).numpy()
    points = sentence_encoder.encode_rows(TEXTS).numpy()
    np.testing.assert_allclose(points, np.tanh(1) * vectors, atol=1e-6)
    cut = vectors[:1, :16] / np.linalg.norm(vectors[0, :16])
    np.testing.assert_allclose(
        sentence_encoder.encode_z_space("laptop", 16).numpy(), np.tanh(1) * cut, atol=1e-6
    )
    projector = st.nn.ZSpaceProjector(st.OpenTopos(-1.0, 1e-6, 1e4, 64, 4096), sentence_encoder)
    np.testing.assert_allclose(projector.encode_text("laptop").numpy(), points[:1], atol=1e-6)


def test_pickles_notice_a_changed_model(tmp_path, folder):
    tiny_model(tmp_path, folder / "vocab.txt")
    st.manual_seed(1)
    expected = st.Tensor.rand(1, 3).tolist()
    st.manual_seed(1)
    encoder = SentenceEncoder(tmp_path)
    assert st.Tensor.rand(1, 3).tolist() == expected
    stored = pickle.dumps(encoder)
    assert pickle.loads(stored).encode(TEXTS).tolist() == encoder.encode(TEXTS).tolist()
    tiny_model(tmp_path, folder / "vocab.txt", dtype=np.float16)
    with pytest.raises(ValueError, match="has changed"):
        pickle.loads(stored)


def test_bad_texts(sentence_encoder):
    with pytest.raises(TypeError, match="text 1 is not a string"):
        sentence_encoder.encode(["a", float("nan")])
    with pytest.raises(ValueError, match="text 0"):
        sentence_encoder.encode(["\ud800"])
    with pytest.raises(ValueError, match="must not be empty"):
        sentence_encoder.encode([])


@pytest.mark.skipif(
    not os.environ.get("SPIRALTORCH_LONG_TESTS"),
    reason="a million texts: set SPIRALTORCH_LONG_TESTS=1",
)
def test_every_character_is_tokenized_alike(sentence_encoder, folder):
    theirs = Tokenizer.from_file(str(folder / "tokenizer.json"))
    theirs.no_padding()
    for code in (*range(0xD800), *range(0xE000, 0x110000)):
        text = f"a{chr(code)}b"
        assert sentence_encoder.tokenize(text) == theirs.encode(text).ids, hex(code)
