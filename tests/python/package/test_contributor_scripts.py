"""An area installs what its tests use, and the rehearsal understands the whole workflow."""

import os
import re
import runpy
import subprocess

import pytest
import yaml
from conftest import CXX, ROOT

AREAS = runpy.run_path(str(ROOT / "tools" / "areas.py"))
REHEARSAL = runpy.run_path(str(ROOT / "tools" / "rehearse_workflow.py"))
JOBS = yaml.safe_load((ROOT / ".github" / "workflows" / "ci.yml").read_text())["jobs"]

MODULES = {"biopython": "Bio", "pyyaml": "yaml", "scikit-learn": "sklearn|scipy|joblib"}
FIXTURES = {"chromium": "browser", "mesa-vulkan-drivers": "wgpu"}


def dev_build(command):
    return subprocess.check_output(
        ["bash", "-c", f". tools/dev_build.sh; {command}"], cwd=ROOT, text=True
    ).split()


@pytest.fixture(scope="module")
def packages():
    return [word.partition("==")[0] for word in dev_build("echo $test_packages $test_requirements")]


def sources_of(area):
    paths = [ROOT / name for name in AREAS["files_of"](area)]
    paths += [ROOT / "tests" / "ranks"] if area == "dist" else []
    return "".join(f.read_text() for p in paths for f in (p.glob("*.py") if p.is_dir() else [p]))


@pytest.mark.parametrize("area", AREAS["AREAS"])
def test_an_area_installs_what_its_tests_use(packages, area):
    def is_used(package):
        if package in FIXTURES:
            return re.search(rf"def test_\w+\([^)]*\b{FIXTURES[package]}\b", sources)
        module = MODULES.get(package, package.replace("-", "_"))
        return re.search(
            rf'(^ *import |^ *from |importorskip\(")({module})\b', sources, re.MULTILINE
        )

    sources = sources_of(area)
    assert set(filter(is_used, packages)) <= set(AREAS["needs_of"](area)) <= set(packages)


def test_the_area_rank_installs_no_browser_mpi_or_node():
    installed = dev_build('prepare_with() { echo "$@"; }; prepare_areas rank')
    assert {"ninja-build", "doctest-dev"} < set(installed)
    assert any(word.startswith("pytest==") for word in installed)
    assert [word for word in installed if re.search("chromium|mpi|node|pandas", word)] == []


@pytest.mark.parametrize("script", ["./run.sh", "./test.sh"])
def test_an_old_compiler_is_refused_before_anything_is_installed(script, tmp_path):
    old = tmp_path / "c++"
    old.write_text(f'#!/bin/sh\nexec {CXX} -U__clang__ -U__GNUC__ -D__GNUC__=12 "$@"\n')
    old.chmod(0o755)
    done = subprocess.run(
        [script], cwd=ROOT, env=os.environ | {"CXX": str(old)}, capture_output=True, text=True
    )
    assert (done.returncode, done.stdout) == (1, "")
    assert done.stderr.count("\n") == 1 and "Install GCC 16" in done.stderr


def entries():
    context = REHEARSAL["tag_context"]()
    context["needs"] = {"parts": {"outputs": {"list": '["threads"]'}}}
    for name, job in JOBS.items():
        for entry in REHEARSAL["matrix_entries"](job, context):
            yield name, job, context | {"matrix": entry}


def test_the_rehearsal_can_evaluate_each_step_that_it_runs():
    left_to_github = set()
    for name, job, context in entries():
        for step in job["steps"]:
            if REHEARSAL["is_github_only"](step):
                left_to_github.add(
                    (name, (step.get("uses") or step["run"]).split()[0].split("@")[0])
                )
                continue
            assert isinstance(
                REHEARSAL["evaluate"](step.get("if", "github.ref_type == 'tag'"), context), bool
            )
            for text in (job.get("env", {}) | step.get("env", {}) | step.get("with", {})).values():
                assert "${{" not in REHEARSAL["expand"](text, context)

    assert left_to_github == {
        ("test", "actions/cache"),
        ("long", "actions/cache/restore"),
        ("pypi", "pypa/gh-action-pypi-publish"),
        ("release", "gh"),
        ("site", "actions/deploy-pages"),
    }


def test_the_rehearsal_expands_the_matrices():
    names = [name for name, _, _ in entries()]
    assert [names.count(name) for name in ("test", "long", "wheels", "installed")] == [1, 1, 4, 12]


@pytest.mark.parametrize(
    ("changed", "expected"),
    [
        ("nothing", []),
        ("test", ["test"]),
        ("long", ["parts", "long"]),
        ("installed", ["wheels", "installed"]),
        ("site", ["wheels", "installed", "sources", "pypi", "site"]),
    ],
)
def test_the_rehearsal_of_a_changed_job_has_those_whose_results_it_needs(changed, expected):
    assert REHEARSAL["changed_jobs"](JOBS, JOBS | {changed: {}}) == expected


def test_a_job_in_a_container_trusts_its_checkout():
    for name, job in JOBS.items():
        commands = " ".join(step.get("run", "") for step in job["steps"])
        assert "container" not in job or "safe.directory" in commands, name
