"""Runs Python programs up to the end of their `parse_args`, without the libraries that they import.

    python parse_commands.py "PROGRAM ARGUMENT..." ...

It prints a JSON object that maps each command to its error, or to null. Every module outside the
standard library and the repository's programs is replaced by a stub, so nothing is computed.
"""

import argparse
import contextlib
import importlib.abc
import importlib.machinery
import io
import json
import runpy
import shlex
import sys
import types
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[3]
OWN_MODULES = {path.stem for name in ("bench", "examples") for path in (ROOT / name).rglob("*.py")}


class Stub(types.ModuleType):
    """Stands for a library, and for whatever a program derives from it while it is imported."""

    def __getattr__(self, name: str) -> Any:
        if name.startswith("__"):
            raise AttributeError(name)
        return self

    def __call__(self, *_: object, **__: object) -> Any:
        return self

    __getitem__ = __or__ = __ror__ = __call__

    def __iter__(self) -> Iterator[Any]:
        return iter(())

    def __mro_entries__(self, _: object) -> tuple[type, ...]:
        return ()


class StubImporter(importlib.abc.MetaPathFinder, importlib.abc.Loader):
    def find_spec(self, name: str, *_: object) -> importlib.machinery.ModuleSpec | None:
        if name.partition(".")[0] in sys.stdlib_module_names or name in OWN_MODULES:
            return None
        return importlib.machinery.ModuleSpec(name, self, is_package=True)

    def create_module(self, spec: importlib.machinery.ModuleSpec) -> Stub:
        return Stub(spec.name)

    def exec_module(self, module: types.ModuleType) -> None:
        pass


class Parsed(BaseException):
    """Ends a program whose parser has accepted the arguments."""


class StoppingParser(argparse.ArgumentParser):
    def parse_args(self, *arguments: Any, **options: Any) -> Any:
        super().parse_args(*arguments, **options)
        raise Parsed


def error_of(command: Sequence[str]) -> str | None:
    sys.argv = list(command)
    sys.path[0] = str((ROOT / command[0]).parent)
    printed = io.StringIO()
    try:
        with contextlib.redirect_stdout(printed), contextlib.redirect_stderr(printed):
            runpy.run_path(str(ROOT / command[0]), run_name="__main__")
    except Parsed:
        return None
    except (Exception, SystemExit) as error:
        return f"{printed.getvalue()}{error!r}"
    return "it ended without parsing its arguments"


def main() -> None:
    sys.meta_path.insert(0, StubImporter())

    # The class `ArgumentParser` refers to its own name, so the programs get a copy of its module.
    module = types.ModuleType("argparse")
    vars(module).update(vars(argparse), ArgumentParser=StoppingParser)
    sys.modules["argparse"] = module

    print(json.dumps({command: error_of(shlex.split(command)) for command in sys.argv[1:]}))


if __name__ == "__main__":
    main()
