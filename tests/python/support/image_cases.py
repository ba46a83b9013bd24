"""A table of image layers, whose arguments PyTorch's layers take too."""

import numpy as np

import spiraltorch as st
from spiraltorch import nn

# The layer, its arguments and options, and the (height, width, channels) of the images.
CASES = [
    ("Conv2d", (1, 4, 3), {}, (5, 6, 1)),
    ("Conv2d", (3, 16, 3), {"padding": 1}, (4, 7, 3)),
    ("Conv2d", (5, 7, 1), {"stride": 2, "bias": False}, (5, 4, 5)),
    ("Conv2d", (2, 33, (2, 3)), {"stride": (3, 2), "padding": (2, 1)}, (7, 6, 2)),
    ("Conv2d", (2, 3, 3), {"stride": 2, "padding": 2, "dilation": 2}, (6, 7, 2)),
    ("Conv2d", (2, 3, (4, 2)), {"padding": "same", "dilation": (1, 3)}, (5, 5, 2)),
    ("Conv2d", (17, 2, 3), {"padding": "valid"}, (3, 3, 17)),
    ("Conv2d", (2, 2, 2), {"stride": 5, "padding": 3}, (3, 2, 2)),
    ("Conv2d", (4, 6, 3), {"groups": 2, "padding": 1}, (4, 4, 4)),
    ("Conv2d", (5, 5, 3), {"groups": 5, "stride": 2, "padding": 1}, (5, 6, 5)),
    ("MaxPool2d", (2,), {}, (5, 6, 21)),
    ("MaxPool2d", (3, 2, 1), {}, (6, 7, 3)),
    ("MaxPool2d", ((2, 3), 1), {"dilation": 2, "padding": (1, 0)}, (5, 6, 2)),
    ("MaxPool2d", (3, 2), {"ceil_mode": True}, (6, 7, 2)),
    ("MaxPool2d", (2, 3, 1), {"ceil_mode": True}, (5, 3, 1)),
    ("AvgPool2d", (2,), {}, (5, 6, 21)),
    ("AvgPool2d", (3, 2, 1), {}, (6, 7, 3)),
    ("AvgPool2d", (3, 2, 1), {"count_include_pad": False}, (6, 7, 3)),
    ("AvgPool2d", ((3, 2), 2, (1, 0)), {"ceil_mode": True}, (6, 5, 2)),
    ("AvgPool2d", (3, 2), {"ceil_mode": True, "count_include_pad": False}, (6, 4, 2)),
    ("GlobalAvgPool2d", (), {}, (3, 5, 6)),
    ("Flatten", (), {}, (3, 2, 4)),
    ("BatchNorm", (21,), {}, (5, 6, 21)),
    ("BatchNorm", (2, 0.1, 0.3), {"affine": False}, (1, 1, 2)),
]


def layer_of(case):
    name, arguments, options, shape = case
    layer = getattr(nn, name)(*arguments, **options, input_shape=shape)
    with st.no_grad():
        for seed, parameter in enumerate(layer.parameters()):
            parameter.copy_(st.Tensor.randn(*parameter.shape, seed=seed))
    return layer


def operands_of(layer):
    """Three images with ties, and a gradient of their results."""
    random = np.random.default_rng(0)
    x = random.integers(-4, 5, (3, *layer.input_shape)) / 2
    return np.float32(x), np.float32(random.normal(size=(3, *layer.output_shape)))


def results(case, device, relu=False):
    """The output, the gradients and the buffers."""
    layer = layer_of(case)
    x, g = (st.Tensor(a).to(device) for a in operands_of(layer))
    model = nn.Sequential(layer, *[nn.ReLU()] * relu)
    st.SpiralSession(device=device, strict=True).prepare_module(model)
    for parameter in model.parameters():
        parameter.detach_tape()
    y = model(x.requires_grad_())
    y.backward(g.reshape(y.shape))
    found = [
        y,
        x.grad,
        *(p.grad for p in model.parameters()),
        *dict(model.named_buffers()).values(),
    ]
    return [np.array(tensor.tolist()) for tensor in found]


def largest_errors(device):
    """Each case's largest difference from the CPU, relative to the values' size."""
    errors = []
    for number, case in enumerate(CASES):
        both = (results(case, one, relu=number % 3 == 1) for one in (device, "cpu"))
        pairs = zip(*both, strict=True)
        errors.append(float(np.max([abs(a - b).max() / (1 + abs(b).max()) for a, b in pairs])))
    return errors
