"""Loads a published GPT-2 into native layers, and continues a prompt.

It needs `pip install tokenizers huggingface_hub`, and neither PyTorch nor NumPy. The model is a
name on the Hugging Face Hub, or a folder with config.json, model.safetensors and tokenizer.json.

It runs models whose `model_type` is "gpt2", with GPT-2's own settings and one file of weights, such
as DistilGPT-2 and GPT-2. It refuses shards and other architectures.

    python examples/gpt2.py "The hyperbolic plane is" [distilbert/distilgpt2] [tokens]
"""

import itertools
import json
import pathlib
import sys
from collections.abc import Iterator
from typing import Any

import spiraltorch as st
from spiraltorch import nn

# GPT-2's names of a block's parts, in the order of `TransformerBlock.parameters()`.
PARTS = ["attn.c_attn", "attn.c_proj", "mlp.c_fc", "mlp.c_proj", "ln_1", "ln_2"]
GPT2 = {
    "model_type": "gpt2",
    "activation_function": "gelu_new",
    "layer_norm_epsilon": 1e-5,
    "tie_word_embeddings": True,
    "scale_attn_weights": True,
    "scale_attn_by_inverse_layer_idx": False,
}


def find_file(model: str, name: str) -> pathlib.Path | None:
    if pathlib.Path(model).is_dir():
        return pathlib.Path(model, name) if pathlib.Path(model, name).exists() else None
    from huggingface_hub import errors, hf_hub_download

    try:
        return pathlib.Path(hf_hub_download(model, name))
    except errors.EntryNotFoundError:
        return None


def model_file(model: str, name: str) -> pathlib.Path:
    if path := find_file(model, name):
        return path
    if find_file(model, f"{name}.index.json"):
        raise ValueError(f"{model} is split into shards, but this program reads only one {name}")
    raise FileNotFoundError(f"{model} has no {name}, or it could not be downloaded")


def read_config(model: str) -> dict[str, Any]:
    config: dict[str, Any] = json.loads(model_file(model, "config.json").read_bytes())
    if other := {key: config[key] for key in GPT2 if config.get(key, GPT2[key]) != GPT2[key]}:
        raise ValueError(f"{model} is no GPT-2 such as distilbert/distilgpt2: it has {other}")
    return config


def load_gpt2(model: str) -> nn.Sequential:
    """Returns a model that gives the logits of each sequence's next token."""
    config, path = read_config(model), model_file(model, "model.safetensors")
    has_head = "transformer.wte.weight" in st.load_safetensors_header(path).shapes

    def filled(layer: Any, prefix: str, names: list[str]) -> Any:
        """Reads one layer at a time, so that the model is never in memory twice."""
        stored = st.load_safetensors(path, prefix=f"{'transformer.' if has_head else ''}{prefix}.")
        own = [name for name, _ in layer.named_parameters()]
        layer.load_state_dict({a: stored[b] for a, b in zip(own, names, strict=True)})
        return layer

    names = [f"{part}.{kind}" for part in PARTS for kind in ("weight", "bias")]
    dim, heads, hidden = config["n_embd"], config["n_head"], config.get("n_inner")
    with nn.skip_init():
        tokens = filled(nn.Embedding(config["vocab_size"], dim), "wte", ["weight"])
        layers = [
            tokens,
            filled(nn.LearnedPositions(config["n_positions"], dim), "wpe", ["weight"]),
        ]
        for i in range(config["n_layer"]):
            block = nn.TransformerBlock(
                dim, heads, hidden, activation="gelu_tanh", norm_first=True, causal=True
            )
            layers.append(filled(block, f"h.{i}", names))
        norm = filled(nn.LayerNorm(dim), "ln_f", ["weight", "bias"])
    return nn.Sequential(*layers, nn.LastTokenPooling(), norm, nn.TiedLinear(tokens))


def generate(net: nn.Module, prompt: list[int], temperature: float = 0.8) -> Iterator[int]:
    cache, tokens = nn.KVCache(), prompt
    while True:
        logits = net(st.Tensor([tokens]), cache=cache)
        tokens = st.sample_logits(logits, temperature=temperature, top_k=50, top_p=0.95).data()
        yield tokens[0]


def main(prompt: str, model: str = "distilbert/distilgpt2", count: str = "40") -> None:
    from tokenizers import Tokenizer

    config = read_config(model)
    settings = json.loads(model_file(model, "tokenizer.json").read_bytes())
    tokenizer = Tokenizer.from_str(json.dumps(settings | {"truncation": None, "padding": None}))
    if hasattr(tokenizer, "compile"):  # from version 1.0 on, only a compiled one encodes
        tokenizer = tokenizer.compile()
    ids, shown = tokenizer.encode(prompt).ids, ""
    room = config["n_positions"] + 1 - len(ids)  # the last token needs no position
    if not ids or room < 1:
        sys.exit(f"The prompt has {len(ids)} tokens: give 1 to {config['n_positions']}.")

    # A character may take several tokens, so the text is decoded as a whole.
    for token in itertools.islice(generate(load_gpt2(model), ids[:]), min(int(count), room)):
        if token == config.get("eos_token_id"):
            break
        ids.append(token)
        text = tokenizer.decode(ids).rstrip("\N{REPLACEMENT CHARACTER}")
        print(text[len(shown) :], end="", flush=True)
        shown = text
    print(tokenizer.decode(ids)[len(shown) :])


if __name__ == "__main__":
    try:
        main(*sys.argv[1:] or ["The hyperbolic plane is"])
    except (ValueError, FileNotFoundError) as error:
        sys.exit(str(error))
