"""Loading gives one version of a file or an error, whatever happens to the file meanwhile."""

import os
import shutil
import subprocess
import sys
import threading

import pytest
from safetensors.numpy import save_file

import spiraltorch as st
from spiraltorch import nn


def filled(value):
    with nn.skip_init():
        model = nn.Sequential([nn.Linear(256, 256) for _ in range(8)])
    with st.no_grad():
        for parameter in model.parameters():
            parameter.fill_(value)
    return model


def loaded(path):
    model = filled(0)
    try:
        model.load(path)
    except st.FormatError:
        assert values_of(model.parameters()) == {0}
        raise
    return model.parameters()


def values_of(tensors):
    return {x.item() for tensor in tensors for x in (tensor.detach().min(), tensor.detach().max())}


def rewrite(source, path):
    with open(path, "r+b") as file:
        file.write(source.read_bytes())


def rename(source, path):
    os.replace(shutil.copy(source, path.with_suffix(".new")), path)


READERS = {
    "load": loaded,
    "open": lambda path: nn.open(path).parameters(),
    "load_safetensors": lambda path: st.load_safetensors(path).values(),
}


@pytest.mark.parametrize(
    "change", [shutil.copyfile, rewrite, rename], ids=["copy", "rewrite", "rename"]
)
@pytest.mark.parametrize("reader", READERS)
def test_a_file_that_is_replaced_again_and_again(reader, change, tmp_path):
    versions = [tmp_path / "1", tmp_path / "2"]
    for value, version in enumerate(versions, 1):
        filled(value).save(version)
    path, is_done = shutil.copy(versions[0], tmp_path / "served"), threading.Event()

    def write():
        while not is_done.wait(0.001):
            versions.reverse()
            change(versions[0], path)

    thread = threading.Thread(target=write)
    thread.start()
    try:
        for _ in range(40):
            try:
                assert values_of(READERS[reader](path)) in ({1}, {2})
            except st.FormatError:
                assert change is not rename  # an open file keeps its contents
    finally:
        is_done.set()
        thread.join()


def test_entries_of_several_pieces_are_read_whole(tmp_path):
    values = st.Tensor.randn(301, 1001, seed=0).numpy()
    for dtype in "f2", "f4", "f8":
        save_file({"a": values.astype(dtype), "b": values[:3].astype(dtype)}, tmp_path / "file")
        found = st.load_safetensors(tmp_path / "file")
        assert (found["a"].numpy() == values.astype(dtype)).all()
        assert (found["b"].numpy() == values[:3].astype(dtype)).all()


STALE_READS = """
#include <errno.h>
#include <sys/syscall.h>
#include <unistd.h>
ssize_t pread64(int file, void* to, size_t bytes, off_t at) {
  if (at > 100000) return errno = ESTALE, -1;
  return syscall(SYS_pread64, file, to, bytes, at);
}
ssize_t pread(int file, void* to, size_t bytes, off_t at) { return pread64(file, to, bytes, at); }
"""


@pytest.mark.skipif(sys.platform != "linux" or not shutil.which("cc"), reason="needs Linux and cc")
def test_a_file_that_another_machine_replaces_on_nfs(tmp_path):
    compile_it = ["cc", "-shared", "-fPIC", "-xc", "-", "-o", tmp_path / "stale.so"]
    subprocess.run(compile_it, input=STALE_READS, text=True, check=True)
    filled(1).save(tmp_path / "model")
    done = subprocess.run(
        [sys.executable, "-c", "import spiraltorch as st; st.nn.open('model')"],
        cwd=tmp_path,
        env=os.environ | {"LD_PRELOAD": str(tmp_path / "stale.so")},
        capture_output=True,
        text=True,
        check=False,
    )
    assert "FormatError" in done.stderr and "was changed while it was read" in done.stderr
