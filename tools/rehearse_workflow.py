#!/usr/bin/env python3
"""Rehearses .github/workflows/ci.yml on this machine, as for the tag of the present version.

    tools/rehearse_workflow.py [--limit SECONDS] [--changed BASE | JOB[:VALUE] ...]

Each job runs its shell steps in order, in a fresh root of its system, with a checkout of HEAD that
another user owns. VALUE selects entries of the job's matrix, as in `wheels:macos-arm64`. Without a
job, all run, which takes hours. With --changed, those run that differ from BASE's. Nothing is
published: the summary names the steps that only GitHub can run. Logs, workspaces and artifacts are
in build/workflow. Needs root, micromamba and PyYAML.
"""

# mypy: disable-error-code="import-untyped"

import argparse
import contextlib
import itertools
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import yaml

Fields = dict[str, Any]  # the fields of a job, a step or a context

ROOT = Path(__file__).resolve().parent.parent
OUT = ROOT / "build" / "workflow"
ARTIFACTS = OUT / "artifacts"
WORKFLOW = ".github/workflows/ci.yml"

# The Debian release that is used for each system. Ubuntu 24.04 is replaced by Debian 13, from which
# it derives, plus the programs of GitHub's image that the jobs use.
RELEASES = {"debian:12": "bookworm", "ubuntu-24.04": "trixie"}
RUNNER_PACKAGES = "ca-certificates cmake g++ git jq make ninja-build pkg-config python3 sudo"
RUNNER = (
    "1001"  # the id of GitHub's user, who owns the workspace. In a container, steps run as root
)

# The matrix entries of the job `long` are separate long checks. One suffices to test its steps.
DEFAULT_VALUES = {"long": "headers"}
# What this machine may need to reach its registries.
NETWORK_SETTINGS = re.compile(r"(?i).*_proxy|(PIP|HF|SSL_CERT|CONDA)_.*|SPIRALTORCH_MIRROR")
CERTIFICATES = Path("/usr/local/share/ca-certificates")

PASSED, FAILED, STOPPED, GITHUB_ONLY = "pass", "FAIL", "stopped", "GitHub only"


def evaluate(expression: str, context: Fields) -> Any:
    """Evaluates the subset of GitHub's expressions that the workflow uses. Others raise
    KeyError."""
    expression = expression.strip()
    if "||" in expression:
        first, rest = expression.split("||", 1)
        return evaluate(first, context) or evaluate(rest, context)
    if comparison := re.fullmatch(r"(\S+) == '(.*)'", expression):
        return evaluate(comparison[1], context) == comparison[2]
    if call := re.fullmatch(r"fromJSON\((.*)\)", expression):
        return json.loads(evaluate(call[1], context))
    value = context
    for key in expression.split("."):
        value = value[key]
    return value


def expand(text: Any, context: Fields) -> Any:
    """Replaces each ${{ … }}. A text that is one expression keeps the type of its value."""
    if whole := re.fullmatch(r"\$\{\{([^}]*)\}\}", str(text)):
        return evaluate(whole[1], context)
    return re.sub(r"\$\{\{(.*?)\}\}", lambda found: str(evaluate(found[1], context)), str(text))


