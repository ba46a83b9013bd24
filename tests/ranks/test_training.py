"""Trainings of several ranks against one process, and against NumPy."""

import math
import warnings

import numpy as np
import pyarrow as pa
import pytest

import spiraltorch as st
from spiraltorch import dist, nn, optim

X = st.Tensor.randn(131, 4, seed=1)
CLASSES = st.Tensor(131, 1, [float(np.argmax(row[:3])) for row in X.tolist()])
DATA = st.dataset.from_tensors(X, CLASSES)


def weights(net):
    return np.concatenate([p.detach().numpy().ravel() for p in net.parameters()])


def is_everywhere(values):
    everyone = dist.all_gather(np.float32(values).reshape(1, -1)).numpy()
    return (everyone == everyone[0]).all()


def plain(*between, seed=0):
    st.manual_seed(seed)
    net = nn.Sequential([nn.Linear(4, 8, name="a"), nn.Tanh(), *between, nn.Linear(8, 3, name="b")])
    optimizer = optim.SGD(net.parameters(), lr=0.05, momentum=0.5)
    return net, st.ModuleTrainer(optimizer=optimizer, scheduler=optim.CosineLR(9), clip_norm=0.8)


class AfterBatch:
    def __init__(self, function):
        self.on_batch_end = function


def with_weights():
    data = st.dataset.from_tensors(X, CLASSES, weights=st.Tensor.rand(131, 1, seed=3))
    return *plain(), nn.CrossEntropy([1, 5, 0.2], 0.1), data


def with_a_class_that_does_not_count():  # most batches hold no other, but smoothing gives a loss
    classes = st.Tensor(131, 1, [i % 3 if i % 11 == 0 else 0 for i in range(131)])
    return *plain(), nn.CrossEntropy([0, 1, 2], 0.1), st.dataset.from_tensors(X, classes)


def with_tapes():
    st.manual_seed(1)
    net, _ = plain(st.PoincareBall().expmap0, nn.PoincareLinear(8, 8))
    session = st.SpiralSession(device="cpu")
    session.prepare_module(net)
    return net, session.trainer(), nn.CrossEntropy(), DATA


def with_a_table():
    st.manual_seed(0)
    net = nn.PoincareEmbedding(500, 3)
    data = st.dataset.from_tensors(st.Tensor(131, 1, [i * i % 97 for i in range(131)]), CLASSES)
    optimizer = optim.Adam(net.parameters(), lr=0.01, eps=1e-3, lazy=True)
    return net, st.ModuleTrainer(optimizer=optimizer), nn.CrossEntropy(), data


def with_the_tape_of_a_large_table(is_tied=False):
    session = st.SpiralSession(device="cpu", seed=0)
    table = nn.Embedding(2000, 3, std=0.3)
    tied = [nn.TiedLinear(table), lambda logits: logits[..., :3]] if is_tied else []
    head = st.PoincareBall().expmap0, nn.PoincareMLR(3, 3, gain=5)
    net = session.prepare_module(nn.Sequential(table, *tied, *head))
    ids = st.Tensor(131, 1, [i * i % 97 * 20 for i in range(131)])
    return net, session.trainer(), nn.CrossEntropy(), st.dataset.from_tensors(ids, CLASSES)


def with_a_dense_gradient_of_that_table():
    return with_the_tape_of_a_large_table(is_tied=True)


def with_a_large_lazy_table(is_tied=False):
    net, _, loss, data = with_the_tape_of_a_large_table(is_tied)
    for parameter in net.parameters():
        parameter.detach_tape()
    optimizer = optim.RiemannianAdam(net.parameters(), lr=0.01, eps=1e-2, lazy=True)
    return net, st.ModuleTrainer(optimizer=optimizer, clip_norm=0.5), loss, data


def with_a_dense_gradient_of_a_lazy_table():
    return with_a_large_lazy_table(is_tied=True)


