#!/usr/bin/env python3
"""Runs a program as several ranks on this machine's loopback, for tests and measurements.

tools/ranks.py openmpi|mpich|plain COUNT PROGRAM...

"plain" starts processes with torchrun's variables, for NCCL and RCCL.
"""

import os
import socket
import subprocess
import sys
import tempfile
from collections.abc import Mapping, Sequence

SETTINGS = {
    "OMPI_ALLOW_RUN_AS_ROOT": "1",
    "OMPI_ALLOW_RUN_AS_ROOT_CONFIRM": "1",
    "OMPI_MCA_btl": "^openib,ofi,uct",
    "OMPI_MCA_btl_tcp_if_include": "lo",
    "OMPI_MCA_mpi_yield_when_idle": "1",
    "OMPI_MCA_oob_tcp_if_include": "lo",
    "OMPI_MCA_pml": "ob1",
    "UCX_NET_DEVICES": "lo",
}
LAUNCHERS = {
    "openmpi": ["mpirun.openmpi", "--oversubscribe", "--bind-to", "none"],
    "mpich": ["mpirun.mpich"],
}


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as server:
        return int(server.getsockname()[1])


def run(
    launcher: str,
    count: int,
    program: Sequence[str],
    settings: Mapping[str, str] | None = None,
    timeout: float | None = None,
) -> subprocess.CompletedProcess[str]:
    """Runs all ranks and waits for them. The result's stdout holds their stdout and stderr."""
    with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryFile("w+") as out:
        shared = SETTINGS | dict(os.environ) | {"TMPDIR": folder}
        command, own = list(program), [dict[str, str]()]
        if launcher == "plain":
            shared |= {"MASTER_ADDR": "127.0.0.1", "MASTER_PORT": str(free_port())}
            shared |= {"WORLD_SIZE": str(count), "LOCAL_WORLD_SIZE": str(count)}
            own = [{"RANK": str(rank), "LOCAL_RANK": str(rank)} for rank in range(count)]
        else:
            command = [*LAUNCHERS[launcher], "-np", str(count), *program]
        shared |= settings or {}
        processes = [
            subprocess.Popen(
                command, env=shared | one, stdin=subprocess.DEVNULL, stdout=out, stderr=out
            )
            for one in own
        ]
        try:
            codes = [process.wait(timeout) for process in processes]
        finally:
            for process in processes:
                process.terminate()
                process.wait()
        out.seek(0)
        return subprocess.CompletedProcess(command, max(codes, key=abs), out.read())


if __name__ == "__main__":
    done = run(sys.argv[1], int(sys.argv[2]), sys.argv[3:])
    print(done.stdout, end="")
    sys.exit(done.returncode)