def tag_context() -> Fields:
    """Returns GitHub's context after the push of a new tag, with the outputs of finished jobs."""
    version = re.findall(r"spiraltorch VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())[0]
    event = {"before": "0" * 40, "pull_request": {"base": {"sha": ""}}}
    outputs = {
        path.parent.name: json.loads(path.read_text()) for path in OUT.glob("*/outputs.json")
    }
    return {
        "github": {"ref_type": "tag", "ref_name": f"v{version}", "event": event},
        "needs": {job: {"outputs": values} for job, values in outputs.items()},
    }


def matrix_entries(job: Fields, context: Fields) -> list[Fields]:
    matrix = job.get("strategy", {}).get("matrix", {})
    axes = [axis if isinstance(axis, list) else expand(axis, context) for axis in matrix.values()]
    return [dict(zip(matrix, values, strict=True)) for values in itertools.product(*axes)]


def changed_jobs(jobs: Fields, earlier: Fields) -> list[str]:
    """Returns the jobs that differ from `earlier`, and those whose outputs or artifacts they
    need."""
    wanted = {name for name in jobs if jobs[name] != earlier.get(name)}
    for name in reversed(jobs):  # a job is listed after the jobs that it needs
        if name in wanted:
            needs = jobs[name].get("needs", [])
            # The job `test` has no outputs or artifacts.
            wanted |= ({needs} if isinstance(needs, str) else set(needs)) - {"test"}
    return [name for name in jobs if name in wanted]


def values_of(entry: Fields) -> list[str]:
    nested = [values_of(value) if isinstance(value, dict) else [value] for value in entry.values()]
    return [value for values in nested for value in values]


def system_of(job: Fields, context: Fields) -> str:
    container = job.get("container")
    image = container["image"] if isinstance(container, dict) else container
    return str(image or expand(job["runs-on"], context))


def is_github_only(step: Fields) -> bool:
    """Returns whether the step is an action without a substitute, or would publish something."""
    if "uses" in step:
        return step["uses"].split("@")[0] not in STAND_INS
    return "github.token" in str(step.get("env"))


def title_of(step: Fields) -> str:
    return str(step.get("name") or step.get("uses") or step["run"])


def in_root(folder: Path, debian: str, *command: str) -> list[str]:
    """Returns a command for `in_root` of tools/setup.sh, which makes the working folder visible in
    the root file system."""
    script = '. "$0" && in_root "$@"'
    return ["bash", "-c", script, str(ROOT / "tools" / "setup.sh"), str(folder), debian, *command]


def image_of(system: str) -> Path:
    """Returns a root file system that is built once and then copied. Like the real images, it has
    no package lists."""
    folder = OUT / "images" / system.replace(":", "-")
    debian = RELEASES[system]
    if (folder / "ready").exists():
        return folder / debian

    (folder / "empty").mkdir(parents=True, exist_ok=True)
    commands = ["apt-get clean", "rm -rf /var/lib/apt/lists/*"]
    if system.startswith("ubuntu"):
        commands[:0] = [
            "apt-get update -qq",
            f"apt-get install -y -qq --no-install-recommends {RUNNER_PACKAGES}",
            f"useradd --create-home --uid {RUNNER} runner",
            "echo 'runner ALL=(ALL) NOPASSWD:ALL' >/etc/sudoers.d/runner",
        ]
    subprocess.run(in_root(folder, debian, "true"), cwd=folder / "empty", check=True)
    copy_into(folder / debian, CERTIFICATES)
    setup = in_root(folder, debian, "sh", "-ec", "\n".join(commands))
    subprocess.run(setup, cwd=folder / "empty", check=True, stdout=subprocess.DEVNULL)
    (folder / "ready").touch()
    return folder / debian


def copy_into(root: Path, folder: Path) -> None:
    """Copies a folder of this machine, if it exists, to the same path in a root."""
    if folder.is_dir():
        shutil.copytree(folder, root / folder.relative_to("/"), dirs_exist_ok=True)


class Job:
    """One entry of a job's matrix, with its own root and workspace."""

    def __init__(self, name: str, fields: Fields, context: Fields, limit: float | None) -> None:
        self.fields, self.limit = fields, limit
        self.context: Fields = context | {"steps": {}}
        self.folder = OUT / name
        self.workspace = self.folder / "workspace"
        self.log = self.folder / "log"
        self.system = system_of(fields, context)
        self.root = self.folder / RELEASES[self.system]
        self.path = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
        self.was_stopped = False

    def rehearse(self) -> Iterator[tuple[str, str]]:
        """The result and the title of each step, up to the first that fails."""
        shutil.rmtree(self.folder, ignore_errors=True)
        self.workspace.mkdir(parents=True)
        subprocess.run(["cp", "-a", image_of(self.system), self.root], check=True)
        shutil.copy("/etc/hosts", self.root / "etc")  # as a container gets it
        if (mirror := os.environ.get("SPIRALTORCH_MIRROR", "")).startswith("file://"):
            copy_into(self.root, Path(mirror.removeprefix("file://")))
        give_to_runner(self.workspace)

        for step in self.fields["steps"]:
            if "if" in step and not evaluate(step["if"], self.context):
                continue
            result = self.run_step(step)
            yield result, title_of(step)
            if result == FAILED:
                return  # keep the root for inspection

        outputs = self.fields.get("outputs", {})
        values = {name: expand(value, self.context) for name, value in outputs.items()}
        (self.folder / "outputs.json").write_text(json.dumps(values))
        shutil.rmtree(self.root)

    def run_step(self, step: Fields) -> str:
        if is_github_only(step):
            return GITHUB_ONLY
        if "run" in step:
            return self.run_shell(step)
        inputs = {name: expand(value, self.context) for name, value in step.get("with", {}).items()}
        try:
            STAND_INS[step["uses"].split("@")[0]](self, inputs)
        except (OSError, subprocess.CalledProcessError) as error:
            with self.log.open("a") as log:
                print(error, file=log)
            return STOPPED if self.was_stopped else FAILED
        return PASSED

    def command_of(self, step: Fields) -> list[str]:
        """Returns the command that runs the step with GitHub's user, environment and shell."""
        is_container = "container" in self.fields
        given = self.fields.get("env", {}) | step.get("env", {})
        environment = {
            **{
                name: value
                for name, value in os.environ.items()
                if NETWORK_SETTINGS.fullmatch(name)
            },
            "PATH": self.path,
            "HOME": "/root" if is_container else "/home/runner",
            "CI": "true",
            "GITHUB_REF_NAME": self.context["github"]["ref_name"],
            "GITHUB_OUTPUT": "/tmp/github_output",
            **{name: expand(value, self.context) for name, value in given.items()},
        }
        shell = ["sh", "-e"] if is_container else ["bash", "-e"]
        if step.get("shell", self.fields.get("defaults", {}).get("run", {}).get("shell")):
            shell = ["bash", "-eo", "pipefail"]
        user = (
            []
            if is_container
            else ["setpriv", "--reuid", RUNNER, "--regid", RUNNER, "--init-groups"]
        )
        variables = [f"{name}={value}" for name, value in environment.items()]
        script = expand(step["run"], self.context)
        return [*user, "env", "-i", "-C", str(self.workspace), *variables, *shell, "-c", script]

    def run_shell(self, step: Fields) -> str:
        outputs = self.root / "tmp" / "github_output"
        outputs.unlink(missing_ok=True)
        with self.log.open("a") as log:
            print(f"\n== {title_of(step)}", file=log, flush=True)
            process = subprocess.Popen(
                in_root(self.folder, self.root.name, *self.command_of(step)),
                cwd=self.workspace,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )
        try:
            status = process.wait(self.limit)
        except subprocess.TimeoutExpired:
            self.was_stopped = True
            return STOPPED
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGTERM)

        if "id" in step and outputs.exists():
            lines = outputs.read_text().splitlines()
            self.context["steps"][step["id"]] = {"outputs": dict(x.split("=", 1) for x in lines)}
        return PASSED if status == 0 else FAILED


