"""Every rank runs these tests. tests/python/dist/test_dist.py starts the ranks."""

import pathlib
import tempfile

import pytest

import spiraltorch as st


@pytest.fixture(scope="session", autouse=True)
def comm():
    with st.dist.init("mpi", timeout=120) as world:
        yield world


@pytest.fixture
def folder(comm):
    """One for all ranks."""
    with tempfile.TemporaryDirectory() as own:
        letters = st.Tensor(1, 999, list(own.encode().ljust(999)))
        comm.broadcast(letters)
        yield pathlib.Path(bytes(map(int, letters.data())).decode().rstrip())
        comm.barrier()
