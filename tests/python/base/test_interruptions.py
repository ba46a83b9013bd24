"""Ctrl-C amid a computation; files on a full disk, behind links and in pipes."""

import _thread
import functools
import gzip
import operator
import os
import signal
import subprocess
import sys
import threading
import time

import pytest

import spiraltorch as st
from spiraltorch import nn, optim
from spiraltorch.embed import Hierarchy, HierarchyEmbedding

# A job in the background starts with SIGINT ignored, so the program asks for Python's own handler.
FIT = """
import signal
from spiraltorch.embed import Hierarchy, HierarchyEmbedding
signal.signal(signal.SIGINT, signal.default_int_handler)
tree = Hierarchy.from_parents([-1] + [(i - 1) // 3 for i in range(1, 500)])
e = HierarchyEmbedding(dim=3, epochs=10**7)
print("ready", flush=True)
try:
    e.{method}(tree)
except KeyboardInterrupt:
    print(e.epochs_done, flush=True)
"""


@pytest.mark.parametrize("method", ["fit", "resume"])
def test_ctrl_c_ends_the_training_of_an_embedding_without_a_callback(method):
    source = FIT.format(method=method)
    if method == "resume":
        source = source.replace('print("ready"', 'e.fit(tree, lambda p: False)\nprint("ready"')
    child = subprocess.Popen([sys.executable, "-c", source], stdout=subprocess.PIPE, text=True)
    try:
        assert child.stdout.readline() == "ready\n"
        threading.Event().wait(0.3)  # well into the training
        child.send_signal(signal.SIGINT)
        epochs, _ = child.communicate(timeout=20)
    finally:
        child.kill()
        child.wait()
    assert child.returncode == 0 and int(epochs) > 1


def test_ctrl_c_ends_a_training_with_its_next_epoch(interruptible):
    # No line of Python runs in this callback, so the interpreter itself looks for no signal.
    interrupt = functools.partial(next, iter(_thread.interrupt_main, "never"))
    embedding = HierarchyEmbedding(dim=3, epochs=10**7)
    tree = Hierarchy.from_parents([-1, 0, 0])
    for _ in range(3):
        with pytest.raises(KeyboardInterrupt):
            embedding.fit(tree, interrupt)
        assert embedding.epochs_done <= 2


class InterruptLater:
    """Sends SIGINT from another thread, while this one computes."""

    def on_batch_end(self, state):
        if state.trainer.step == 1:
            threading.Timer(0.05, os.kill, (os.getpid(), signal.SIGINT)).start()


class StopAt:
    def __init__(self, step):
        self.step = step

    def on_batch_end(self, state):
        state.stop = state.trainer.step == self.step


def test_ctrl_c_amid_a_batch_leaves_whole_steps(interruptible):
    x, y = st.Tensor.randn(600, 64, seed=1), st.Tensor.randn(600, 8, seed=2)
    loader = st.dataset.from_tensors(x, y).shuffle(3).batched(200)

    def run(callback):
        st.manual_seed(4)
        net = nn.Sequential([nn.Linear(64, 256, name="a"), nn.Tanh(), nn.Linear(256, 8, name="b")])
        trainer = st.ModuleTrainer(optimizer=optim.Adam(net.parameters(), lr=0.01))
        try:
            trainer.fit(net, nn.MeanSquaredError(), loader.take(600), 10**6, progress=False,
                        callbacks=[callback])  # fmt: skip
        except KeyboardInterrupt:
            assert isinstance(callback, InterruptLater)
        return trainer.step, [p.data() for p in net.parameters()]

    step, interrupted = run(InterruptLater())
    assert step > 1
    assert run(StopAt(step)) == (step, interrupted)