def give_to_runner(folder: Path) -> None:
    subprocess.run(["chown", "-R", f"{RUNNER}:{RUNNER}", folder], check=True)


def check_out(job: Job, inputs: Fields) -> None:
    """Emulates the checkout action, which leaves no `safe.directory` setting behind."""
    depth = [] if inputs.get("fetch-depth") == "0" else ["--depth", "1"]
    commands = [
        ["init", "-q", "-b", "main"],
        ["fetch", "-q", *depth, ROOT.as_uri(), "HEAD"],
        ["checkout", "-q", "--detach", "FETCH_HEAD"],
    ]
    if "sparse-checkout" in inputs:
        commands.append(["sparse-checkout", "set", inputs["sparse-checkout"]])
    shutil.chown(job.workspace, os.getuid())
    for command in commands:
        subprocess.run(["git", *command], cwd=job.workspace, check=True)
    give_to_runner(job.workspace)


def set_up_micromamba(job: Job, inputs: Fields) -> None:
    target = job.root / inputs["micromamba-binary-path"].lstrip("/")
    shutil.copy(shutil.which("micromamba") or "micromamba", target)


def set_up_python(job: Job, inputs: Fields) -> None:
    """Installs conda-forge's Python for the path that it will have within the root."""
    prefix, version = job.folder / "python", inputs["python-version"]
    create = ["micromamba", "create", "-y", "-q", "--always-copy", "-p", str(prefix)]
    subprocess.run([*create, "-c", "conda-forge", f"python={version}", "pip"], check=True)
    give_to_runner(prefix)
    os.renames(prefix, job.root / prefix.relative_to("/"))
    job.path = f"{prefix}/bin:{job.path}"