def with_padded_sequences():
    st.manual_seed(0)
    ids = np.float32([[(i + j) % 3 + 1 if j <= i % 5 else 0 for j in range(5)] for i in range(131)])
    block = nn.TransformerBlock(8, 2, activation="gelu", causal=True)
    net = nn.Packed(nn.Sequential(nn.Embedding(4, 8), block, nn.Linear(8, 4)), padding=0)
    data = st.dataset.from_tensors(ids, np.roll(ids, -1, axis=1))
    trainer = st.ModuleTrainer(optimizer=optim.SGD(net.parameters(), lr=0.01))
    return net, trainer, nn.CrossEntropy(ignore_index=0), data


def with_batch_norms():
    st.manual_seed(0)
    first = nn.Conv2d(1, 3, 2, padding=1, input_shape=(2, 2)), nn.BatchNorm(3), nn.Tanh()
    net = nn.Sequential(*first, nn.Linear(27, 5), nn.BatchNorm(5), nn.Tanh(), nn.Linear(5, 3))
    for layer in (net[0], net[3]):  # their gradients are rounding errors
        layer.bias.requires_grad_(False)
    return net, st.ModuleTrainer(hyper_learning_rate=0.002), nn.CrossEntropy(), DATA


def with_sequences_of_unequal_length():
    st.manual_seed(1)
    net, trainer = plain(nn.TransformerBlock(8, 2, activation="gelu"), nn.MeanPooling())
    samples = [(X[i : i + 1 + i % 4], CLASSES[i : i + 1]) for i in range(131)]
    return net, trainer, nn.CrossEntropy(), st.dataset.from_vec(samples)


def with_parameters_in_the_loss():
    net, _ = plain()
    scale, unused = nn.Parameter(st.Tensor.ones(1, 1)), nn.Parameter(st.Tensor.ones(1, 1))
    optimizer = optim.SGD([*net.parameters(), scale, unused], lr=0.05, weight_decay=0.1)

    def loss(output, target):
        assert unused.item() == 1
        return nn.CrossEntropy()(output * scale, target) + (net.parameters()[0] ** 2).mean()

    return net, st.ModuleTrainer(optimizer=optimizer), loss, DATA


@pytest.mark.parametrize(
    "make",
    [
        with_weights,
        with_a_class_that_does_not_count,
        with_tapes,
        with_a_table,
        with_the_tape_of_a_large_table,
        with_a_dense_gradient_of_that_table,
        with_a_large_lazy_table,
        with_a_dense_gradient_of_a_lazy_table,
        with_padded_sequences,
        with_batch_norms,
        with_sequences_of_unequal_length,
        with_parameters_in_the_loss,
    ],
)
def test_a_training_is_that_of_the_summed_batch(comm, make):
    def run(group, batch):
        net, trainer, loss, data = make()
        trainer.distribute(group, bucket_bytes=100)
        history = trainer.fit(
            net,
            loss,
            data.shuffle(1).batched(batch).prefetch(2),
            3,
            data.batched(50),
            progress=False,
            metrics=["accuracy"],
        )
        return weights(net), [(s.mean_loss, s.metrics["accuracy"], s.samples) for s in history[-1]]

    found, expected = run(comm, 4), run(dist.Communicator(), 4 * comm.world_size)
    np.testing.assert_allclose(found[0], expected[0], rtol=0, atol=1e-6)
    np.testing.assert_allclose(found[1], expected[1], rtol=1e-5)
    assert is_everywhere(found[0]) and is_everywhere(found[1])


@pytest.mark.parametrize("scale", [1, 100])
@pytest.mark.parametrize("rows", [3, 4, 8])  # the first leave ranks without a batch
def test_the_default_step_is_that_of_one_rank(comm, scale, rows):
    def run(group, batch):
        session = st.SpiralSession(device="cpu", seed=0)
        ball = nn.LearnableBall()
        net = nn.Sequential(nn.Linear(4, 4), ball, ball.to_unit, nn.PoincareMLR(4, 4))
        trainer, start = session.trainer(), weights(session.prepare_module(net))
        trainer.distribute(group)
        data = st.dataset.from_tensors(X[:rows], X[-rows:] * scale).batched(batch)
        trainer.train_epoch(net, nn.MeanSquaredError(), data)
        return weights(net) - start

    found, expected = run(comm, 4), run(dist.Communicator(), 4 * comm.world_size)
    np.testing.assert_allclose(found, expected, rtol=1e-3, atol=1e-6)


