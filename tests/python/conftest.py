import argparse
import collections
import functools
import importlib.metadata
import json
import logging
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import time
import urllib.parse
import warnings

import pytest
from reading_invariants import check_invariants

import spiraltorch as st

ROOT = pathlib.Path(__file__).resolve().parents[2]
CXX = os.environ.get("CXX", "c++")  # that of the build, if a script runs the tests
SAMPLED_TIERS = ("deployment", "gpu")
LARGE_TABLE = 12  # cases of one test function
A_DAY = 86400  # seconds
SAMPLE_SUMMARY = pytest.StashKey[str]()

# httpcore overflows on a timeout of many years, which some machines set to mean none.
if float(os.environ.get("HF_HUB_ETAG_TIMEOUT", 0)) > A_DAY:
    os.environ["HF_HUB_ETAG_TIMEOUT"] = str(A_DAY)


def pytest_addoption(parser):
    parser.addoption(
        "--tier",
        help="run one tier's tests: test (./test.sh), lint (.ci/run) or a part of long_checks.sh",
    )
    parser.addoption(
        "--sample-bridges",
        metavar="BASE",
        help="run only a sample of the bridges' large tables, chosen as for the changes since BASE",
    )
    parser.addoption(
        "--shard",
        type=shard_of,
        metavar="I/N",
        help="run every Nth test from the Ith on, so that N processes can share the tests",
    )


def shard_of(text):
    number, count = map(int, text.split("/"))
    if not 1 <= number <= count:
        raise argparse.ArgumentTypeError(f"got {text}, expected I/N with I from 1 to N")
    return number, count


def pytest_configure(config):
    config.addinivalue_line(
        "markers", "xdist_group(name): tests that share what is slow to make run on one worker"
    )
    config.addinivalue_line(
        "markers", "tier(name): where a test runs; by default 'test', or 'browser' if it uses one"
    )
    config.addinivalue_line(
        "markers", "subject(name): the layer or operation that a case compiles; a sample has each"
    )


def tier_of(item):
    """A parameter's mark comes before its function's, and that before the module's."""
    of_parameters = getattr(getattr(item, "callspec", None), "marks", [])
    marks = [*of_parameters, *item.iter_markers("tier")]
    unmarked = "browser" if "browser" in item.fixturenames else "test"
    return next((mark.args[0] for mark in marks if mark.name == "tier"), unmarked)


def in_large_tables_of_bridges(items):
    tables = collections.defaultdict(list)
    for item in items:
        if item.path.parent.name == "bridges":
            tables[item.path, item.originalname].append(item)
    return [item for table in tables.values() if len(table) >= LARGE_TABLE for item in table]


def keep_sample(config, items, sampled, base):
    """Deselects those of the sampled cases that the rule of tools/sampling.py leaves out."""
    with pytest.MonkeyPatch.context() as patch:
        patch.syspath_prepend(ROOT / "tools")
        from changed_code import merge_base
        from sampling import Case, changed_definitions, sample, summary

    cases = {}
    for item in sampled:
        test, mark = f"{item.path.name}::", item.get_closest_marker("subject")
        subject = mark.args[0] if mark else ""
        cases[item] = Case(test + item.name, test + item.originalname, subject)

    changed = changed_definitions(ROOT, base, list(cases.values()))
    kept = sample(list(cases.values()), merge_base(ROOT, base), changed)
    left_out = {item for item, case in cases.items() if case.name not in kept}
    config.hook.pytest_deselected(items=[item for item in items if item in left_out])
    items[:] = [item for item in items if item not in left_out]

    config.stash[SAMPLE_SUMMARY] = summary(len(kept), len(cases), base)
    if hasattr(config, "workeroutput"):
        config.workeroutput["sample"] = config.stash[SAMPLE_SUMMARY]


def keep_shard(config, items, number, count):
    """Neighbouring cases take similar times, so dealing them out in turn balances the shards."""
    others = [item for index, item in enumerate(items) if index % count != number - 1]
    config.hook.pytest_deselected(items=others)
    items[:] = items[number - 1 :: count]


@pytest.hookimpl(optionalhook=True)
def pytest_testnodedown(node):
    """Under pytest-xdist only the workers collect tests, and only the controller prints."""
    if line := getattr(node, "workeroutput", {}).get("sample"):
        node.config.stash[SAMPLE_SUMMARY] = line


def pytest_terminal_summary(terminalreporter, config):
    if SAMPLE_SUMMARY in config.stash:
        terminalreporter.write_line(config.stash[SAMPLE_SUMMARY])


