"""Finds the files of a published model, for `gpt2.py`, `llama.py` and `llama_finetune.py`."""

import json
import pathlib
from typing import Any


def model_file(model: str, name: str) -> pathlib.Path:
    """`model` is a folder, or a name on the Hugging Face Hub."""
    if pathlib.Path(model).is_dir():
        return pathlib.Path(model, name)
    from huggingface_hub import hf_hub_download

    return pathlib.Path(hf_hub_download(model, name))


def load_tokenizer(model: str) -> Any:
    """Returns the model's tokenizer, without any truncation or padding that its file asks for."""
    from tokenizers import Tokenizer

    settings = json.loads(model_file(model, "tokenizer.json").read_bytes())
    tokenizer = Tokenizer.from_str(json.dumps(settings | {"truncation": None, "padding": None}))

    # From version 1.0 on, only a compiled tokenizer encodes.
    return tokenizer.compile() if hasattr(tokenizer, "compile") else tokenizer