@pytest.mark.parametrize("loss", [nn.MeanSquaredError(), nn.Huber(1000)], ids=repr)
@pytest.mark.parametrize("hidden", [[], [nn.Tanh], [nn.Tanh, nn.Tanh]])
@pytest.mark.parametrize("last", ["drawn", "written", "hyperbolic"])
def test_the_statistics_of_raw_columns_are_those_of_one_rank(comm, hidden, last, loss):
    """The last step of an epoch leaves ranks without a batch, and the layers' youth ends."""
    x, y = X * 30 + 100, X.sum(1, keepdim=True) * 1e3 + CLASSES * 1e3 + 1e4
    row_weights = st.Tensor(131, 1, [float(i % 4) for i in range(131)])

    def run(group, batch):
        st.manual_seed(group.rank)  # all take the weights of rank 0
        layers = [m for activation in hidden for m in (nn.Linear(4, 4), activation())]
        head = (nn.HyperbolicHead if last == "hyperbolic" else nn.Linear)(4, 1)
        if last == "written":
            with st.no_grad():
                head.weight.fill_(0.5)
        net, trainer = nn.Sequential(*layers, head), st.ModuleTrainer()
        trainer.distribute(group)
        data = st.dataset.from_tensors(x[:129], y[:129], weights=row_weights[:129] + 0.5)
        trainer.fit(net, loss, data.batched(batch), 9, progress=False)
        trainer.train_epoch(
            net, loss, st.dataset.from_tensors(x, y, weights=row_weights).batched(batch)
        )
        return net(x).detach().numpy()

    found = run(comm, 16)
    assert is_everywhere(found)
    if comm.rank == 0:
        np.testing.assert_allclose(found, run(dist.Communicator(), 16 * comm.world_size), atol=5)


def test_lists_files_and_shards_give_the_same_steps(comm, folder):
    def run(batches, **options):
        net, trainer = plain()
        trainer.distribute(comm, **options)
        assert trainer.train_epoch(net, nn.CrossEntropy(), batches).samples == 131
        return weights(net)

    path = folder / f"{comm.rank}.csv"
    np.savetxt(path, np.hstack([X.numpy(), CLASSES.numpy()]), delimiter=",")
    expected, listed = run(DATA.batched(4)), list(DATA.batched(4))
    assert (run(listed) == expected).all()
    assert (run(iter(listed[comm.rank :: comm.world_size]), shard=False) == expected).all()
    assert (
        run(st.dataset.from_csv(path, [0, 1, 2, 3], [4], header=False).batched(4)) == expected
    ).all()
    np.testing.assert_allclose(
        run(DATA.shard(comm.rank, comm.world_size).batched(4)), expected, atol=1e-6
    )


def test_an_epoch_has_the_samples_of_one_process_and_a_rank_makes_its_own_alone(comm):
    seen = np.zeros((1, 131), np.float32)

    def count(x, number):
        seen[0, int(number.item())] += 1
        return x, st.Tensor(1, 1)

    data = st.dataset.from_tensors(X, st.Tensor(131, 1, range(131))).shuffle(5)
    net, trainer = plain()
    trainer.train_epoch(net, nn.CrossEntropy(), data.map(count).batched(7, drop_last=True))
    comm.all_reduce(seen)
    expected = [int(n) for _, numbers in data.batched(7, drop_last=True) for n in numbers.data()]
    assert (seen[0] == np.bincount(expected, minlength=131)).all()


def test_omitted_data_warn(comm, folder):
    path = folder / f"{comm.rank}.csv"
    path.write_text(f"a,b,c,d,y\n{comm.rank},0,0,0,1\n")
    for batches, advice in [
        (st.dataset.from_tensors(X + comm.rank, CLASSES), "data that differ"),
        (st.dataset.from_csv(path, [0, 1, 2, 3], [4]), "data that differ"),
        (iter([(X + comm.rank, CLASSES)]), "data that differ"),
        (from_arrow(X + comm.rank), "data that differ"),
        (
            st.dataset.from_tensors(X[: 20 + comm.rank], CLASSES[: 20 + comm.rank]).batched(50),
            "data that differ",
        ),
        (from_arrow(X + comm.rank).shard(comm.rank, comm.world_size), "streams that begin with"),
    ]:
        net, trainer = plain()
        with pytest.warns(RuntimeWarning, match=f"batches: got {advice}"):
            trainer.train_epoch(net, nn.CrossEntropy(), batches)
        if iter(batches) is not batches:
            with pytest.warns(RuntimeWarning, match=f"validation: got {advice}"):
                trainer.fit(net, nn.CrossEntropy(), DATA.batched(50), 1, batches, progress=False)


