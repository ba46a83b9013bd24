"""The path through the documentation leads to every page and every example."""

import re

import pytest
from conftest import ROOT

DOCS = ROOT / "docs"


def read(path):
    return path.read_text(encoding="utf-8")


def test_the_index_lists_every_page_in_the_order_of_the_site():
    listed = re.findall(r"^- \[.+\]\((.+)\)$", read(DOCS / "README.md"), flags=re.MULTILINE)
    navigation = re.findall(r"[\w/-]+\.md", read(ROOT / "mkdocs.yml").split("\nnav:")[1])
    assert ["README.md", *listed] == navigation
    assert {DOCS / name for name in navigation} == {*DOCS.rglob("*.md")}


def test_the_examples_page_lists_every_example():
    shown = set(re.findall(r"\(\.\./examples/([\w/]+\.(?:py|cpp))\)", read(DOCS / "examples.md")))
    files = [*(ROOT / "examples").glob("*.py"), *(ROOT / "examples" / "cpp").glob("*.cpp")]
    assert shown == {str(file.relative_to(ROOT / "examples")) for file in files}


# The names that the project was asked for, by the guide that explains each.
REQUESTED_NAMES = {
    "tensors.md": "Tensor ComplexTensor",
    "nn.md": "Linear Sequential MeanSquaredError",
    "session.md": "SpiralSession SpiralSessionBuilder prepare_module train_epoch hello_session",
    "training.md": "roundtable",
    "data-loading.md": "dataset DataLoader from_vec shuffle batched prefetch",
    "top-k.md": "plan plan_topk describe_device hip_probe",
    "zspace.md": """
        z_space_barycenter ZSpaceBarycenter BarycenterIntermediate
        Hypergrad accumulate_pair accumulate_barycenter_path align_hypergrad
        LanguageWaveEncoder encode_z_space
        SpiralDifferentialTrace DifferentialResonance resonate deform via with_barycenter_from
        with_infinity homotopy_flow
        sot generate_plan SoT3DPlan grow_biome ZSpaceProjector project_spiral
        OpenTopos TensorBiome absorb_weighted stack reimport_biome
    """,
}


@pytest.mark.parametrize("page", REQUESTED_NAMES)
def test_a_guide_shows_each_requested_name_as_code(page):
    code = re.findall(r"^```python\n.*?^```|`[^`\n]+`", read(DOCS / page), re.DOTALL | re.MULTILINE)
    shown = set(re.findall(r"\w+", " ".join(code)))
    assert [name for name in REQUESTED_NAMES[page].split() if name not in shown] == []
