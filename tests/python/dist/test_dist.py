"""Several ranks on loopback: by both MPIs, and by NCCL on emulated GPUs.

MPICH, and four and eight ranks, belong to `tools/long_checks.sh ranks`.
"""

import json
import os
import pathlib
import re
import runpy
import shutil
import socket
import subprocess
import sys
import time

import pytest
from conftest import ROOT, build_fake_gpu
from manual_programs import DOCS, programs

import spiraltorch as st

pytestmark = pytest.mark.xdist_group("ranks")
RANKS = runpy.run_path(str(ROOT / "tools" / "ranks.py"))
FAILING = str(ROOT / "tests" / "ranks" / "failing.py")
LONG = pytest.mark.tier("ranks")
COUNTS = [2, pytest.param(4, marks=LONG), pytest.param(8, marks=LONG)]
MPIS = ["openmpi", pytest.param("mpich", marks=LONG)]
# Without these a launcher kills all ranks when one dies.
SHELL = ["sh", "-c", 'trap "" USR1; "$@"; exit $?', "-"]
SPARING = {
    "openmpi": ["--enable-recovery"],
    "mpich": ["-disable-auto-cleanup", "-genv", "UCX_TLS", "^cma", *SHELL],
    "plain": [],
}
SUM = """import spiraltorch as st
comm = st.dist.init(timeout={})
print(comm.device, comm.all_gather([[comm.rank]]).data())
"""


@pytest.fixture(scope="module")
def gpus(root, tmp_path_factory):
    library = tmp_path_factory.mktemp("gpus") / "gpu.so"
    build_fake_gpu(root, library)
    own = {f"SPIRALTORCH_LIB_{name}": str(library) for name in ("CUDA", "NVRTC", "NCCL")}
    return own | {"FAKE_GPU_DEVICES": "8", "SPIRALTORCH_CACHE_DIR": str(library.parent)}


def run(launcher, count, program, settings=None):
    plugins = pathlib.Path(st.__file__).parent.glob(f"libspiraltorch_{launcher}.*")
    if launcher != "plain":
        if not shutil.which(f"mpirun.{launcher}"):
            pytest.skip(f"no mpirun.{launcher}")
        if os.environ.get("SPIRALTORCH_TEST_RELEASE_WHEEL") != "1":
            assert list(plugins), "the package was built without this MPI's headers"
        elif f"SPIRALTORCH_LIB_SPIRALTORCH_{launcher.upper()}" not in (settings or {}):
            pytest.skip("the release wheels have no plug-in for MPI, only its source")
    return RANKS["run"](launcher, count, program, settings, timeout=400)


@pytest.fixture
def fail(tmp_path, gpus):
    """Runs a case of failing.py, and gives what each rank but the victim has raised."""

    def job(launcher, count, case, victim, **settings):
        backend = "nccl" if launcher == "plain" else "mpi"
        program = [
            *SPARING[launcher],
            sys.executable,
            FAILING,
            str(tmp_path),
            case,
            str(victim),
            backend,
        ]
        done = run(launcher, count, program, gpus | settings)
        paths = [tmp_path / f"{rank}.json" for rank in range(count) if rank != victim]
        assert all(path.exists() for path in paths), done.stdout
        said = [json.loads(path.read_text()) for path in paths]
        for first, later in said:
            assert later["text"].startswith("[barrier] rank ") and later["time"] < first["time"] + 1
        return [first for first, _ in said]

    return job


def check_checkpoint(folder):
    net, trainer = runpy.run_path(FAILING)["learner"]()
    trainer.resume(folder / "checkpoint", net)
    assert trainer.step >= 1


@pytest.mark.parametrize("count", COUNTS)
@pytest.mark.parametrize("mpi", MPIS)
def test_every_rank_passes_its_tests(mpi, count):
    done = run(
        mpi,
        count,
        [
            sys.executable,
            "-m",
            "pytest",
            "-qx",
            "--color=no",
            "--tb=short",
            "-p",
            "no:cacheprovider",
            str(ROOT / "tests" / "ranks"),
        ],
    )
    assert done.returncode == 0 and done.stdout.count(" passed") == count, done.stdout


def test_the_manuals_own_loop_runs_on_three_ranks_with_unequal_shards(tmp_path, monkeypatch):
    """Of its 145 rows, one rank would get 49, which make a fourth batch."""
    found = programs("python", [DOCS / "distributed.md"])
    (program,) = (pieces[0] for pieces in found if "apply_step" in pieces[0].text)
    assert "randn(145," in program.text and "batched(16)" in program.text
    monkeypatch.chdir(tmp_path)
    done = run("openmpi", 3, [sys.executable, "-W", "error", "-c", program.text])
    assert done.returncode == 0, done.stdout
    program.check(done.stdout)