def test_the_same_shard_on_several_ranks_is_refused(comm):
    net, trainer = plain()
    with pytest.raises(st.InvalidArgument, match="batches: got the same shard"):
        trainer.train_epoch(net, nn.CrossEntropy(), DATA.shard(0, 20))
    with pytest.raises(st.InvalidArgument, match="validation: got the same shard"):
        trainer.fit(net, nn.CrossEntropy(), DATA.batched(50), 1, DATA.shard(0, 20), progress=False)


def test_ranks_with_their_own_seeds_resume_their_augmentation(comm, folder):
    def add_noise(x, y):
        return x + st.randn(*x.shape), y

    class Save:
        def on_batch_end(self, state):
            if (state.epoch, state.batch) == (1, 1):
                state.trainer.checkpoint(folder / "noisy")

    def fit(resumes):
        net, trainer = plain()
        st.manual_seed(comm.rank)
        if resumes:
            trainer.resume(folder / "noisy", net)
        data, callbacks = DATA.batched(4).map_batches(add_noise).prefetch(2), [Save()][resumes:]
        trainer.fit(net, nn.CrossEntropy(), data, 9, progress=False, callbacks=callbacks)
        return weights(net).tolist()

    assert fit(False) == fit(True)


def from_arrow(x):
    table = pa.table(dict(zip("abcdy", [*x.numpy().T, CLASSES.numpy().ravel()], strict=True)))
    return st.dataset.from_arrow(table, list("abcd"), ["y"]).batched(4)


def test_comparing_a_stream_takes_no_sample_from_it():
    found = []
    for data in from_arrow(X), from_arrow(X).prefetch(2), DATA.batched(4):
        net, trainer = plain()
        assert trainer.train_epoch(net, nn.CrossEntropy(), data).samples == 131
        found.append(weights(net).tolist())
    assert found[0] == found[1] == found[2]


@pytest.mark.parametrize("column", ["v", "y"])
def test_ranks_with_different_encodings_of_a_table_are_refused(comm, column):
    columns = {"v": [i / 7 for i in range(40)], "y": ["cat", "dog"] * 20}
    own = {"v": [i / 3 for i in range(40)], "y": ["ant", "cat"] * 20}[column]
    net = nn.Linear(1, 2)
    trainer = st.ModuleTrainer(optimizer=optim.SGD(net.parameters(), lr=0.1))
    trainer.distribute(comm, shard=False)
    table = st.dataset.from_table(columns | {column: own} if comm.rank else columns, "y")
    with pytest.raises(st.InvalidArgument, match="differ between the ranks"):
        trainer.train_epoch(net, nn.CrossEntropy(), table.loader().batched(8))
    part = st.dataset.from_table(columns, "y").loader().shard(comm.rank, comm.world_size)
    assert trainer.train_epoch(net, nn.CrossEntropy(), part.batched(8)).samples == 40


def test_a_loss_reads_what_its_module_has_kept(comm):
    class Keeps(nn.Module):
        def forward(self, x):
            self.kept = (x * x).mean()
            return x

    def loss(output, target):
        return nn.CrossEntropy()(output, target) + keeps.kept.detach()

    keeps = Keeps()
    net, trainer = plain(keeps)
    history = trainer.fit(net, loss, DATA.batched(9), 1, DATA.batched(9), progress=False)
    assert history[0][1].mean_loss == trainer.evaluate(net, loss, DATA.batched(9)).mean_loss


