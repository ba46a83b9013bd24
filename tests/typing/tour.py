"""Every public area, used as the README and the documentation use it."""

import pathlib
import tempfile

import numpy as np

import spiraltorch as st
from spiraltorch import dataset, embed, geometry, nn, optim, search, sot

here = pathlib.Path(tempfile.mkdtemp())


def tensors() -> st.Tensor:
    x = st.Tensor.randn(4, 3, seed=1)
    w = st.Tensor(3, 1, [0.5, -1.0, 2.0], requires_grad=True)
    loss = ((x @ w).tanh() ** 2 / 2 + 1 - 0.5 * x[:, :1]).mean()
    loss.backward()
    assert w.grad is not None
    first: st.Tensor = x[0]
    x[0, 0] = 2
    x[1:] = first
    (3 * w[1, 0] ** 2).backward()
    with st.no_grad():
        print(first.tolist()[0] + x[0, 0], w.grad.clone().shape()[0], float(loss), len(x))
    x.save(here / "x.safetensors")
    z = st.ComplexTensor(1, 2, [1 + 2j, 3]) * 2j
    print((z @ z.conj().to_tensor().reshape(2, 2)).abs().tolist(), z[0, 1].real, z[:, 0].angle())
    return st.Tensor.cat_rows([x, st.Tensor.load(str(here / "x.safetensors"))])


def arrays() -> list[str]:
    a = np.ones((3, 2), np.float32)
    x = st.Tensor(a, requires_grad=True)
    distances = st.PoincareBall().dist(a * 0.1, [[0.1, 0.2]])
    print(st.topk(a, 1).values.numpy().mean(), distances.var(ddof=1).item(), x.std(dim=1).tolist())
    positive = (x > 0) & ~x.eq(2.0)
    x.detach()[positive] = 0.5
    loss = nn.MeanSquaredError()(nn.Linear(2, 1)(a), np.zeros(3))
    chosen = st.where(positive, x, 0) + x[[0, 1, 2]] + x[np.array([True, True, True])]
    print(loss.item(), chosen[:, [0]].tolist(), x[positive].ndim, positive.count(), x.dtype)
    return [["first", "second", "third"][int(i)] for i in x.argmax(0).data()]


def ball(points: st.Tensor) -> float:
    manifold = st.PoincareBall(-1.0)
    inside = geometry.expmap0(points * 0.1, manifold)
    middle = manifold.frechet_mean(inside, weights=[1.0] * len(inside))
    half = manifold.geodesic(inside[:1], middle, 0.5)
    far: float = geometry.dist(half, middle, manifold).item()
    upper = st.Lorentz(-1.0).from_poincare(inside)
    manifold.view(inside, here / "ball.svg", values=range(len(inside)))
    return far + geometry.dist_matrix(upper, None, st.Lorentz()).max().item()


def tree() -> list[tuple[str, float]]:
    edges = [("dog", "mammal"), ("cat", "mammal"), ("mammal", "animal"), ("eel", "animal")]
    animals = embed.Hierarchy.from_edges(edges)

    def report(progress: embed.EmbeddingProgress) -> bool:
        return progress.epoch < 20

    embedding = embed.HierarchyEmbedding(dim=2, objective="focused", epochs=30, burn_in=0)
    embedding.fit(animals, report)
    embedding.resume(animals, progress=lambda p: print(p.loss))
    evaluation = embedding.evaluate(animals)
    print(evaluation.map, {depth: one.mean_rank for depth, one in evaluation.per_depth.items()})
    print(embedding.options["dim"], embedding["dog"].tolist(), "cat" in embedding, *embedding)
    print([child.upper() for child, parent in animals.edges_by_name() if parent == "animal"])
    print(sum(weight for _, _, weight in animals.edges), embedding.numpy().shape)
    embedding.view(here / "animals.html", animals, title="Animals")
    index = search.Index(embedding)
    rows, distances = index.nearest(embedding["dog"], 2)
    print(rows.tolist(), distances.tolist(), index.nearest("dog", 1), index.within("dog", 0.1))
    same = embed.HierarchyEmbedding(**embedding.options)
    same.fit(animals)
    return embedding.nearest("dog", 2) + same.nearest(embedding["dog"], 1)


class Block(nn.Module):
    scale: st.Tensor  # a buffer

    def __init__(self, dim: int) -> None:
        super().__init__()
        self.inner = nn.Sequential([nn.Linear(dim, dim), nn.Gelu(), nn.Dropout(0.1)])
        self.heads = nn.ModuleList(nn.Linear(dim, 2) for _ in range(2))
        self.register_buffer("scale", st.Tensor.ones(1, dim))

    def forward(self, x: st.Tensor) -> st.Tensor:
        return self.heads[0](x * self.scale + self.inner(x))

    def train(self, mode: bool = True) -> "Block":
        super().train(mode)
        self.inner[-1].eval()
        return self


