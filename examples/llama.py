"""Loads a published Llama-style model into native layers, and answers a question.

It needs `pip install tokenizers huggingface_hub`, and neither PyTorch nor NumPy. The model is a
name on the Hugging Face Hub, or a folder with config.json, model.safetensors and tokenizer.json.

    python examples/llama.py "What is a tree?" [HuggingFaceTB/SmolLM2-135M-Instruct] [tokens]
"""

import json
import sys
from pathlib import Path
from typing import Any

from huggingface_hub import hf_hub_download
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


def model_file(model: str, name: str) -> Path:
    return Path(model, name) if Path(model).is_dir() else Path(hf_hub_download(model, name))


def read_config(model: str) -> dict[str, Any]:
    config: dict[str, Any] = json.loads(model_file(model, "config.json").read_bytes())
    config = {"rope_theta": 10000} | config | (config.get("rope_parameters") or {})
    needed = NEEDED | {"head_dim": config["hidden_size"] // config["num_attention_heads"]}
    if other := {key: config[key] for key in needed if config.get(key) not in (None, needed[key])}:
        raise ValueError(f"{model} has {other}, which this program would compute wrongly")
    return config


def load_llama(model: str) -> nn.Sequential:
    """Returns a model that gives the logits of the next token at each position."""
    config, path = read_config(model), model_file(model, "model.safetensors")
    dim, heads, eps = config["hidden_size"], config["num_attention_heads"], config["rms_norm_eps"]

    def filled(layer: Any, prefix: str, parts: list[list[str]]) -> Any:
        state = {}
        for (own, _), names in zip(layer.named_parameters(), parts, strict=True):
            stored = [st.load_safetensors(path, prefix=f"{prefix}{n}.")["weight"] for n in names]
            state[own] = st.Tensor.cat_rows(stored)
            state[own] = state[own].T if "linear" in own else state[own]  # from (outputs, inputs)
        layer.load_state_dict(state)
        return layer

    tokens = filled(nn.Embedding(config["vocab_size"], dim), "model.", [["embed_tokens"]])
    net, options = nn.Sequential(tokens), dict[str, Any](BLOCK, causal=True, layer_norm_eps=eps)
    options |= {"kv_heads": config.get("num_key_value_heads"), "rotary_base": config["rope_theta"]}
    for i in range(config["num_hidden_layers"]):
        block = nn.TransformerBlock(dim, heads, config["intermediate_size"], **options)
        net.append(filled(block, f"model.layers.{i}.", PARTS))

    has_head = "lm_head.weight" in st.load_safetensors_header(path).shapes
    if has_head or not config.get("tie_word_embeddings"):
        tokens = filled(nn.Embedding(config["vocab_size"], dim), "", [["lm_head"]])
    norm = filled(nn.RMSNorm(dim, eps), "model.", [["norm"]])
    return nn.Sequential(*net, norm, nn.TiedLinear(tokens))


def main(text: str, model: str = "HuggingFaceTB/SmolLM2-135M-Instruct", count: str = "200") -> None:
    settings = json.loads(model_file(model, "tokenizer.json").read_bytes())
    tokenizer = Tokenizer.from_str(json.dumps(settings | {"truncation": None, "padding": None}))
    if hasattr(tokenizer, "compile"):  # from version 1.0 on, only a compiled one encodes
        tokenizer = tokenizer.compile()

    config, (*body, head) = read_config(model), load_llama(model)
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
        new = st.sample_logits(net(st.Tensor(len(new), 1, new), cache=cache), temperature=0).data()
        if new[0] in ends:
            break
        answer += new
        whole = tokenizer.decode(answer).rstrip("\N{REPLACEMENT CHARACTER}")
        print(whole[len(shown) :], end="", flush=True)
        shown = whole
    print(tokenizer.decode(answer)[len(shown) :])


if __name__ == "__main__":
    main(*sys.argv[1:] or ["What is a hyperbolic plane?"])
