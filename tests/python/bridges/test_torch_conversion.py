"""`to_hyperbolic_attention` of PyTorch's models, and of tiny ones of transformers."""

import copy
import os
import subprocess
import sys

import pytest

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from torch.nn import functional  # noqa: E402
from torch.testing import assert_close  # noqa: E402
from torch_heights_checks import by_definition, causal_bias  # noqa: E402

import spiraltorch as st  # noqa: E402
from spiraltorch.torch import nn  # noqa: E402
from spiraltorch.torch.nn import to_hyperbolic_attention  # noqa: E402

os.environ.setdefault("USE_HUB_KERNELS", "0")


@pytest.fixture(autouse=True)
def seeded():
    torch.manual_seed(0)


def differ(x, y):
    return (x - y).abs().max() > 1e-3


# PyTorch's own layers


def test_all_attention_of_a_transformer_is_converted_and_keeps_its_parameters():
    model = torch.nn.Transformer(8, 2, 1, 1, 16, 0.0, batch_first=True)
    x, parameters = torch.randn(3, 5, 8), set(model.parameters())
    expected = model(x, x)
    assert differ(to_hyperbolic_attention(copy.deepcopy(model), -1.0)(x, x), expected)
    assert to_hyperbolic_attention(model, -1e-9) is model
    assert_close(model(x, x), expected)
    assert parameters < set(model.parameters())
    assert [x.shape for x in set(model.parameters()) - parameters] == [(2,)] * 3


def test_a_shared_and_frozen_layer_stays_so():
    layer = torch.nn.MultiheadAttention(4, 2, dtype=torch.float64).requires_grad_(False)
    to_hyperbolic_attention(torch.nn.ModuleList([torch.nn.Sequential(layer), layer]))
    assert layer.curvature.tolist() == [-0.01] * 2 and not layer.curvature.requires_grad


class Mixer(torch.nn.Module):
    def forward(self, x):
        return functional.scaled_dot_product_attention(x, x, x)


class Subclass(torch.nn.MultiheadAttention):
    pass


class SelfAttention(torch.nn.Identity):
    pass


@pytest.mark.parametrize(
    ("make", "message"),
    [
        (Mixer, "own way"),
        (SelfAttention, "own way"),
        (lambda: Subclass(4, 2), "own way"),
        (lambda: nn.LorentzMultiheadAttention(4, 2), "own way"),
        (lambda: nn.HyperbolicMultiheadAttention(4, 2), "already"),
    ],
)
def test_a_model_with_other_attention_is_refused_and_unchanged(make, message):
    model = torch.nn.ModuleList([torch.nn.MultiheadAttention(4, 2), make()])
    with pytest.raises(st.Unsupported, match=f"the module '1'.*{message}"):
        to_hyperbolic_attention(model)
    assert type(model[0]) is torch.nn.MultiheadAttention


def test_bad_arguments_are_refused():
    with pytest.raises(st.InvalidArgument, match="without attention"):
        to_hyperbolic_attention(torch.nn.Linear(3, 3))
    with pytest.raises(st.InvalidArgument, match="negative number"):
        to_hyperbolic_attention(torch.nn.MultiheadAttention(4, 2), 0.01)
    with pytest.raises(TypeError, match="expected a torch.nn.Module"):
        to_hyperbolic_attention("gpt2")


@pytest.mark.skipif(torch.__version__ < "2.5", reason="PEFT reads the flag that ends the fast path")
@pytest.mark.parametrize("is_converted_first", [False, True])
def test_lora_adapts_a_converted_layer(is_converted_first):
    peft = pytest.importorskip("peft")
    model = torch.nn.TransformerEncoderLayer(8, 2, 16, 0.0, batch_first=True)
    config, x = (
        peft.LoraConfig(target_modules=["self_attn"], init_lora_weights=False),
        torch.randn(3, 5, 8),
    )
    if is_converted_first:
        model = peft.get_peft_model(to_hyperbolic_attention(model, -4.0), config)
    else:
        model = to_hyperbolic_attention(peft.get_peft_model(model, config), -4.0)
    assert not model.self_attn.base_layer.curvature.requires_grad  # an adapter would lose it
    trained = model(x)
    with torch.no_grad():
        assert_close(model.eval()(x), trained)
    merged = model.merge_and_unload()
    assert type(merged.self_attn) is nn.HyperbolicMultiheadAttention
    assert_close(merged(x), trained)


