"""Ways to train a small model, as a table that runs on every device."""

import numpy as np

import spiraltorch as st
from spiraltorch import nn, optim

ROWS, CLASSES, TABLE_ROWS = 12, 3, 400
RANDOM = np.random.default_rng(0)
FEATURES = RANDOM.standard_normal((ROWS, 5), np.float32)
LABELS = np.float32(RANDOM.integers(CLASSES, size=(ROWS, 1)))
IDS = np.float32(RANDOM.integers(6, size=(ROWS, 1)) * 50)  # most rows are read twice
BALL, HYPERBOLOID = st.PoincareBall(), st.Lorentz()


def network(*middle):
    return [nn.Linear(5, 8), nn.Tanh(), *middle, nn.Linear(8, CLASSES)]


def deep():
    return [nn.Linear(5, 8), *(nn.Residual(nn.Linear(8, 8)) for _ in range(13)), nn.Linear(8, 3)]


def hyperbolic():
    return [nn.Linear(5, 4), BALL.expmap0, nn.PoincareLinear(4, 4), nn.PoincareMLR(4, CLASSES)]


def table():
    return [nn.Embedding(TABLE_ROWS, 8), nn.Linear(8, CLASSES)]


def table_of_points():
    return [nn.PoincareEmbedding(TABLE_ROWS, 4), nn.PoincareMLR(4, CLASSES)]


class HyperboloidTable(nn.Module):
    def __init__(self):
        super().__init__()
        vectors = HYPERBOLOID.lift(st.Tensor.randn(ROWS, CLASSES - 1, seed=1) * 0.3)
        self.points = nn.Parameter(HYPERBOLOID.expmap0(vectors), HYPERBOLOID)

    def forward(self, x):
        return x[:, :CLASSES] + self.points


def lazy(kind):
    return lambda parameters: kind(parameters, lr=0.01, lazy=True)


def with_weights(*weights, **options):
    return {"top_k": 3, "bottom_k": 3, "weights": weights, **options}


def single_layer():
    return [nn.Linear(5, CLASSES)]


RAW = {"x": FEATURES * 1e3 + 1e3, "y": FEATURES[:, :CLASSES], "loss": nn.MeanSquaredError}

# Each row has the layers, and the arguments of `Job`.
JOBS = {
    "default step": (network, {}),
    "default step of 30 parameters": (deep, {}),
    "plain tapes": (network, {"session": {"hyper_learning_rate": 0.1, "default_step": False}}),
    "clipped tapes": (network, {"clip_norm": 0.01}),
    "hyperbolic tapes": (hyperbolic, {}),
    "tapes on the hyperboloid": (lambda: [HyperboloidTable()], {}),
    "tapes of a table": (table, {"x": IDS}),
    "clipped tapes of a table": (table, {"x": IDS, "clip_norm": 0.01}),
    "tapes of a table of points": (table_of_points, {"x": IDS}),
    "Adam": (network, {"optimizer": optim.Adam}),
    "clipped AdamW": (deep, {"optimizer": optim.AdamW, "clip_norm": 0.01}),
    "Riemannian Adam": (hyperbolic, {"optimizer": optim.RiemannianAdam}),
    "lazy Adam": (table, {"x": IDS, "optimizer": lazy(optim.Adam)}),
    "lazy Riemannian Adam": (table_of_points, {"x": IDS, "optimizer": lazy(optim.RiemannianAdam)}),
    "SGD of a table": (table, {"x": IDS, "optimizer": lambda p: optim.SGD(p, lr=0.1)}),
    "clipped lazy Adam on the hyperboloid": (
        lambda: [HyperboloidTable()],
        {"optimizer": lazy(optim.RiemannianAdam), "clip_norm": 0.01},
    ),
    "roundtable": (network, {"roundtable": with_weights(0, 1, 2)}),
    "roundtable of rows": (network, {"roundtable": with_weights(0, 1, 1, by="row")}),
    "raw columns": (single_layer, RAW),
    "raw columns with weights and a roundtable": (
        single_layer,
        RAW | {"weights": True, "roundtable": with_weights(0, 1, 2)},
    ),
    "head on a frozen body": (
        lambda: [nn.Linear(5, 5).requires_grad_(False), *single_layer()],
        RAW,
    ),
    "hyperbolic head on raw columns": (lambda: [nn.HyperbolicHead(5, CLASSES)], RAW),
    "dropout": (lambda: network(nn.Dropout(0.25)), {}),
    "metrics": (network, {"metrics": ["accuracy", "f1"]}),
    "metrics of several labels": (
        network,
        {
            "metrics": ["f1"],
            "loss": nn.BinaryCrossEntropy,
            "y": np.float32(FEATURES[:, :3] > 0),
            "final waits": 2,  # for the kind of the targets, and for the metric
        },
    ),
    "weights": (
        network,
        {"loss": lambda: nn.CrossEntropy(class_weights=[1, 2, 3]), "weights": True},
    ),
    "ignored class": (network, {"loss": lambda: nn.CrossEntropy(ignore_index=1)}),
}


class Job:
    """A model with its trainer. Every batch has the same rows, which are on the host."""

    def __init__(self, name, device, **changes):
        layers, options = JOBS[name]
        self.options = options = options | changes
        self.session = st.SpiralSession(device, seed=0, **options.get("session", {}))
        self.model = self.session.prepare_module(nn.Sequential(layers()))
        optimizer = options.get("optimizer", lambda _: None)(self.model.parameters())
        self.trainer = self.session.trainer(optimizer, clip_norm=options.get("clip_norm"))
        self.loss = options.get("loss", nn.CrossEntropy)()
        self.batch = [options.get("x", FEATURES), options.get("y", LABELS)]
        if options.get("weights"):
            self.batch.append(np.float32(1 + LABELS))

    def fit(self, steps):
        x, y, *weights = (np.concatenate([part] * steps) for part in self.batch)
        loader = st.dataset.from_tensors(x, y, weights=weights[0] if weights else None)
        more = {"metrics": self.options.get("metrics", [])}
        if "roundtable" in self.options:
            more["schedule"] = self.session.roundtable(ROWS, CLASSES, **self.options["roundtable"])
        history = self.trainer.fit(
            self.model, self.loss, loader.batched(ROWS), 1, progress=False, **more
        )
        return history[0][0]

    def values(self):
        return [value for parameter in self.model.parameters() for value in parameter.data()]

    def result(self, steps):
        """The statistics of an epoch, followed by the parameters."""
        stats = self.fit(steps)
        energy = stats.band_energy
        energies = [] if energy is None else [energy.above, energy.here, energy.beneath]
        return [
            stats.mean_loss,
            stats.grad_norm,
            *energies,
            *stats.metrics.values(),
            *self.values(),
        ]
