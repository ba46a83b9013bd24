"""Checks that released C++ functions keep their types, and get no overload or further parameter.

    python check_signatures.py --include DIR            # compiles a check of each line of signatures.txt
    python check_signatures.py --include DIR --write    # adds the functions of a new release

A call tolerates such changes, but `std::bind_front(&Hierarchy::parents, &h)` and a projection do not.
Templates and functions that were released with overloads have no single type, and are not listed.
The list begins with 0.4.0: some functions of earlier releases had other types.
"""

import argparse
import os
import pathlib
import re
import subprocess
import sys
import tempfile

from cpp_names import names_in

SNAPSHOT = pathlib.Path(__file__).resolve().with_name("signatures.txt")
PRINTER = "template <class T> void show(const char* name) { std::printf(\"%s %s\\n\", name, __PRETTY_FUNCTION__); }"


def compile_lines(include: pathlib.Path, lines: list[str], *flags: str) -> dict[int, str]:
    """Compiles these lines after all public headers, and returns the errors by line number."""
    headers = sorted(include.rglob("*.hpp"))
    source = "#include <cstdio>\n#include <type_traits>\n"
    source += "".join(f"#include <{path.relative_to(include).as_posix()}>\n" for path in headers)
    source += '#line 1 "signatures"\n' + "\n".join(lines) + "\n"
    command = [os.environ.get("CXX", "g++"), "-std=c++20", "-w", f"-I{include}", *flags, "-xc++", "-"]
    done = subprocess.run(command, input=source, capture_output=True, text=True, check=False)
    errors = re.findall(r"^signatures:(\d+):\d+: error: (.*)", done.stderr, flags=re.M)
    if done.returncode and not errors:
        sys.exit(done.stderr)
    return {int(number) - 1: message for number, message in errors}


def signatures_in(include: pathlib.Path) -> dict[str, str]:
    """Returns the type of each public function whose address can be taken."""
    names = [
        f"{scope}::{name.replace(' ', '')}"
        for scope, kinds in names_in(include).items()
        for name in kinds.get("functions", [])
        if scope and "detail" not in scope and not name.startswith("~") and not scope.endswith(f"::{name}")
    ]
    failed = compile_lines(include, [f"using T{i} = decltype(&{n});" for i, n in enumerate(names)], "-fsyntax-only")
    calls = [f'show<decltype(&{n})>("{n}");' for i, n in enumerate(names) if i not in failed]

    with tempfile.TemporaryDirectory() as folder:
        errors = compile_lines(include, [PRINTER, "int main() {", *calls, "}"], "-o", f"{folder}/show")
        assert not errors, errors
        printed = subprocess.check_output([f"{folder}/show"], text=True)

    # GCC's spelling, without the names that are its own.
    printed = printed.replace("std::__cxx11::", "std::").replace("std::basic_string<char>", "std::string")
    printed = printed.replace("long unsigned int", "std::uint64_t").replace("long int", "std::int64_t")
    printed = printed.replace("std::basic_string_view<char>", "std::string_view").replace("spiraltorch::", "st::")
    printed = printed.replace("18446744073709551615", "std::dynamic_extent").replace(" >", ">")
    return dict(re.findall(r"^(\S+) .*?\[with T = (.*)\]$", printed, flags=re.M))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--include", type=pathlib.Path, required=True, help="folder of the C++ headers")
    parser.add_argument("--write", action="store_true")
    args = parser.parse_args()
    released = dict(line.split(" ", 1) for line in SNAPSHOT.read_text("utf-8").splitlines())
    if args.write:
        released = signatures_in(args.include) | released
        SNAPSHOT.write_text("".join(f"{n} {t}\n" for n, t in sorted(released.items())), "utf-8")

    checks = [f"static_assert(std::is_same_v<decltype(&{n}), {t}>);" for n, t in released.items()]
    errors = compile_lines(args.include, ["namespace st = spiraltorch;", *checks], "-fsyntax-only")
    for number, (name, signature) in enumerate(released.items(), 1):
        if number in errors:
            print(f"{name}: was {signature}; {errors[number]}")
    print(f"{len(released)} C++ signatures checked: {len(errors)} failures")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
