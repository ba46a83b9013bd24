"""Seeded programs of what users do with a model, and the invariants of each action.

`Life(seed, folder).run()` draws a model, an update rule and actions. Each action asserts what must
hold across it. The other arguments add interruptions that must change nothing, or a twin in another
library that follows the same program.
"""

import copy
import os
import pickle
import random

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn, optim

LIVES = 3000 if os.environ.get("SPIRALTORCH_LONG_TESTS") else 100
HIDDEN = 5
TOWNS = {"Kiel": 2.0, "Rome": -1.0, "Oslo": 0.5, "Bari": -2.5}
RULES = {
    "tapes": None,
    "sgd": ("SGD", {"lr": 0.01, "momentum": 0.5}),
    "adam": ("Adam", {"lr": 0.01}),
    "amsgrad": ("Adam", {"lr": 0.01, "amsgrad": True}),
    "adamw": ("AdamW", {"lr": 0.01, "weight_decay": 0.1}),
}
# The default step's bound, max(0.02 / (1 + t/30), 0.001), is least from this count on.
STEPS_TO_LEAST_BOUND = 570


def month(number):
    """Returns a table whose frequencies, scales, classes and inferred kinds differ by month.

    The first one has every value. In a short one, `rooms` looks like a number, not a category.
    """
    draw = random.Random(number)
    count = 72 if number == 0 else draw.choice([16, 24, 72])
    shift = 0 if number == 0 else draw.uniform(-1, 1)
    table = {
        "town": [*TOWNS, *draw.choices(list(TOWNS), [draw.random() for _ in TOWNS], k=count - 4)],
        "rooms": [
            1,
            2,
            3,
            *draw.choices([1, 2, 3], [draw.random() for _ in range(3)], k=count - 3),
        ],
        "area": [50 + 10 * draw.gauss(shift, 1) for _ in range(count)],
    }
    prices = [
        TOWNS[town] + (area - 50) / 10
        for town, area in zip(table["town"], table["area"], strict=True)
    ]
    kinds = ["low", "middle", "top"] if number == 0 or draw.random() < 0.5 else ["middle", "top"]
    ranks = np.argsort(np.argsort(prices))
    return table, {"price": prices, "kind": [kinds[rank * len(kinds) // count] for rank in ranks]}


class OnHyperboloid(nn.Module):
    """Gives the distances to trained points of the hyperboloid."""

    def __init__(self):
        super().__init__()
        space = st.Lorentz()
        self.points = nn.Parameter(
            space.expmap0(space.lift(0.3 * st.Tensor.randn(HIDDEN, HIDDEN))), space
        )

    def forward(self, x):
        space = self.points.manifold
        return space.dist_matrix(space.expmap0(space.lift(x)), self.points)


def new_head(geometry, outputs):
    if geometry == "ball":
        return nn.PoincareMLR(HIDDEN, outputs, name="head")
    if geometry == "hyperboloid":
        return nn.Sequential(
            st.Lorentz().lift, st.Lorentz().expmap0, nn.LorentzMLR(HIDDEN, outputs, name="head")
        )
    return nn.Linear(HIDDEN, outputs, name="head")


def new_model(geometry, width, outputs, dropout):
    body = nn.Sequential(nn.Linear(width, HIDDEN, name="body"), nn.Tanh(), nn.Dropout(dropout))
    if geometry == "ball":
        middle = [
            st.PoincareBall().expmap0,
            nn.PoincareBatchNorm(HIDDEN),
            nn.PoincareLinear(HIDDEN, HIDDEN),
        ]
    elif geometry == "hyperboloid":
        middle = [OnHyperboloid(), nn.Tanh()]
    else:
        middle = [nn.Linear(HIDDEN, HIDDEN, name="middle"), nn.Tanh()]
    model = nn.Sequential(
        body, nn.Sequential(*middle, nn.Dropout(0.0)), new_head(geometry, outputs)
    )

    # One buffer has a dot in its name, and two layers share another one.
    body[0].register_buffer("input.mean", st.Tensor.ones(1, 2))
    shared = st.Tensor.full(1, 3, 2)
    body[0].register_buffer("table", shared)
    body[1].register_buffer("table", shared)
    return model


def values_of(module):
    return {name: tensor.data() for name, tensor in module.state_dict().items()}


class Stopped(Exception):
    pass


class Life:
    def __init__(self, seed, folder, *, is_interrupted=False, twin=None):
        self.draw = random.Random(seed)
        self.breaks = random.Random(-seed) if is_interrupted else None
        self.file, self.twin = folder / "life.safetensors", twin
        self.geometry = "flat" if twin else self.draw.choice(["flat", "ball", "hyperboloid"])
        self.rule = self.draw.choice([rule for rule in RULES if not twin or rule != "tapes"])
        self.target = self.draw.choice(["kind", "price"])
        self.loss = nn.CrossEntropy() if self.target == "kind" else nn.MeanSquaredError()
        self.month, self.log = 0, []
        self.encoding = self.table().loader().encoding
        self.outputs = len(self.encoding.classes) or 1

        st.manual_seed(seed)
        self.session = st.SpiralSession(device="cpu")
        self.model = self.blank_model()
        self.evaluated = set()  # the parts that were put into evaluation mode
        self.new_trainer()
        self.fit()

    def run(self, actions=10):
        """Returns the predictions after each action, and the last state."""
        weights = {
            self.fit: 3,
            self.own_steps: 3,
            self.freeze_or_unfreeze: 3,
            self.set_mode_of_a_part: 1,
            self.new_table: 2,
            self.replace_head: 1,
            self.save_and_open: 1,
            self.save_and_load: 1,
            self.make_copy: 1,
            self.train_at_no_rate: 1,
            self.fail: 1,
        }
        history = []
        for action in self.draw.choices(list(weights), list(weights.values()), k=actions):
            self.log.append(action.__name__)
            frozen = [part for part in range(3) if self.is_frozen(part)]
            before = [values_of(self.model[part]) for part in frozen]
            action()
            if action != self.replace_head:
                assert [values_of(self.model[part]) for part in frozen] == before, self.log
            if self.twin:
                self.twin.compare(self.model, self.log)
            history.append(self.predictions(self.model))
            self.maybe_continue_with_a_copy()
            self.maybe_resume()
        return history, values_of(self.model)

    # Parts of the program.

    def rows(self):
        inputs, targets = month(self.month)
        return {**inputs, self.target: targets[self.target]}

    def table(self):
        return st.dataset.from_table(self.rows(), self.target)

    def batches(self):
        """Returns the table's batches in the first encoding, without the code that trainers use."""
        rows, classes = self.rows(), self.encoding.classes
        x = self.encoding.encode(rows)
        y = st.Tensor([[float(classes.index(v)) if classes else v] for v in rows[self.target]])
        return list(st.dataset.from_tensors(x, y).batched(8))

    def blank_model(self):
        return new_model(self.geometry, self.encoding.width, self.outputs, 0 if self.twin else 0.2)

    def new_trainer(self, optimizer=None):
        if self.rule == "tapes":
            self.session.prepare_module(self.model)
        elif optimizer is None:
            name, options = RULES[self.rule]
            optimizer = getattr(optim, name)(self.model.parameters(), **options)
            if self.twin:
                self.twin.restart(self.model, name, options)
        self.optimizer, self.trainer = optimizer, self.session.trainer(optimizer)

    def is_frozen(self, part):
        return not any(parameter.requires_grad for parameter in self.model[part].parameters())

    def predictions(self, model):
        return st.predict(model, month(0)[0]).outputs.tolist()

    def snapshot(self):
        state = self.optimizer.state_dict() if self.optimizer else {"slots": []}
        state["slots"] = [{k: v.data() for k, v in slots.items()} for slots in state["slots"]]
        modes = [module.training for module in self.model.modules()]
        counts = [p.tape.step_count() for p in self.model.parameters() if p.tape]
        return values_of(self.model), self.model.metadata(), modes, state, counts

    # Interruptions, which must change no later bit.

    def is_time_for_a_break(self):
        return self.breaks is not None and self.breaks.random() < 0.2

    def maybe_continue_with_a_copy(self):
        # With new tapes, a trained network begins a new job, with longer steps.
        if self.is_time_for_a_break() and self.rule != "tapes":
            duplicate = self.breaks.choice([copy.deepcopy, lambda x: pickle.loads(pickle.dumps(x))])
            self.model, optimizer = duplicate((self.model, self.optimizer))
            self.new_trainer(optimizer)

    def maybe_resume(self):
        if self.is_time_for_a_break():
            self.checkpoint()
            self.resume()

    def checkpoint(self):
        """Stores the run between two fits. The next one has a new loader, at its first epoch."""
        self.trainer.checkpoint(self.file, self.model, st.dataset.from_vec([]))

    def resume(self):
        """Continues with the same layers, modes and frozen parts, and nothing else of the run."""
        self.model = copy.deepcopy(self.model)
        state = self.model.state_dict()
        self.model.load_state_dict({k: v * 0.5 for k, v in state.items() if "::curvature" not in k})
        self.model.set_metadata("table", "")
        st.manual_seed(12345)
        self.new_trainer()
        self.trainer.resume(self.file, self.model)

    # Actions.

    def fit(self):
        epochs, seed = self.draw.randint(1, 2), self.draw.randrange(100)
        life = self

        class Watch:
            def on_batch_end(self, state):
                modes = [part.training for part in state.module]
                assert modes == [part not in life.evaluated for part in range(3)], life.log
                if life.breaks is not None and life.breaks.random() < 0.05:
                    state.trainer.checkpoint(life.file)
                    raise Stopped

        while True:
            loader = self.table().loader() if self.twin else self.table().loader().shuffle(seed)
            try:
                self.trainer.fit(
                    self.model,
                    self.loss,
                    loader.batched(8),
                    epochs,
                    callbacks=[Watch()],
                    progress=False,
                )
                break
            except Stopped:
                self.resume()
        if self.twin:
            for batch in self.batches() * epochs:
                self.twin.step([batch], self.target)

    def own_steps(self):
        style = (
            "apply_step"
            if self.rule == "tapes"
            else self.draw.choice(["apply_step", "clear first", "clear last"])
        )
        for _ in range(self.draw.randint(1, 3)):
            batches = self.draw.sample(self.batches(), self.draw.randint(1, 2))
            if style == "clear first":
                self.optimizer.zero_grad()
            for x, y in batches:
                self.loss(self.model(x), y).backward()
                self.maybe_resume()
            if style == "apply_step":
                self.trainer.apply_step(self.model)
            else:
                self.optimizer.step()

            # A program that is resumed here begins with its next backward pass.
            if self.is_time_for_a_break():
                self.checkpoint()
                self.resume()
            elif style != "apply_step":
                self.optimizer.zero_grad()
            if self.twin:
                self.twin.step(batches, self.target)

    def freeze_or_unfreeze(self):
        part = self.draw.randrange(2)
        self.model[part].requires_grad_(self.is_frozen(part))
        if self.twin:
            self.twin.freeze_like(self.model)

    def set_mode_of_a_part(self):
        part = self.draw.randrange(2)
        self.evaluated ^= {part}
        self.model[part].train(part not in self.evaluated)

    def new_table(self):
        self.month = self.draw.randrange(1, 1000)
        batches = self.batches()
        found = self.trainer.evaluate(self.model, self.loss, self.table().loader().batched(8))
        assert found.mean_loss == self.trainer.evaluate(self.model, self.loss, batches).mean_loss
        found = st.predict(self.model, self.table().loader().batched(8)).outputs
        assert found.tolist() == st.predict(self.model, batches).outputs.tolist()

    def replace_head(self):
        head = new_head(self.geometry, self.outputs)
        if self.draw.random() < 0.5:
            self.model[2] = head
        else:  # a new container is in training mode, whatever its parts are in
            metadata = self.model.metadata()
            self.model = nn.Sequential(self.model[0], self.model[1], head)
            for key, text in metadata.items():
                self.model.set_metadata(key, text)
        self.new_trainer()

    def continue_with_loaded(self, model):
        assert self.predictions(model) == self.predictions(self.model), self.log
        assert values_of(model) == values_of(self.model), self.log
        earlier, self.model, self.evaluated = self.model, model, set()
        self.new_trainer()
        if self.rule != "tapes":
            return

        # A file says which parameters have taken no step, and a checkpoint need not.
        for old, new in zip(earlier.parameters(), model.parameters(), strict=True):
            is_initial = old.tape.step_count() == new.tape.step_count() == 0
            assert is_initial or new.tape.step_count() >= STEPS_TO_LEAST_BOUND, self.log

    def save_and_open(self):
        generator = st.rng_state()
        if self.geometry == "hyperboloid":  # it has a module of its own
            self.model.save(self.file, example=self.batches()[0][0])
        else:
            self.model.save(self.file)
        model = nn.open(self.file)
        assert st.rng_state() == generator
        self.continue_with_loaded(model)

    def save_and_load(self):
        model = self.blank_model()
        if self.rule == "tapes" and self.draw.random() < 0.5:
            self.session.prepare_module(model)
        if self.draw.random() < 0.5:
            self.model.save(self.file)
        else:
            self.trainer.checkpoint(self.file, self.model)
        model.load(self.file)
        self.continue_with_loaded(model)

    def make_copy(self):
        generator = st.rng_state()
        for duplicate in copy.deepcopy(self.model), pickle.loads(pickle.dumps(self.model)):
            assert values_of(duplicate) == values_of(self.model), self.log
            assert self.predictions(duplicate) == self.predictions(self.model), self.log
        assert st.rng_state() == generator

    def train_at_no_rate(self):
        model = copy.deepcopy(self.model)
        session = st.SpiralSession(device="cpu", hyper_learning_rate=1e-12)
        if self.rule == "tapes":
            trainer = session.trainer()
            session.prepare_module(model)
            # As arrays, the weights count as trained, so that new statistics do not rescale them.
            model.load_state_dict({name: p.tolist() for name, p in model.named_parameters()}, False)
        else:
            trainer = session.trainer(
                getattr(optim, RULES[self.rule][0])(model.parameters(), lr=1e-12)
            )
        trainer.fit(model, self.loss, self.table().loader().batched(8), 1, progress=False)

        is_meant_to_move = not self.is_frozen(1) and model[1].training
        if is_meant_to_move:
            model.load_state_dict(dict(self.model.named_buffers()), strict=False)
        np.testing.assert_allclose(
            self.predictions(model), self.predictions(self.model), atol=1e-4, err_msg=str(self.log)
        )

    def fail(self):
        x, y = self.batches()[0]
        other_columns = st.dataset.from_table(
            {"a": [1.5, 2.5] * 10, "b": ["x", "y"] * 10}, "b"
        ).loader()

        def load_damaged():
            self.model.save(self.file)
            self.file.write_bytes(self.file.read_bytes()[:-1] + b"\x01")
            self.model.load(self.file)

        def resume_another():
            st.ModuleTrainer().checkpoint(self.file, nn.Linear(2, 2, init="zeros"))
            self.trainer.resume(self.file, self.model)

        def fit(batches):
            return lambda: self.trainer.fit(self.model, self.loss, batches, 1, progress=False)

        calls = [
            fit(other_columns.batched(8)),
            fit([(x, y * np.nan)]),
            fit([]),
            load_damaged,
            resume_another,
        ]
        before = self.snapshot()
        with pytest.raises(st.Error):
            self.draw.choice(calls)()
        assert self.snapshot() == before, self.log
