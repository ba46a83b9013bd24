#!/usr/bin/env python3
"""Mutation testing: changes lines on purpose, and checks that a test fails for each change.

    build/venv/bin/python tools/check_tests.py [PART…]

Run from the repository root, after ./test.sh: the changes are made in place, built in build/dev,
and taken back. PART selects those whose file or description holds it.
"""

from __future__ import annotations

import os
import pathlib
import subprocess
import sys
from typing import NamedTuple

BUILD = pathlib.Path("build/dev")


class Change(NamedTuple):
    file: str
    old: str
    new: str
    test: str  # a CTest name, a program with a pattern of cases, or a file of tests/python
    what: str


CHANGES = [
    Change(
        "src/embed/train/schedule.cpp",
        "left = 1.0 - static_cast<double>(epoch - burn_in)",
        "left = 1.0 + static_cast<double>(epoch - burn_in)",
        "unit_embed",
        "the learning rate doubles instead of falling to 0",
    ),
    Change(
        "src/embed/train/schedule.cpp",
        "return lr * burn_in_factor;",
        "return lr;",
        "unit_embed",
        "burn-in at the full rate",
    ),
    Change(
        "src/embed/train/schedule.cpp",
        "done >= local_from ? local_negatives : 0",
        "done >= local_from ? 0 : 0",
        "unit_embed",
        "no local negatives",
    ),
    Change(
        "src/embed/train/tiles/training.cpp",
        "std::pow(weight / most, power)",
        "std::pow(weight / most, -power)",
        "unit_embed",
        "negatives by degree^-power",
    ),
    Change(
        "src/backend/gpu/softmax.cpp",
        "x().cols % 4 == 0",
        "x().cols % 2 == 0",
        "unit_gpu softmax*",
        "softmax by four columns where the last are fewer",
    ),
    Change(
        "src/runtime/parallel.cpp",
        "static bool survives_fork() { return false; }",
        "static bool survives_fork() { return true; }",
        "unit_runtime",
        "a forked child waits for its parent's threads",
    ),
    Change(
        "python/src/embed.cpp",
        "if (PyErr_CheckSignals() != 0) nb::raise_python_error();",
        "",
        "base/test_interruptions.py",
        "fit goes on for epochs after a signal",
    ),
    Change(
        "src/geometry/lorentz.cpp",
        "ball().mobius_add(to_poincare(x), to_poincare(y))",
        "ball().mobius_add(to_poincare(y), to_poincare(x))",
        "unit_geometry",
        "y ⊕ x for x ⊕ y",
    ),
    Change(
        "src/backend/cpu/matmul.cpp",
        "std::max(x.row_stride, cols) : std::max(x.col_stride, rows)",
        "std::max(x.row_stride, rows) : std::max(x.col_stride, cols)",
        "unit_cpu",
        "wrong strides for a BLAS",
    ),
    Change(
        "src/base/atomic_file.cpp",
        "if (!system::flush(file_)) refuse();",
        "",
        "unit_base",
        "a file takes its name before its bytes are on the disk",
    ),
    Change(
        "src/train/stats.cpp",
        "weighted_loss += step.loss * step.mass;",
        "weighted_loss += step.loss;",
        "unit_train",
        "a mean loss that ignores rows",
    ),
    Change(
        "src/backend/cpu/allocator.cpp",
        "c.pages.shrink(whole_memory() / 4)",
        "c.pages.shrink(SIZE_MAX)",
        "unit_cpu",
        "no bound for kept memory",
    ),
    Change(
        "python/spiraltorch/geometry.py",
        "return ball.geodesic(x, y, t)",
        "return ball.geodesic(y, x, t)",
        "test_zspace.py",
        "a geodesic from y to x",
    ),
    Change(
        "python/src/autograd.cpp",
        'st::set_grad_enabled(nb::cast<bool>(self.attr("_before")));',
        "st::set_grad_enabled(self.is_valid());",
        "test_tensor.py",
        "an inner no_grad ends the outer one",
    ),
    Change(
        "src/optim/step.cpp",
        "1.0 - std::pow(g.beta1, t)",
        "1.0 - std::pow(g.beta1, t + 1)",
        "unit_optim",
        "Adam's correction one step ahead",
    ),
    Change(
        "src/train/fit.cpp",
        "*fit.watched - early.min_delta",
        "*fit.watched + early.min_delta",
        "unit_train",
        "early stopping takes what is worse for better",
    ),
    Change(
        "src/data/iterator.cpp",
        "batches.size() < depth",
        "batches.size() <= depth",
        "unit_data",
        "one batch too many ahead",
    ),
    Change(
        "src/data/order.cpp",
        "(count - 1) / world + 1",
        "count / world + 1",
        "unit_data",
        "one sample too many in a shard",
    ),
    Change(
        "src/backend/wgpu/stream.cpp",
        "if (uses(to)) flush();",
        "",
        "unit_gpu an upload*",
        "an upload overtakes what was recorded before it",
    ),
    Change(
        "src/train/checkpoint.cpp",
        "  set_rng_state(facts.generator);\n",
        "",
        "unit_train",
        "a checkpoint leaves the generator as it is",
    ),
    Change(
        "src/train/ranks/replica.cpp",
        "gradient.scale(share),",
        "gradient.scale(1.0 / group_.ranks()),",
        "unit_dist.openmpi",
        "ranks count alike, whatever their batches' sizes",
    ),
    Change(
        "src/train/ranks/replica.cpp",
        "ops::index_add(flat, above, -chosen)",
        "flat.scale(0.0)",
        "unit_dist.openmpi",
        "compression forgets what it has not sent",
    ),
    Change(
        "src/dist/selection.cpp",
        "end.place -= lower.take",
        "end.place += lower.take",
        "unit_dist.openmpi",
        "ties of lower ranks do not come first",
    ),
    Change(
        "src/search/sharded.cpp",
        ".hit.row += firsts[r];",
        ".hit.row += firsts[0];",
        "unit_dist.openmpi",
        "neighbours keep the rows of their shard",
    ),
    Change(
        "src/sharded/queries.cpp",
        "state_.group().rank() > 0",
        "state_.group().rank() < 0",
        "unit_dist.openmpi",
        "every rank counts the guests as strangers",
    ),
]


