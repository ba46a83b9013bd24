"""The example's Llama beside transformers', and its layers beside PyTorch's, with tiny sizes."""

import importlib

import pytest

import spiraltorch as st
from spiraltorch import nn

torch = pytest.importorskip("torch")
transformers = pytest.importorskip("transformers")

SIZES = {"vocab_size": 97, "hidden_size": 48, "intermediate_size": 40, "num_hidden_layers": 2}
TOKENS = [(7 * i * i + 3) % 97 for i in range(70)]


@pytest.fixture
def examples(root, monkeypatch):
    monkeypatch.syspath_prepend(root / "examples")
    return importlib.import_module("llama_finetune")


def saved_peer(folder, **options):
    torch.manual_seed(0)
    config = transformers.LlamaConfig(**SIZES, num_attention_heads=6, **options)
    peer = transformers.LlamaForCausalLM(config).eval()
    for parameter in peer.parameters():
        parameter.data.normal_(0, 0.3)
    peer.save_pretrained(folder)
    return peer


@pytest.mark.parametrize(("kv_heads", "is_tied"), [(2, True), (6, False), (1, False)])
def test_logits_and_gradients_are_those_of_transformers(examples, tmp_path, kv_heads, is_tied):
    options = {"num_key_value_heads": kv_heads, "tie_word_embeddings": is_tied, "rope_theta": 500.0}
    peer, net = saved_peer(tmp_path, **options), examples.load_llama(str(tmp_path))
    ids = torch.tensor([TOKENS])
    expected, logits = peer(ids, labels=ids), net([TOKENS])[0]
    assert logits.detach().allclose(expected.logits[0].detach(), atol=1e-4)

    expected.loss.backward()
    nn.CrossEntropy()(logits[:-1], st.Tensor(len(TOKENS) - 1, 1, TOKENS[1:])).backward()
    theirs = dict(peer.named_parameters())
    for (own, ours), names in zip(
        net.named_parameters(), examples.published_names(2), strict=False
    ):
        gradient = torch.cat([torch.atleast_2d(theirs.pop(f"{n}.weight").grad) for n in names])
        assert (ours.grad.T if "linear" in own else ours.grad).allclose(gradient, atol=1e-5)
    assert not theirs


@pytest.mark.parametrize("is_tied", [False, True])
def test_transformers_loads_a_fine_tuned_model(examples, tmp_path, is_tied):
    model, ids = tmp_path / "published", torch.tensor([TOKENS])
    before = saved_peer(model, num_key_value_heads=2, tie_word_embeddings=is_tied)(ids).logits[0]
    net = examples.load_llama(str(model))
    examples.fine_tune(net, TOKENS * 3, steps=3)
    examples.save_llama(net, str(model), tmp_path / "tuned")

    after = transformers.AutoModelForCausalLM.from_pretrained(tmp_path / "tuned")(ids).logits[0]
    assert net([TOKENS])[0].detach().allclose(after.detach(), atol=1e-4)
    assert (after - before).abs().max() > 1e-2


@pytest.mark.parametrize(
    ("name", "sizes", "options"),
    [
        ("SiLU", [], {}),
        ("RMSNorm", [5], {}),
        ("RMSNorm", [5, 0.5], {}),
        ("LayerNorm", [5], {"bias": False}),
    ],
)
def test_layers_mean_what_pytorchs_do(name, sizes, options):
    ours, theirs = (getattr(package, name)(*sizes, **options) for package in (nn, torch.nn))
    scales = torch.tensor([[0.0], [1e-4], [1.0], [90.0]])
    x = (torch.arange(20.0).reshape(4, 5).sin() * scales).requires_grad_()
    own, weights = st.Tensor(x.tolist()).requires_grad_(), torch.arange(5.0)
    (theirs(x) * weights).sum().backward()
    (ours(own) * st.Tensor([weights.tolist()])).sum().backward()
    assert ours(own).detach().allclose(theirs(x).detach(), atol=1e-6)
    assert own.grad.allclose(x.grad, rtol=1e-4, atol=1e-4)  # entries of 600 cancel
    for mine, other in zip(ours.parameters(), theirs.parameters(), strict=True):
        assert mine.grad.allclose(other.grad, atol=1e-5)
