"""Programs that once ended their process, or hung; each runs in one of its own."""

import os
import subprocess
import sys
import sysconfig

import pytest

import spiraltorch as st

HEAD = """
import os, resource, signal, tempfile, threading, time
import numpy as np, spiraltorch as st
from spiraltorch.embed import Hierarchy, HierarchyEmbedding
"""

# Without its caches, glibc overwrites each block that is freed, so that a later use of it shows.
OVERWRITE_FREED_MEMORY = (
    "glibc.malloc.tcache_count=0:glibc.malloc.mxfast=0:glibc.malloc.perturb=165"
)

PROGRAMS = {
    "an unpickled parameter": """
        import pickle
        print(pickle.loads(pickle.dumps(st.nn.Parameter(st.Tensor(1, 2)))).shape())
    """,
    "a header of many brackets": """
        head = b'{"a":{"dtype":' + b"[" * 100_000 + b"]" * 100_000 + b',"shape":[1]}}'
        with tempfile.NamedTemporaryFile() as f:
            f.write(len(head).to_bytes(8, "little") + head)
            f.flush()
            try: HierarchyEmbedding.load(f.name)
            except st.FormatError as error: print(len(str(error)) < 500)
    """,
    "a .npy file cut while it is read": """
        with tempfile.NamedTemporaryFile(suffix=".npy") as f:
            np.save(f, np.ones((100_000, 16), np.float32))
            f.flush()
            try:
                for _ in st.dataset.from_npy(f.name, f.name).batched(1000):
                    os.truncate(f.name, 4096)
            except st.FormatError as error: print("the file became shorter" in str(error))
    """,
    "a trainer in several threads": """
        from concurrent.futures import ThreadPoolExecutor
        x = st.Tensor.randn(64, 2, seed=1)
        loader = st.dataset.from_tensors(x, x).batched(2)
        m = st.nn.Linear(2, 2)
        t = st.ModuleTrainer(optimizer=st.optim.SGD(m.parameters()))
        def epoch(_):
            try: t.train_epoch(m, st.nn.MeanSquaredError(), loader)
            except st.InvalidArgument as error: assert "another thread" in str(error), error
        with ThreadPoolExecutor(8) as pool: list(pool.map(epoch, range(1000)))
        print(t.epoch > 0)
    """,
    "objects that several threads change": """
        w = st.nn.Parameter(st.Tensor(50, 4))
        adam = st.optim.Adam([w])
        tape, biome = st.Hypergrad(-1.0, 0.1, 2, 2), st.TensorBiome(st.OpenTopos(-1.0))
        x = st.Tensor(2, 2)
        p = st.nn.Parameter(st.Tensor(1, 2))
        p.attach_tape(st.Hypergrad.euclidean(0.1, 1, 2))
        one = st.Tensor.ones(1, 2)
        def work():
            for i in range(2000): p.backward(one)
            for i in range(300):
                w.grad = st.Tensor.ones(50, 4)
                adam.step(); adam.state_dict()
                tape.accumulate_wave(x); tape.apply(st.Tensor(2, 2)); tape.gradient()
                biome.absorb("a", x); biome.canopy(); biome.clear()
        def guarded():
            try: work()
            except st.Error: pass  # an empty biome: another thread cleared it
        threads = [threading.Thread(target=guarded) for _ in range(4)]
        [t.start() for t in threads]; [t.join() for t in threads]
        print(p.grad.tolist() == [[8000, 8000]])
    """,
    "forks while other threads compute": """
        x = st.Tensor.ones(4, 4)
        def work():
            while True: x.exp()
        for _ in range(4): threading.Thread(target=work, daemon=True).start()
        for n in range(300):
            if not (child := os.fork()):
                signal.alarm(20)
                x.exp(); st.Tensor.randn(2, 2); st.topk(x, 1)
                os._exit(0)
            assert os.waitpid(child, 0)[1] == 0, n
        print(True, flush=True)
        os._exit(0)
    """,
    "children of a parent that trains": """
        x = st.Tensor.randn(64, 2, seed=1)
        loader = st.dataset.from_tensors(x, x).batched(2)
        m = st.nn.Linear(2, 2)
        adam = st.optim.Adam(m.parameters())
        t = st.ModuleTrainer(optimizer=adam)
        def work():
            while True: t.train_epoch(m, st.nn.MeanSquaredError(), loader)
        threading.Thread(target=work, daemon=True).start()
        time.sleep(0.1)
        ahead = iter(loader.prefetch(2))
        for _ in range(400):
            if not (child := os.fork()):
                signal.alarm(20)
                t.evaluate(m, st.nn.MeanSquaredError(), loader)
                try: adam.step()
                except st.InvalidArgument: pass  # the parent was amid a step
                try: next(ahead)
                except st.InvalidArgument: os._exit(0)
            assert os.waitpid(child, 0)[1] == 0
        print(True, flush=True)
        os._exit(0)
    """,
    "a child that trains with the trainer of another thread": """
        x, m, t = st.Tensor.ones(2, 2), st.nn.Linear(2, 2), st.ModuleTrainer()
        inside = threading.Event()
        def batches():
            yield x, x
            inside.set()
            time.sleep(600)
        train = lambda trainer, data: trainer.train_epoch(m, st.nn.MeanSquaredError(), data)
        threading.Thread(target=train, args=[t, batches()], daemon=True).start()
        assert inside.wait(60)
        if not (child := os.fork()):
            signal.alarm(20)
            train(st.ModuleTrainer(), [(x, x)])
            try: train(t, [(x, x)])
            except st.InvalidArgument as error: os._exit("needs a new trainer" not in str(error))
            os._exit(2)
        print(os.waitpid(child, 0)[1] == 0, flush=True)
        os._exit(0)
    """,
    "a fork beside a long computation": """
        x = st.Tensor.randn(9000, 10, seed=1) * 0.1
        other = threading.Thread(target=lambda: st.PoincareBall().dist_matrix(x))
        other.start()
        time.sleep(0.05)
        if not (child := os.fork()): os._exit(0)
        os.waitpid(child, 0)
        print(other.is_alive())  # the fork did not wait for it
        other.join()
    """,
    "the end while a thread computes": """
        x = st.Tensor.ones(1000, 1000)
        def work():
            while True: x.exp()
        for _ in range(2): threading.Thread(target=work, daemon=True).start()
        time.sleep(0.2)
        print(True)
    """,
    "the end while threads are inside callbacks": """
        inside = threading.Semaphore(0)
        def linger(*_):
            inside.release()
            while True: time.sleep(0.001)
        class Layer(st.nn.Module):
            def forward(self, x): linger()
        class Own(st.autograd.Function):
            forward, backward = staticmethod(lambda ctx, x: x * 1.0), staticmethod(linger)
        class Late:  # keeps the finalisation going until all threads have woken
            def __del__(self, sleep=time.sleep): sleep(0.1)
        x, tree = st.Tensor.ones(1, 1, requires_grad=True), Hierarchy.from_parents([-1, 0, 0, 1])
        calls = [lambda: HierarchyEmbedding(dim=2).fit(tree, progress=linger),
                 lambda: st.nn.Sequential(Layer())(x), lambda: Own.apply(x).backward()]
        for call in calls:
            threading.Thread(target=call, daemon=True).start()
            assert inside.acquire(timeout=60)
        os.late = Late()
        print(True)
    """,
    "the end while a thread calls a module that computes nothing": """
        inside = threading.Event()
        class Layer(st.nn.Module):
            def forward(self, x):
                inside.set()
                while True: time.sleep(0.001)
        class Late:
            def __del__(self, sleep=time.sleep): sleep(0.1)
        threading.Thread(target=Layer(), args=[st.Tensor(1, 1)], daemon=True).start()
        os.late = Late()
        print(inside.wait(60))
    """,
    "no more threads to be had": """
        x = st.Tensor.ones(2000, 1000)
        resource.setrlimit(resource.RLIMIT_AS, (1 << 30, 1 << 30))
        st.set_num_threads(256)
        print(x.sum().item() == 2e6)
    """,
    "objects that were never constructed": """
        import copy
        E = HierarchyEmbedding
        for f in (lambda: memoryview(st.Tensor.__new__(st.Tensor)),
                  lambda: memoryview(st.ComplexTensor.__new__(st.ComplexTensor)),
                  lambda: memoryview(st.IndexTensor.__new__(st.IndexTensor)),
                  lambda: memoryview(E.__new__(E)), lambda: E.__new__(E).__getstate__(),
                  lambda: copy.copy(E.__new__(E))):
            try: f()
            except (BufferError, TypeError): continue
            raise SystemExit("taken")
        print(True)
    """,
    "a loader that draws from itself": """
        for depth in 0, 2:
            pair = (st.Tensor(1, 1), st.Tensor(1, 1))
            is_bound = threading.Event()  # a prefetching thread could still see the former i
            loader = st.dataset.from_vec([pair] * 3).map(lambda x, y: is_bound.wait() and next(i))
            i = iter(loader.prefetch(depth))
            is_bound.set()
            try: next(i)
            except st.InvalidArgument as error: assert "its own map" in str(error)
        print(True)
    """,
    "a loader that holds a view of a tensor at the end": """
        view = st.Tensor.randn(4, 4, seed=1).numpy()[:2]
        loader = st.dataset.from_tensors(view, view)
        print(len(loader) == 2)
    """,
    "a long packing": """
        print(all(sum(pack(2**63 - 1)) == 2**63 - 1 for pack in (
            st.sot.pack_tribonacci_chunks, st.sot.pack_tetranacci_chunks, st.sot.fibonacci_pacing)))
    """,
}


