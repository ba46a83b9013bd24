"""The recipes of the guides for PyTorch give the right model, and not only a program that runs."""

import copy
import os
import re
import subprocess
import sys

import pytest

import spiraltorch as st

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from torch.nn import functional  # noqa: E402
from torch.testing import assert_close  # noqa: E402
from torch_deployment_rows import Function  # noqa: E402
from torch_layers import Calling  # noqa: E402
from torch_nn_cases import relative_error, spread  # noqa: E402
from torch_precisions import in_onnx_runtime  # noqa: E402
from torch_versions import needs_compiler  # noqa: E402

from spiraltorch.torch import Lorentz, PoincareBall, nn  # noqa: E402

os.environ.setdefault("USE_HUB_KERNELS", "0")
pytestmark = pytest.mark.filterwarnings("ignore::DeprecationWarning", "ignore::FutureWarning")


@pytest.fixture(autouse=True)
def seeded():
    torch.manual_seed(0)


def code_of_guide(root, function):
    """The piece of the guide that defines this function."""
    guide = (root / "docs" / "pytorch.md").read_text(encoding="utf-8")
    return next(
        x for x in re.findall(r"```python\n(.*?)```", guide, re.S) if f"def {function}(" in x
    )


# Several processes

TRAINING = """
import copy, datetime, sys
from torch.distributed.device_mesh import init_device_mesh
from spiraltorch.torch import Lorentz, nn

class Model(torch.nn.Module):
    def __init__(self):
        super().__init__()
        self.space = space = Lorentz(learnable=True)
        self.blocks = torch.nn.ModuleList(
            nn.LorentzTransformerEncoderLayer(8, 2, 16, 0.0, manifold=space) for _ in range(2)
        )
        self.head = nn.LorentzMLR(8, 3, manifold=space)

    def forward(self, x):
        x = nn.add_time(x, self.space)
        for block in self.blocks:
            x = block(x)
        return self.head(x).clone()

def trained(model, groups, x):
    optimizer = torch.optim.SGD(groups, 0.1, momentum=0.5, foreach=True)
    for _ in range(3):
        optimizer.zero_grad()
        for part in x:  # accumulates gradients
            (model(part) - 1).square().mean().backward()
        optimizer.step()
    values = [p.full_tensor() if hasattr(p, "full_tensor") else p for p in model.parameters()]
    return torch.cat([p.detach().flatten() for p in values])

rank, wait = int(sys.argv[1]), datetime.timedelta(seconds=300)
distributed.init_process_group("gloo", sys.argv[2], wait, world_size=2, rank=rank)
torch.manual_seed(0)
alone, x = Model(), torch.randn(2, 8, 5, 8)
replica, sharded, own = copy.deepcopy(alone), copy.deepcopy(alone), x[:, rank::2]
expected = trained(alone, alone.parameters(), x)
replica = torch.nn.parallel.DistributedDataParallel(replica)
groups = shard(sharded, sharded.blocks, mesh=init_device_mesh("cpu", (2,)))
for found in trained(replica, replica.parameters(), own), trained(sharded, groups, own):
    print((found - expected).abs().max().item())
distributed.destroy_process_group()
"""


@pytest.mark.skipif(torch.__version__ < "2.7", reason="fully_shard has no ignored_params")
def test_two_processes_train_the_model_of_one_by_ddp_and_by_fsdp(root, tmp_path):
    command = [sys.executable, "-W", "ignore", "-c", code_of_guide(root, "shard") + TRAINING]
    loopback = "lo0" if sys.platform == "darwin" else "lo"
    options = {"env": os.environ | {"GLOO_SOCKET_IFNAME": loopback}, "text": True}
    store = (tmp_path / "store").as_uri()
    ranks = [
        subprocess.Popen([*command, rank, store], stdout=subprocess.PIPE, **options)
        for rank in "01"
    ]
    errors = [float(line) for rank in ranks for line in rank.communicate()[0].split()]
    assert errors == pytest.approx([0] * 4, abs=1e-5)


# LoRA


class Classifier(torch.nn.Module):
    def __init__(self, learnable, head):
        super().__init__()
        self.space = Lorentz(-0.7, learnable=learnable)
        self.block = nn.LorentzTransformerEncoderLayer(8, 2, 16, 0.0, manifold=self.space)
        self.head = head(self.space)
        self.takes_features = isinstance(self.head, nn.HyperbolicHead)

    def forward(self, x):
        points = self.block(nn.add_time(x, self.space))[:, 0]
        return self.head(points[:, 1:] if self.takes_features else points)


def merged_after_lora(model, x):
    """Also returns the logits before the merge."""
    peft = pytest.importorskip("peft")
    settings = peft.LoraConfig(
        target_modules=["q_proj", "v_proj"],
        target_parameters=["linear1.weight", "linear2.weight"],
        modules_to_save=["head"],
    )
    adapted, losses = peft.get_peft_model(model, settings), []
    optimizer = torch.optim.Adam([p for p in adapted.parameters() if p.requires_grad], 0.03)
    for _ in range(15):
        optimizer.zero_grad()
        losses.append(functional.cross_entropy(adapted(x), torch.arange(len(x)) % 3))
        losses[-1].backward()
        optimizer.step()
    assert losses[-1] < losses[0] / 2
    logits = adapted(x)
    return adapted.merge_and_unload(), logits


