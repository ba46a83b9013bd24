"""Loads a published Llama-style model into native layers, and answers a question.

It needs `pip install tokenizers huggingface_hub`, and neither PyTorch nor NumPy. The model is a
name on the Hugging Face Hub, or a folder with config.json, model.safetensors and tokenizer.json.

It runs models whose `model_type` is "llama", with plain rotary positions and one file of weights,
such as SmolLM2-135M and SmolLM2-360M. It refuses scaled positions (Llama 3.1 and later), biases,
quantised weights, shards, and other architectures such as Qwen and Mistral.

    python examples/llama.py "What is a tree?" [HuggingFaceTB/SmolLM2-135M-Instruct] [tokens]
"""

import json
import sys
from pathlib import Path
from typing import Any

from tokenizers import Tokenizer

import spiraltorch as st
from spiraltorch import nn

# Llama's names for each of a block's parameters. The first holds q, k and v side by side.
PARTS = [["self_attn.q_proj", "self_attn.k_proj", "self_attn.v_proj"], ["self_attn.o_proj"]]
PARTS += [[f"mlp.{part}_proj"] for part in ("gate", "up", "down")]
PARTS += [["input_layernorm"], ["post_attention_layernorm"]]
NEEDED = {"model_type": "llama", "hidden_act": "silu", "rope_type": "default", "mlp_bias": False}
NEEDED |= {"attention_bias": False, "rope_interleaved": False, "partial_rotary_factor": 1}
NEEDED |= {"type": "default", "is_causal": True, "rope_scaling": None, "quantization_config": None}
BLOCK = {"activation": "silu", "gated": True, "norm": "rms", "norm_first": True, "bias": False}


def find_file(model: str, name: str) -> Path | None:
    if Path(model).is_dir():
        return Path(model, name) if Path(model, name).exists() else None
    from huggingface_hub import errors, hf_hub_download

    try:
        return Path(hf_hub_download(model, name))
    except errors.EntryNotFoundError:
        return None


def model_file(model: str, name: str) -> Path:
    if path := find_file(model, name):
        return path
    if find_file(model, f"{name}.index.json"):
        raise ValueError(f"{model} is split into shards, but this program reads only one {name}")
    raise FileNotFoundError(f"{model} has no {name}, or it could not be downloaded")


def read_config(model: str) -> dict[str, Any]:
    config: dict[str, Any] = json.loads(model_file(model, "config.json").read_bytes())
    config = {"rope_theta": 10000} | config | (config.get("rope_parameters") or {})
    if config.get("model_type", "llama") == "llama":
        needed = NEEDED | {"head_dim": config["hidden_size"] // config["num_attention_heads"]}
    else:
        needed = {"model_type": "llama"}
    if other := {key: config[key] for key in needed if config.get(key) not in (None, needed[key])}:
        raise ValueError(
            f"{model} has {other}, which this program would compute wrongly. It runs Llama models "
            "with plain rotary positions, such as HuggingFaceTB/SmolLM2-135M-Instruct"
        )
    return config


def load_llama(model: str) -> nn.Sequential:
    """Returns a model that gives the logits of the next token at each position."""
    config, path = read_config(model), model_file(model, "model.safetensors")
    dim, heads, eps = config["hidden_size"], config["num_attention_heads"], config["rms_norm_eps"]

    def filled(layer: Any, prefix: str, parts: list[list[str]]) -> Any:
        """Reads one layer at a time, so that the model is never in memory twice."""
        stored, state = st.load_safetensors(path, prefix=prefix), {}
        for (own, _), names in zip(layer.named_parameters(), parts, strict=True):
            found = [stored.pop(name) for name in names]
            whole = st.Tensor.cat_rows(found) if len(found) > 1 else found[0]
            state[own] = whole.T if "linear" in own else whole  # from (outputs, inputs)
        layer.load_state_dict(state)
        return layer

    options = dict[str, Any](BLOCK, causal=True, layer_norm_eps=eps)
    options |= {"kv_heads": config.get("num_key_value_heads"), "rotary_base": config["rope_theta"]}
    weights = [[f"{name}.weight" for name in names] for names in PARTS]
    has_head = "lm_head.weight" in st.load_safetensors_header(path).shapes
    with nn.skip_init():
        tokens = filled(
            nn.Embedding(config["vocab_size"], dim), "model.embed_tokens.", [["weight"]]
        )
        layers = [tokens]
        if has_head or not config.get("tie_word_embeddings"):
            tokens = filled(nn.Embedding(config["vocab_size"], dim), "lm_head.", [["weight"]])
        for i in range(config["num_hidden_layers"]):
            block = nn.TransformerBlock(dim, heads, config["intermediate_size"], **options)
            layers.append(filled(block, f"model.layers.{i}.", weights))
        norm = filled(nn.RMSNorm(dim, eps), "model.norm.", [["weight"]])
    return nn.Sequential(*layers, norm, nn.TiedLinear(tokens))


def main(text: str, model: str = "HuggingFaceTB/SmolLM2-135M-Instruct", count: str = "200") -> None:
    config, (*body, head) = read_config(model), load_llama(model)
    settings = json.loads(model_file(model, "tokenizer.json").read_bytes())
    tokenizer = Tokenizer.from_str(json.dumps(settings | {"truncation": None, "padding": None}))
    if hasattr(tokenizer, "compile"):  # from version 1.0 on, only a compiled one encodes
        tokenizer = tokenizer.compile()

    ends = config["eos_token_id"]
    ends = ends if isinstance(ends, list) else [ends]
    if tokenizer.token_to_id("<|im_end|>") in ends:  # a model that was tuned to chat
        text = f"<|im_start|>user\n{text}<|im_end|>\n<|im_start|>assistant\n"

    # A character may take several tokens, so the answer is decoded as a whole.
    net, cache = nn.Sequential(*body, nn.LastTokenPooling(), head), nn.KVCache()
    new, answer, shown = tokenizer.encode(text).ids, list[int](), ""
    if len(new) > (most := config["max_position_embeddings"]) or not new:
        sys.exit(f"The prompt has {len(new)} tokens: give 1 to {most}.")
    for _ in range(min(int(count), most + 1 - len(new))):
        new = st.sample_logits(net(st.Tensor([new]), cache=cache), temperature=0).data()
        if new[0] in ends:
            break
        answer += new
        whole = tokenizer.decode(answer).rstrip("\N{REPLACEMENT CHARACTER}")
        print(whole[len(shown) :], end="", flush=True)
        shown = whole
    print(tokenizer.decode(answer)[len(shown) :])


if __name__ == "__main__":
    try:
        main(*sys.argv[1:] or ["What is a hyperbolic plane?"])
    except (ValueError, FileNotFoundError) as error:
        sys.exit(str(error))
