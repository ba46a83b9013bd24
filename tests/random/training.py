"""A fit that a few options describe, and runs of it that are watched, broken off and resumed."""

import math
import random
import signal
import warnings
from dataclasses import dataclass, fields

import spiraltorch as st
from spiraltorch import nn, optim

RATE = 0.05


@dataclass(frozen=True)
class Options:
    """The defaults are the plainest fit."""

    seed: int = 0
    rows: int = 6
    batch: int = 2
    shuffle: bool = False
    drop_last: bool = False
    prefetch: int = 0
    listed: bool = False  # batches come from a list, not from a loader
    weighted: bool = False  # with it
    dropout: bool = False
    ball: bool = False
    rule: str = "fallback"  # or "tapes", "sgd", "adam", "riemannian"
    clip: bool = False
    schedule: str = ""  # or "step", "cosine", "warmup", "plateau"
    interval: str = "epoch"
    bands: bool = False  # a roundtable
    epochs: int = 3
    validation: bool = False
    metric: bool = False
    patience: int = -1  # no early stopping
    min_delta: float = 0.0
    restore: bool = False
    monitor: bool = False  # the metric, of the validation
    breaks: tuple = ()  # (how, epoch, batch) of each interruption
    former: bool = False  # another fit was stopped after its first batch


HOWS = ("raise", "after", "stop", "epoch", "start", "ctrl-c", "validation")


def random_options(seed: int) -> dict:
    """Options that differ from the plainest."""
    r = random.Random(seed)
    flag = lambda p=0.5: r.random() < p  # noqa: E731
    given = {
        "seed": r.randrange(1 << 16),
        "rows": r.randint(1, 30),
        "batch": r.randint(1, 9),
        "epochs": r.randint(1, 6),
        "prefetch": r.choice([0, 0, 1, 3]),
        "rule": r.choice(["fallback", "tapes", "sgd", "adam", "riemannian"]),
        "schedule": r.choice(["", "step", "cosine", "warmup", "plateau"]),
        "interval": r.choice(["epoch", "step"]),
        "patience": r.choice([-1, 0, 1, 1, 2, 3]),
        "min_delta": r.choice([0.0, 0.0, 1e-3, 0.05]),
    }
    for name in ("shuffle", "drop_last", "dropout", "ball", "clip", "validation", "metric"):
        given[name] = flag()
    given["restore"] = given["patience"] >= 0 and flag()
    given["monitor"] = given["validation"] and given["metric"] and flag()
    given["listed"] = flag(0.3)
    given["weighted"] = given["listed"] and flag()
    given["bands"] = flag(0.2)
    given["drop_last"] = given["drop_last"] and given["rows"] >= given["batch"]
    breaks = sorted(
        (r.randrange(given["epochs"]), r.randint(1, 4), r.choice(HOWS))
        for _ in range(r.randint(0, 3))
    )
    given["breaks"] = tuple((how, epoch, batch) for epoch, batch, how in breaks)
    given["former"] = not given["schedule"] and flag(0.2)
    plain = {field.name: field.default for field in fields(Options)}
    return {name: value for name, value in given.items() if value != plain[name]}


class Broken(Exception):
    """What an interruption raises."""