def test_parameters_that_a_callback_thaws_stay_equal_and_so_do_generators(comm):
    net, trainer = plain(nn.Dropout(0.5))
    first = net.parameters()[0]
    first.requires_grad_(False)
    before, thaw = first.tolist(), AfterBatch(lambda fit: first.requires_grad_(True))
    trainer.fit(net, nn.CrossEntropy(), DATA.batched(4), 1, progress=False, callbacks=[thaw])
    assert first.tolist() != before and is_everywhere(weights(net))
    assert is_everywhere(st.Tensor.rand(1, 4).data())


def test_a_table_is_fitted_as_by_one_process(comm):
    table = {"x": X.numpy()[:, 0], "y": X.numpy()[:, :2].sum(1)}
    options = {"epochs": 3, "dropout": 0, "batch_size": 4 * comm.world_size, "progress": False}
    found = st.fit_table(table, "y", **options).model
    with dist.Scope():
        expected = st.fit_table(table, "y", **options).model
    np.testing.assert_allclose(weights(found), weights(expected), atol=1e-4)


def test_weighted_rows_of_a_table_count_as_in_one_process(comm):
    x = X.numpy()
    table = {"x": x[:, 0], "y": x[:, :2].sum(1), "w": np.where(x[:, 1] > 0.5, 20.0, 1.0)}
    options = {"weight": "w", "epochs": 3, "dropout": 0, "batch_size": 4 * comm.world_size}
    found = st.fit_table(table, "y", **options).model
    with dist.Scope():
        expected = st.fit_table(table, "y", **options).model
    np.testing.assert_allclose(weights(found), weights(expected), atol=1e-4)


def test_one_rank_or_early_stopping_stops_all(comm):
    net, trainer = plain()
    stop = AfterBatch(lambda fit: setattr(fit, "stop", fit.batch == 2))
    history = trainer.fit(
        net,
        nn.CrossEntropy(),
        DATA.batched(4),
        5,
        progress=False,
        callbacks=[stop] if comm.rank == 1 else [],
    )
    assert (history.stopped, trainer.step) == ("callback", 2)
    history = trainer.fit(
        net,
        nn.CrossEntropy(),
        DATA.batched(20),
        9,
        DATA.batched(99),
        progress=False,
        early_stopping=st.EarlyStopping(2, min_delta=9),
    )
    assert (history.stopped, len(history)) == ("early", 3) and is_everywhere(weights(net))


@pytest.mark.parametrize("compression", [None, dist.AboveBand(0.1)])
def test_a_number_that_is_not_finite_stops_every_rank_before_the_update(comm, compression):
    net, trainer = plain()
    trainer.distribute(comm, shard=False, compression=compression)
    before = weights(net)
    with pytest.raises(st.InvalidArgument, match=r"row 0 of the input.*on rank 1"):
        trainer.train_epoch(net, nn.CrossEntropy(), [(X / (comm.rank - 1), CLASSES)])

    def steep(output, target):  # finite, with a gradient of 1e60 on one rank
        w = net.parameters()[0]
        return output.mean() + ((w - w.detach()) * 1e30 * (1e30 if comm.rank == 1 else 0)).sum()

    with pytest.raises(st.InvalidArgument, match="gradient norm of all ranks"):
        trainer.train_epoch(net, steep, [(X, CLASSES)])
    assert (weights(net) == before).all()
    trainer.train_epoch(net, nn.CrossEntropy(), [(X, CLASSES)])


def test_dropout_differs_between_ranks_and_resumes_from_a_checkpoint(comm, folder):
    outputs = []

    def loss(output, target):
        outputs.append(output.detach().numpy().copy())
        return nn.CrossEntropy()(output, target)

    net, trainer = plain(nn.Dropout(0.5))
    trainer.train_epoch(net, loss, [(X, CLASSES)] * comm.world_size)
    assert not is_everywhere(outputs[0])
    save = AfterBatch(
        lambda fit: (fit.epoch, fit.batch) == (1, 2) and trainer.checkpoint(folder / "half")
    )
    trainer.fit(net, loss, DATA.shuffle(1).batched(4), 3, progress=False, callbacks=[save])
    again, resumed = plain(nn.Dropout(0.5), seed=9)
    resumed.resume(folder / "half", again)
    resumed.fit(again, loss, DATA.shuffle(1).batched(4), 3, progress=False)
    assert (weights(again) == weights(net)).all()
    with pytest.raises(st.IoError, match="on rank 0"):
        trainer.checkpoint(folder / "no" / "folder")


