"""The guide's programs for Spark and Dask give the predictions of one process."""

import os
import re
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


# Stands where the guide's programs load their classifier, and has its method.
OWN_MODULE = """
import pandas as pd
import spiraltorch as st


class Lengths(st.nn.Module):
    def __init__(self):
        super().__init__()
        self.layer = st.nn.Linear(1, 1, bias=False)
        self.layer.load_state_dict({"linear::weight": [[0.25]]})

    def forward(self, x):
        return self.layer(x)

    def predict_many(self, titles):
        lengths = [[len(title)] for title in titles]
        self.found = [] if titles.empty else self(st.Tensor(lengths)).data()
        self.titles = titles
        return self

    def to_pandas(self):
        return pd.DataFrame({"path": self.titles, "confidence": pd.array(self.found, "float64")})

"""


def program_of(engine):
    found = programs("python", [DOCS / "data-frames.md"])
    (program,) = (p[0].text for p in found if f'"by_{engine}"' in p[0].text)
    return program


def run_program(engine, folder, program=None, **environment):
    """Returns its predictions, and the worker process of each unpickled model."""
    pytest.importorskip({"spark": "pyspark", "dask": "dask.distributed"}[engine])
    program = program or program_of(engine)
    (folder / "loads").touch()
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


def with_a_filter(engine):
    """The guide's program on the rows from 6 on, which leaves three of eight partitions empty."""
    program = program_of(engine)
    read = 'read.parquet("items.parquet")' if engine == "spark" else 'read_parquet("items.parquet")'
    assert read in program
    kept = '.where("id >= 6")' if engine == "spark" else ".map_partitions(lambda p: p[p.id >= 6])"
    return program.replace(read, read + kept)


@pytest.mark.parametrize("engine", ["spark", "dask"])
def test_empty_partitions(engine, tmp_path):
    model = PathClassifier()
    model.fit(["claw hammer", "green tea"], ["Tools > Hammers", "Food > Tea"])
    expected = prepare(tmp_path, model, ["hammer", "tea"] * 8)[6:].reset_index(drop=True)
    result, _ = run_program(engine, tmp_path, with_a_filter(engine))
    pd.testing.assert_frame_equal(result, expected)


@pytest.mark.parametrize("engine", ["spark", "dask"])
def test_a_module_class_of_the_script(engine, tmp_path):
    titles = ["x" * (i + 1) for i in range(16)]
    model = PathClassifier()
    model.fit(["a", "b"], ["c", "d"])
    prepare(tmp_path, model, titles)
    program, count = re.subn(
        r"(st\.)?PathClassifier.load\(.*?\)", "Lengths()", with_a_filter(engine)
    )
    assert count == 1
    # As the guide says, Spark sends such a model with the function, and not by `broadcast`.
    program = program.replace("spark.sparkContext.broadcast", "").replace("model.value", "model")
    result, _ = run_program(engine, tmp_path, OWN_MODULE + program)
    assert result["confidence"].tolist() == [len(title) / 4 for title in titles[6:]]