class Run:
    """The objects of one program, as a fresh process would build them."""

    def __init__(self, o: Options):
        self.o = o
        st.manual_seed(o.seed)
        x = st.Tensor.randn(o.rows, 3, seed=o.seed + 1)
        y = st.Tensor(o.rows, 1, [float((i * 7 + o.seed) % 3) for i in range(o.rows)])
        loader = st.dataset.from_tensors(x, y)
        loader = loader.shuffle(o.seed) if o.shuffle and not o.listed else loader
        loader = loader.batched(o.batch, drop_last=o.drop_last)
        self.batches = list(loader) if o.listed else loader.prefetch(o.prefetch)
        if o.weighted:
            weigh = lambda a: a.abs() @ st.Tensor.ones(3, 1) + 0.1  # noqa: E731
            self.batches = [(a, b, weigh(a)) for a, b in self.batches]
        self.checks = st.dataset.from_tensors(x * 1.1, y).batched(4)
        layers = [nn.Linear(3, 5, name="first"), nn.Tanh()]
        layers += [nn.Dropout(0.3)] if o.dropout else []
        layers += [nn.ManifoldMap(st.PoincareBall(), "expmap0")] if o.ball else []
        layers += [nn.PoincareMLR(5, 3, name="head") if o.ball else nn.Linear(5, 3, name="head")]
        self.net = nn.Sequential(layers)
        if o.rule == "tapes":
            session = st.SpiralSession(device="cpu", hyper_learning_rate=RATE)
            session.prepare_module(self.net)
        rules = {"sgd": optim.SGD, "adam": optim.Adam, "riemannian": optim.RiemannianAdam}
        own = rules[o.rule](self.net.parameters(), lr=RATE) if o.rule in rules else None
        self.trainer = st.ModuleTrainer(
            fallback_learning_rate=RATE,
            optimizer=own,
            scheduler=self._schedule(),
            clip_norm=0.5 if o.clip else None,
        )
        if o.former:
            self.fit(Stop())

    def _schedule(self):
        kinds = {
            "step": lambda i: optim.StepLR(3, 0.5, interval=i),
            "cosine": lambda i: optim.CosineLR(8, floor=0.25, interval=i),
            "warmup": lambda i: optim.WarmupLR(5, 0.2, interval=i),
            "plateau": lambda i: optim.PlateauLR(0.5, 1, interval=i),
        }
        return kinds[self.o.schedule](self.o.interval) if self.o.schedule else None

    def factor(self, t: int) -> float:
        """Of the schedule after t steps, by the formulas of docs/optimisers.md."""
        if self.o.schedule == "step":
            return 0.5 ** (t // 3)
        if self.o.schedule == "cosine":
            return 0.25 + 0.75 * (1 + math.cos(math.pi * min(t, 8) / 8)) / 2
        if self.o.schedule == "warmup":
            return 0.2 + 0.8 * min(t + 1, 5) / 5
        return 1.0

    def values(self) -> list:
        return [p.data() for p in self.net.parameters()]

    def fit(self, *callbacks, loss=None, validation=None):
        o = self.o
        early = None
        if o.patience >= 0:
            monitor = "accuracy" if o.monitor else ""
            early = st.EarlyStopping(o.patience, o.min_delta, o.restore, monitor=monitor)
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            return self.trainer.fit(
                self.net,
                loss or nn.CrossEntropy(),
                self.batches,
                o.epochs,
                (validation or self.checks) if o.validation else None,
                progress=False,
                callbacks=callbacks,
                early_stopping=early,
                schedule=st.RoundtableSchedule(4, 3, top_k=2, weights=(0.5, 1, 1))
                if o.bands
                else None,
                metrics=["accuracy"] if o.metric else [],
            )


class Stop:
    """Ends a fit after its first batch."""

    def on_batch_end(self, state):
        state.stop = True


class Watch:
    """Parameters and statistics after every batch and epoch."""

    def __init__(self, run: Run):
        self.run, self.batches, self.epochs = run, {}, []

    def on_batch_end(self, state):
        self.batches[state.epoch, state.batch] = (self.run.values(), state.stats)

    def on_epoch_end(self, state):
        self.epochs.append(self.run.values())


class Breaker:
    """Ends a fit once, in one of several ways, and leaves a checkpoint."""

    def __init__(self, run: Run, path: str, how: str, epoch: int, batch: int):
        self.run, self.path, self.at = run, path, (epoch, batch)
        self.how = "raise" if how == "stop" and run.o.restore else how
        self.done = False

    def _save(self):
        self.run.trainer.checkpoint(self.path)

    def _break(self, save: bool = True):
        self.done = True
        if save:
            self._save()
        raise Broken

    def on_epoch_start(self, state):
        if self.how == "start" and state.epoch == self.at[0]:
            self._break()

    def on_batch_end(self, state):
        if (state.epoch, state.batch) != self.at:
            return
        if self.how in ("raise", "after"):
            self._break(save=self.how == "raise")
        if self.how == "stop":
            self.done = state.stop = True
        if self.how == "ctrl-c":
            self.done = True
            signal.raise_signal(signal.SIGINT)  # on this thread, at once

    def on_epoch_end(self, state):
        if self.how == "epoch" and state.epoch == self.at[0]:
            self._break()

    def checks(self):
        """Validation batches, which end with an error where that is asked for."""
        breaker = self

        class Checks:
            passes = breaker.run.trainer.epoch

            def __iter__(self):
                self.passes += 1
                for i, batch in enumerate(breaker.run.checks):
                    if breaker.how == "validation" and i == 0 and self.passes > breaker.at[0]:
                        breaker._break(save=False)
                    yield batch

        return Checks()

    def fit(self):
        """The history, or None where the fit was broken off."""
        try:
            history = self.run.fit(self, validation=self.checks())
        except (Broken, KeyboardInterrupt):
            history = None
        if self.done and self.how in ("after", "stop", "ctrl-c", "validation"):
            self._save()
        return None if self.done else history
