"""Opens files that describe their layers, and pickles that name the layers' settings.

Exit 0 only if all hold. `--make` wrote the files of 0.8.0, once. With `--weights` it only loads
the files into models that it creates, which release 0.7.0 can do too.
"""

import json
import pathlib
import pickle
import sys

import spiraltorch as st
from spiraltorch import nn

FILES = pathlib.Path(__file__).resolve().with_name("files")
X = st.Tensor.randn(3, 4, seed=1) * 0.2
IDS = st.Tensor(1, 3, [6, 7, 8])
GRAPH = st.SparseMatrix.from_edges([(0, 1), (1, 2)], self_loops=True)


def counter() -> nn.Module:
    """The model of "Generating text" in docs/nn.md."""
    tokens, places = nn.Embedding(10, 32, std=0.02), nn.LearnedPositions(8, 32, std=0.02)
    block = nn.TransformerBlock(32, 4, causal=True)
    return nn.Packed(nn.Sequential(tokens, places, block, nn.TiedLinear(tokens)))


def catalogue() -> nn.ModuleList:
    """All other layers, with settings that are not their defaults."""
    topos, ball = st.OpenTopos(-0.5, saturation=0.25), nn.LearnableBall(-0.5)
    llama = {"norm": "rms", "gated": True, "kv_heads": 1, "rotary_base": 50.0, "bias": False}
    return nn.ModuleList([
        nn.Sequential(nn.Linear(4, 4, init="xavier"), nn.Gelu("tanh"), nn.Dropout(0.1), nn.LayerNorm(4, 0.01)),
        nn.Sequential(nn.Residual(nn.SiLU()), nn.Relu(), nn.Tanh(), nn.Sigmoid(), nn.Softmax()),
        nn.Sequential(nn.SinusoidalPositions(3, 4), nn.RotaryPositions(2, 7.0), nn.MeanPooling()),
        nn.Sequential(nn.TransformerBlock(4, 2, 6, activation="silu", norm_first=True, **llama), nn.LastTokenPooling()),
        nn.Packed(nn.Sequential(nn.MultiheadAttention(2, 2), nn.FirstTokenPooling()), token_dim=2, padding=-1),
        nn.Sequential(
            nn.ZSpaceProjector(topos, st.NgramEncoder(8, -0.5, ["tea"]), 0.5), nn.PoincareLinear(4, 3, -0.5),
            nn.PoincareBatchNorm(3, -0.5, eps=0.01), nn.PoincareFC(3, 3, -0.5), nn.PoincareMLR(3, 2, -0.5, logit_scale=3),
        ),
        nn.ZSpaceProjector(topos, st.LanguageWaveEncoder(-0.5, 0.25), 1.0, inverse=True),
        nn.Sequential(nn.LearnableLorentz(-2.0), nn.LorentzLinear(4, 3, -2.0), nn.LorentzMLR(3, 2, -2.0, logit_scale=3)),
        nn.PoincareEmbedding(10, 2, -0.5, rim=0.999999),
        nn.GraphConv(4, 2, bias=False),
        nn.GraphAttention(4, 2, heads=2, negative_slope=0.5),
        nn.HyperbolicGraphConv(4, 2, ball, output_ball=st.PoincareBall(-2.0), relu=False),
        nn.HyperbolicGraphAttention(4, 2, ball, euclidean_input=True),
    ])


def lengths_for(layer: nn.Module) -> dict[str, int]:
    """The rows of X are one sequence for the layers that pool them."""
    return {"lengths": len(X)} if isinstance(layer, nn.Sequential) and "Pooling" in repr(layer) else {}


def outputs(model: nn.Module) -> list[float]:
    if not isinstance(model, nn.ModuleList):
        return model.eval()(IDS).data()
    inputs = {"Graph": (X, GRAPH), "Embedding": (IDS,), "": (X,)}
    found = [layer(*next(x for word, x in inputs.items() if word in type(layer).__name__), **lengths_for(layer)) for layer in model.eval()]
    return [number for output in found for number in output.data()]


def make() -> None:
    st.manual_seed(0)
    model, layers = counter(), catalogue()
    windows = st.dataset.from_tokens([i % 10 for i in range(900)], 8, stride=3).shuffle(0).batched(16)
    trainer = st.ModuleTrainer(optimizer=st.optim.Adam(model.parameters(), lr=0.01))
    trainer.fit(model, nn.CrossEntropy(), windows, 5, progress=False)
    model.save(FILES / "layers-counter.safetensors")
    layers.save(FILES / "layers-catalogue.safetensors")
    st.ModuleTrainer().checkpoint(FILES / "layers-checkpoint.safetensors", layers)
    (FILES / "layers-catalogue.pickle").write_bytes(pickle.dumps(layers))
    (FILES / "layers-outputs.json").write_text(json.dumps({"counter": outputs(model), "catalogue": outputs(layers)}))


def check(model: nn.Module, name: str) -> None:
    expected = json.loads((FILES / "layers-outputs.json").read_text())[name]
    assert all(abs(a - b) < 1e-4 for a, b in zip(outputs(model), expected, strict=True)), name


if __name__ == "__main__":
    if sys.argv[1:] == ["--make"]:
        make()
    for file, create in ("counter", counter), ("catalogue", catalogue), ("checkpoint", catalogue):
        path, created = FILES / f"layers-{file}.safetensors", create()
        created.load(path)
        check(created, create.__name__)
        if sys.argv[1:] != ["--weights"]:
            assert repr(nn.open(path)) == repr(created), file
            check(nn.open(path), create.__name__)
    check(pickle.loads((FILES / "layers-catalogue.pickle").read_bytes()), "catalogue")
    print("4 files with layers: 0 failures")