def upload_artifact(job: Job, inputs: Fields) -> None:
    artifact = ARTIFACTS / inputs.get("name", "github-pages")
    shutil.rmtree(artifact, ignore_errors=True)
    if not (paths := list(job.workspace.glob(inputs["path"]))):
        raise FileNotFoundError(f"the job has made no {inputs['path']}")
    artifact.mkdir(parents=True)
    subprocess.run(["cp", "-r", *paths, artifact], check=True)


def download_artifact(job: Job, inputs: Fields) -> None:
    wanted = inputs.get("name") or inputs["pattern"]
    for pattern in wanted.strip("{}").split(","):
        if not (artifacts := list(ARTIFACTS.glob(pattern))):
            raise FileNotFoundError(
                f"no artifact {pattern}: rehearse the job that uploads it first"
            )
        for artifact in artifacts:
            shutil.copytree(artifact, job.workspace / inputs["path"], dirs_exist_ok=True)


STAND_INS: dict[str, Callable[[Job, Fields], None]] = {
    "actions/checkout": check_out,
    "actions/setup-python": set_up_python,
    "actions/upload-artifact": upload_artifact,
    "actions/upload-pages-artifact": upload_artifact,
    "actions/download-artifact": download_artifact,
    "mamba-org/setup-micromamba": set_up_micromamba,
}


def rehearse(name: str, fields: Fields, context: Fields, limit: float | None) -> list[str]:
    """Prints each step of one entry, and returns the lines of its summary."""
    if (system := system_of(fields, context)) not in RELEASES:
        return [f"{GITHUB_ONLY:12}{name}: it runs on {system}"]

    began = time.monotonic()
    job, steps = Job(name, fields, context, limit), []
    for result, title in job.rehearse():
        print(f"{result:12}{name}: {title}", flush=True)
        steps.append((result, title))
    results = [result for result, _ in steps]
    if FAILED in results:
        print(*job.log.read_text(errors="replace").splitlines()[-20:], sep="\n")

    worst = min(results, key=[FAILED, STOPPED, PASSED, GITHUB_ONLY].index)
    others = [f"{'':14}{result}: {title}" for result, title in steps if result != PASSED]
    return [f"{worst:12}{name}, {time.monotonic() - began:.0f} s", *others]


def main() -> None:
    jobs = yaml.safe_load((ROOT / WORKFLOW).read_text())["jobs"]
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("jobs", nargs="*", default=list(jobs), metavar="JOB[:VALUE]")
    parser.add_argument("--limit", type=float, help="stop a step after so many seconds, and go on")
    parser.add_argument("--changed", metavar="BASE", help="the jobs that differ from this commit's")
    arguments = parser.parse_args()
    if arguments.changed:
        text = subprocess.check_output(["git", "show", f"{arguments.changed}:{WORKFLOW}"], cwd=ROOT)
        changed = changed_jobs(jobs, yaml.safe_load(text)["jobs"])
        arguments.jobs = [job for job in arguments.jobs if job.partition(":")[0] in changed]
        print("Jobs to rehearse:", *arguments.jobs or ["none"], flush=True)
    if unknown := [job for job in arguments.jobs if job.partition(":")[0] not in jobs]:
        parser.error(f"got the job {unknown[0]!r}, expected one of: {' '.join(jobs)}")
    if os.geteuid() != 0 or shutil.which("micromamba") is None:
        parser.error("the rehearsal needs root, and micromamba on the PATH")

    summary = []
    for wanted in arguments.jobs:
        name, _, value = wanted.partition(":")
        value = value or DEFAULT_VALUES.get(name, "")
        context = tag_context()
        try:
            entries = matrix_entries(jobs[name], context)
        except KeyError as job:
            parser.error(f"the matrix of {name} needs the output of {job}: rehearse that job first")
        if not (entries := [entry for entry in entries if value in ("", *values_of(entry))]):
            parser.error(f"no entry of the matrix of {name} has the value {value!r}")
        for entry in entries:
            title = "-".join([name, *values_of(entry)])
            summary += rehearse(title, jobs[name], context | {"matrix": entry}, arguments.limit)

    print("", *summary, sep="\n")
    sys.exit(any(line.startswith((FAILED, STOPPED)) for line in summary))


if __name__ == "__main__":
    main()
