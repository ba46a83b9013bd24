"""Random settings of the recurrent layers, `Conv1d`, `ConvTranspose2d` and `Upsample`."""

import numpy as np

import spiraltorch as st
from spiraltorch import nn

KINDS = "GRU", "LSTM", "Conv1d", "Conv2d", "ConvTranspose2d", "Upsample"


def some(rng, least, most, count=None):
    drawn = rng.integers(least, most + 1, count)
    return int(drawn) if count is None else tuple(drawn.tolist())


def recurrent_case(rng):
    options = {"input_size": some(rng, 1, 5), "hidden_size": int(rng.choice([1, 3, 8, 17, 35]))}
    options |= {"num_layers": some(rng, 1, 3), "bias": rng.random() < 0.8, "batch_first": True}
    options |= {"bidirectional": rng.random() < 0.5}
    return options, (*some(rng, 1, 5, 2), options["input_size"])


def convolution_case(rng, name):
    count, groups = None if name == "Conv1d" else 2, int(rng.choice([1, 1, 2, 3]))
    inputs, outputs = (groups * int(rng.choice([1, 1, 2, 5])) for _ in range(2))
    options = {"in_channels": inputs, "out_channels": outputs, "groups": groups}
    options |= {key: some(rng, 1, 3, count) for key in ("kernel_size", "stride", "dilation")}
    options |= {"padding": some(rng, 0, 2, count), "bias": rng.random() < 0.8}
    if name == "ConvTranspose2d":
        limits = np.maximum(options["stride"], options["dilation"])
        options["output_padding"] = tuple(rng.integers(limits).tolist())
    elif rng.random() < 0.3:
        options |= {"padding": "same", "stride": 1}
    return options, (some(rng, 1, 3), *some(rng, 7, 10, count or 1), inputs)


def upsample_case(rng):
    mode = str(rng.choice(["nearest", "nearest-exact", "linear", "bilinear"]))
    count = {"linear": 1, "bilinear": 2}.get(mode, some(rng, 1, 2))
    options = {"mode": mode, "align_corners": rng.random() < 0.5 if "linear" in mode else None}
    if rng.random() < 0.5:
        options["size"] = some(rng, 1, 12, count)
    else:
        options["scale_factor"] = tuple(rng.choice([0.5, 1, 1.5, 2, 2, 3, 2.75], count).tolist())
    return options, (some(rng, 1, 3), *some(rng, 2, 7, count), some(rng, 1, 4))


def random_case(name, seed):
    """Returns the arguments of a layer, and an input with its channels last."""
    rng = np.random.default_rng(seed)
    if "Conv" in name:
        options, shape = convolution_case(rng, name)
    else:
        options, shape = upsample_case(rng) if name == "Upsample" else recurrent_case(rng)
    return options, rng.normal(size=shape).astype(np.float32)


def tensors_of(result):
    return [x for part in result for x in tensors_of(part)] if type(result) is tuple else [result]


def loss_of(result):
    """Weighs each element of the results by a number that does not depend on their layout."""
    return sum((x * (x.detach() + 0.5).cos()).sum() for x in tensors_of(result))


def results_on(device, name, seed):
    options, array = random_case(name, seed)
    st.manual_seed(seed)
    with st.SpiralSession(device):
        layer, x = getattr(nn, name)(**options), st.tensor(array, requires_grad=True)
        if name in ("GRU", "LSTM") and len(x) > 1 and seed % 2:
            result = layer(x.flatten(0, 1), lengths=[1, x.shape[0] * x.shape[1] - 1])
        else:
            result = layer(x)
        loss_of(result).backward()
    return [y.numpy() for y in (*tensors_of(result), x.grad, *(p.grad for p in layer.parameters()))]


def check_beside_the_cpu(device, seeds):
    for name, seed in ((name, seed) for name in KINDS for seed in seeds):
        pairs = zip(results_on(device, name, seed), results_on("cpu", name, seed), strict=True)
        for found, expected in pairs:
            np.testing.assert_allclose(found, expected, 1e-3, 2e-4, err_msg=f"{name}, seed {seed}")