def tree_of(nodes):
    return Hierarchy.from_parents([-1] + [i // 3 for i in range(nodes - 1)])


def embedded(nodes):
    tree = tree_of(nodes)
    out = HierarchyEmbedding(epochs=1, burn_in=0, negatives=1, closure=False)
    out.fit(tree)
    return out, tree


def packed(folder, line):
    """A small file of very many lines: gzip's members stand one behind the other."""
    path = folder / "long.csv.gz"
    path.write_bytes(gzip.compress(line * 2**20) * 200)
    return path


def points(rows, cols):
    return st.PoincareBall().expmap0(st.Tensor.randn(rows, cols, seed=1).scale(0.1))


# Each returns a native call that takes seconds.
def evaluating(_):
    embedding, tree = embedded(100_000)
    return functools.partial(embedding.evaluate, tree)


def nearest(_):
    embedding, _ = embedded(100_000)
    names = embedding.names
    return functools.partial(embedding.nearest_many, names, 300)


def training(_):
    tree = tree_of(300_000)
    return functools.partial(HierarchyEmbedding(epochs=10, burn_in=0, threads=1).fit, tree)


def closing(_):
    """Each node has all of the layer above as parents."""
    layer, layers = 60, 200
    edges = [
        (str(i), str(j))
        for i in range(layer, layer * layers)
        for j in range(i // layer * layer - layer, i // layer * layer)
    ]
    return Hierarchy.from_edges(edges).closure


def reading(folder):
    path = packed(folder, b"a,b\nc,b\n")
    return functools.partial(Hierarchy.read, path)


def batching(folder):
    loader = st.dataset.from_csv(packed(folder, b"1,2\n"), [0], [1], header=False)
    return functools.partial(next, iter(loader.batched(10**9)))


def prefetching(folder):
    loader = st.dataset.from_csv(packed(folder, b"1,2\n"), [0], [1], header=False)
    return functools.partial(next, iter(loader.batched(10**9).prefetch(1)))


def awaiting(folder):
    """The trainer lets a batch end that it trains on, not one that is still read."""
    loader = st.dataset.from_csv(packed(folder, b"1,2\n"), [0], [1], header=False)
    trainer = st.ModuleTrainer()
    return functools.partial(
        trainer.train_epoch, nn.Linear(1, 1), nn.MeanSquaredError(), loader.batched(10**9)
    )


def multiplying(_):
    x = st.Tensor.rand(7000, 7000, seed=1)
    return functools.partial(x.matmul, x)


def measuring(_):
    x = points(9000, 400)
    return functools.partial(st.PoincareBall().dist_matrix, x)


def selecting(_):
    x = st.Tensor.rand(10_000, 10_000, seed=1)
    return functools.partial(st.topk, x, 5000)


def averaging(_):
    x = points(2_000_000, 10)
    return functools.partial(st.PoincareBall().frechet_mean, x)


def encoding(_):
    texts = ["the quick brown fox " * 1000] * 10_000
    return functools.partial(st.LanguageWaveEncoder(-1.0, 0.7).encode_many, texts, 64)


def listing(_):
    return st.Tensor(5000, 10_000).tolist


@pytest.mark.parametrize("prepare", [
    evaluating, nearest, training, closing, reading, batching, prefetching, awaiting, multiplying,
    measuring, selecting, averaging, encoding, listing,
], ids=lambda f: f.__name__)  # fmt: skip
def test_ctrl_c_ends_a_long_call(prepare, tmp_path, interruptible):
    call = prepare(tmp_path)
    threads = st.num_threads()
    st.set_num_threads(2)
    # Another process: a thread of this one could not send it while a list is made.
    shell = subprocess.Popen(["sh", "-c", f"sleep 0.1; kill -INT {os.getpid()}"])
    results = []
    with pytest.raises(KeyboardInterrupt):
        # No bytecode runs between the call's return and the append, so neither does the handler.
        results.extend(map(operator.methodcaller("__call__"), [call]))
        shell.wait()
    st.set_num_threads(threads)
    shell.wait()
    assert not results, "the call ran to its end"


@pytest.mark.parametrize("epoch", [0, 1])
def test_ctrl_c_amid_an_epoch_leaves_the_one_before(epoch, interruptible):
    tree = tree_of(30_000)
    part = HierarchyEmbedding(epochs=60, burn_in=0)

    def interrupt_later(wait):
        threading.Timer(wait, os.kill, (os.getpid(), signal.SIGINT)).start()

    if epoch == 0:
        interrupt_later(0.2)  # the points are there, and the first epoch has begun
    with pytest.raises(KeyboardInterrupt):
        part.fit(tree, lambda p: interrupt_later(0.03) if p.epoch == epoch else None)
    reached = part.epochs_done
    assert epoch <= reached < 50
    if not part.is_fitted:
        return  # a busy machine had no points yet
    assert len(part.nearest("1", 3)) == 3
    part.resume(tree, lambda p: p.epoch < reached + 2)
    whole = HierarchyEmbedding(epochs=60, burn_in=0)
    whole.fit(tree, lambda p: p.epoch < reached + 2)
    assert part.vectors.data() == whole.vectors.data()


def test_ctrl_c_ends_the_command_amid_an_epoch(tmp_path, interruptible):
    nodes = 300_000  # whose first epoch takes seconds
    (tmp_path / "t.csv").write_text("".join(f"{i},{i // 3}\n" for i in range(1, nodes)))
    command = [sys.executable, "-m", "spiraltorch", "embed", "t.csv", "--out", "e"]
    options = ["--epochs", "20", "--burn-in", "0", "--threads", "1"]
    child = subprocess.Popen([*command, *options], cwd=tmp_path, stderr=subprocess.PIPE, text=True)
    try:
        assert child.stderr.readline().startswith("t.csv: 300,000 nodes")
        child.send_signal(signal.SIGINT)
        _, stderr = child.communicate(timeout=60)
    finally:
        child.kill()
        child.wait()
    assert child.returncode == 130 and stderr.endswith("--resume e\n")
    assert HierarchyEmbedding.load(tmp_path / "e").epochs_done == 0


def test_ctrl_c_ends_what_waits_for_a_pipe(tmp_path, interruptible):
    embedding, tree = embedded(10_000)
    out, into = os.pipe()
    for call in (
        lambda: Hierarchy.read(f"/dev/fd/{out}"),
        lambda: embedding.save(f"/dev/fd/{into}"),
        lambda: tree.write_tsv(f"/dev/fd/{into}"),
    ):
        threading.Timer(0.3, os.kill, (os.getpid(), signal.SIGINT)).start()
        with pytest.raises(KeyboardInterrupt):
            call()
    os.close(out)
    os.close(into)


def test_ctrl_c_while_a_file_is_written_leaves_the_former_one(tmp_path, interruptible):
    embedding, _ = embedded(200_000)
    path = tmp_path / "e"
    path.write_text("former")
    for wait in (0.01, 0.1, 0.2):
        threading.Timer(wait, os.kill, (os.getpid(), signal.SIGINT)).start()
        with pytest.raises(KeyboardInterrupt):
            for _ in range(100):
                embedding.export_csv(path)
        assert [p.name for p in tmp_path.iterdir()] == ["e"]
        assert path.read_text() == "former" or path.read_bytes().count(b"\n") == 200_000


# Files may grow to 60 bytes only, as on a disk that is almost full.
FULL_DISK = """
import pathlib, resource, sys
import spiraltorch as st
from spiraltorch import nn
from spiraltorch.embed import Hierarchy, HierarchyEmbedding

folder = pathlib.Path(sys.argv[1])
tree = Hierarchy.from_edges([(f"node {i}", f"node {i // 2}") for i in range(1, 40)])
embedding = HierarchyEmbedding(dim=2, epochs=1, burn_in=0)
embedding.fit(tree)
net = nn.Linear(4, 4)
trainer = st.ModuleTrainer()
trainer.train_epoch(net, nn.MeanSquaredError(), [(st.Tensor(1, 4), st.Tensor(1, 4))])
writers = {
    "module": net.save,
    "checkpoint": trainer.checkpoint,
    "embedding": embedding.save,
    "csv": embedding.export_csv,
    "word2vec": lambda path: embedding.export_word2vec(path, "_"),
    "view": embedding.view,
    "tsv": tree.write_tsv,
}

def contents():
    return {path.name: path.read_bytes() for path in folder.iterdir()}

for name, write in writers.items():
    write(folder / name)
before = contents()
assert set(before) == set(writers)
_, most = resource.getrlimit(resource.RLIMIT_FSIZE)
resource.setrlimit(resource.RLIMIT_FSIZE, (60, most))
for name, write in writers.items():
    for path in (folder / name, folder / "new"):
        try:
            write(path)
        except st.IoError as error:
            assert str(path) in str(error), error
        else:
            raise AssertionError(f"{name}: no error")
        assert contents() == before, f"{name}: files changed"
print("whole")
"""


def test_a_full_disk_leaves_files_as_they_were(tmp_path):
    done = subprocess.run(
        [sys.executable, "-c", FULL_DISK, str(tmp_path)],
        capture_output=True,
        text=True,
        check=False,
        timeout=60,
    )
    assert done.stdout == "whole\n", done.stderr


def test_links_stay_and_pipes_are_written_to(tmp_path):
    tree = Hierarchy.from_edges([("a", "b")])
    file, link = tmp_path / "file", tmp_path / "link"
    file.write_text("old")
    link.symlink_to(file)
    tree.write_tsv(link)
    assert link.is_symlink() and file.read_text() == "a\tb\n"
    out, into = os.pipe()
    tree.write_tsv(f"/dev/fd/{into}")
    os.close(into)
    assert os.read(out, 100) == b"a\tb\n"
    os.close(out)


def test_an_interrupted_iterator_does_not_seem_to_have_ended(interruptible, tmp_path):
    file = tmp_path / "n.csv"
    file.write_text("a,b\n" + "".join(f"{i},{i}\n" for i in range(600_000)))
    batches = iter(st.dataset.from_csv(str(file), ["a"], ["b"]).batched(600_000))
    threading.Timer(0.02, os.kill, (os.getpid(), signal.SIGINT)).start()
    try:
        assert next(batches)[0].rows == 600_000
        time.sleep(1)  # a machine so quick is interrupted here
    except KeyboardInterrupt:
        pass
    else:
        return
    try:
        assert len(list(batches)) <= 1
    except st.InvalidArgument as error:
        assert "interrupted" in str(error)
