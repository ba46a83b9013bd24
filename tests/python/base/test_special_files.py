"""What a path can lead to: an open file of the process, a pipe that nobody serves."""

import os
import pathlib
import signal
import subprocess
import sys
import threading
import time

import pytest

import spiraltorch as st
from spiraltorch import embed

SAVE = "from spiraltorch import embed; embed.Hierarchy.from_edges([('a', 'b')]).write_tsv('{}')"


@pytest.mark.parametrize("path", ["/dev/stdout", "/dev/fd/1", "/proc/self/fd/1"])
def test_writing_to_the_standard_output_goes_on_where_a_file_ends(tmp_path, path):
    out = tmp_path / "out.tsv"
    with open(out, "wb", buffering=0) as file:
        file.write(b"before\n")
        subprocess.run([sys.executable, "-c", SAVE.format(path)], stdout=file, check=True)
        file.write(b"after\n")
    lines = out.read_text().splitlines()
    assert lines[0] == "before" and lines[-1] == "after"
    assert any("a" in line and "b" in line for line in lines[1:-1])
    assert os.listdir(tmp_path) == ["out.tsv"]


def in_a_moment(action):
    thread = threading.Timer(0.3, action)
    thread.start()
    return thread


@pytest.fixture
def pipe(tmp_path):
    path = str(tmp_path / "pipe")
    os.mkfifo(path)
    return path


def test_a_signal_does_not_end_the_wait_for_a_pipe(pipe):
    former = signal.signal(signal.SIGUSR1, lambda *_: None)
    try:
        timers = [in_a_moment(lambda: os.kill(os.getpid(), signal.SIGUSR1))]

        def write():
            time.sleep(0.3)
            with open(pipe, "w") as file:
                file.write("a,b\n")

        timers.append(in_a_moment(write))
        assert len(embed.Hierarchy.from_csv(pipe)) == 2
        read = []
        timers.append(in_a_moment(lambda: os.kill(os.getpid(), signal.SIGUSR1)))
        timers.append(
            in_a_moment(lambda: (time.sleep(0.3), read.append(pathlib.Path(pipe).read_text())))
        )
        embed.Hierarchy.from_edges([("a", "b")]).write_tsv(pipe)
        for timer in timers:
            timer.join()
        assert "a" in read[0]
    finally:
        signal.signal(signal.SIGUSR1, former)


@pytest.mark.parametrize(
    "call",
    [embed.Hierarchy.from_csv, embed.Hierarchy.from_edges([("a", "b")]).write_tsv],
    ids=["read", "write"],
)
def test_ctrl_c_ends_the_wait_for_a_pipe(pipe, call, interruptible):
    timer = in_a_moment(lambda: os.kill(os.getpid(), signal.SIGINT))
    with pytest.raises(KeyboardInterrupt):
        call(pipe)
    timer.join()


def test_ctrl_c_ends_the_wait_for_another_thread_s_batch(interruptible):
    begun, released, ended = threading.Event(), threading.Event(), threading.Event()

    def slow(*sample):
        begun.set()
        released.wait(60)
        ended.set()
        return sample

    batches = iter(st.dataset.from_vec([(st.Tensor.ones(1, 1), st.Tensor.ones(1, 1))]).map(slow))
    other = threading.Thread(target=next, args=(batches,))
    other.start()
    begun.wait()
    timer = in_a_moment(lambda: os.kill(os.getpid(), signal.SIGINT))
    with pytest.raises(KeyboardInterrupt):
        next(batches)
    assert not ended.is_set()
    released.set()
    other.join()
    timer.join()


def test_a_line_feed_in_a_path_makes_no_second_line(tmp_path):
    for call in (
        embed.Hierarchy.from_csv,
        st.nn.Linear(1, 1).load,
        embed.Hierarchy.from_edges([("a", "b")]).write_tsv,
    ):
        with pytest.raises(OSError) as caught:
            call(str(tmp_path / "a\nb" / "c"))
        assert "\n" not in str(caught.value) and r"a\x0Ab" in str(caught.value)
