"""One wheel serves Python 3.12 and later, so the bindings call Python's limited API alone."""

import re
import subprocess
import sys
import sysconfig

import pytest
from conftest import CXX, ROOT

SOURCES = ROOT / "python" / "src"
ADDED_IN_3_12 = {"PyObject_Vectorcall"}  # the headers of Python 3.11 lack it in the limited API


@pytest.mark.skipif(sys.version_info < (3, 11), reason="the limited API has buffers from 3.11 on")
def test_bindings_name_only_what_the_limited_api_declares():
    include = sysconfig.get_path("include")
    command = [CXX, "-E", "-dD", "-DPy_LIMITED_API=0x030C0000", f"-I{include}", "-xc++", "-"]
    headers = subprocess.check_output(command, input="#include <Python.h>\n", text=True)
    ours = "".join(path.read_text(encoding="utf-8") for path in SOURCES.glob("*pp"))
    called = set(re.findall(r"\b(_?Py[A-Za-z]*_\w+)\(", ours))
    assert "PyErr_CheckSignals" in called
    assert called - ADDED_IN_3_12 - set(re.findall(r"\w+", headers)) == set()
