"""Opens files with recorded programs, manifold maps and text encoders, and a pickle of such a model.

Exit 0 only if all hold. `--make` wrote the files of 0.9.0, once. With `--weights` it only loads a
file into the class that wrote it, which release 0.8.0 can do too.
"""

import json
import pathlib
import pickle
import sys
import warnings

import spiraltorch as st
from spiraltorch import nn

FILES = pathlib.Path(__file__).resolve().with_name("files")
TEXTS = ["green tea", "black tea", "claw hammer", "rubber hammer"]
ENCODERS = {"ngrams": st.NgramEncoder(8, -0.5, TEXTS), "waves": st.LanguageWaveEncoder(-1.0, 0.5)}
UNARY = """abs acos asin asinh atanh cos cosh exp expm1 log log1p relu sigmoid sin sinh softplus sqrt
    tanh clone detach transpose softmax log_softmax"""
REDUCTIONS = "sum mean max min amax amin norm var std argmax argmin cumsum"


def inputs(rows: int) -> tuple[st.Tensor, st.IndexTensor, st.SparseMatrix]:
    x = st.Tensor(rows, 4, [0.05 + (7 * i % 17) / 50 for i in range(4 * rows)])
    graph = st.SparseMatrix.from_edges([(i, (i + 1) % rows) for i in range(rows)], directed=True)
    return x, st.IndexTensor([[i % 4, (i + 1) % 4] for i in range(rows)]), graph


def of_a_manifold(s, h, x, matrix):
    lift = getattr(s, "lift", lambda v: v)
    p, q = s.expmap0(lift(h)), s.expmap0(lift(x))
    v = s.logmap(p, q)
    return p, v, [
        s.logmap0(p), s.project(p), s.expmap(p, v), s.mobius_add(p, q), s.dist(p, q, True), s.dist_matrix(p, q),
        s.geodesic(p, q, 0.3), s.mobius_scalar(2, p), s.mobius_matvec(matrix, p), s.gyration(p, q, v),
        s.parallel_transport(p, q, v), s.conformal_factor(p), s.egrad2rgrad(p, v), s.gyromidpoint(p, x[:, :1]),
        s.frechet_mean(p[:2], [1, 2], 1e-8, 500),
    ]  # fmt: skip