# Transformers

SIZES = {"hidden_size": 16, "intermediate_size": 16, "num_hidden_layers": 2, "vocab_size": 50}
SIZES |= {"num_attention_heads": 4, "initializer_range": 0.3}
TOKENS = torch.tensor([[5, 9, 2, 7, 30, 11], [0, 0, 4, 41, 8, 3]])
MASK = (TOKENS != 0).long()


@pytest.fixture
def hf():
    return pytest.importorskip("transformers", minversion="5")


def llama(hf):
    return hf.LlamaForCausalLM(hf.LlamaConfig(num_key_value_heads=2, **SIZES)).eval()


def gpt2(hf):
    sizes = {"n_embd": 16, "n_layer": 2, "n_head": 4, "vocab_size": 50, "initializer_range": 0.3}
    return hf.GPT2LMHeadModel(hf.GPT2Config(bos_token_id=1, eos_token_id=1, **sizes)).eval()


def bert(hf):
    return hf.BertForMaskedLM(hf.BertConfig(**SIZES)).eval()


def bart(hf):
    sizes = {"layers": 1, "attention_heads": 2, "ffn_dim": 16}
    sizes = {f"{part}_{name}": x for part in ("encoder", "decoder") for name, x in sizes.items()}
    config = hf.BartConfig(d_model=16, vocab_size=50, init_std=0.3, **sizes)
    return hf.BartForConditionalGeneration(config).eval()


def logits_of(model):
    return model(input_ids=TOKENS, attention_mask=MASK).logits[MASK.bool()]


@pytest.mark.parametrize("make", [llama, gpt2, bert, bart])
def test_the_flat_limit_is_the_model_itself(hf, make):
    twin = make(hf)
    assert_close(logits_of(to_hyperbolic_attention(copy.deepcopy(twin), -1e-9)), logits_of(twin))


def test_a_llama_follows_the_definition(hf):
    def attend(module, q, k, v, *_, **__):
        k, v = (x.repeat_interleave(2, 1) for x in (k, v))
        return by_definition(q, k, v, -2.0, causal_bias(6, 6)).transpose(1, 2), None

    hf.AttentionInterface.register("definition", attend)
    twin = llama(hf).double()
    model = to_hyperbolic_attention(copy.deepcopy(twin), -2.0)
    twin.set_attn_implementation("definition")
    assert_close(model(TOKENS).logits, twin(TOKENS).logits)


@pytest.mark.parametrize("make", [llama, gpt2])
@pytest.mark.parametrize("cache", ["dynamic", "static"])
def test_a_cache_and_padding_change_no_generated_logits(hf, make, cache):
    model = to_hyperbolic_attention(make(hf), -1.0)
    options = {"max_new_tokens": 4, "pad_token_id": 0, "eos_token_id": None, "do_sample": False}
    options |= {"output_logits": True, "return_dict_in_generate": True}
    both = model.generate(TOKENS, attention_mask=MASK, cache_implementation=cache, **options)
    alone = model.generate(TOKENS[1:, 2:], use_cache=False, **options)
    assert_close(torch.stack(both.logits)[:, 1:], torch.stack(alone.logits), atol=1e-4, rtol=0)


def test_a_model_that_shares_the_configuration_stays_flat(hf):
    twin = llama(hf)
    expected = logits_of(twin)
    to_hyperbolic_attention(hf.LlamaForCausalLM(twin.config), -1.0)
    assert torch.equal(logits_of(twin), expected)


