"""Schedules and optimisers in every order that people make them in."""

import math
import random
import warnings

import pytest

import spiraltorch as st
from spiraltorch import nn, optim


def new(lr=1.0):
    return optim.SGD([nn.Parameter(st.Tensor.ones(1, 1))], lr=lr)


def test_a_schedule_that_is_attached_twice_keeps_the_rate():
    optimizer = new()
    schedule = optim.WarmupLR(10, optimizer=optimizer)
    trainer = st.ModuleTrainer(optimizer=optimizer, scheduler=schedule)
    rates = []
    for _ in range(11):
        rates.append(optimizer.learning_rate(0))
        schedule.step()
    assert rates == pytest.approx([min(1, (t + 1) / 10) for t in range(11)])
    assert trainer.scheduler is schedule


def test_a_new_schedule_starts_from_the_optimisers_own_rate():
    optimizer = new(0.5)
    first = optim.CosineLR(3, optimizer=optimizer)
    for _ in range(3):
        first.step()
    assert optimizer.learning_rate(0) == 0 and optimizer.base_rate(0) == 0.5
    second = optim.StepLR(1, 0.1)
    st.ModuleTrainer(optimizer=optimizer, scheduler=second)
    second.step()
    assert optimizer.learning_rate(0) == pytest.approx(0.05)


def test_a_rate_that_is_set_by_hand_is_the_new_base():
    optimizer = new()
    schedule = optim.CosineLR(4, optimizer=optimizer)
    schedule.step()
    optimizer.param_groups[0]["lr"] = 0.2
    assert optimizer.learning_rate(0) == 0.2
    assert schedule.state_dict()["base_rates"] == [0.2]
    schedule.step()
    assert optimizer.learning_rate(0) == pytest.approx(0.2 * (1 + math.cos(math.pi / 2)) / 2)
    optim.ConstantLR(optimizer=optimizer)
    assert optimizer.learning_rate(0) == 0.2


@pytest.mark.parametrize("optimizer_first", [True, False])
@pytest.mark.parametrize("released", [True, False])
def test_states_restore_the_schedule_in_either_order(optimizer_first, released):
    optimizer = new()
    schedule = optim.CosineLR(10, optimizer=optimizer)
    schedule.step()
    state = optimizer.state_dict()
    if released:
        del state["base_rates"]  # states of former releases have none
    other = new(0.3)
    again = optim.CosineLR(10, optimizer=other)
    loads = [lambda: other.load_state_dict(state), lambda: again.load_state_dict(saved)]
    saved = schedule.state_dict()
    for load in loads if optimizer_first else reversed(loads):
        load()
    assert other.learning_rate(0) == optimizer.learning_rate(0)
    for each in (schedule, again):
        each.step()
    assert other.learning_rate(0) == optimizer.learning_rate(0)
    assert other.base_rate(0) == 1.0


def test_epochs_of_a_loader_or_of_so_many_batches():
    loader = st.dataset.from_tensors(st.Tensor(10, 1), st.Tensor(10, 1)).batched(4)
    plain = optim.CosineLR(6, interval="step")
    for batches in (loader, 3, list(loader)):
        schedule = optim.CosineLR(2, batches=batches)
        assert repr(schedule) == repr(plain) and schedule.interval == "step"
    net = nn.Linear(1, 1)
    optimizer = optim.SGD(net.parameters(), lr=0.5)
    then = optim.CosineLR(3, batches=loader)
    schedule = optim.WarmupLR(1, then=then, batches=loader, optimizer=optimizer)
    trainer = st.ModuleTrainer(optimizer=optimizer, scheduler=schedule)
    trainer.fit(net, nn.MeanSquaredError(), loader, 4, progress=False)
    assert schedule.factor == 0
    for wrong in (0, -1, []):
        with pytest.raises(ValueError, match="batches: got"):
            optim.CosineLR(2, batches=wrong)
    with pytest.raises(TypeError, match="expected a DataLoader or a number"):
        optim.CosineLR(2, batches=1.5)


def test_a_warm_up_that_counts_epochs_before_one_of_batches_warns():
    with pytest.warns(RuntimeWarning, match="both count epochs"):
        optim.WarmupLR(2, then=optim.CosineLR(15, interval="step"))
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        optim.WarmupLR(2, then=optim.CosineLR(15), interval="step")


def train(optimizer, parameter):
    class One(nn.Module):
        def __init__(self):
            super().__init__()
            self.w = parameter

        def forward(self, x):
            return x * self.w

    data = st.dataset.from_tensors(st.Tensor.ones(6, 1), st.Tensor(6, 1)).batched(2)
    st.ModuleTrainer(optimizer=optimizer).train_epoch(One(), nn.MeanSquaredError(), data)
    return parameter.item()


