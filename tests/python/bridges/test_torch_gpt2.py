"""The example's GPT-2 beside transformers', with a tiny random model."""

import itertools
import runpy

import pytest

import spiraltorch as st

torch = pytest.importorskip("torch")
transformers = pytest.importorskip("transformers")


@pytest.mark.parametrize("has_head", [True, False])
def test_logits_and_greedy_tokens_are_those_of_transformers(root, tmp_path, has_head):
    torch.manual_seed(0)
    sizes = {"vocab_size": 97, "n_embd": 48, "n_layer": 2, "n_head": 3, "n_positions": 80}
    peer = transformers.GPT2LMHeadModel(transformers.GPT2Config(**sizes)).eval()
    for parameter in peer.parameters():
        parameter.data.normal_(0, 0.3)
    (peer if has_head else peer.transformer).save_pretrained(tmp_path)
    example = runpy.run_path(root / "examples" / "gpt2.py")
    net = example["load_gpt2"](str(tmp_path))

    for length in range(1, 11):
        prompt = torch.randint(97, (length,)).tolist()
        tokens = list(itertools.islice(example["generate"](net, prompt, temperature=0), 64))
        logits = peer(torch.tensor([prompt + tokens[:-1]])).logits[0, length - 1 :].detach()
        assert (logits.max(1).values - logits[range(64), tokens]).max() < 1e-3
        assert net(st.tensor([prompt])).allclose(logits[:1], atol=1e-4)