@pytest.mark.parametrize("name", PROGRAMS)
def test_program_exits_cleanly_in_a_fresh_process(name):
    lines = PROGRAMS[name].split("\n")[1:]
    source = HEAD + "\n".join(line[8:] for line in lines)
    environment = os.environ | {"GLIBC_TUNABLES": OVERWRITE_FREED_MEMORY}
    done = subprocess.run(
        [sys.executable, "-c", source], capture_output=True, text=True, timeout=120, env=environment
    )
    assert done.returncode == 0, done.stderr
    assert done.stdout.split()[0] == ("(1," if "pickled" in name else "True"), done.stdout
    assert "leaked" not in done.stderr


# Each thread ends by pthread_exit after the finalisation: one that left Python before it, and the
# one that ran it.
HOST = r"""
#include <Python.h>
#include <pthread.h>

static pthread_barrier_t barrier;

static void* work(void* program) {
  PyGILState_STATE state = PyGILState_Ensure();
  PyRun_SimpleString((const char*)program);
  PyGILState_Release(state);
  pthread_barrier_wait(&barrier);
  pthread_barrier_wait(&barrier);
  pthread_exit(NULL);
}

static void* run(void* program) {
  Py_Initialize();
  PyRun_SimpleString((const char*)program);
  pthread_t worker;
  pthread_barrier_init(&barrier, NULL, 2);
  Py_BEGIN_ALLOW_THREADS
  pthread_create(&worker, NULL, work, program);
  pthread_barrier_wait(&barrier);
  Py_END_ALLOW_THREADS
  Py_FinalizeEx();
  pthread_barrier_wait(&barrier);
  pthread_join(worker, NULL);
  pthread_exit(NULL);
}

int main(int count, char** arguments) {
  pthread_t thread;
  pthread_create(&thread, NULL, run, arguments[count - 1]);
  pthread_join(thread, NULL);
  puts("joined");
}
"""


def test_a_host_that_embeds_python_can_end_its_threads(tmp_path):
    folder, name = sysconfig.get_config_vars("LIBDIR", "LDLIBRARY")
    if sys.platform != "linux" or not (".so" in name and os.path.exists(f"{folder}/{name}")):
        pytest.skip("this Python has no shared library to embed")
    (tmp_path / "host.c").write_text(HOST)
    command = ["cc", "host.c", f"-I{sysconfig.get_config_var('INCLUDEPY')}", f"{folder}/{name}"]
    subprocess.run([*command, f"-Wl,-rpath,{folder}", "-pthread"], cwd=tmp_path, check=True)
    program = "import spiraltorch as st; x = st.Tensor.ones(300, 300); print((x @ x)[0, 0])"
    variables = {"PYTHONHOME": sys.base_prefix, "PYTHONPATH": os.path.dirname(st.__path__[0])}
    output = subprocess.check_output([tmp_path / "a.out", program], env=variables, timeout=60)
    assert output.split() == [b"300.0", b"300.0", b"joined"]
