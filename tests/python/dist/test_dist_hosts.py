"""Three hosts in network namespaces of their own, one of which is cut off amid a training."""

import json
import os
import runpy
import shutil
import subprocess
import sys
import time

import pytest
from conftest import ROOT

pytestmark = [
    pytest.mark.tier("ranks"),
    pytest.mark.skipif(
        os.environ.get("SPIRALTORCH_LONG_TESTS") != "1"
        or os.geteuid() != 0
        or not shutil.which("ip"),
        reason="a long test, which needs root and iproute2",
    ),
]
FAILING = str(ROOT / "tests" / "ranks" / "failing.py")
HOSTS = [f"192.0.2.{i}" for i in (1, 2, 3)]
NET = f"spiraltorch{os.getpid()}"
# Stands for ssh.
AGENT = f"""#!/bin/sh
while [ "${{1#-}}" != "$1" ]; do shift; done
host=$1
shift
exec ip netns exec {NET}-$host unshare --uts sh -c "hostname $host; $*"
"""


def ip(words):
    subprocess.run(["ip", *words.split()], check=True)


@pytest.fixture
def network():
    """The launcher's namespace has a bridge, to which each host has a cable."""
    spaces = [NET, *(f"{NET}-{host}" for host in HOSTS)]
    try:
        for i, (space, address) in enumerate(zip(spaces, ["192.0.2.9", *HOSTS], strict=True)):
            ip(f"netns add {space}")
            if i == 0:
                ip(f"-n {NET} link add eth0 type bridge")
            else:
                ip(f"-n {NET} link add cable{i - 1} type veth peer name eth0 netns {space}")
                ip(f"-n {NET} link set cable{i - 1} master eth0 up")
            ip(f"-n {space} address add {address}/24 dev eth0")
            ip(f"-n {space} link set eth0 up")
            ip(f"-n {space} link set lo up")
        yield
    finally:
        for space in spaces:
            subprocess.run(
                f"ip netns pids {space} | xargs -r kill -9; ip netns del {space}",
                shell=True,
                check=False,
            )


def wait_for(paths, seconds):
    end = time.time() + seconds
    while not all(path.exists() and path.stat().st_size for path in paths):
        assert time.time() < end, paths
        time.sleep(0.1)


@pytest.mark.parametrize("cut", [0, 2])
@pytest.mark.parametrize("mpi", ["openmpi", "mpich"])
def test_every_remaining_rank_raises(network, tmp_path, mpi, cut):
    agent = tmp_path / "agent"
    agent.write_text(AGENT)
    agent.chmod(0o700)
    options = {
        "openmpi": f"--allow-run-as-root --bind-to none --mca plm_rsh_agent {agent} "
        "--mca pml ob1 --mca btl tcp,self -H",
        "mpich": f"-launcher rsh -launcher-exec {agent} -iface eth0 -genv UCX_TLS tcp,self -hosts",
    }
    launcher = [f"mpirun.{mpi}", *options[mpi].split(), ",".join(HOSTS), "-np", "3"]
    program = [sys.executable, FAILING, tmp_path, "training", "-1"]
    with subprocess.Popen(
        ["ip", "netns", "exec", NET, *launcher, *program], stdin=subprocess.DEVNULL
    ) as job:
        try:
            wait_for([tmp_path / "checkpoint"], 30)
            ip(f"-n {NET} link set cable{cut} down")
            paths = [tmp_path / f"{rank}.json" for rank in range(3) if rank != cut]
            wait_for(paths, 10)
        finally:
            job.kill()
    for path in paths:
        assert f"] rank {cut} has not responded" in json.loads(path.read_text())[0]["text"]
    net, trainer = runpy.run_path(FAILING)["learner"]()
    trainer.resume(tmp_path / "checkpoint", net)
