"""An operand on the CPU follows an operand on a GPU, and NumPy reads a GPU's tensors."""

import numpy as np
import pytest
from emulated_gpu import run
from mixed_cases import NAMES, mixed_places, outcome

import spiraltorch as st
from spiraltorch import nn

on_cuda = pytest.mark.parametrize("gpu", ["cuda"], indirect=True)
DRY = {
    "FAKE_GPU_DRY": "1",
    "SPIRALTORCH_CACHE_DIR": "",
    "SPIRALTORCH_LIB_CUBLASLT": "/nonexistent/library.so",
}

# These calls bring indices or a constant table to the other operand, also in strict mode.
RESULT_ON_CPU = {
    "Tensor.gather on cpu, cuda",
    "nn.Embedding on cpu, cuda",
    "nn.PoincareEmbedding on cpu, cuda",
    "nn.SinusoidalPositions on cuda, cpu",
}
ACCEPTED = {
    f"{case.split()[0]} on {places}"
    for case in RESULT_ON_CPU
    for places in ("cpu, cuda", "cuda, cpu")
}


def table(gpu, is_strict):
    program = f"import mixed_cases\nst.set_strict({is_strict})\n"
    return run(gpu, program + "print(json.dumps(mixed_cases.table(device)))", **DRY)


@on_cuda
def test_results_are_on_the_gpu_and_gradients_with_their_leaves(gpu):
    found = table(gpu, False)
    assert len(found) > 200
    assert {case: one for case, one in found.items() if not one.get("gradients")} == {}
    assert {case for case, one in found.items() if one["device"] == "cpu"} == RESULT_ON_CPU


@on_cuda
def test_strict_mode_refuses_and_says_what_to_do(gpu):
    found = table(gpu, True)
    assert {case for case, one in found.items() if "error" not in one} == ACCEPTED
    messages = {one["error"] for one in found.values() if "error" in one}
    assert {text for text in messages if "`to`" not in text or "with session:" not in text} == set()


@on_cuda
def test_two_gpus_are_refused(gpu):
    program = """
a, b, host = (st.Tensor(2, 2, device=name) for name in ("cuda:0", "cuda:1", "cpu"))
def error(call):
    try:
        call()
    except st.DeviceError as error:
        return str(error)
print(json.dumps([error(call) for call in (
    lambda: a + b, lambda: a @ b, lambda: a.copy_(b), lambda: st.cat([host, a, b]),
    lambda: st.attention(host, a, b), lambda: st.PoincareBall().gyration(a, host, b),
    lambda: a.index_select(st.IndexTensor([0], device="cuda:1")),
    lambda: st.nn.MeanSquaredError()(a, b), lambda: a.requires_grad_().backward(b),
)]))"""
    for message in run(gpu, program, FAKE_GPU_DEVICES="2", **DRY):
        assert "cuda:1" in message and "expected one device" in message


QUICK = ("Tensor.sub", "Tensor.cat_cols", "nn.Linear", "nn.MeanSquaredError")


@pytest.mark.parametrize(
    "name", [pytest.param(n, marks=[] if n in QUICK else pytest.mark.tier("gpu")) for n in NAMES]
)
def test_values_and_gradients_are_those_of_the_cpu(wgpu, name):
    def numbers(places):
        result, leaves = outcome(name, places)
        return [np.array(x.tolist(), float) for x in (result, *(leaf.grad for leaf in leaves))]

    all_places = mixed_places(name, wgpu)
    expected = numbers(["cpu"] * len(all_places[0]))
    for places in all_places:
        for got, wanted in zip(numbers(places), expected, strict=True):
            np.testing.assert_allclose(got, wanted, rtol=1e-3, atol=1e-4, err_msg=str(places))


@pytest.fixture(params=["to the GPU", "to the CPU"])
def devices(request, wgpu):
    """The device of something that is changed in place, and that of the other operand."""
    return (wgpu, "cpu") if request.param == "to the GPU" else ("cpu", wgpu)


CHANGES = {  # of [[1, 2]] by [[10, 20]]: the result, and its derivative by the other operand
    "copy_": (lambda x, y: x.copy_(y), [10, 20], [1, 1]),
    "add_scaled_inplace": (lambda x, y: x.add_scaled_inplace(y, 2), [21, 42], [2, 2]),
    "add_row_inplace": (lambda x, y: x.add_row_inplace(y), [11, 22], [1, 1]),
    "a slice": (lambda x, y: x.__setitem__((0, slice(1)), y[:, 1:]), [20, 2], [0, 1]),
    "a mask": (lambda x, y: x.__setitem__(x > 1, y[:, :1]), [1, 10], [1, 0]),
}


@pytest.mark.parametrize("name", CHANGES)
def test_a_tensor_that_is_changed_in_place_keeps_its_device(devices, name):
    change, values, slopes = CHANGES[name]
    x = st.Tensor([[1, 2]], device=devices[0])
    y = st.Tensor([[10, 20]], device=devices[1], requires_grad=True)
    change(x, y)
    x.backward(st.Tensor([[1, 1]], device=devices[1]))
    assert (x.device, x.data()) == (devices[0], values)
    assert (y.grad.device, y.grad.data()) == (devices[1], slopes)


def test_a_step_by_hand_keeps_the_devices(devices):
    w = st.Tensor([[1, 2]], device=devices[0], requires_grad=True)
    step = st.Tensor([[10, 20]], device=devices[1])
    w.grad = step
    w.data -= step
    assert (w.device, w.grad.device, w.data()) == (devices[0], devices[0], [-9, -18])