@pytest.hookimpl(wrapper=True, specname="pytest_collection_modifyitems")
def pytest_collection_modifyitems_last(config, items):
    """With SINCE=BASE in the environment, samples the cases that remain after --tier and -k.
    --shard then divides the rest."""
    result = yield
    if base := config.getoption("--sample-bridges"):
        sampled = in_large_tables_of_bridges(items)
    else:
        base = os.environ.get("SINCE")
        sampled = [item for item in items if tier_of(item) in SAMPLED_TIERS]
    if base and sampled:
        keep_sample(config, items, sampled, base)
    if shard := config.getoption("--shard"):
        keep_shard(config, items, *shard)
    return result


def pytest_collection_modifyitems(config, items):
    """Groups first, so that no worker is left alone with one at the end."""
    if tier := config.getoption("--tier"):
        config.hook.pytest_deselected(items=[item for item in items if tier_of(item) != tier])
        items[:] = [item for item in items if tier_of(item) == tier]
    items.sort(key=lambda item: item.get_closest_marker("xdist_group") is None)


@functools.cache
def why_missing(part):
    """The error of a build without the "server", or of a machine that cannot download the default
    "encoder". None if the part is there, or SPIRALTORCH_TEST_ALL=1 demands it."""
    if os.environ.get("SPIRALTORCH_TEST_ALL") == "1":
        return None
    try:
        if part == "server":
            st.serve.Server(ROOT / "examples" / "shop.csv")
        else:
            st.semantic.SentenceEncoder()
    except (st.Unsupported, st.IoError) as error:
        return str(error)
    return None


def skip_without(part):
    if reason := why_missing(part):
        pytest.skip(reason)


LACKS = {"server": "this build has no HTTP server", "encoder": "cannot download 'sentence-transf"}


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item, call):
    """A test that ends with the error of a part that this machine lacks is skipped. Commands and
    the manual's programs reach these parts without a fixture."""
    report = yield
    if report.failed and call.excinfo:
        causes = f"{call.excinfo.value} {call.excinfo.value.__context__}"
        for part, error in LACKS.items():
            if error in causes and (reason := why_missing(part)):
                report.outcome = "skipped"
                report.longrepr = (str(item.path), item.location[1] or 0, reason)
    return report


@pytest.fixture(scope="session")
def root():
    return ROOT


def load_cases():
    with open(ROOT / "tests" / "golden" / "core.json", encoding="utf-8") as file:
        return json.load(file)["cases"]


def installed_wheel():
    """The wheel that the package was installed from, if it was (PEP 610)."""
    try:
        origin = importlib.metadata.distribution("spiraltorch-cpp").read_text("direct_url.json")
    except importlib.metadata.PackageNotFoundError:
        return None
    path = urllib.parse.urlsplit(json.loads(origin or "{}").get("url", "")).path
    return pathlib.Path(urllib.parse.unquote(path)) if path.endswith(".whl") else None


BUILT_FAKES = {  # by the folder of their sources and their definitions
    "gpu": "cuda",
    "gpu -DFAKE_NVRTC=12": "cuda12",
    "gpu -DFAKE_HIP": "hip",
    "gpu -DFAKE_HIP -DFAKE_HIP_NO_COUNT": "hip_no_count",
    "wgpu": "wgpu",
    "wgpu -DFAKE_WGPU_OLD": "wgpu_old",
    "wgpu -DFAKE_WGPU_NO_EVENTS": "wgpu_no_events",
}


def build_shared(out, *arguments):
    """Compiles a stand-in for a vendor's library; skips without a compiler. test.sh has built
    them all, and names their folder."""
    if built := os.environ.get("SPIRALTORCH_TEST_FAKES"):
        definitions = [word for word in arguments if word.startswith("-D")]
        name = BUILT_FAKES[" ".join([pathlib.Path(arguments[-1]).parent.name, *definitions])]
        shutil.copy(pathlib.Path(built, f"libfake_{name}.so"), out)
        return
    compiler = shutil.which(CXX)
    if compiler is None:
        pytest.skip("no C++ compiler")
    subprocess.run([compiler, "-shared", "-fPIC", *arguments, "-o", str(out)], check=True)


def build_fake_gpu(root, out, *flags):
    """An emulated card's driver and compiler (tests/fakes/gpu): CUDA's, with -DFAKE_HIP HIP's."""
    sources = sorted((root / "tests" / "fakes" / "gpu").glob("*.cpp"))
    build_shared(out, "-std=c++23", "-O1", *flags, *map(str, sources))


