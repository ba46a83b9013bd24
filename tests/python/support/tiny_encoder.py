"""A small sentence encoder with random weights, and its reference in NumPy."""

import json
import random
import shutil

import numpy as np
from safetensors.numpy import save_file
from scipy.special import erf, softmax


def mixed_texts(count):
    r = random.Random(0)
    blocks = [
        (0x20, 0x7F), (0, 0x20), (0x80, 0x250), (0x300, 0x530), (0x590, 0x700), (0x900, 0xE80),
        (0x1E00, 0x2C00), (0x3000, 0x3100), (0x4E00, 0xA000), (0xAC00, 0xD7A4), (0xF900, 0x10000),
        (0x1F300, 0x1FB00), (0x10000, 0x30000), (0xE0000, 0xE0200),
    ]  # fmt: skip
    words = ["Laptop", "naïve", "İstanbul", "STRAẞE", "ΟΔΟΣ", "don't", "[MASK]", "[mask]"]
    words += ["[[UNK]]", "##ing", "e\u0301", "👩\u200d🔬"]
    words += ["a" * 100, "a" * 101, "é" * 100, "antidisestablishmentarianism", "\u200b", "\ufffd"]

    def word():
        if r.random() < 0.4:
            return r.choice(words)
        return "".join(chr(r.randrange(*r.choice(blocks))) for _ in range(r.randint(1, 5)))

    lengths = (r.choice([0, 1, 3, 8, 8, 8]) if i % 200 else 300 for i in range(count))
    return ["".join(word() + r.choice(["", " ", " ", "\n"]) for _ in range(n)) for n in lengths]


def reference(weights, ids, heads, first_token=False, causal=False):
    """BERT (Devlin et al. 2019) for one text, in float64."""

    def linear(x, name):
        return x @ weights[f"{name}.weight"].T + weights[f"{name}.bias"]

    def norm(x, name):
        unit = (x - x.mean(1, keepdims=True)) / np.sqrt(x.var(1, keepdims=True) + 1e-12)
        return unit * weights[f"{name}.LayerNorm.weight"] + weights[f"{name}.LayerNorm.bias"]

    x = weights["embeddings.word_embeddings.weight"][ids].astype(float)
    x += weights["embeddings.position_embeddings.weight"][: len(ids)]
    x = norm(x + weights["embeddings.token_type_embeddings.weight"][0], "embeddings")
    for i in range(sum(name.endswith("intermediate.dense.bias") for name in weights)):
        at = f"encoder.layer.{i}."
        q, k, v = (
            linear(x, f"{at}attention.self.{part}").reshape(len(ids), heads, -1).swapaxes(0, 1)
            for part in ("query", "key", "value")
        )
        mask = np.triu(np.full((len(ids), len(ids)), -np.inf), 1) if causal else 0
        mixed = softmax(q @ k.swapaxes(1, 2) / np.sqrt(q.shape[2]) + mask, -1) @ v
        mixed = linear(mixed.swapaxes(0, 1).reshape(x.shape), f"{at}attention.output.dense")
        x = norm(x + mixed, f"{at}attention.output")
        hidden = linear(x, f"{at}intermediate.dense")
        gelu = hidden * (1 + erf(hidden / np.sqrt(2))) / 2
        x = norm(x + linear(gelu, f"{at}output.dense"), f"{at}output")
    return x[0] if first_token else x.mean(0)


DISTILLED = {
    "encoder.layer": "transformer.layer", "self.query": "q_lin", "self.key": "k_lin",
    "self.value": "v_lin", "attention.output.dense": "attention.out_lin",
    "attention.output.LayerNorm": "sa_layer_norm", "intermediate.dense": "ffn.lin1",
    "output.dense": "ffn.lin2", "output.LayerNorm": "output_layer_norm",
}  # fmt: skip


def tiny_model(path, vocabulary, distilled=False, dtype=np.float32, **config):
    """Writes a random model with vocab.txt alone, and returns its weights by BERT's names."""
    r, size = np.random.default_rng(0), len(vocabulary.read_text().split("\n")) - 1
    shapes = {
        f"embeddings.{k}_embeddings.weight": (n, 8)
        for k, n in (("word", size), ("position", 40), ("token_type", 2))
    }
    parts = {"embeddings.LayerNorm": (8,)}
    for at in ("encoder.layer.0.", "encoder.layer.1."):
        parts |= {
            f"{at}attention.{k}": (8, 8)
            for k in ("self.query", "self.key", "self.value", "output.dense")
        }
        parts |= {f"{at}intermediate.dense": (12, 8), f"{at}output.dense": (8, 12)}
        parts |= {f"{at}attention.output.LayerNorm": (8,), f"{at}output.LayerNorm": (8,)}
    for name, shape in parts.items():
        shapes |= {f"{name}.weight": shape, f"{name}.bias": shape[:1]}
    weights = {name: r.normal(0, 0.5, shape).astype(dtype) for name, shape in shapes.items()}
    stored = dict(weights)
    sizes = {
        "hidden_size": 8,
        "num_attention_heads": 2,
        "num_hidden_layers": 2,
        "intermediate_size": 12,
    }
    if distilled:
        weights["embeddings.token_type_embeddings.weight"] = np.zeros((2, 8))
        sizes = {
            "dim": 8,
            "n_heads": 2,
            "n_layers": 2,
            "hidden_dim": 12,
            "model_type": "distilbert",
        }
        for old, new in DISTILLED.items():
            stored = {name.replace(old, new): value for name, value in stored.items()}
        stored = {f"distilbert.{name}": value for name, value in stored.items()}
    path.mkdir(exist_ok=True)
    save_file(stored, path / "model.safetensors")
    shutil.copy(vocabulary, path / "vocab.txt")
    common = {"model_type": "bert", "vocab_size": size, "max_position_embeddings": 40}
    (path / "config.json").write_text(json.dumps(common | sizes | config))
    return weights


def write_settings(path, **files):
    for name, settings in files.items():
        (path / f"{name}.json").write_text(json.dumps(settings))