@pytest.mark.parametrize("stop_at", [30, 131])
def test_a_mid_epoch_checkpoint_resumes_at_any_world_size(comm, folder, stop_at):
    alone = dist.Communicator()
    for first, second in (comm, alone), (alone, comm), (comm, comm):
        net, trainer = plain()
        trainer.distribute(first)
        stop = AfterBatch(lambda fit: setattr(fit, "stop", fit.stats.samples >= stop_at))
        trainer.fit(net, nn.CrossEntropy(), DATA.batched(4), 1, progress=False, callbacks=[stop])
        comm.barrier()
        trainer.checkpoint(folder / "half")
        net, trainer = plain()
        trainer.distribute(second)
        trainer.resume(folder / "half", net)
        done = min(33, math.ceil(stop_at / (4 * first.world_size)) * first.world_size)
        with pytest.raises(st.InvalidArgument, match=f"got {done - 1}, expected the {done} that"):
            trainer.train_epoch(net, nn.CrossEntropy(), DATA.take(4 * (done - 1)).batched(4))
        assert trainer.train_epoch(net, nn.CrossEntropy(), DATA.batched(4)).samples == 131


def test_compression_delays_and_loses_nothing(comm, folder):
    # The gradient of the loss x·w is x.
    ranks, steps = comm.world_size, 5
    x = np.random.default_rng(0).normal(size=(steps, ranks, 20)).astype(np.float32)
    sent, rest = np.zeros(20), np.zeros((ranks, 20))
    for step in range(steps):
        rest += x[step] / ranks
        for own in rest:
            above = np.argsort(-abs(own))[: 20 if step == 0 else 3]
            sent[above] += own[above]
            own[above] = 0

    def run(trainer, rows):
        trainer.train_epoch(net, lambda y, _: y.mean(), st.dataset.from_tensors(rows, rows))
        return start - weights(net)

    st.manual_seed(0)
    net = nn.Linear(20, 1, bias=False)
    start, trainer = weights(net), st.ModuleTrainer(fallback_learning_rate=1)
    trainer.distribute(comm, compression=dist.AboveBand(0.11, warmup_steps=1))
    np.testing.assert_allclose(run(trainer, x.reshape(-1, 20)), sent, atol=1e-5)
    whole, traffic = 160 * (ranks - 1) // ranks, trainer.traffic
    assert traffic.bytes_sent == whole + 4 * 24 * (ranks - 1) == steps * whole - traffic.bytes_saved
    trainer.checkpoint(folder / "due")
    with dist.Scope():
        trainer = st.ModuleTrainer()
        trainer.resume(folder / "due", net)
        np.testing.assert_allclose(run(trainer, st.Tensor(1, 20)), x.sum((0, 1)) / ranks, atol=1e-5)


def test_a_failed_checkpoint_in_a_callback_leaves_the_group_usable(comm, folder):
    net, trainer = plain()
    save = AfterBatch(lambda fit: trainer.checkpoint(folder / "no" / "folder"))
    with pytest.raises(st.IoError, match="on rank 0"):
        trainer.fit(net, nn.CrossEntropy(), DATA.batched(4), 1, progress=False, callbacks=[save])
    assert is_everywhere(weights(net))


def test_an_epoch_resumes_at_its_next_sample_with_another_batch_size(comm, folder):
    def rows_trained(group, batch, resume, stop_at=999):
        def loss(output, target):
            seen[0, target.numpy().astype(int).ravel()] += 1
            return output.mean()

        seen = np.zeros((1, 131), np.float32)
        net, trainer = plain()
        trainer.distribute(group)
        if resume:
            trainer.resume(folder / resume, net)
        stop = AfterBatch(lambda fit: setattr(fit, "stop", fit.stats.samples >= stop_at))
        trainer.fit(net, loss, data.batched(batch), 1, progress=False, callbacks=[stop])
        trainer.checkpoint(folder / f"{stop_at}")
        group.all_reduce(seen)
        comm.barrier()
        return seen

    data = st.dataset.from_tensors(X, st.Tensor(131, 1, range(131))).shuffle(3)
    alone, ranks = dist.Communicator(), comm.world_size
    for first, second in ((comm, 2), (alone, 2 * ranks)), ((alone, 1), (comm, 4)):
        seen = rows_trained(*first, None, 32) + rows_trained(*second, "32", 64)
        assert (seen + rows_trained(*first, "64") == 1).all()
    with pytest.raises(st.InvalidArgument, match="got 5, expected one that divides the 32 samples"):
        rows_trained(comm, 5, "32")
    comm.barrier()