@pytest.mark.parametrize("count", COUNTS)
@pytest.mark.parametrize("launcher", ["plain", *MPIS])
@pytest.mark.parametrize(("case", "victim"), [("training", 0), ("training", 1), ("embedding", 1)])
def test_a_rank_is_killed_at_a_random_moment(fail, tmp_path, launcher, count, case, victim):
    for error in fail(launcher, count, case, victim):
        assert re.match(rf"\[(fit|checkpoint)\] rank {victim} closed its connection", error["text"])
    assert time.time() < float((tmp_path / "moment").read_text()) + 10
    if case == "training":
        check_checkpoint(tmp_path)


@pytest.mark.parametrize("mpi", MPIS)
def test_a_default_launcher_ends_the_job(tmp_path, mpi):
    done = run(mpi, 2, [sys.executable, FAILING, str(tmp_path), "training", "1"])
    # UCX may first abort a rank that reads the memory of the killed one.
    assert done.returncode != 0
    assert "Killed" in done.stdout or "process_vm_readv" in done.stdout
    assert time.time() < float((tmp_path / "moment").read_text()) + 10
    check_checkpoint(tmp_path)


@pytest.mark.parametrize(
    ("launcher", "case", "message"),
    [
        ("plain", "silence", "[all_reduce] rank 2 did not join all_reduce within 6 s"),
        ("plain", "standstill", "rank 2 has not responded for 5 s"),
        ("openmpi", "end", "[all_reduce] rank 2 has exited"),
        (
            "openmpi",
            "shape",
            "[all_reduce] rank 2: got shape (3, 2), expected shape (2, 3) as on rank 0",
        ),
        ("plain", "call", "[all_reduce] rank 2: got barrier, expected all_reduce as on rank 0"),
        ("openmpi", "rate", "[fit] rank 2: got SGD(lr=0.5"),
        ("openmpi", "order", "[fit] rank 2: got a loader's shuffle with the seed 1"),
        ("openmpi", "option", "[fit] rank 2: got seed 1, expected seed 0 as on rank 0"),
        ("openmpi", "crash", "rank 2: got an abort (AssertionError("),
        ("openmpi", "head_start", "[train_epoch] rank 2: got an optimizer after 1 steps"),
        ("openmpi", "exception", "rank 2: got an abort (in fit, ZeroDivisionError"),
        pytest.param("mpich", "shape", "[all_reduce] rank 2: got shape (3, 2)", marks=LONG),
        pytest.param("mpich", "exception", "rank 2: got an abort (in fit, Zero", marks=LONG),
    ],
)
def test_an_error_on_one_rank_is_raised_on_all(fail, launcher, case, message):
    for error in fail(launcher, 3, case, 2):
        assert message in error["text"]


@pytest.mark.parametrize(
    ("case", "result"),
    [
        ("slow_export", "exported"),
        ("slow_export_after_a_trial", "exported"),
        ("resume", "3 epochs, 12 steps"),  # 32 rows, in steps of two batches of 4
    ],
)
def test_ranks_that_catch_a_failure_finish_their_work(tmp_path, case, result):
    done = run("openmpi", 2, [sys.executable, ROOT / "tests/ranks/surviving.py", tmp_path, case])
    assert [path.read_text() for path in tmp_path.glob("result")] == [result], done.stdout


def test_a_timeout_in_a_split_group_ends_the_job():
    program = """import sys, time, spiraltorch as st
part = st.dist.init("mpi", timeout=5).split(0)
if part.rank == 1:
    time.sleep(120)
    print("woke up", flush=True)
try:
    part.barrier()
except st.DeviceError as error:
    sys.exit(str(error))
"""
    said = run("openmpi", 2, [sys.executable, "-c", program]).stdout
    assert "did not join barrier" in said and "woke up" not in said, said


@pytest.mark.parametrize(
    "fails",
    [
        "ncclAllReduce:1",
        "ncclAllGather:2",
        "ncclReduceScatter:3",
        "ncclBroadcast:4",
        "ncclSend:5",
        "ncclGroupEnd:2",
        "ncclLater:6@9",
        "cuStreamQuery:719",
    ],
)
def test_an_error_of_the_library_reaches_every_rank(fail, tmp_path, fails):
    code = int(re.split("[:@]", fails)[1])
    (error,) = fail("plain", 2, "library", 1, FAILS=fails)
    assert "rank 1: " in error["text"] and f"({code})" in error["text"]
    assert json.loads((tmp_path / "1.json").read_text())[0]["status"] == code