HEADS = {
    "the default head": (True, lambda _: nn.HyperbolicHead(8, 3)),
    "a head with its own learnable curvature": (
        True,
        lambda _: nn.HyperbolicHead(8, 3, manifold=PoincareBall(learnable=True), max_norm=None),
    ),
    "an MLR with a fixed curvature": (False, lambda space: nn.LorentzMLR(8, 3, manifold=space)),
}


@pytest.mark.parametrize("name", HEADS)
def test_a_merged_and_reloaded_model_has_the_logits_of_its_adapter(name):
    x, loaded = torch.randn(12, 5, 8), Classifier(*HEADS[name])
    merged, logits = merged_after_lora(Classifier(*HEADS[name]), x)
    loaded.load_state_dict(merged.state_dict())
    assert_close(loaded(x), logits, rtol=1e-4, atol=1e-4)


def test_two_curvatures_for_one_manifold_are_refused():
    shared = True, lambda space: nn.HyperbolicHead(8, 3, manifold=space)
    merged, _ = merged_after_lora(Classifier(*shared), torch.randn(12, 5, 8))
    with pytest.raises(RuntimeError, match="'head.manifold.log_curvature'.* one manifold"):
        Classifier(*shared).load_state_dict(merged.state_dict())


# Layers and operations that the guide composes


def test_max_pooling_takes_the_largest_spatial_coordinates(root):
    scope, space = {"torch": torch, "nn": nn}, Lorentz(-0.25)
    exec(code_of_guide(root, "max_pool"), scope)
    x = torch.randn(2, 4, 4, 3)
    found, largest = scope["max_pool"](nn.add_time(x, space), space), x[:, 1:, :2].amax((1, 2))
    assert_close(found[:, 1, 0, 1:], largest)
    assert_close(found[:, 1, 0, 0], (4 + largest.square().sum(-1)).sqrt())


def test_a_padded_vector_is_the_native_lift():
    v = torch.randn(5, 3)
    expected = torch.from_dlpack(st.Lorentz().lift(st.Tensor.from_array(v)))
    assert_close(functional.pad(v, (1, 0)), expected)


# Deployment


def exported(model, *example):
    for package in "onnxscript", "onnxruntime":
        pytest.importorskip(package)
    return torch.onnx.export(model.eval(), example, verbose=False).model_proto


def table_of_points():
    """A model that looks points up, inputs for it, and its distances."""
    ball, rows = PoincareBall(), torch.arange(64)
    points = ball.expmap0(4 * functional.normalize(torch.randn(64, 8)))
    table = torch.nn.Embedding.from_pretrained(points)
    model = Calling(table, lambda table, rows: ball.dist(table(rows), table(rows.flip(0))))
    return model, rows, model(rows)


@needs_compiler
@pytest.mark.tier("deployment")
def test_quantising_only_the_products_keeps_a_table_of_points(tmp_path):
    model, rows, expected = table_of_points()
    graph = exported(model, rows)
    onnx = pytest.importorskip("onnx")
    quantization = pytest.importorskip("onnxruntime.quantization")
    del graph.graph.value_info[:]
    errors = []
    for kinds in ["MatMul"], None:
        path = tmp_path / f"{len(errors)}.onnx"
        quantization.quantize_dynamic(copy.deepcopy(graph), path, op_types_to_quantize=kinds)
        errors.append((in_onnx_runtime(onnx.load(path))([rows])[0] - expected).abs().max())
    assert errors[0] < 1e-3 < 0.1 < errors[1]


@needs_compiler
@pytest.mark.tier("deployment")
def test_openvino_keeps_a_table_of_points_without_compression(tmp_path):
    openvino = pytest.importorskip("openvino")
    model, rows, expected = table_of_points()
    core, path = openvino.Core(), tmp_path / "model.xml"
    graph = core.read_model(exported(model, rows).SerializeToString())
    openvino.save_model(graph, path, compress_to_fp16=False)
    served = core.compile_model(path, "CPU", {"INFERENCE_PRECISION_HINT": "f32"})
    assert_close(torch.tensor(served([rows.numpy()])[0]), expected, rtol=0, atol=1e-2)


@needs_compiler
@pytest.mark.tier("deployment")
def test_the_export_of_a_model_in_half_precision_takes_far_points():
    """At radius 8, a graph that is converted to float16 is beyond its limit."""
    layers = nn.LorentzLinear(8, 8), nn.LorentzActivation(), nn.LorentzMLR(8, 3)
    model, x = torch.nn.Sequential(*layers), nn.add_time(spread(8, 16, 8).float())
    expected = model(x).detach()
    assert relative_error(in_onnx_runtime(exported(model.half(), x))([x]), [expected]) < 0.02


@needs_compiler
@pytest.mark.tier("deployment")
def test_a_layer_norm_lets_attention_take_far_points_without_float64():
    layers = torch.nn.ModuleList((nn.LorentzLayerNorm(8), nn.LorentzMultiheadAttention(8, 2)))
    model = Function(lambda x: layers[1](layers[0](x))[0])
    model.layers, x = layers, nn.add_time(spread(10, 16, 8).float())[None]
    found = in_onnx_runtime(exported(model, (x,)))([x])
    assert relative_error(found, [model.double()((x.double(),))[0].detach()]) < 1e-4
