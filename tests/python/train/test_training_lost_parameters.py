"""The warning about parameters that are neither trained nor saved, and when there is none."""

import threading
import warnings

import pytest

import spiraltorch as st
from spiraltorch import nn, optim

X = st.Tensor.randn(12, 4, seed=1)
BATCHES = [(X[i : i + 4], X[i : i + 4, :1]) for i in (0, 4, 8)]
MSE = nn.MeanSquaredError()
UPDATES = ["adam", "tapes", "plain"]
LOOPS = ["fit", "train_epoch", "apply_step"]


def trainer_for(update, *modules):
    if update == "adam":
        return st.ModuleTrainer(optimizer=optim.Adam([p for m in modules for p in m.parameters()]))
    if update == "tapes":
        for module in modules:
            st.SpiralSession(device="cpu").prepare_module(module)
    return st.ModuleTrainer()


def train(loop, trainer, net, loss, batches=BATCHES):
    if loop == "fit":
        trainer.fit(net, loss, batches, 1, progress=False)
    elif loop == "train_epoch":
        trainer.train_epoch(net, loss, batches)
    else:
        for inputs, targets in batches:
            loss(net(inputs), targets).backward()
            trainer.apply_step(net)


def warnings_of(work):
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("default")
        work()
    return [str(warning.message) for warning in caught]


def captured_layer():
    hidden = nn.Linear(4, 3)
    return nn.Sequential(lambda x: hidden(x).tanh(), nn.Linear(3, 1)), MSE, "(4, 3)"


def captured_table():
    table = nn.Embedding(64, 4)
    return nn.Sequential(lambda x: x + table([1]), nn.Linear(4, 1)), MSE, "(64, 4)"


def parameter_of_the_loss():
    scale = nn.Parameter(st.Tensor.ones(1, 1))
    return nn.Linear(4, 1), lambda y, t: MSE(y * scale, t), "(1, 1)"


@pytest.mark.parametrize("loop", LOOPS)
@pytest.mark.parametrize("update", UPDATES)
@pytest.mark.parametrize("mistake", [captured_layer, captured_table, parameter_of_the_loss])
def test_a_lost_parameter_warns_once(mistake, update, loop):
    net, loss, shape = mistake()
    trainer = trainer_for(update, net)
    (message,) = warnings_of(lambda: train(loop, trainer, net, loss))
    assert message.startswith(f"[{loop}] the backward pass reached parameters that neither")
    assert message.count(shape) == 1
    assert warnings_of(lambda: train(loop, trainer, net, loss)) == [message]


def test_a_layer_that_is_created_in_each_forward_pass_warns():
    net = nn.Sequential(nn.Linear(4, 3), lambda x: nn.Linear(3, 1)(x))
    (message,) = warnings_of(lambda: train("fit", st.ModuleTrainer(), net, MSE))
    assert "(3, 1)" in message


@pytest.mark.parametrize("update", UPDATES)
def test_a_lost_parameter_is_found_among_accumulated_passes_of_other_threads(update):
    net, loss, shape = captured_layer()
    trainer = trainer_for(update, net)

    def accumulate():
        for inputs, targets in BATCHES * 10:
            loss(net(inputs), targets).backward()

    def work():
        for _ in range(2):
            thread = threading.Thread(target=accumulate)
            thread.start()
            thread.join()
            trainer.apply_step(net)

    (message,) = warnings_of(work)
    assert shape in message


def test_a_lost_parameter_is_found_if_each_step_has_a_new_container():
    net, loss, shape = captured_layer()
    trainer = st.ModuleTrainer()

    def work():
        for batch in BATCHES * 30:
            train("apply_step", trainer, nn.Sequential(net), loss, [batch])

    (message,) = warnings_of(work)
    assert shape in message


@pytest.mark.parametrize("loop", LOOPS)
@pytest.mark.parametrize("update", UPDATES)
@pytest.mark.parametrize("how", ["frozen", "detached", "no_grad", "trained before"])
def test_a_teacher_is_quiet(how, update, loop):
    student, teacher = nn.Linear(4, 1), nn.Linear(1, 1)
    teacher.requires_grad_(how != "frozen")
    if how == "trained before":
        train(loop, trainer_for(update, teacher), teacher, MSE, [(X[:, :1], X[:, 1:2])])

    def loss(outputs, targets):
        with st.set_grad_enabled(how != "no_grad"):
            wanted = teacher(targets)
        return ((outputs - (wanted.detach() if how == "detached" else wanted)) ** 2).mean()

    assert warnings_of(lambda: train(loop, trainer_for(update, student), student, loss)) == []


@pytest.mark.parametrize("loop", LOOPS)
@pytest.mark.parametrize("first", ["generator", "discriminator"])
@pytest.mark.parametrize("steps", [1, 3])
@pytest.mark.parametrize("update", UPDATES)
def test_a_gan_is_quiet(update, steps, first, loop):
    """The exception is a discriminator of which nothing shows yet that it will be trained."""
    generator, discriminator = nn.Linear(4, 4), nn.Linear(4, 1)
    trainers = trainer_for(update, generator), trainer_for(update, discriminator)

    def fooling(fake, targets):
        return MSE(discriminator(fake), targets)

    def train_generator():
        train(loop, trainers[0], generator, fooling, BATCHES[:steps])

    def train_discriminator():
        discriminator.zero_grad()
        fakes = [(generator(inputs).detach(), targets) for inputs, targets in BATCHES[:steps]]
        train(loop, trainers[1], discriminator, MSE, fakes)

    turns = [train_generator, train_discriminator][:: 1 if first == "generator" else -1]
    found = warnings_of(lambda: [turn() for turn in turns * 3])
    assert len(found) == ((update, steps, first) == ("plain", 3, "generator"))