@pytest.mark.parametrize("way", ["file", "stale file", "beside torchrun", *MPIS])
def test_gpu_ranks_rendezvous(gpus, tmp_path, way):
    path = tmp_path / "id"
    port = RANKS["free_port"]()
    if way == "stale file":
        path.write_text(json.dumps({"hosts": ["127.0.0.1"], "port": port, "token": "old"}))
    settings = {"MASTER_ADDR": "", "SPIRALTORCH_ID_FILE": str(path)} if "file" in way else {}
    if way == "beside torchrun":
        settings = {"MASTER_PORT": str(port - 1), "TORCHELASTIC_USE_AGENT_STORE": "True"}
    done = run(
        way if way in SPARING else "plain",
        2,
        [sys.executable, "-c", SUM.format(60)],
        gpus | settings,
    )
    assert (
        done.returncode == 0 and done.stdout.count("[0.0, 1.0]") == 2 and "cuda:1" in done.stdout
    ), done.stdout
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize("is_standalone", [False, True])
def test_torchrun_starts_ranks_of_gpus(gpus, tmp_path, is_standalone):
    pytest.importorskip("torch", reason="PyTorch is not installed")
    script = tmp_path / "train.py"
    script.write_text(SUM.format(60))
    if is_standalone:
        way = ["--standalone", "--local-addr=127.0.0.1"]
    else:
        way = ["--master-addr=127.0.0.1", f"--master-port={RANKS['free_port']()}"]
    done = subprocess.run(
        [sys.executable, "-m", "torch.distributed.run", "--nproc-per-node=2", *way, script],
        env=os.environ | gpus,
        capture_output=True,
        text=True,
        timeout=200,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    assert done.stdout.count("[0.0, 1.0]") == 2 and "cuda:1" in done.stdout


def test_rank_0_refuses_connections_without_the_token(gpus):
    port = RANKS["free_port"]()
    job = (
        os.environ
        | gpus
        | {"MASTER_ADDR": "127.0.0.1", "MASTER_PORT": str(port), "WORLD_SIZE": "2"}
    )

    def start(rank, token, timeout=60):
        own = job | {"RANK": str(rank), "SPIRALTORCH_TOKEN": token}
        return subprocess.Popen(
            [sys.executable, "-c", SUM.format(timeout)], env=own, stderr=subprocess.PIPE, text=True
        )

    with start(0, "right") as first:
        while "another token" not in start(1, "wrong", 0.5).communicate()[1]:
            assert first.poll() is None
        for nonsense in b"GET / HTTP/1.1\r\n\r\n", b"[1]\n", b'{"token": "right"}\n', b"\xff" * 999:
            with socket.create_connection(("127.0.0.1", port)) as stranger:
                stranger.sendall(nonsense)
        assert start(1, "right").communicate()[1] == "" and first.wait() == 0


ONE_HOST = {"MASTER_ADDR": "127.0.0.1", "WORLD_SIZE": "2", "LOCAL_WORLD_SIZE": "2"}
BY_HAND = {"MASTER_ADDR": "127.0.0.1", "WORLD_SIZE": "2"}


@pytest.mark.parametrize(("place", "run_id"), [(ONE_HOST, ""), (ONE_HOST, "job1"), (BY_HAND, "")])
def test_the_default_token_is_a_secret_of_the_user(gpus, tmp_path, place, run_id):
    port = RANKS["free_port"]()
    job = os.environ | gpus | place | {"MASTER_PORT": str(port), "TORCHELASTIC_RUN_ID": run_id}

    def start(rank):
        own = job | {"RANK": str(rank), "XDG_CACHE_HOME": str(tmp_path)}
        return subprocess.Popen([sys.executable, "-c", SUM.format(60)], env=own)

    with start(0) as first:
        while not (files := list(tmp_path.glob(f"spiraltorch/token-*-{port}"))):
            assert first.poll() is None
            time.sleep(0.02)
        assert files[0].stat().st_mode & 0o077 == 0
        with socket.create_connection(("127.0.0.1", port)) as other_job:
            other_job.sendall(json.dumps({"token": run_id, "rank": 1, "job": ""}).encode() + b"\n")
            assert json.loads(other_job.recv(99)) == {"known": False}
        assert start(1).wait() == 0 and first.wait() == 0
    assert not files[0].exists()


@pytest.mark.parametrize("rank", "01")
def test_ranks_that_cannot_share_a_token_do_not_start(gpus, tmp_path, rank):
    (file := tmp_path / "no folder").touch()
    own = {"MASTER_PORT": str(RANKS["free_port"]()), "RANK": rank, "XDG_CACHE_HOME": str(file)}
    env = os.environ | gpus | ONE_HOST | own | {"TORCHELASTIC_RUN_ID": "job1"}
    program = [sys.executable, "-c", SUM.format(0.3)]
    done = subprocess.run(program, env=env, capture_output=True, text=True, check=False)
    assert "SPIRALTORCH_TOKEN is not set" in done.stderr and "not writable" in done.stderr


def test_a_rank_that_finds_no_token_names_the_remedy(gpus, tmp_path):
    own = {"MASTER_PORT": str(RANKS["free_port"]()), "RANK": "1", "XDG_CACHE_HOME": str(tmp_path)}
    program = [sys.executable, "-c", SUM.format(0.3)]
    env = os.environ | gpus | ONE_HOST | own
    done = subprocess.run(program, env=env, capture_output=True, text=True, check=False)
    assert str(tmp_path) in done.stderr and "need SPIRALTORCH_TOKEN" in done.stderr


@pytest.mark.parametrize(
    ("nodes", "tasks", "node", "local"),
    [(1, "2", 0, 2), (2, "1(x2)", 1, 1), (4, "1(x3),2", 2, 1), (4, "1(x3),2", 3, 2)],
)
def test_ranks_of_slurm_divide_the_cores_of_their_node(gpus, nodes, tasks, node, local):
    program = "import spiraltorch as st; st.dist.init(); print(f'threads {st.num_threads()} ')"
    cores = int(subprocess.check_output([sys.executable, "-c", program]).split()[1])
    step = {"NUM_TASKS": 2, "NUM_NODES": nodes, "TASKS_PER_NODE": tasks}
    settings = {f"SLURM_STEP_{name}": str(value) for name, value in step.items()}
    settings |= {"SLURM_NODEID": str(node), "LOCAL_WORLD_SIZE": ""}
    threads = re.findall(
        r"threads (\d+)", run("plain", 2, [sys.executable, "-c", program], gpus | settings).stdout
    )
    assert threads == [str(max(1, min(cores, os.cpu_count() // local)))] * 2


@pytest.mark.parametrize(
    ("settings", "message"),
    [
        ({"WORLD_SIZE": "2"}, "rank 1 did not connect within 0.3 s"),
        ({"WORLD_SIZE": "2", "MASTER_ADDR": ""}, "expected mpirun, or MASTER_ADDR"),
        ({"WORLD_SIZE": "2", "MASTER_ADDR": "host.invalid"}, "SPIRALTORCH_TOKEN is not set"),
        ({"WORLD_SIZE": "2", "FAKE_GPU_NCCL": "21300"}, "older than 2.27"),
        ({"WORLD_SIZE": "2", "FAKE_GPU_FAIL": "ncclGetUniqueId:2"}, "unhandled system error (2)"),
        ({"WORLD_SIZE": "2", "SPIRALTORCH_LIB_NCCL": "/nonexistent"}, "libnccl is not available"),
        (
            {"WORLD_SIZE": "2", "SPIRALTORCH_DEVICE": "cpu"},
            "expected mpirun for the back end 'mpi'",
        ),
        ({"WORLD_SIZE": "two"}, "WORLD_SIZE: got 'two'"),
        ({"WORLD_SIZE": ""}, "a rank without a world_size"),
    ],
)
def test_a_start_that_cannot_succeed_says_why(gpus, settings, message):
    assert (
        message in run("plain", 1, [sys.executable, "-c", SUM.format(0.3)], gpus | settings).stdout
    )


@pytest.mark.parametrize("mpi", MPIS)
def test_the_plug_in_is_built_from_what_the_package_holds(tmp_path, mpi):
    settings = {
        f"SPIRALTORCH_LIB_SPIRALTORCH_{mpi.upper()}": str(tmp_path / "own.so"),
        "SPIRALTORCH_DEVICE": "cpu",
    }
    program = [sys.executable, "-c", SUM.format(60)]
    assert f"plug-in for {mpi} is missing" in run(mpi, 2, program, settings).stdout
    source = pathlib.Path(st.__file__).parent / "mpi" / "plugin.cpp"
    subprocess.run(
        [f"mpicxx.{mpi}", "-std=c++17", "-shared", "-fPIC", source, "-o", tmp_path / "own.so"],
        check=True,
    )
    assert run(mpi, 2, program, settings).stdout.count("[0.0, 1.0]") == 2


def test_a_single_rank_needs_no_library():
    with st.dist.init(device="cpu") as comm:
        assert st.dist.is_initialized() and (comm.backend, st.dist.world_size()) == ("none", 1)
        x = st.Tensor(1, 2, [1, 2])
        st.dist.all_reduce(x, "mean")
        st.dist.broadcast(x)
        st.dist.barrier()
        assert st.dist.reduce_scatter(st.dist.all_gather(x)).data() == [1, 2]
    assert not st.dist.is_initialized()
    for options in {"backend": "gloo"}, {"timeout": 0}, {"rank": 2, "world_size": 2}:
        with pytest.raises(st.InvalidArgument):
            st.dist.init(**options)
    with pytest.raises(st.InvalidArgument, match="density"):
        st.ModuleTrainer().distribute(comm, compression=st.dist.AboveBand(0))


def test_the_cost_model_counts_as_rings_do():
    work = st.dist.Workload(parameters=1000, batch=80, density=0.01, rows=3, k=5)
    cluster = st.dist.Cluster(bandwidth=2000, flops=1000)
    step = st.dist.cost("training", 4, work, cluster)
    assert (step.bytes_sent, step.transfer_seconds, step.divided_seconds) == (6000, 3, 120)
    assert st.dist.cost("compressed training", 4, work).bytes_sent == 3 * 10 * 8
    assert st.dist.cost("selection", 4, work).bytes_sent == 3 * 15 * 8
    table = st.dist.simulate(work, cluster)
    # 480 s / P + 4 s: twice 128 ranks gain 1.32, twice 256 gain 1.19.
    assert (
        re.search(r"\ntraining: stops scaling at 256 .* for bandwidth", table) and "1024" in table
    )
    for arguments in ("nothing", 1), ("training", 0), ("training", 1, st.dist.Workload(k=-1)):
        with pytest.raises(st.InvalidArgument):
            st.dist.cost(*arguments)


def test_files_of_two_ranks_from_the_first_version_load(root):
    folder = root / "tests" / "compat" / "ranks"
    tree = st.dist.ShardedHierarchy.read(folder / "tree.csv")
    whole = st.dist.ShardedEmbedding.load(folder / "shards", tree).gather()
    assert (len(whole.names), whole.epochs_done) == (600, 3)
    points = dict(zip(whole.names, whole.vectors.tolist(), strict=True))
    for part in map(st.HierarchyEmbedding.load, (folder / "shards").glob("*.safetensors")):
        assert [points[name] for name in part.names] == part.vectors.tolist()
    # From 0, by the gradients (2, 4) and (16, 8). Each rank has sent its larger entry.
    net, trainer = st.nn.Linear(2, 1, bias=False), st.ModuleTrainer()
    trainer.resume(folder / "checkpoint.safetensors", net)
    assert net.parameters()[0].data() == [-8, -2]
    trainer.train_epoch(net, lambda y, _: y.mean(), [(st.Tensor(1, 2), st.Tensor(1, 1))])
    assert net.parameters()[0].data() == [-9, -6]


@pytest.mark.parametrize(("name", "least"), [("amid-an-epoch", 2), ("amid-an-epoch-counted", 4)])
def test_a_stored_mid_epoch_checkpoint_of_two_ranks_resumes(root, name, least):
    net, trainer, loss = st.nn.Linear(1, 1), st.ModuleTrainer(), st.nn.MeanSquaredError()
    data = st.dataset.from_tensors(st.Tensor.ones(6, 1), st.Tensor.ones(6, 1))
    trainer.resume(root / "tests" / "compat" / "ranks" / f"{name}.safetensors", net)
    with pytest.raises(st.InvalidArgument, match=f"got 1, expected the {least} that"):
        trainer.train_epoch(net, loss, data.take(1))
    assert (trainer.train_epoch(net, loss, data).samples, trainer.step) == (6, 4)


def test_a_stored_epoch_of_two_batches_of_two_resumes_with_batches_of_four(root):
    net, trainer, loss = st.nn.Linear(1, 1), st.ModuleTrainer(), st.nn.MeanSquaredError()
    data = st.dataset.from_tensors(st.Tensor.ones(12, 1), st.Tensor.ones(12, 1))
    trainer.resume(root / "tests/compat/ranks/amid-an-epoch-batch-size.safetensors", net)
    assert (trainer.train_epoch(net, loss, data.batched(4)).samples, trainer.step) == (12, 4)
