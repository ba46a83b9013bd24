"""The guide's programs for Spark and Dask give the predictions of one process."""

import os
import shutil
import subprocess
import sys

import numpy as np
import pandas as pd
import pytest
from conftest import skip_without
from manual_programs import DOCS, programs

from spiraltorch import PathClassifier

pytestmark = pytest.mark.tier("clusters")

# Notes each process that unpickles a model, in the workers' interpreters.
WATCH = """
import os, sys

def note(event, arguments):
    if event == "pickle.find_class" and arguments[1] == "PathClassifier":
        with open({path!r}, "a") as file:
            print(os.getpid(), file=file)

sys.addaudithook(note)
"""


def run_program(engine, folder, **environment):
    """Returns its predictions, and the worker process of each unpickled model."""
    pytest.importorskip({"spark": "pyspark", "dask": "dask.distributed"}[engine])
    found = programs("python", [DOCS / "data-frames.md"])
    (program,) = (p[0].text for p in found if f'"by_{engine}"' in p[0].text)
    (folder / "program.py").write_text(program)
    (folder / "sitecustomize.py").write_text(WATCH.format(path=str(folder / "loads")))
    environment |= {
        "PYTHONPATH": os.pathsep.join([str(folder), *sys.path]),
        "PYSPARK_PYTHON": sys.executable,
        "PYSPARK_SUBMIT_ARGS": "--master local[2] --conf spark.ui.enabled=false pyspark-shell",
        "SPARK_LOCAL_IP": "127.0.0.1",
        "DASK_DISTRIBUTED__SCHEDULER__DASHBOARD__ADDRESS": "127.0.0.1:0",
    }
    command = [sys.executable, "program.py"]
    with subprocess.Popen(command, cwd=folder, env=os.environ | environment) as driver:
        assert driver.wait() == 0
    result = pd.read_parquet(folder / f"by_{engine}").sort_values("id", ignore_index=True)
    loads = map(int, (folder / "loads").read_text().split())
    return result, [process for process in loads if process != driver.pid]


def prepare(folder, model, titles):
    """Writes the programs' inputs, and returns the expected output."""
    model.save(folder / "model.safetensors")
    items = pd.DataFrame({"id": range(len(titles)), "title": titles})
    (folder / "items.parquet").mkdir()
    for i, rows in enumerate(np.array_split(items.index, 8)):
        items.loc[rows].to_parquet(folder / "items.parquet" / f"{i}.parquet", index=False)
    found = model.predict_many(titles)
    paths = [" > ".join(path) for path in found.paths]
    return pd.DataFrame({"path": paths, "confidence": found.confidences, "id": items["id"]})


@pytest.mark.parametrize("engine", ["spark", "dask"])
def test_a_million_rows_on_two_workers(engine, tmp_path):
    words = np.random.default_rng(0).integers(500, size=(1_000_000, 3)).tolist()
    titles = [f"w{a} w{b} w{c}" for a, b, c in words]
    model = PathClassifier()
    model.fit(titles[:5000], [f"g{a % 5} > c{a % 20}" for a, _, _ in words[:5000]])
    expected = prepare(tmp_path, model, titles)
    result, loads = run_program(engine, tmp_path)
    pd.testing.assert_frame_equal(result, expected, check_exact=True)
    assert len(loads) == len(set(loads)) >= 2


@pytest.mark.parametrize("engine", ["spark", "dask"])
def test_an_encoder_from_a_copied_cache(engine, tmp_path):
    skip_without("encoder")
    from huggingface_hub.constants import HF_HUB_CACHE

    model = PathClassifier(encoder=True)
    model.fit(["claw hammer", "green tea"], ["Tools > Hammers", "Food > Tea"])
    name = "models--" + model.options["encoder"].name.replace("/", "--")
    shutil.copytree(os.path.join(HF_HUB_CACHE, name), tmp_path / "cache" / name, symlinks=True)
    expected = prepare(tmp_path, model, ["mallet", "oolong"] * 8)
    result, _ = run_program(
        engine, tmp_path, HF_HUB_CACHE=str(tmp_path / "cache"), HF_HUB_OFFLINE="1"
    )
    pd.testing.assert_frame_equal(result, expected, atol=1e-5)
