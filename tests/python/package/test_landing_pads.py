"""No exception handler of the built module suffers from a code generation fault of GCC 16.

A handler begins at a *landing pad*, with the exception's address in rax. On x86-64, GCC 16.2's pass
`x86_cse` can move a lookup of thread-local storage to the start of a landing pad, where its call
overwrites rax. The program then crashes when that handler runs, which few tests would notice.
The remedy is to move the handler's use of the thread-local variable into a `noinline` function.
"""

import pathlib
import platform
import re
import struct
import subprocess
import sys

import pytest
from conftest import CXX

from spiraltorch import _core

pytestmark = pytest.mark.skipif(
    (sys.platform, platform.machine()) != ("linux", "x86_64"), reason="needs Linux on x86-64"
)

# Machine code that calls __tls_get_addr after saving only other registers than rax.
EARLY_LOOKUP = re.compile(
    rb"""
    (\xf3\x0f\x1e\xfa)?                          # endbr64
    ( (?!\x48\x89[\x04\x44\x84]) [\x48\x4c]\x89  # mov from another register than rax
      ( [\x04\x0c\x14\x1c\x24\x2c\x34\x3c]\x24       # to (%rsp)
      | [\x44\x4c\x54\x5c\x64\x6c\x74\x7c]\x24.      # to a short offset from %rsp
      | [\x84\x8c\x94\x9c\xa4\xac\xb4\xbc]\x24.{4} ) # to a long one
    )*
    \x66?\x48\x8d\x3d.{4}                        # lea into %rdi
    [\x66\x67\x48]*(\xe8|\xff\x15)               # call
    """,
    re.VERBOSE | re.DOTALL,
)

MISCOMPILED = """
#include <cstdio>
struct Counts { int first; long second; };
static thread_local Counts counts;
long second() { return counts.second; }
[[gnu::noipa]] void fail() { throw 1; }
[[gnu::noipa]] void count(long& flag, long value) {
  try {
    fail();
  } catch (...) {
    flag = value;
    ++counts.second;
    fail();
    if (flag) ++counts.first;
    throw;
  }
}
extern "C" void run() { long flag; try { count(flag, 1); } catch (int) { std::puts("caught"); } }
"""


class Reader:
    """Reads a shared object whose addresses of code and constants equal their offsets."""

    def __init__(self, data, position):
        self.data, self.position = data, position

    def number(self, code):
        (value,) = struct.unpack_from(f"<{code}", self.data, self.position)
        self.position += struct.calcsize(code)
        return value

    def relative_address(self):
        start = self.position
        offset = self.number("i")
        return start + offset if offset else None

    def uleb128(self):
        value = shift = 0
        while (byte := self.number("B")) >= 128:
            value, shift = value | (byte - 128) << shift, shift + 7
        return value | byte << shift


def functions_with_handlers(path, data):
    """Yields the addresses of each such function and of its exception table (LSDA)."""
    sections = subprocess.check_output(["readelf", "--sections", "--wide", path], text=True)
    address, offset = re.search(r" \.eh_frame +\w+ +(\w+) (\w+)", sections).groups()
    assert int(address, 16) == int(offset, 16)

    frames = Reader(data, int(offset, 16))
    while length := frames.number("I"):
        end = frames.position + length
        if frames.number("I"):  # describes a function, and not what several have in common
            function = frames.relative_address()
            frames.number("I")  # its size
            if frames.uleb128() and (table := frames.relative_address()):
                yield function, table
        frames.position = end


def landing_pads(path, data):
    """Yields the landing pad of each call site, in the format of the Itanium C++ ABI."""
    omitted, uleb128 = 0xFF, 0x01
    for function, address in functions_with_handlers(path, data):
        table = Reader(data, address)
        assert table.number("B") == omitted  # so landing pads are relative to the function
        if table.number("B") != omitted:
            table.uleb128()  # where the caught types are
        assert table.number("B") == uleb128

        length = table.uleb128()
        end = table.position + length
        while table.position < end:
            _start, _size, pad, _action = (table.uleb128() for _ in range(4))
            if pad:
                yield function + pad


def faulty_pads(path):
    data = pathlib.Path(path).read_bytes()
    pads = set(landing_pads(path, data))
    assert pads
    return [hex(pad) for pad in sorted(pads) if EARLY_LOOKUP.match(data, pad)]


def test_no_handler_of_the_module_loses_its_exception():
    if b"GCC: (" not in pathlib.Path(_core.__file__).read_bytes():
        pytest.skip("GCC did not build the module")
    assert not faulty_pads(_core.__file__), f"`addr2line -Cfe {_core.__file__}` names the functions"


@pytest.mark.parametrize("level", ["-O0", "-O1", "-O2"])
def test_a_landing_pad_is_reported_exactly_if_its_program_crashes(level, tmp_path):
    source, library = tmp_path / "count.cpp", tmp_path / "count.so"
    source.write_text(MISCOMPILED)
    subprocess.run([CXX, level, "-w", "-fPIC", "-shared", source, "-o", library], check=True)

    program = "import ctypes, sys; ctypes.CDLL(sys.argv[1]).run()"
    done = subprocess.run([sys.executable, "-c", program, library], capture_output=True, text=True)
    assert bool(faulty_pads(library)) == (done.stdout != "caught\n")
    assert done.returncode <= 0, done.stderr  # only a signal may end it