class Close(st.Metric):
    """The share of numbers that are right up to a tenth."""

    def __init__(self) -> None:
        super().__init__()
        self.gaps: list[float] = []

    def update(self, prediction: st.Tensor, target: st.Tensor) -> None:
        self.gaps += (prediction - target).abs().data()

    def value(self) -> float:
        return sum(gap < 0.1 for gap in self.gaps) / len(self.gaps)


class Patience:
    def on_epoch_end(self, state: st.FitState) -> None:
        state.stop = state.stats.mean_loss < 0.01 and state.trainer.epoch > 3


def far_off(prediction: st.Tensor, target: st.Tensor) -> float:
    return (prediction - target).abs().max().item()


def training(x: st.Tensor) -> st.Prediction:
    y = x.sum(axis=1, keepdim=True).relu() @ st.Tensor.ones(1, 2)
    train, check = dataset.from_tensors(x, y).shuffle(7).holdout(0.25)
    batches = train.map(lambda a, b: (a * 2, b)).batched(2).prefetch(1)
    net = nn.Sequential([Block(3), nn.Linear(2, 2, bias=False)])
    adam = optim.Adam(net.parameters(), lr=0.01, betas=(0.9, 0.99))
    adam.param_groups[0]["lr"] = 0.02
    trainer = st.ModuleTrainer("cpu", optimizer=adam, scheduler=optim.CosineLR(4), clip_norm=1.0)
    history = trainer.fit(
        net,
        nn.Huber(delta=0.5),
        batches,
        4,
        check,
        progress=lambda event: print(event.epoch, event.stats.mean_loss),
        callbacks=[Patience()],
        early_stopping=st.EarlyStopping(patience=2, monitor="far_off"),
        metrics=["r2", Close(), far_off],
    )
    for epoch, validation in history:
        print(epoch.mean_loss, validation.metrics["r2"] if validation else None)
    print(history[-1][0].grad_norm, history.curve().series["loss"][0], history.stopped)
    trainer.evaluate(net, lambda p, t: (p - t).abs().mean(), [(x, y)])
    trainer.checkpoint(here / "run.safetensors")
    print(net.load_state_dict(net.state_dict()).missing, net[0].training, len(net[:1]))
    return st.predict(net, x)


def tables() -> str:
    rows = [{"size": i % 7 + 0.5, "kind": "big" if i % 7 > 3 else "small"} for i in range(60)]
    fit = st.fit_table(rows, "kind", epochs=3, skip=None, progress=False)
    fit.model.save(here / "kind.model")
    print(fit.report.metrics["accuracy"], fit.report.baseline)
    label, share = st.TableModel.open(here / "kind.model").predict(rows[:2]).top(1)[0][0]
    return f"{label} {share:.2f}"


def ranks(scores: st.Tensor) -> list[list[int]]:
    values, columns = st.topk(scores, 2)
    plan = st.plan("bottomk", scores.rows, scores.cols, 1)
    print(
        values + 1, st.rank(plan, scores).values.tolist(), plan["choice"]["workgroup"], dict(plan)
    )
    return list(columns.tolist())


def z_space() -> st.Tensor:
    with st.SpiralSession(device="cpu", seed=3) as session:
        print(session.device.effective, session.device.upper(), session.device_caps()["available"])
        densities = [st.Tensor(1, 2, [0.7, 0.3]), st.Tensor(1, 2, [0.2, 0.8])]
        middle = session.barycenter(densities, weights=[0.5, 0.5])
        tape = session.hypergrad(*middle.density.shape())
        session.align_hypergrad(tape, middle)
        model = session.prepare_module(nn.Linear(2, 2))
        print(model.weight.tape, st.z_space_barycenter(densities)["objective"])
        trace = session.trace(densities[0], sot={"steps": 8}).via(model, output=1)
        plan = trace.sot_plan or sot.generate_plan(8)
        print(plan.polyline()[0][2], trace.resonate().contributions(), st.devices()[0]["device"])
    encoder = st.NgramEncoder(8, texts=["a cat", "a dog"])
    projector = nn.ZSpaceProjector(st.OpenTopos(-1.0), encoder)
    return projector.project_spiral(plan)


if __name__ == "__main__":
    st.manual_seed(1)
    data = tensors()
    print(arrays(), ball(data), tree(), training(data).outputs, tables(), ranks(data), z_space())