class Everything(nn.Module):
    """Uses every operation, every kind of operand, and a member of an enclosing module."""

    def __init__(self) -> None:
        super().__init__()
        self.body = nn.Sequential(nn.Linear(4, 4), lambda h: h * self.gain, st.PoincareBall().expmap0)
        self.gain, self.matrix = nn.Parameter(st.Tensor.full(1, 4, 0.7)), nn.Parameter(0.3 * st.Tensor.randn(4, 4))
        self.ball, self.attention = nn.LearnableBall(-0.5), nn.MultiheadAttention(4, 2)
        self.register_buffer("shift", st.Tensor.full(1, 4, 0.01))

    def forward(self, x, i, g):
        h, m, ball, space = x * self.gain + self.shift, self.matrix, self.ball, st.Lorentz(-0.5)
        big, small, fixed = h > 0.1, x <= 0.3, st.SparseMatrix.from_edges([(0, 1), (2, 3)])
        p, _, of_ball = of_a_manifold(ball, h, x, m)
        q, v, of_space = of_a_manifold(space, h, x, m)
        return {
            "unary": [getattr(h, name)() for name in UNARY.split()],
            "reductions": [getattr(h, name)(axis=1) for name in REDUCTIONS.split()],
            "arithmetic": (
                (h + 1).acosh(), -h, h - x, h / x, h.maximum(x), h.minimum(0.2), h.atan2(x), h ** 0.3, h.scale(3), h @ m,
                h.clamp(0.1, float("inf")), (h - 0.2).leaky_relu(0.3), h.project_to_poincare(-0.5), h.std(0, ddof=1),
            ),
            "masks": [h < x, h >= 0.2, h.eq(x), h.ne(x), ~big, big & small, big | small, (big ^ small).to_tensor()],
            "selections": [
                st.where(big, h, 0), st.where([[True, False, True, True]], h, x), h[1:, [3, 0]], h[:, -1], h[big], i[1:],
                h.gather(1, i), m.index_select(i[:, 0]), m.index_add(i[:, 0], h), st.IndexTensor(i.to_tensor()),
                st.Tensor.cat_rows([h, x]), st.Tensor.cat_cols([h, x]), *st.topk(h, 2), *st.midk(h, 1), *st.bottomk(h, 3),
                h.reshape((x.rows + 1 - 1) * 4 // 2, 7 % (x.cols + 1)),
            ],
            "sparse": [
                g @ h, h.T @ g, g.T, g.softmax(), g.normalize("row"), g.with_self_loops(), g.to_dense(), fixed @ m,
                g.index_select([1, 0]), g.with_values(2 * g.values()), g.row_indices(), g.col_indices(),
            ],
            "functions": [
                self.body(x), self.attention(h, x, x, lengths=len(x))[0], nn.Gelu("tanh")(h), st.attention(h, x, h, heads=2, causal=True, lengths=len(x)),
                nn.positions(h, len(x)), nn.fermi_dirac(h, 1, 0.5), nn.entailment_energy(h, x, ball, 0.05),
                *st.sampled_products(h, m, i), st.geometry.sampled_dist(h, m / 9, i, st.PoincareBall(), True),
            ],
            "ball": [
                *of_ball, ball.to_lorentz(p), ball.group_means(p[:2], [1, 0]), ball.to_unit(p), ball.from_unit(p),
                ball.curvature(), ball.radius(), nn.Euclidean.dist(h, x),
            ],
            "hyperboloid": [
                *of_space, space.drop(q), space.from_poincare(h), space.to_poincare(q), space.from_poincare_tangent(h, x),
                space.to_poincare_tangent(q, v),
            ],
        }  # fmt: skip


def numbers(model: nn.Module) -> list[float]:
    """The outputs for another number of rows than the example had."""
    outputs = [x for group in model.eval()(*inputs(5)).values() for x in group]
    dense = [x.to_dense() if isinstance(x, st.SparseMatrix) else x for x in outputs]
    return [float(number) for x in dense for number in x.flatten().tolist()]


def make() -> None:
    st.manual_seed(0)
    model = Everything()
    model.save(FILES / "recording.safetensors", example=inputs(3))
    (FILES / "recording.pickle").write_bytes(pickle.dumps(nn.open(FILES / "recording.safetensors")))
    expected = {"recording": numbers(model)}
    for name, encoder in ENCODERS.items():
        layer, loader = nn.Linear(8, 2), st.dataset.from_text(TEXTS, encoder, [0, 0, 1, 1], 8)
        st.ModuleTrainer().fit(layer, nn.CrossEntropy(), loader.batched(4), 3, progress=False)
        layer.save(FILES / f"texts-{name}.safetensors")
        expected[name] = layer(encoder.encode_z_space("mint tea", 8)).data()
    rounded = {name: [round(x, 6) for x in values] for name, values in expected.items()}
    (FILES / "recording-outputs.json").write_text(json.dumps(rounded))


def check(found: list[float], name: str) -> None:
    expected = json.loads((FILES / "recording-outputs.json").read_text())[name]
    assert all(abs(a - b) < 1e-4 * (1 + abs(b)) for a, b in zip(found, expected, strict=True)), name


if __name__ == "__main__":
    warnings.simplefilter("error")
    if sys.argv[1:] == ["--make"]:
        make()
    created = Everything()
    created.load(FILES / "recording.safetensors")
    check(numbers(created), "recording")
    if sys.argv[1:] != ["--weights"]:
        check(numbers(nn.open(FILES / "recording.safetensors")), "recording")
        check(numbers(pickle.loads((FILES / "recording.pickle").read_bytes())), "recording")
        for name in ENCODERS:
            opened = nn.open(FILES / f"texts-{name}.safetensors")
            check(st.predict(opened, ["mint tea"]).outputs.data(), name)
    print("4 files with recordings and encoders: 0 failures")