def test_a_class_own_step_is_called_by_trainers():
    class Counted(optim.SGD):
        steps = 0

        def step(self):
            self.steps += 1
            super().step()

    class Plain(optim.SGD):
        pass

    class Other(optim.SGD):
        def step(self, closure):
            raise AssertionError(closure)

    def run(kind):
        parameter = nn.Parameter(st.Tensor.ones(1, 1))
        optimizer = kind([parameter], lr=0.1)
        return train(optimizer, parameter), optimizer

    want, _ = run(optim.SGD)
    assert want == pytest.approx(0.8**3, rel=1e-6)  # w - 0.1 * 2w a batch
    got, counted = run(Counted)
    assert got == want and counted.steps == 3
    assert run(Plain)[0] == run(Other)[0] == want

    class Failing(optim.Adam):
        def step(self):
            raise ZeroDivisionError

    with pytest.raises(ZeroDivisionError):
        run(Failing)


def test_tapes_keep_their_rate_for_the_next_schedule():
    session = st.SpiralSession(device="cpu", hyper_learning_rate=0.1)
    net = session.prepare_module(nn.Linear(1, 1))
    data = st.dataset.from_tensors(st.Tensor(2, 1), st.Tensor(2, 1)).batched(2)
    loss = nn.MeanSquaredError()
    for _ in range(2):
        trainer = st.ModuleTrainer(scheduler=optim.CosineLR(2))
        history = trainer.fit(net, loss, data, 2, progress=False)
        assert [trained.learning_rate for trained, _ in history] == pytest.approx([0.1, 0.05])


def test_a_rate_that_was_set_amid_a_schedule_is_resumed(tmp_path):
    path = tmp_path / "run"
    data = st.dataset.from_tensors(st.Tensor.ones(2, 1), st.Tensor(2, 1)).batched(2)

    def make():
        net = nn.Linear(1, 1)
        optimizer = optim.SGD(net.parameters(), lr=0.5)
        schedule = optim.CosineLR(8, optimizer=optimizer)
        return net, optimizer, schedule, st.ModuleTrainer(optimizer=optimizer, scheduler=schedule)

    net, optimizer, schedule, trainer = make()
    trainer.train_epoch(net, nn.MeanSquaredError(), data)
    schedule.step()
    optimizer.set_learning_rate(0, 0.2)
    trainer.checkpoint(path)
    _, again, follows, other = made = make()
    other.resume(path, made[0])
    assert again.learning_rate(0) == 0.2
    for each in (schedule, follows):
        each.step()
    assert again.learning_rate(0) == optimizer.learning_rate(0) < 0.2


@pytest.mark.parametrize("seed", range(20))
def test_any_order_of_schedules_steps_states_and_rates_by_hand(seed):
    """The rate is always base·f(t), f by its formula, until somebody sets another."""
    draw = random.Random(seed)
    rate = base = draw.uniform(0.1, 1)
    optimizer, schedule, total, t = new(rate), None, 1, 0
    for _ in range(60):
        act = draw.choice(["attach", "again", "step", "step", "step", "set", "restore"])
        if act == "attach":
            total, t = draw.randint(1, 5), 0
            schedule = optim.CosineLR(total, optimizer=optimizer if draw.random() < 0.5 else None)
            st.ModuleTrainer(optimizer=optimizer, scheduler=schedule)
        elif act == "set":
            rate = base = draw.uniform(0.1, 1)
            optimizer.set_learning_rate(0, rate)
            assert optimizer.learning_rate(0) == rate
            continue
        elif schedule is None:
            continue
        elif act == "again":
            schedule.attach(optimizer)
        elif act == "step":
            schedule.step()
            t += 1
        else:
            states = optimizer.state_dict(), schedule.state_dict()
            optimizer = new(draw.uniform(0.1, 1))
            schedule = optim.CosineLR(total, optimizer=optimizer)
            optimizer.load_state_dict(states[0])
            schedule.load_state_dict(states[1])
        factor = 0 if t >= total else (1 + math.cos(math.pi * t / total)) / 2
        assert optimizer.learning_rate(0) == pytest.approx(base * factor, abs=1e-12), (act, t)
        assert optimizer.base_rate(0) == base


def test_an_optimisers_state_brings_its_rate_to_the_schedule():
    optimizer = new(0.1)
    schedule = optim.StepLR(2, gamma=0.5, optimizer=optimizer)
    optimizer.load_state_dict(new(0.8).state_dict())
    assert optimizer.learning_rate(0) == 0.8
    schedule.step()
    assert optimizer.learning_rate(0) == 0.8
    schedule.step()
    assert optimizer.learning_rate(0) == 0.4


def test_parameters_may_come_from_a_generator():
    net = nn.Linear(2, 2)
    net.bias.requires_grad_(False)
    optimizer = optim.SGD(p for p in net.parameters() if p.requires_grad)
    assert len(optimizer.param_groups[0]["params"]) == 1
    groups = [{"params": filter(lambda p: p.requires_grad, net.parameters())}]
    assert len(optim.Adam(groups).param_groups[0]["params"]) == 1
    with pytest.raises(TypeError, match="expected Parameters"):
        optim.SGD({"a": 1})