def run_program(source, env):
    """A program in a new process, where warnings are errors; it must succeed."""
    done = subprocess.run(
        [sys.executable, "-W", "error", "-c", source],
        capture_output=True,
        text=True,
        check=False,
        env=env,
    )
    assert done.returncode == 0, done.stderr
    return done


@pytest.fixture
def wgpu(monkeypatch):
    """A WebGPU adapter, a software one too. SPIRALTORCH_TEST_WGPU=1 demands it."""
    monkeypatch.setenv("SPIRALTORCH_WGPU_SOFTWARE", "1")
    caps = st.describe_device("wgpu")
    if not caps["available"]:
        assert os.environ.get("SPIRALTORCH_TEST_WGPU") != "1", caps["error"]
        pytest.skip(caps["error"])
    return "wgpu"


@pytest.fixture
def nvidia():
    """A real NVIDIA GPU."""
    caps = st.describe_device("cuda")
    if not caps["available"]:
        pytest.skip(f"no NVIDIA GPU: {caps['error']}")
    return "cuda"


@pytest.fixture
def strict():
    """Strict mode, which copies no operand between devices."""
    before = st.is_strict()
    st.set_strict(True)
    yield
    st.set_strict(before)


@pytest.fixture(params=["cpu", "wgpu"])
def device(request):
    return request.getfixturevalue("wgpu") if request.param == "wgpu" else "cpu"


@pytest.fixture(scope="module", params=["cuda", "hip"])
def gpu(request, root, tmp_path_factory):
    """(device, environment) of an emulated GPU, for emulated_gpu.run."""
    from emulated_gpu import environment  # which imports this module

    return request.param, environment(root, request.param, tmp_path_factory.mktemp("gpu"))


@pytest.fixture
def interruptible():
    """Python's own handler: a job in the background of a shell starts with SIGINT ignored."""
    before = signal.signal(signal.SIGINT, signal.default_int_handler)
    yield
    signal.signal(signal.SIGINT, before)


@pytest.fixture
def mammals(root):
    return root / "data" / "wordnet_mammals.tsv"


@pytest.fixture(scope="session")
def sentence_encoder():
    """The default model, which the first run downloads."""
    from spiraltorch.semantic import SentenceEncoder

    skip_without("encoder")
    return SentenceEncoder()


@pytest.fixture
def late_bars(monkeypatch, caplog):
    """Progress in `caplog`, of bars whose silent first second is over when the work begins."""
    from spiraltorch import _progress

    line = _progress._ProgressLine

    def late(**options):
        made = line(**options)
        time.sleep(1.05)
        return made

    monkeypatch.setattr(_progress, "_ProgressLine", late)
    caplog.set_level(logging.INFO, logger="spiraltorch")


def reset_generators():
    st.manual_seed(0)  # the state of a new process
    if torch := sys.modules.get("torch"):
        torch.default_generator.manual_seed(0)


@pytest.fixture(autouse=True)
def initial_generators():
    """A test draws the same random numbers, whichever tests have run before it on its worker."""
    reset_generators()
    yield
    reset_generators()  # for fixtures of a wider scope, which are made before this one


@pytest.fixture(autouse=True)
def repeated_readings(request, monkeypatch, tmp_path_factory):
    """In the readers' tests, each small file is read again with the options of its report. Tables
    that were read without options must also have the properties of `reading_invariants.py`, and
    options that name their columns."""
    if not request.path.name.startswith(("test_hierarchy_", "test_formats_")):
        return
    read = st.Hierarchy.read

    def read_twice(path, *arguments, **options):
        first = read(path, *arguments, **options)
        is_file = isinstance(path, (str, os.PathLike)) and os.path.isfile(path)
        if is_file and os.path.getsize(path) < 100_000 and len(first) < 10_000:
            is_detected, options = not (arguments or options), first.report()["options"]
            with warnings.catch_warnings():
                warnings.simplefilter("ignore")
                if is_detected:
                    check_invariants(
                        read, pathlib.Path(path), first, tmp_path_factory.getbasetemp()
                    )
                again = read(path, **options)
            is_table = first.report()["read_as"].startswith(("child ", "one column", "codes in "))
            is_joined = str(path).endswith((".zip", ".tar", ".tar.gz"))
            is_joined = is_joined or ", sheet '" in first.report()["read_as"]
            if is_detected and is_table and not is_joined:
                assert "columns" in options, "no options spell the detected reading"
            for part in ("nodes", "labels", "edges"):
                assert getattr(again, part) == getattr(first, part), options
        return first

    monkeypatch.setattr(st.Hierarchy, "read", staticmethod(read_twice))