@pytest.mark.parametrize("make", [with_tapes, with_the_tape_of_a_large_table])
def test_all_ranks_count_on_from_the_steps_of_rank_0(comm, make):
    net, trainer, loss, data = make()
    for parameter in net.parameters():
        parameter.tape.set_step_count(7 + 100 * comm.rank)
    trainer.distribute(comm)
    trainer.train_epoch(net, loss, data.batched(8))
    assert {parameter.tape.step_count() for parameter in net.parameters()} == {7 + trainer.step}


def test_the_metrics_of_all_ranks_read_a_final_sigmoid(comm):
    net, labels = nn.Sequential(nn.Linear(4, 1), nn.Sigmoid()), st.where(X[:, :1] > 0, 1, 0)
    net.load_state_dict({"linear::weight": [[9.0], [0], [0], [0]], "linear::bias": [[0.0]]})
    trainer, data = (
        st.ModuleTrainer(fallback_learning_rate=1e-9),
        st.dataset.from_tensors(X, labels).batched(8),
    )
    trainer.distribute(comm)
    history = trainer.fit(
        net, nn.MeanSquaredError(), data, 1, data, progress=False, metrics="accuracy"
    )
    assert [stats.metrics["accuracy"] for stats in history[0]] == [1, 1]


@pytest.mark.parametrize("make", [with_the_tape_of_a_large_table, with_a_large_lazy_table])
def test_a_large_table_sends_only_its_rows(comm, make):
    net, trainer, loss, data = make()
    trainer.distribute(comm)
    trainer.train_epoch(net, loss, data.batched(8))
    assert trainer.traffic.bytes_sent / trainer.step < 0.1 * 4 * net[0].weight.rows * 3


@pytest.mark.parametrize(
    "make",
    [
        with_tapes,
        with_the_tape_of_a_large_table,
        with_a_table,
        with_a_large_lazy_table,
        with_a_dense_gradient_of_a_lazy_table,
    ],
)
def test_a_loop_of_ones_own_applies_the_mean_of_the_ranks_gradients(comm, make):
    def run(group, ranks):
        net, trainer, loss, data = make()
        trainer.distribute(group)
        x, y = next(iter(data.batched(131)))
        for _ in range(3):
            for rank in ranks:
                part = slice(5 * rank, 5 * rank + 5)
                (loss(net(x[part]), y[part]) / len(ranks)).backward()
            trainer.apply_step(net)
        return weights(net)

    together = run(comm, [comm.rank])
    assert is_everywhere(together)
    np.testing.assert_allclose(
        together, run(dist.Communicator(), range(dist.world_size())), atol=1e-5
    )


def test_a_lazy_table_sums_rows_a_dense_gradient_and_none(comm):
    """Rank 0 has a dense gradient in the second step, and none in the third."""

    def run(group, ranks):
        st.manual_seed(0)
        table = nn.Embedding(2000, 3)
        optimizer = optim.Adam(table.parameters(), lr=0.1, eps=1.0, lazy=True)
        trainer = st.ModuleTrainer(optimizer=optimizer)
        trainer.distribute(group)
        for step in range(3):
            for rank in ranks:
                read = table.weight if (rank, step) == (0, 1) else table([rank, 7, 100 * step])
                if (rank, step) != (0, 2):
                    ((read**2).sum() / len(ranks)).backward()
            trainer.apply_step(table)
        return weights(table)

    together = run(comm, [comm.rank])
    assert is_everywhere(together)
    alone = run(dist.Communicator(), range(comm.world_size))
    np.testing.assert_allclose(together, alone, rtol=0, atol=1e-6)


