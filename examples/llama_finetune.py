"""Fine-tunes a Llama-style model on a text, and saves it as a folder that transformers loads.

It needs what `llama.py` needs, and takes the same models. The folder keeps the tokenizer, the chat
template and the configuration of the generation.

    python examples/llama_finetune.py TEXT_FILE FOLDER [HuggingFaceTB/SmolLM2-135M-Instruct] [steps]
"""

import itertools
import json
import pathlib
import shutil
import sys

from llama import PARTS, find_file, load_llama, model_file, read_config
from tokenizers import Tokenizer

import spiraltorch as st
from spiraltorch import nn

WINDOW = 64
UNCHANGED_FILES = ["tokenizer.json", "tokenizer_config.json", "special_tokens_map.json"]
UNCHANGED_FILES += ["chat_template.jinja", "generation_config.json"]


def published_names(layers: int) -> list[list[str]]:
    """The names of each parameter of `load_llama`'s model. A tied head has no parameter."""
    blocks = [[f"model.layers.{i}.{n}" for n in names] for i in range(layers) for names in PARTS]
    return [["model.embed_tokens"], *blocks, ["model.norm"], ["lm_head"]]


def save_llama(net: nn.Module, model: str, folder: pathlib.Path) -> None:
    """Writes the weights in float32, with the names and the shapes of the published ones."""
    header = st.load_safetensors_header(model_file(model, "model.safetensors"))
    all_names = published_names(read_config(model)["num_hidden_layers"])
    tensors = {}
    for (own, parameter), names in zip(net.named_parameters(), all_names, strict=False):
        rest = parameter.detach().T if "linear" in own else parameter.detach()
        for name in (f"{name}.weight" for name in names):
            rows = header.shapes[name][0] if len(header.shapes[name]) > 1 else 1
            tensors[name], rest = rest[:rows], rest[rows:]

    folder.mkdir(parents=True, exist_ok=True)
    shapes = {name: header.shapes[name] for name in tensors}
    st.save_safetensors(tensors, folder / "model.safetensors", {"format": "pt"}, shapes=shapes)
    config = json.loads(model_file(model, "config.json").read_bytes())
    config |= {"dtype": "float32", "torch_dtype": "float32"}
    config["tie_word_embeddings"] = "lm_head.weight" not in tensors
    (folder / "config.json").write_text(json.dumps(config, indent=2), encoding="utf-8")


def fine_tune(net: nn.Module, tokens: list[int], steps: int) -> None:
    trainer = st.ModuleTrainer(optimizer=st.optim.AdamW(net.parameters(), lr=1e-4), clip_norm=1.0)
    windows = st.dataset.from_tokens(tokens, WINDOW).shuffle(0).batched(2)
    epochs = itertools.chain.from_iterable(itertools.repeat(windows))
    for step, (inputs, targets) in enumerate(itertools.islice(epochs, steps), 1):
        loss = nn.CrossEntropy()(net(inputs), targets)
        loss.backward()
        trainer.apply_step(net)
        print(f"step {step}: loss {loss.item():.3f}", flush=True)


def main(
    path: str, folder: str, model: str = "HuggingFaceTB/SmolLM2-135M-Instruct", steps: str = "20"
) -> None:
    if pathlib.Path(folder).resolve() == pathlib.Path(model).resolve():
        sys.exit(f"{folder} holds the original model: give another folder for the tuned one.")

    net, text = load_llama(model), pathlib.Path(path).read_text(encoding="utf-8")
    settings = json.loads(model_file(model, "tokenizer.json").read_bytes())
    tokenizer = Tokenizer.from_str(json.dumps(settings | {"truncation": None, "padding": None}))
    if hasattr(tokenizer, "compile"):  # from version 1.0 on, only a compiled one encodes
        tokenizer = tokenizer.compile()

    fine_tune(net, tokenizer.encode(text).ids, int(steps))
    save_llama(net, model, pathlib.Path(folder))
    for name in UNCHANGED_FILES:
        if source := find_file(model, name):
            shutil.copyfile(source, pathlib.Path(folder, name))


if __name__ == "__main__":
    if not 3 <= len(sys.argv) <= 5:
        sys.exit(__doc__)
    try:
        main(*sys.argv[1:])
    except (ValueError, FileNotFoundError) as error:
        sys.exit(str(error))