@pytest.mark.parametrize("update", UPDATES)
@pytest.mark.parametrize("shares_trainer", [False, True])
def test_networks_that_take_their_steps_after_one_pass_are_quiet(update, shares_trainer):
    parts = [nn.Linear(4, 3), nn.Linear(3, 2), nn.Linear(2, 1)]
    trainers = [trainer_for(update, part) for part in parts]
    if shares_trainer and update != "adam":
        trainers = trainers[:1] * 3

    def work():
        for inputs, targets in BATCHES:
            MSE(nn.Sequential(*parts)(inputs), targets).backward()
            for trainer, part in zip(trainers, parts, strict=True):
                trainer.apply_step(part)

    assert warnings_of(work) == []


@pytest.mark.parametrize("loop", LOOPS)
def test_passes_through_another_network_alone_are_quiet(loop):
    net, other = nn.Linear(4, 1), nn.Linear(4, 1)

    def batches():
        for batch in BATCHES:
            other(X).sum().backward()
            yield batch

    assert warnings_of(lambda: train(loop, st.ModuleTrainer(), net, MSE, batches())) == []


@pytest.mark.parametrize("loop", LOOPS)
def test_a_parameter_of_the_loss_that_the_optimizer_lists_is_quiet(loop):
    net, head = nn.Linear(4, 2), nn.Linear(2, 1)
    trainer = trainer_for("adam", net, head)
    assert warnings_of(lambda: train(loop, trainer, net, lambda y, t: MSE(head(y), t))) == []


def test_a_parameter_with_manual_steps_is_quiet():
    net, scale, trainer = nn.Linear(4, 1), nn.Parameter(st.Tensor.ones(1, 1)), st.ModuleTrainer()

    def work():
        for inputs, targets in BATCHES:
            MSE(net(inputs) * scale, targets).backward()
            trainer.apply_step(net)
            with st.no_grad():
                scale.add_scaled_inplace(scale.grad, -0.01)
            scale.grad = None

    assert warnings_of(work) == []


def test_a_part_that_a_callback_unfreezes_is_not_called_lost():
    net = nn.Sequential(nn.Linear(4, 2), nn.Linear(2, 1))
    net[0].requires_grad_(False)

    class Unfreeze:
        def on_batch_end(self, state):
            net[0].requires_grad_(True)

    options = {"callbacks": [Unfreeze()], "progress": False}
    assert warnings_of(lambda: st.ModuleTrainer().fit(net, MSE, BATCHES, 2, **options)) == []


def test_a_new_parameter_does_not_inherit_the_optimizer_of_a_deleted_one():
    for _ in range(20):
        optim.SGD(nn.Linear(4, 3).parameters(), lr=0.1)
        net, loss, _ = captured_layer()
        assert len(warnings_of(lambda: train("fit", st.ModuleTrainer(), net, loss))) == 1  # noqa: B023


@pytest.mark.parametrize("has_optimizer", [False, True])
def test_an_output_that_is_kept_does_not_stop_training_but_cannot_go_backward(has_optimizer):
    results = []
    for keeps in (False, True):
        st.manual_seed(0)
        net = nn.Sequential(nn.Linear(4, 2), nn.Linear(2, 1))
        kept = net(X).sum() if keeps else None
        optimizer = optim.Adam(net.parameters()) if has_optimizer else None
        train("fit", st.ModuleTrainer(optimizer=optimizer), net, MSE)
        results.append(net(X).tolist())
    assert results[0] == results[1]
    with pytest.raises(
        st.InvalidArgument, match="parameter was changed in place after the forward"
    ):
        kept.backward()


def test_a_validation_loss_does_not_stop_batch_norm_or_a_load():
    net = nn.Sequential(nn.Linear(4, 3), st.PoincareBall().expmap0, nn.PoincareBatchNorm(3))
    optimizer, start = optim.RiemannianAdam(net.parameters()), net.state_dict()
    losses = []
    for _ in range(2):
        net.train()(X).sum().backward()
        optimizer.step()
        losses.append(net.eval()(X).sum())
    net.load_state_dict(start)
    assert losses[0].item() != losses[1].item()
    assert all(value.allclose(start[name]) for name, value in net.state_dict().items())


def test_a_refused_state_leaves_a_graph_usable():
    layer, x = nn.Linear(4, 2), X.clone().requires_grad_()
    total = layer(x).sum()
    with pytest.raises(st.InvalidArgument, match="bias"):
        layer.load_state_dict({**layer.state_dict(), "linear::bias": st.zeros(1, 3)})
    total.backward()
    assert x.grad[0].allclose(layer.weight.detach().sum(1))
