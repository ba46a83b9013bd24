"""A step on a GPU waits once, uploads little beside its batch, and has the CPU's results."""

import numpy as np
import pytest
from emulated_gpu import run
from gpu_steps import FEATURES, IDS, JOBS, LABELS, Job, network

import spiraltorch as st
from spiraltorch import nn, optim

on_cuda = pytest.mark.parametrize("gpu", ["cuda"], indirect=True)
one_process = pytest.mark.xdist_group("emulated_steps")  # they share the compiled kernels

COUNT_STEPS = """
from gpu_steps import JOBS, Job
found = {}
for name in JOBS:
    job = Job(name, device)
    result = job.result(3)
    short, long = (counted(lambda: job.fit(steps)) for steps in (1, 3))
    counts = {kind: (long[kind] - short[kind]) / 2 for kind in long}
    counts["first waits"] = short["waits"]
    found[name] = {"result": result, "batch": sum(x.nbytes for x in job.batch), **counts}
print(json.dumps(found))
"""


@pytest.fixture(scope="module")
def emulated_steps(gpu):
    return run(gpu, COUNT_STEPS, FAKE_GPU_LATE="1")


@on_cuda
@one_process
@pytest.mark.parametrize("name", JOBS)
def test_a_step_waits_once_and_uploads_only_its_batch_and_statistics(emulated_steps, name):
    step = emulated_steps[name]
    options = JOBS[name][1]
    # A young layer gets three floats for each column, of its former and its new statistics.
    standard = 0 if {"optimizer", "clip_norm"} & set(options) else 2 * 3 * 4 * (5 + 3)
    assert step["waits"] == 1 and 0 <= step["bytes_up"] - step["batch"] <= standard
    assert step["first waits"] == 1 + options.get("final waits", len(options.get("metrics", [])))
    assert step["bytes_down"] < 2048
    np.testing.assert_allclose(step["result"], Job(name, "cpu").result(3), 2e-3, 2e-5)


@on_cuda
@one_process
def test_a_default_step_of_a_perceptron_has_few_launches(gpu):
    """A layer's step has two, and a hidden layer's statistics have three."""
    program = """
from gpu_steps import FEATURES, LABELS, network
session, loss = st.SpiralSession(device), st.nn.CrossEntropy()
model, trainer = session.prepare_module(st.nn.Sequential(network())), session.trainer()
trainer.train_epoch(model, loss, [(FEATURES.repeat(6, 0), LABELS.repeat(6, 0))] * 16)
print(json.dumps(counted(lambda: trainer.train_epoch(model, loss, [(FEATURES, LABELS)]))))
"""
    assert run(gpu, program)["launches"] <= 21


@on_cuda
@one_process
@pytest.mark.parametrize("prepare", ["session.trainer()", "session.trainer(adam, clip_norm=1e-3)"])
def test_an_update_launches_over_all_parameters_at_once(gpu, prepare):
    """A launch takes 25 parameters. They are measured, perhaps clipped, and updated."""
    program = f"""
from gpu_steps import FEATURES, deep
session = st.SpiralSession(device)
model = session.prepare_module(st.nn.Sequential(deep()))
adam = st.optim.Adam(model.parameters())
trainer, x = {prepare}, st.Tensor(FEATURES).to(device)
backward = lambda: (model.zero_grad(), model(x).sum().backward())
print(json.dumps([counted(backward), counted(lambda: (backward(), trainer.apply_step(model)))]))
"""
    backward, step = run(gpu, program)
    assert (backward["waits"], step["waits"]) == (1, 2)  # backward reports a bad gradient at once
    assert step["launches"] - backward["launches"] <= 3 * 2


@on_cuda
@one_process
def test_large_uploads_need_no_wait_and_keep_their_values(gpu):
    """The source changes before the stream runs, and the pinned memory fills up."""
    program = """
import numpy as np
source, copies = np.zeros((512, 512), np.float32), []
def upload():
    source[:] += 1
    copies.append(st.Tensor(source).to(device))
waits = counted(upload)["waits"]
for _ in range(38): upload()
print(json.dumps([waits, [float(np.unique(x.numpy()).item()) for x in copies]]))
"""
    assert run(gpu, program, FAKE_GPU_LATE="1") == [0, list(range(1, 41))]


@pytest.mark.parametrize("name", JOBS)
def test_steps_on_webgpu_equal_the_cpus(wgpu, name):
    found = Job(name, wgpu).result(3)
    np.testing.assert_allclose(found, Job(name, "cpu").result(3), 2e-3, 2e-5)
    assert Job(name, wgpu).result(3) == found


@pytest.mark.parametrize(
    "name", ["default step", "tapes of a table", "lazy Riemannian Adam", "raw columns"]
)
def test_a_run_on_a_gpu_resumes_exactly(wgpu, name, tmp_path):
    job, resumed = Job(name, wgpu), Job(name, wgpu)
    job.fit(2)
    job.trainer.checkpoint(tmp_path / "run")
    resumed.trainer.resume(tmp_path / "run", resumed.model)
    assert resumed.result(2) == job.result(2)


def spoiled(values, by):
    values = values.copy()
    values[4, 0] = by
    return values


def with_infinite_slope():
    """The loss is finite, but the root has no derivative at 0."""
    return {"loss": lambda: lambda output, *_: (output - output.detach()).sqrt().sum()}