@pytest.mark.parametrize("make", [llama, bert, bart])
def test_a_model_stays_hyperbolic_however_often_it_is_saved(hf, make, tmp_path):
    model = make(hf)
    flat, expected = logits_of(model), logits_of(to_hyperbolic_attention(model, -1.0))
    assert differ(flat, expected)
    for number, options in enumerate([{}, {"attn_implementation": None}, {}]):
        model.save_pretrained(tmp_path / str(number))
        assert "hyperbolic" in (tmp_path / str(number) / "config.json").read_text()
        model = type(model).from_pretrained(tmp_path / str(number), **options)
        assert_close(logits_of(model), expected)
    with pytest.raises(st.Unsupported, match="has hyperbolic attention"):
        type(model).from_pretrained(tmp_path / "0", attn_implementation="sdpa")
    with pytest.raises(st.Unsupported, match="has hyperbolic attention"):
        model.set_attn_implementation("eager")
    with pytest.raises(st.Unsupported, match="already"):
        to_hyperbolic_attention(model)


def test_the_parts_of_a_composite_model_reopen_hyperbolic(hf, tmp_path):
    config = hf.CLIPConfig(text_config=SIZES, vision_config=SIZES | {"image_size": 64})
    model, images = hf.CLIPModel(config).eval(), torch.randn(2, 3, 64, 64)
    flat = model(TOKENS, images)
    expected = to_hyperbolic_attention(model, -4.0)(TOKENS, images)
    model.save_pretrained(tmp_path)
    found = hf.CLIPModel.from_pretrained(tmp_path)(TOKENS, images)
    for key in "text_model_output", "vision_model_output":
        assert differ(flat[key].last_hidden_state, expected[key].last_hidden_state)
        assert_close(found[key].last_hidden_state, expected[key].last_hidden_state)


REOPEN = """
import sys, torch, transformers
import spiraltorch.torch
try:
    transformers.AutoModelForCausalLM.from_pretrained(sys.argv[1])
except ValueError as error:
    assert "import spiraltorch.torch.huggingface" in str(error)
else:
    sys.exit("it opened without hyperbolic attention")
import spiraltorch.torch.huggingface
model = transformers.AutoModelForCausalLM.from_pretrained(sys.argv[1])
print(model(torch.tensor([[5, 9, 2]])).logits[0, -1, 0].item())
"""


def test_a_new_process_is_told_what_to_import(hf, tmp_path):
    model = to_hyperbolic_attention(llama(hf), -1.0)
    model.save_pretrained(tmp_path)
    printed = subprocess.check_output([sys.executable, "-c", REOPEN, tmp_path], text=True)
    assert float(printed) == pytest.approx(model(TOKENS[:1, :3]).logits[0, -1, 0].item(), abs=1e-5)


def test_a_model_of_which_a_part_was_converted_is_not_saved(hf, tmp_path):
    model = llama(hf)
    to_hyperbolic_attention(model.model)
    with pytest.raises(st.Unsupported, match="whole model"):
        model.save_pretrained(tmp_path)
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize(
    ("make", "message"),
    [
        (lambda hf: hf.MPNetModel(hf.MPNetConfig(**SIZES)), "own way"),
        (lambda hf: hf.Gemma2Model(hf.Gemma2Config(head_dim=4, **SIZES)), "needs more"),
        (lambda hf: hf.SiglipVisionModel(hf.SiglipVisionConfig(**SIZES)), "would reopen"),
        (lambda hf: llama(hf).model.layers[0], "only a part"),
    ],
)
def test_a_model_that_would_be_partly_flat_is_refused_and_unchanged(hf, make, message):
    model = make(hf)
    with pytest.raises(st.Unsupported, match=message):
        to_hyperbolic_attention(model)
    for part in model.modules():
        assert not isinstance(part, nn.HyperbolicMultiheadAttention)
        assert not hasattr(getattr(part, "config", None), "attention_curvature")


