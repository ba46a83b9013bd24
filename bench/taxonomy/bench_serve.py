"""`spiraltorch serve` beside the same classifier behind FastAPI and uvicorn, under wrk on Linux.

python bench/taxonomy/bench_serve.py [--seconds 3] [--rounds 3] [--requests 1000000]

It needs wrk, and `pip install fastapi "uvicorn[standard]"`. Both peers have a worker for each core,
uvloop, httptools and no access log. The plain one returns a dict from an ordinary function, and the
tuned one a JSONResponse from a coroutine.
"""

import argparse
import contextlib
import csv
import json
import os
import pathlib
import re
import socket
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.parse
import urllib.request
from collections.abc import Iterator
from typing import NamedTuple

from spiraltorch.classify import PathClassifier

PRODUCTS = pathlib.Path(__file__).resolve().parents[2] / "examples" / "products.csv"
PEER = """
from fastapi import FastAPI
from fastapi.responses import JSONResponse
from spiraltorch.classify import PathClassifier

plain, tuned, classifier = FastAPI(), FastAPI(), PathClassifier.load("model.safetensors")

@plain.get("/classify")
def classify(text: str):
    p = classifier.predict(text)
    path = p.path
    return {"predictions": [{
        "node": " > ".join(path), "path": path, "labels": p.labels, "confidence": p.confidence,
        "confidences": p.confidences, "complete": p.complete, "calibrated": p.calibrated}]}

@tuned.get("/classify")
async def classify_at_once(text: str):
    return JSONResponse(classify(text))
"""
SCRIPT = """
local requests, at = {}, 0
function init()
  for line in io.lines("targets.txt") do requests[#requests + 1] = wrk.format("GET", line) end
end
function request() at = at % #requests + 1; return requests[at] end
function done(s, latency)
  local e = s.errors
  print(s.requests, s.duration, latency:percentile(50), latency:percentile(99),
        e.connect + e.read + e.write + e.status + e.timeout)
end
"""


class Service(NamedTuple):
    url: str
    pid: int

    def get(self, target: str) -> bytes:
        with urllib.request.urlopen(self.url + target) as response:
            return bytes(response.read())

    def processes(self) -> list[pathlib.Path]:
        children = pathlib.Path(f"/proc/{self.pid}/task/{self.pid}/children").read_text().split()
        return [pathlib.Path(f"/proc/{pid}") for pid in (self.pid, *children)]

    def cpu_seconds(self) -> float:
        stats = [(p / "stat").read_text().rpartition(")")[2].split() for p in self.processes()]
        return sum(int(fields[11]) + int(fields[12]) for fields in stats) / os.sysconf("SC_CLK_TCK")

    def resident_mib(self) -> float:
        pages = sum(int((p / "statm").read_text().split()[1]) for p in self.processes())
        return pages * os.sysconf("SC_PAGE_SIZE") / 2**20

    def reloads(self) -> int:
        return int(re.findall(rb'result="success"} (\d+)', self.get("/metrics"))[0])


class Load(NamedTuple):
    requests: int
    microseconds: int
    p50: int
    p99: int
    failed: int


@contextlib.contextmanager
def started(arguments: str) -> Iterator[Service]:
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    words = [sys.executable, "-m", *arguments.split(), "--port", str(port)]
    with subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            service = Service(f"http://127.0.0.1:{port}", process.pid)
            while process.poll() is None:
                with contextlib.suppress(OSError):
                    service.get("/classify?text=a")
                    break
                time.sleep(0.1)
            else:
                sys.exit(f"this ended before it listened: {' '.join(words)}")
            yield service
        finally:
            process.terminate()


def start_wrk(service: Service, seconds: int, connections: int = 16) -> subprocess.Popen[str]:
    words = ["wrk", "-t1", f"-c{connections}", f"-d{seconds}", "-s", "load.lua", service.url]
    return subprocess.Popen(words, stdout=subprocess.PIPE, text=True)