FAULTS = {
    "input": {"x": spoiled(FEATURES, np.nan)},
    "label": {"y": spoiled(LABELS, 7)},
    "loss": {"loss": lambda: lambda output, *_: output.sum() * 1e38 * 1e38},
    "gradient of the loss": with_infinite_slope(),
}


def failure(job):
    before = job.values()
    with pytest.raises((ValueError, IndexError)) as error:
        job.fit(1)
    assert job.values() == before
    assert all(p.grad is None or not any(p.grad.data()) for p in job.model.parameters())
    return type(error.value), str(error.value).replace("-nan", "nan")


@pytest.mark.parametrize("fault", FAULTS)
@pytest.mark.parametrize("name", ["default step", "Adam", "roundtable", "weights"])
def test_a_failed_step_changes_nothing_and_has_the_cpus_message(wgpu, name, fault):
    on_gpu, on_cpu = (failure(Job(name, device, **FAULTS[fault])) for device in (wgpu, "cpu"))
    assert on_gpu == on_cpu


@pytest.mark.parametrize("name", ["default step", "Adam", "tapes of a table", "lazy Adam"])
def test_a_gradient_that_goes_wrong_inside_the_model_is_named_as_on_the_cpu(wgpu, name):
    def message(device):
        job = Job(name, device)
        job.model = nn.Sequential(job.model, lambda x: x + (x - x.detach()).sqrt())
        return failure(job)

    assert message(wgpu) == message("cpu")


@pytest.mark.filterwarnings("ignore:.*the inputs are large")
@pytest.mark.parametrize("x", [FEATURES, IDS], ids=["dense", "rows"])
@pytest.mark.parametrize("scale", [1e9, 1e20, 1e-25])
def test_huge_and_tiny_gradients_count_as_on_the_cpu(wgpu, x, scale):
    def result(device):
        def loss(output, target):
            return nn.CrossEntropy()(output, target) * scale

        name = "tapes of a table" if x is IDS else "default step"
        job = Job(name, device, loss=lambda: loss)
        return job.fit(1).grad_norm, job.values()

    (norm, values), (expected_norm, expected) = result(wgpu), result("cpu")
    assert norm == pytest.approx(expected_norm, rel=1e-4, abs=0)
    np.testing.assert_allclose(values, expected, 1e-3, 1e-5)


class Clamping(nn.Module):
    def __init__(self):
        super().__init__()
        self.table, self.dropout = nn.Embedding(4, 3), nn.Dropout(0.25)

    def forward(self, ids):
        try:
            return self.dropout(self.table(ids))
        except st.OutOfRange:
            return self.dropout(self.table(ids.clamp(0, 3)))


def test_a_forward_pass_catches_an_unknown_id_as_on_the_cpu(wgpu):
    def result(device):
        session = st.SpiralSession(device, seed=0)
        model = session.prepare_module(Clamping())
        batches = [(np.float32([[0], [1], [last]]), LABELS[:3]) for last in (2, 9, 3)]
        metrics = ["accuracy", "log_loss"]
        history = session.trainer().fit(
            model, nn.CrossEntropy(), batches, 1, metrics=metrics, progress=False
        )
        stats = history[0][0]
        return [stats.mean_loss, *stats.metrics.values(), *model.parameters()[0].data()]

    np.testing.assert_allclose(result(wgpu), result("cpu"), 1e-4, 1e-6)


def test_a_step_that_overflows_changes_nothing(wgpu):
    session = st.SpiralSession(wgpu, hyper_learning_rate=1e38, default_step=False)
    model = session.prepare_module(nn.Sequential(network()))
    before = [p.data() for p in model.parameters()]
    with pytest.raises(ValueError, match="updated weights"):
        session.trainer().train_epoch(
            model, nn.MeanSquaredError(), [(FEATURES, FEATURES[:, :3] * 1e3)]
        )
    assert [p.data() for p in model.parameters()] == before


def test_an_optimiser_names_a_bad_gradient_on_a_gpu(wgpu):
    weights = [nn.Parameter(st.Tensor(2, 2).to(wgpu)) for _ in range(2)]
    optimizer = optim.Adam(weights)
    (weights[0].sum() + (weights[1] * st.Tensor([[1, 1], [np.inf, 1]]).to(wgpu)).sum()).backward()
    with pytest.raises(ValueError, match=r"parameter 1: got inf at \(1, 0\)"):
        optimizer.step()
    assert weights[0].data() == [0] * 4


def test_a_hyperbolic_network_learns_digits_on_a_gpu(wgpu):
    """The most frequent class has an accuracy of 0.1, and logistic regression 0.96."""
    x, y = pytest.importorskip("sklearn.datasets").load_digits(return_X_y=True)
    train, held_out = st.dataset.from_tensors(x / 16, y).holdout(0.25)
    session = st.SpiralSession(wgpu, seed=0, strict=True)
    layers = [nn.Linear(64, 32), nn.Tanh(), nn.Dropout(0.1), nn.Linear(32, 4)]
    model = nn.Sequential(*layers, st.PoincareBall().expmap0, nn.PoincareMLR(4, 10))
    history = session.trainer().fit(
        session.prepare_module(model),
        nn.CrossEntropy(),
        train.shuffle(0).batched(64),
        12,
        held_out.batched(150),
        metrics="accuracy",
        progress=False,
    )
    assert history[-1][1].metrics["accuracy"] > 0.8
