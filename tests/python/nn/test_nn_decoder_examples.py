"""The examples of published decoders, on models of 8 positions that always draw one token."""

import json
import runpy

import pytest

import spiraltorch as st

pytest.importorskip("tokenizers")

# The last two letters are the bytes of "é" for a byte-level tokenizer.
VOCABULARY = {"a": 0, "b": 1, "c": 2, "d": 3, "Ã": 4, "©": 5}
SIZE, END = len(VOCABULARY), 3
GPT2 = {"n_embd": SIZE, "n_head": 1, "n_layer": 0, "n_positions": 8}
LLAMA = {"hidden_size": SIZE, "num_attention_heads": 1, "num_hidden_layers": 0}
LLAMA |= {"max_position_embeddings": 8, "rms_norm_eps": 1e-5}
pytestmark = pytest.mark.filterwarnings("ignore:.*no self-attention took part")


def run(root, folder, name, successors, prompt="ab", count=20, **changes):
    """Token i is followed by successors[i]. GPT-2's tied head only allows one for all."""
    eye, head = st.Tensor.eye(SIZE), st.Tensor.eye(SIZE).index_select(successors) * 99
    if name == "gpt2":
        weights = {"wte.weight": eye, "wpe.weight": st.Tensor(8, SIZE)}
        weights |= {"ln_f.weight": st.Tensor(1, SIZE), "ln_f.bias": head[0]}
    else:
        weights = {"model.embed_tokens.weight": eye, "lm_head.weight": head.T}
        weights |= {"model.norm.weight": st.Tensor.ones(1, SIZE)}
    st.save_safetensors(weights, folder / "model.safetensors")

    config = (GPT2 if name == "gpt2" else LLAMA) | {"vocab_size": SIZE, "eos_token_id": END}
    (folder / "config.json").write_text(json.dumps(config | changes))
    level = {"type": "ByteLevel", "add_prefix_space": False, "trim_offsets": True}
    words = {"type": "BPE", "vocab": VOCABULARY, "merges": []}
    parts = {"version": "1.0", "model": words, "pre_tokenizer": level, "decoder": level}

    # Published files may ask for a truncation, which the examples must not apply to a prompt.
    parts["truncation"] = {"max_length": 1, "strategy": "LongestFirst", "stride": 0}
    (folder / "tokenizer.json").write_text(json.dumps(parts))
    runpy.run_path(root / "examples" / f"{name}.py")["main"](prompt, str(folder), str(count))


@pytest.mark.parametrize(("name", "start"), [("gpt2", "ab"), ("llama", "")])
@pytest.mark.parametrize(
    ("token", "count", "text"), [(2, 3, "ccc"), (END, 3, ""), (2, 20, "c" * 7)]
)
def test_the_text_ends_at_the_count_the_end_token_or_the_last_position(
    root, tmp_path, capsys, name, start, token, count, text
):
    run(root, tmp_path, name, [token] * SIZE, count=count)
    assert capsys.readouterr().out == f"{start}{text}\n"


def test_a_character_of_two_tokens_is_printed_whole(root, tmp_path, capsys):
    run(root, tmp_path, "llama", [0, 4, END, 0, 5, 2], eos_token_id=[0, END])
    assert capsys.readouterr().out == "éc\n"


@pytest.mark.parametrize("name", ["gpt2", "llama"])
@pytest.mark.parametrize("prompt", ["", "a" * 9])
def test_a_prompt_that_does_not_fit_is_refused(root, tmp_path, name, prompt):
    with pytest.raises(SystemExit, match="give 1 to 8"):
        run(root, tmp_path, name, [2] * SIZE, prompt)


@pytest.mark.parametrize(
    ("name", "change"),
    [
        ("gpt2", {"activation_function": "relu"}),
        ("gpt2", {"scale_attn_by_inverse_layer_idx": True}),
        ("llama", {"model_type": "qwen2"}),
        ("llama", {"attention_bias": True}),
        ("llama", {"head_dim": 2}),
        ("llama", {"is_causal": False}),
        ("llama", {"rope_parameters": {"type": "linear"}}),
        ("llama", {"rope_scaling": {"rope_type": "llama3"}}),
        ("llama", {"rope_parameters": {"rope_type": "linear"}}),
    ],
)
def test_a_model_that_would_be_computed_wrongly_is_refused(root, tmp_path, name, change):
    with pytest.raises(ValueError, match=r"no GPT-2|would compute wrongly"):
        run(root, tmp_path, name, [2] * SIZE, **change)


def test_a_stored_head_is_used_even_if_the_configuration_ties_it(root, tmp_path, capsys):
    run(root, tmp_path, "llama", [2] * SIZE, count=2, tie_word_embeddings=True)
    assert capsys.readouterr().out == "cc\n"


@pytest.mark.parametrize(("name", "other"), [("gpt2", "llama"), ("llama", "gpt2")])
def test_another_architecture_is_named_before_its_sizes_are_read(root, tmp_path, name, other):
    config = {"gpt2": GPT2, "llama": LLAMA}[other] | {"model_type": other}
    (tmp_path / "config.json").write_text(json.dumps(config))
    with pytest.raises(ValueError, match=f"'model_type': '{other}'"):
        runpy.run_path(root / "examples" / f"{name}.py")["main"]("ab", str(tmp_path))


@pytest.mark.parametrize("name", ["gpt2", "llama"])
def test_shards_and_missing_weights_are_named(root, tmp_path, name):
    run(root, tmp_path, name, [2] * SIZE)
    load = runpy.run_path(root / "examples" / f"{name}.py")[f"load_{name}"]
    (tmp_path / "model.safetensors").rename(tmp_path / "model-00001-of-00001.safetensors")
    with pytest.raises(FileNotFoundError, match=r"has no model\.safetensors"):
        load(str(tmp_path))

    (tmp_path / "model.safetensors.index.json").write_text("{}")
    with pytest.raises(ValueError, match="split into shards"):
        load(str(tmp_path))


def test_a_tuned_folder_keeps_the_files_that_the_model_has(root, tmp_path, monkeypatch):
    run(root, tmp_path, "llama", [2] * SIZE)
    kept = {"chat_template.jinja": "{{ messages }}", "generation_config.json": '{"top_k": 3}'}
    for name, content in (kept | {"text": "abc" * 50}).items():
        (tmp_path / name).write_text(content)

    monkeypatch.syspath_prepend(root / "examples")
    tune = runpy.run_path(root / "examples" / "llama_finetune.py")["main"]
    tune(str(tmp_path / "text"), str(tmp_path / "tuned"), str(tmp_path), "1")
    assert {name: (tmp_path / "tuned" / name).read_text() for name in kept} == kept
    names = {path.name for path in (tmp_path / "tuned").iterdir()}
    assert names == {*kept, "config.json", "model.safetensors", "tokenizer.json"}
