"""The commands and their arguments as --help lists them, and a valid call of each."""

import contextlib
import functools
import os
import re
import shutil
import signal
import tempfile
import threading
from pathlib import Path
from typing import NamedTuple

from serve_client import send

from spiraltorch._cli import main
from spiraltorch.embed import Hierarchy, HierarchyEmbedding


class Done(NamedTuple):
    code: int
    out: str
    err: str


@contextlib.contextmanager
def redirected(number, file):
    before = os.dup(number)
    os.dup2(file.fileno(), number)
    try:
        yield
    finally:
        os.dup2(before, number)
        os.close(before)


@contextlib.contextmanager
def visiting(out):
    """Once `serve` has printed its address, replaces that by some responses, and stops it."""
    ended = threading.Event()
    requests = [
        ("GET", "/descendants?node=n0", None, {}),
        ("GET", "/parents?node=n1", None, {"Host": "a.example"}),
        ("GET", "/healthz", None, {"Origin": "https://a.example"}),
        ("POST", "/search/batch", '{"texts": ["n1", "n2"]}', {"Content-Type": "application/json"}),
    ]

    def visit():
        while not (line := os.pread(out.fileno(), 100, 0)).endswith(b"\n"):
            if ended.wait(0.002):
                return
        try:
            port = int(line.rpartition(b":")[2])
            out.seek(0)
            out.write(b"\n".join(send(port, *request).body for request in requests))
        finally:
            os.kill(os.getpid(), signal.SIGTERM)

    thread = threading.Thread(target=visit)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()


def run(*words):
    """A command in this process, which is much quicker than starting one."""
    with tempfile.TemporaryFile() as out, tempfile.TemporaryFile() as err:
        visitor = visiting(out) if words[:1] == ("serve",) else contextlib.nullcontext()
        with redirected(1, out), redirected(2, err), visitor:
            code = main([str(word) for word in words])
        for file in (out, err):
            file.seek(0)
        return Done(code, out.read().decode(), err.read().decode())


def commands():
    return re.findall(r"^    ([a-z][\w-]*)", run("--help").out.split("commands:")[1], re.M)


class Argument(NamedTuple):
    names: tuple  # ("--header", "--no-header"), or ("edges",) of a positional one
    value: str  # "PATH", "N"; empty for flags and positional arguments


@functools.cache
def arguments(command):
    found = []
    for line in re.findall(r"^  (\S.*)$", run(command, "--help").out, re.M):
        *names, last = re.split(r"\s{2,}", line)[0].split(", ")
        name, _, value = last.partition(" ")
        if name != "--help":
            found.append(Argument((*names, name), value))
    return found


def words_of(command, call):
    """A call is {argument: value}, with None for a flag."""
    words = [command]
    for name, value in call.items():
        words += [name] if name.startswith("-") else []
        words += [] if value is None else [value]
    return words


EDGES = [(f"n{i}", f"n{(i - 1) // 3}") for i in range(1, 40)]
QUICK = {"--dim": "3", "--epochs": "2", "--burn-in": "1"}


def table_of(edges):
    return "child,parent\n" + "".join(f"{child},{parent}\n" for child, parent in edges)


def make_files(folder):
    """What the calls of the tests read."""
    kinds = [("tools", "saw"), ("tools", "axe"), ("food", "tea"), ("food", "jam")]
    shop = [(f"{b} {a} x{i % 7}", a, b, i % 5, 1 + i % 3) for i in range(25) for a, b in kinds]
    texts = {
        "tree.csv": table_of(EDGES),
        "before.csv": table_of(EDGES),
        "grown.csv": table_of([*EDGES, ("new", "n5"), ("newer", "new")]),
        "links.csv": table_of((f"n{i}", "n0") for i in range(4, 40)),
        "names.csv": "id,name\n" + "".join(f"n{i},Node {i}\n" for i in range(40)),
        "notes.csv": "id,note,size\n" + "".join(f"n{i},about {i},{i + 1}\n" for i in range(40)),
        "shop.csv": "name,group,type,price,count\n"
        + "".join(",".join(map(str, row)) + "\n" for row in shop),
        "token.txt": "secret\n",
        "pairs.csv": "source,target\nn1,n2\nn2,n1\n",
        "kinds.csv": table_of((b, a) for a, b in kinds),
        "index.noun": "dog n 1 1 @ 1 0 00000002\nthing n 1 0 1 0 00000001\n",
        "data.noun": "00000001 03 n 01 thing 0 000 | all\n"
        "00000002 05 n 01 dog 0 001 @ 00000001 n 0000 | it barks\n",
    }
    for name, text in texts.items():
        (folder / name).write_text(text)
    embedding = HierarchyEmbedding(dim=3, epochs=6, burn_in=1)
    embedding.fit(Hierarchy.read(folder / "tree.csv"), lambda progress: progress.epoch < 4)
    embedding.save(folder / "e.safetensors")
    embedding.save(folder / "other.safetensors")
    train = ["train", folder / "shop.csv", "--text", "name", "--label", "type", "--dim", "32"]
    done = run(*train, "--hierarchy", folder / "kinds.csv", "--out", folder / "model.safetensors")
    assert done.code == 0, done.err
    return folder


def restore(files):
    """Makes the current folder a copy of `files`."""
    for path in Path().iterdir():
        shutil.rmtree(path) if path.is_dir() and not path.is_symlink() else path.unlink()
    shutil.copytree(files, ".", dirs_exist_ok=True)


def contents():
    return {path.name: path.read_bytes() for path in Path().iterdir() if path.is_file()}