def test_a_tape_and_its_weights_keep_their_devices(devices):
    """From the origin, the step is the exponential map of -rate·gradient/4."""
    tape = st.Hypergrad(-1.0, 0.5, 1, 2)
    for device in devices:
        tape.accumulate_wave(st.Tensor([[1, 0]], device=device))
    weights = st.Tensor(1, 2, device=devices[1])
    tape.apply(weights)
    assert weights.device == devices[1]
    assert weights.data() == pytest.approx([-np.tanh(0.25), 0], rel=1e-5)


def test_a_biome_keeps_the_device_of_its_first_shoot(devices):
    biome = st.TensorBiome(st.OpenTopos(-1.0))
    for value, device in enumerate(devices):
        biome.absorb(device, st.Tensor([[value]], device=device))
    assert (biome.stack().device, biome.stack().data()) == (devices[0], [0, 1])


def test_a_trace_takes_operands_of_another_device(devices):
    """The contributions to x·k are (x - reference)·k, element by element."""
    seed = st.Tensor([[1, 2]], device=devices[0])
    reference, kernel = (st.Tensor(x, device=devices[1]) for x in ([[0.5, 1]], [[3], [4]]))
    for model in (kernel, lambda x: x @ kernel):
        trace = st.SpiralSession(device="cpu").trace(seed).compared_with(reference).via(model)
        assert trace.resonate().contributions().data() == pytest.approx([1.5, 4], rel=1e-4)


def test_a_custom_function_gets_its_inputs_and_they_get_their_gradients(wgpu):
    class Product(st.autograd.Function):
        @staticmethod
        def forward(ctx, a, b):
            assert (a.device, b.device) == ("cpu", wgpu)
            ctx.save_for_backward(a, b)
            return a * b

        @staticmethod
        def backward(ctx, gradient):
            a, b = ctx.saved_tensors
            return gradient * b, gradient * a

    a, b = (st.Tensor([[v]], device=d, requires_grad=True) for v, d in ((2, "cpu"), (3, wgpu)))
    Product.apply(a, b).backward()
    assert [(x.grad.device, x.grad.item()) for x in (a, b)] == [("cpu", 3), (wgpu, 2)]


def test_complex_numbers_follow(devices):
    a, b = (
        st.ComplexTensor(1, 1, [z], device=d) for z, d in zip((4 + 2j, 1j), devices, strict=True)
    )
    assert [(z.device, z[0, 0]) for z in (a + b, a / b)] == [("wgpu", 4 + 3j), ("wgpu", 2 - 4j)]


def test_a_tensor_follows_its_plan(wgpu):
    plan, x = st.plan_topk(1, 4, 2, device=wgpu), st.Tensor([[1, 4, 2, 3]])
    for found in (st.rank(plan, x), st.topk(x, 2, plan=plan)):
        assert (found.values.device, found.values.data()) == (wgpu, [4, 3])


def test_a_prepared_model_takes_lists_and_arrays(wgpu):
    model = st.SpiralSession(device=wgpu).prepare_module(nn.Linear(2, 2, init="zeros"))
    for rows in ([[1, 2]], np.ones((1, 2)), st.Tensor(1, 2)):
        assert nn.CrossEntropy()(model(rows), [1]).item() == pytest.approx(np.log(2))


MATRICES = {
    "Tensor": lambda device: st.Tensor([[1, 2]], device=device),
    "a tracked Tensor": lambda device: st.Tensor([[1, 2]], device=device, requires_grad=True),
    "IndexTensor": lambda device: st.IndexTensor([[1, 2]], device=device),
    "ComplexTensor": lambda device: st.ComplexTensor(1, 2, [1, 2], device=device),
}


@pytest.mark.parametrize("kind", MATRICES)
@st.no_grad()
def test_numpy_gets_a_read_only_copy(wgpu, kind):
    x = MATRICES[kind](wgpu)
    array = np.asarray(x)
    assert array.tolist() == [[1, 2]] and array.dtype == np.asarray(MATRICES[kind]("cpu")).dtype
    with pytest.raises(ValueError, match="read-only"):
        array[0, 0] = 0
    assert np.array(x).flags.writeable
    with pytest.raises(ValueError, match="copy=False"):
        x.__array__(copy=False)


def test_numpy_cannot_write_to_a_gpu(wgpu):
    x = st.Tensor([[1, 2]], device=wgpu)
    with pytest.raises(ValueError, match="read-only"):
        np.add(x, 1, out=x)
    with pytest.raises(st.Unsupported, match="index_add"):
        np.add.at(x, (0, 0), 1)


def test_in_strict_mode_numpy_gets_no_copy(wgpu, strict):
    x = st.Tensor([[1, 2]], device=wgpu)
    with pytest.raises(st.DeviceError, match=r"numpy\(\).*`to`.*with session:"):
        x + np.ones(2)
    assert x.numpy().tolist() == [[1, 2]]


@pytest.mark.parametrize("is_tracked", [False, True])
@pytest.mark.parametrize(
    "expression",
    [
        "x + a",
        "a - x",
        "x @ a.T",
        "x > a",
        "x == a",
        "x + a.tolist()",
        "np.exp(x)",
        "np.mean(x)",
        "np.concatenate([x.detach(), a])",
        "st.Tensor(x)",
        "st.Tensor(2, 1, x.detach())",
    ],
)
def test_an_expression_has_the_type_that_it_has_on_the_cpu(wgpu, expression, is_tracked):
    def evaluate(device):
        x = st.Tensor([[1, 2]], device=device, requires_grad=is_tracked)
        return eval(expression, {"st": st, "np": np, "x": x, "a": np.float32([[3, 2]])})  # noqa: S307

    got, expected = evaluate(wgpu), evaluate("cpu")
    assert type(got) is type(expected)
    with st.no_grad():
        np.testing.assert_allclose(np.asarray(got), np.asarray(expected), rtol=1e-6)