def test_a_loop_of_ones_own_has_the_buffers_of_rank_0_after_each_step(comm):
    net, trainer = plain(st.PoincareBall().expmap0, nn.PoincareBatchNorm(8))
    net.register_buffer("seen", st.Tensor(1, 1))
    for x, y in DATA.take(128).batched(8).shard(comm.rank, comm.world_size, even=True):
        nn.CrossEntropy()(net(x), y).backward()
        dict(net.named_buffers())["seen"].copy_(x.sum())
        local = np.concatenate([buffer.numpy().ravel() for _, buffer in net.named_buffers()])
        of_first = dist.all_gather(local).numpy()[0]
        assert not is_everywhere(local)
        trainer.apply_step(net)
        found = np.concatenate([buffer.numpy().ravel() for _, buffer in net.named_buffers()])
        np.testing.assert_array_equal(found, of_first)


SCHEDULES = {
    "warm-up": lambda n: optim.WarmupLR(1, then=optim.CosineLR(3, batches=n), batches=n),
    "longer": lambda n: optim.CosineLR(40, batches=n),
    "stairs": lambda n: optim.StepLR(2, batches=n),
    "burn-in": lambda n: optim.BurnInLR(1, batches=n),
    "in steps": lambda n: optim.CosineLR(4 * n, interval="step"),
}


@pytest.mark.parametrize("name", SCHEDULES)
@pytest.mark.filterwarnings("ignore:.*for a fit that ends after")
def test_the_trainer_says_how_a_schedule_in_epochs_ends_as_in_one_process(comm, name):
    loader = DATA.batched(4)

    def last_factor(group, batches):
        net, schedule = nn.Linear(4, 3), SCHEDULES[name](batches)
        trainer = st.ModuleTrainer(optimizer=optim.SGD(net.parameters()), scheduler=schedule)
        trainer.distribute(group)
        trainer.fit(net, nn.CrossEntropy(), loader, 4, progress=False)
        return schedule.factor

    steps = math.ceil(loader.num_batches() / comm.world_size)
    with pytest.warns(RuntimeWarning, match=rf"{comm.world_size} ranks.* batches={steps}$"):
        last_factor(comm, loader.num_batches())
    with warnings.catch_warnings():
        warnings.filterwarnings("error", ".*ranks")
        found = last_factor(comm, steps)
    assert found == pytest.approx(last_factor(dist.Communicator(), loader.num_batches()))


def test_a_lost_parameter_warns_on_every_rank(comm):
    scale = nn.Parameter(st.Tensor.ones(1, 8))
    net, trainer = plain(lambda x: x * scale)
    trainer.distribute(comm)
    with pytest.warns(RuntimeWarning, match=r"neither trained nor saved.*\(1, 8\)"):
        trainer.train_epoch(net, nn.CrossEntropy(), DATA.batched(4))


def test_a_checkpoint_warns_that_it_lacks_the_pending_gradients_of_other_ranks(comm, folder):
    net, trainer = plain()
    trainer.distribute(comm)
    nn.CrossEntropy()(net(X), CLASSES).backward()
    with pytest.warns(RuntimeWarning, match="for one rank only"):
        trainer.checkpoint(folder / "pending", net)
    trainer.apply_step(net)
    trainer.checkpoint(folder / "applied", net)


@pytest.mark.parametrize("has_own_loop", [False, True])
def test_a_frozen_batch_norm_without_statistics_follows_its_batches_on_all_ranks(
    comm, has_own_loop
):
    norm = nn.PoincareBatchNorm(8).requires_grad_(False)
    net, trainer = plain(st.PoincareBall().expmap0, norm)
    if has_own_loop:
        nn.CrossEntropy()(net(X[comm.rank :: 8]), CLASSES[comm.rank :: 8]).backward()
        trainer.apply_step(net)
    else:
        trainer.train_epoch(net, nn.CrossEntropy(), DATA.take(128).batched(8))
    before = [buffer.tolist() for _, buffer in norm.named_buffers()]
    net(X)
    follows = before != [buffer.tolist() for _, buffer in norm.named_buffers()]
    assert dist.all_gather(np.float32([[follows]])).numpy().all()