def result_of(wrk: subprocess.Popen[str]) -> Load:
    return Load(*map(int, wrk.communicate()[0].splitlines()[-1].split()))


def compare(services: dict[str, Service], seconds: int, rounds: int) -> None:
    print("connections, server: requests/s, p50 ms, p99 ms, CPU us/request, failed (medians)")
    for connections in (1, 16, 128):
        rows: dict[str, list[tuple[float, ...]]] = {name: [] for name in services}
        for _ in range(rounds):
            for name, service in services.items():
                before = service.cpu_seconds()
                r = result_of(start_wrk(service, seconds, connections))
                cpu = 1e6 * (service.cpu_seconds() - before) / r.requests
                rate = 1e6 * r.requests / r.microseconds
                rows[name].append((rate, r.p50 / 1e3, r.p99 / 1e3, cpu, r.failed))
        for name, runs in rows.items():
            rate, p50, p99, cpu, _ = map(statistics.median, zip(*runs, strict=True))
            failed = sum(run[-1] for run in runs)
            print(f"{connections:4} {name:15}{rate:9,.0f}{p50:7.2f}{p99:7.2f}{cpu:6.0f}{failed:4}")
    print("resident MiB:", {name: round(one.resident_mib()) for name, one in services.items()})


def memory(service: Service, requests: int, seconds: int) -> None:
    done = failed = 0
    while done < requests:
        load = result_of(start_wrk(service, seconds))
        done, failed = done + load.requests, failed + load.failed
        print(f"{done:9,} requests, {failed} failed: {service.resident_mib():.1f} MiB")


def reloads(service: Service, seconds: int) -> None:
    model = pathlib.Path("model.safetensors").read_bytes()
    done = failed = 0
    while service.reloads() < 100:
        wrk = start_wrk(service, seconds)
        while wrk.poll() is None and (count := service.reloads()) < 100:
            pathlib.Path("new").write_bytes(model)
            os.replace("new", "model.safetensors")
            while service.reloads() == count:
                time.sleep(0.01)
        load = result_of(wrk)
        done, failed = done + load.requests, failed + load.failed
    print(f"100 reloads: {done:,} requests, {failed} failed, {service.resident_mib():.1f} MiB")


def prepare() -> list[str]:
    """Writes the model, the peer and wrk's script, and returns the targets of the requests."""
    classifier = PathClassifier()
    classifier.fit_file(PRODUCTS, text="name", label=["segment", "family", "class"])
    classifier.save("model.safetensors")
    with PRODUCTS.open(encoding="utf-8") as file:
        names = [row["name"] for row in csv.DictReader(file)]
    targets = [f"/classify?text={urllib.parse.quote(name)}" for name in names]
    files = {"peer.py": PEER, "load.lua": SCRIPT, "targets.txt": "\n".join(targets)}
    for name, content in files.items():
        pathlib.Path(name).write_text(content, encoding="utf-8")
    return targets


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=int, default=3)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--requests", type=int, default=1_000_000)
    args = parser.parse_args()
    cores = len(os.sched_getaffinity(0))
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        targets = prepare()
        with (
            started("spiraltorch serve model.safetensors") as ours,
            started(f"uvicorn peer:tuned --workers {cores} --no-access-log") as tuned,
            started(f"uvicorn peer:plain --workers {cores} --no-access-log") as plain,
        ):
            services = {"spiraltorch": ours, "FastAPI, tuned": tuned, "FastAPI, plain": plain}
            for target in targets[::50]:
                first, *others = (json.loads(one.get(target)) for one in services.values())
                assert others == [first, first]
            compare(services, args.seconds, args.rounds)
        with started("spiraltorch serve model.safetensors --reload-interval 0.01") as ours:
            memory(ours, args.requests, args.seconds)
            reloads(ours, args.seconds)


if __name__ == "__main__":
    main()