@pytest.mark.parametrize("is_converted_first", [False, True])
@pytest.mark.filterwarnings("ignore:Could not find a config file")
def test_lora_trains_and_never_names_the_flat_model_as_its_base(hf, tmp_path, is_converted_first):
    peft = pytest.importorskip("peft")
    llama(hf).save_pretrained(tmp_path / "flat")
    model, config = (
        hf.LlamaForCausalLM.from_pretrained(tmp_path / "flat"),
        peft.LoraConfig(task_type="CAUSAL_LM"),
    )
    if is_converted_first:
        model = peft.get_peft_model(to_hyperbolic_attention(model, -1.0), config)
    else:
        model = to_hyperbolic_attention(peft.get_peft_model(model, config), -1.0)
    before = model(TOKENS, labels=TOKENS).loss
    before.backward()
    torch.optim.Adam(model.parameters(), 1e-3).step()
    assert model(TOKENS, labels=TOKENS).loss < before

    expected = logits_of(model)
    model.save_pretrained(tmp_path / "adapter")
    assert peft.PeftConfig.from_pretrained(tmp_path / "adapter").base_model_name_or_path is None
    base = to_hyperbolic_attention(hf.LlamaForCausalLM.from_pretrained(tmp_path / "flat"), -1.0)
    assert_close(logits_of(peft.PeftModel.from_pretrained(base, tmp_path / "adapter")), expected)
    model.merge_and_unload().save_pretrained(tmp_path / "merged")
    assert_close(logits_of(hf.LlamaForCausalLM.from_pretrained(tmp_path / "merged")), expected)


def test_a_model_that_rebuilds_a_flat_part_does_not_reopen(hf, tmp_path):
    class Model(hf.PreTrainedModel):
        config_class = hf.BertConfig

        def __init__(self, config):
            super().__init__(config)
            self.bert = hf.BertModel(hf.BertConfig(**SIZES))
            self.post_init()

    to_hyperbolic_attention(Model(hf.BertConfig())).save_pretrained(tmp_path)
    with pytest.raises(st.Unsupported, match="from its configuration"):
        Model.from_pretrained(tmp_path)


def test_from_pretrained_gives_a_new_layer_its_curvature(hf, tmp_path):
    class Model(hf.BertPreTrainedModel):
        def __init__(self, config):
            super().__init__(config)
            self.bert = hf.BertModel(config)
            self.pool = to_hyperbolic_attention(torch.nn.MultiheadAttention(16, 2), -3.0)
            self.post_init()

    bert(hf).save_pretrained(tmp_path)
    assert Model.from_pretrained(tmp_path).pool.curvature.tolist() == [-3.0, -3.0]


@pytest.mark.parametrize("is_reopened", [False, True])
@pytest.mark.filterwarnings("ignore:Could not find a config file")
def test_a_continued_adapter_forgets_its_flat_base(hf, tmp_path, is_reopened):
    peft, load = pytest.importorskip("peft"), hf.LlamaForCausalLM.from_pretrained
    llama(hf).save_pretrained(tmp_path / "flat")
    config = peft.LoraConfig(task_type="CAUSAL_LM")
    peft.get_peft_model(load(tmp_path / "flat"), config).save_pretrained(tmp_path / "first")
    base, expected = to_hyperbolic_attention(load(tmp_path / "flat")), None
    if is_reopened:
        base.save_pretrained(expected := str(tmp_path / "base"))
        base = load(expected)
    peft.PeftModel.from_pretrained(base, tmp_path / "first").save_pretrained(tmp_path / "second")
    assert peft.PeftConfig.from_pretrained(tmp_path / "second").base_model_name_or_path == expected


def test_no_assignment_makes_a_model_flat(hf):
    model = to_hyperbolic_attention(llama(hf), -1.0)
    expected = logits_of(model)
    with pytest.raises(st.Unsupported, match="has hyperbolic attention"):
        model.config._attn_implementation = "eager"
    model.config._attn_implementation = None
    assert torch.equal(logits_of(model), expected)


def test_each_part_of_a_configuration_names_the_attention(hf):
    config = hf.CLIPConfig(text_config=SIZES, vision_config=SIZES | {"image_size": 64})
    stored = to_hyperbolic_attention(hf.CLIPModel(config)).config.to_diff_dict()
    assert "hyperbolic" in stored["text_config"]["attn_implementation"]
