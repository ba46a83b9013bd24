#!/usr/bin/env python3
"""Prints the paths whose code has changed since BASE, uncommitted and untracked ones too.

    tools/changed_code.py BASE [FOLDER...]

A change of only comments, docstrings or formatting does not count. C++, CUDA and WGSL are compared
by their tokens, and Python by its syntax tree. In other files, every change counts.
"""

import ast
import re
import subprocess
import sys
from pathlib import Path

TOKENIZED = (".cpp", ".hpp", ".h", ".inc", ".cu", ".cuh", ".wgsl")
TOKEN = re.compile(
    r"""(?P<comment> //[^\n]* | /\*.*?\*/ )
    | (?:u8|[uUL])?R"(?P<delimiter>\w*)\(.*?\)(?P=delimiter)"
    | \w*"(?:\\.|[^"\\\n])*"
    | \.?\d(?:[eEpP][-+]|'\w|[\w.])*
    | \w*'(?:\\.|[^'\\\n])*'
    | (?<=\#define\ )\w+\(  # a space before the parenthesis would define another macro
    | \w+ | \+\+ | -- | && | \|\| | :: | -> | (?:<<|>>|[-+*/%&|^<>=!])=? | \S | \n""",
    re.VERBOSE | re.DOTALL,
)


def tokens(source: str) -> list[str]:
    """Returns the tokens of C++ or WGSL. A line break is one only where it ends a directive."""
    found: list[str] = []
    in_directive = False
    for match in TOKEN.finditer(source.replace("\\\n", "") + "\n"):
        token = match[0]
        if not match["comment"] and (token != "\n" or in_directive):
            found.append(token)
            in_directive = token == "#" or (in_directive and token != "\n")
    return found


def syntax_tree(source: str) -> str:
    """Returns the syntax tree of Python code, without its docstrings."""
    tree = ast.parse(source)
    documented = (ast.Module, ast.ClassDef, ast.FunctionDef, ast.AsyncFunctionDef)
    for node in ast.walk(tree):
        if isinstance(node, documented) and ast.get_docstring(node, clean=False) is not None:
            del node.body[0]
    return ast.dump(tree)


def git(root: Path, *arguments: str) -> str:
    return subprocess.check_output(["git", *arguments], cwd=root).decode()


def code_differs(root: Path, commit: str, name: str) -> bool:
    """Compares a modified file with its version in a commit. One that cannot be parsed differs."""
    if not name.endswith((".py", ".pyi", *TOKENIZED)):
        return True
    code_of = tokens if name.endswith(TOKENIZED) else syntax_tree
    try:
        before = git(root, "cat-file", "blob", f"{commit}:{name}")
        return code_of(before) != code_of((root / name).read_text(encoding="utf-8"))
    except (SyntaxError, ValueError):
        return True


def merge_base(root: Path, base: str) -> str:
    return git(root, "merge-base", base, "HEAD").strip()


def changed_paths(root: Path, base: str, *folders: str) -> list[str]:
    """Returns the paths whose code differs from the merge base, in these folders or anywhere."""
    commit = merge_base(root, base)
    fields = git(root, "diff", "-z", "--name-status", "--no-renames", commit, "--", *folders)
    changed = [
        name
        for status, name in re.findall("(.)\0(.+?)\0", fields)
        if status != "M" or code_differs(root, commit, name)
    ]
    untracked = git(root, "ls-files", "-z", "--others", "--exclude-standard", "--", *folders)
    return changed + untracked.split("\0")[:-1]


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    try:
        for path in changed_paths(Path.cwd(), *sys.argv[1:]):
            print(path)
    except subprocess.CalledProcessError:
        sys.exit(f"got the base '{sys.argv[1]}', expected a commit in this clone's history")