def run(*command: str, **environment: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        command, capture_output=True, text=True, check=False, env={**os.environ, **environment}
    )


def build(test: str) -> None:
    target = "_core" if test.endswith(".py") else test.split(" ")[0].split(".")[0]
    done = run("cmake", "--build", str(BUILD), "--target", target)
    if done.returncode != 0:
        sys.exit(done.stdout[-3000:])


def notices(test: str) -> bool:
    """Whether the test fails."""
    program, _, cases = test.partition(" ")
    if cases:
        (path,) = BUILD.glob(f"tests/unit/*/{program}")
        (library,) = pathlib.Path("build/venv").glob("lib/*/site-packages/wgpu/resources/*.so")
        return (
            run(
                str(path),
                f"-tc={cases}",
                SPIRALTORCH_LIB_WGPU_NATIVE=str(library.resolve()),
                SPIRALTORCH_TEST_WGPU="1",
                SPIRALTORCH_WGPU_SOFTWARE="1",
            ).returncode
            != 0
        )
    if not test.endswith(".py"):
        ctest = (
            "ctest",
            "--test-dir",
            str(BUILD),
            "--no-tests=error",
            "--stop-on-failure",
            "-LE",
            "^long-",
        )
        return run(*ctest, "-R", f"^{test}(\\.|$)").returncode != 0
    # The package from the source tree, with the extension module of the build.
    package = BUILD / "mutated" / "spiraltorch"
    package.mkdir(parents=True, exist_ok=True)
    modules = [
        *BUILD.glob("python/_core*.so"),
        *pathlib.Path("python/spiraltorch").resolve().iterdir(),
    ]
    for file in package.iterdir():
        file.unlink()
    for file in modules:
        (package / file.name).symlink_to(file.resolve())
    command = (sys.executable, "-m", "pytest", "-q", "-x", "--tier=test", f"tests/python/{test}")
    # Cached bytecode could hide a mutation that does not change the file's size.
    done = run(*command, PYTHONPATH=str(package.parent.resolve()), PYTHONDONTWRITEBYTECODE="1")
    return done.returncode != 0


def changes_for(parts: list[str]) -> list[Change]:
    """Returns the selected changes. Exits if a part selects none or a change does not fit its
    file."""
    for part in parts:
        if not any(part in change.file or part in change.what for change in CHANGES):
            sys.exit(f"got the part {part!r}, expected a piece of a change's file or description")
    chosen = [c for c in CHANGES if not parts or any(p in c.file or p in c.what for p in parts)]
    for change in chosen:
        count = pathlib.Path(change.file).read_text(encoding="utf-8").count(change.old)
        if count != 1:
            sys.exit(f"{change.file}: {change.old!r} found {count} times, not once")
    return chosen


def is_noticed(change: Change) -> bool:
    path = pathlib.Path(change.file)
    text = path.read_text(encoding="utf-8")
    try:
        path.write_text(text.replace(change.old, change.new), encoding="utf-8")
        if path.suffix == ".cpp":
            build(change.test)
        return notices(change.test)
    finally:
        path.write_text(text, encoding="utf-8")


def main() -> int:
    chosen = changes_for(sys.argv[1:])
    tests = sorted({change.test for change in chosen})
    for test in tests:
        build(test)
        if notices(test):
            sys.exit(f"{test} is missing, or fails without a change")
    missed = 0
    try:
        for change in chosen:
            noticed = is_noticed(change)
            missed += not noticed
            verdict = "noticed" if noticed else "MISSED "
            print(f"{verdict}  {change.file}: {change.what}", flush=True)
    finally:
        for test in tests:
            build(test)  # rebuild, so that no program keeps a mutation
    print(f"{len(chosen) - missed} of {len(chosen)} changes noticed")
    return int(missed > 0)


if __name__ == "__main__":
    sys.exit(main())
