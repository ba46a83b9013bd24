"""tools/compare_readings.py, with a second package whose reader has a known change."""

import re
import subprocess
import sys
from pathlib import Path

from conftest import ROOT

import spiraltorch as st

INSTALLED = Path(st.__file__).parent.parent
# Python imports this module at its start. The reader then refuses one layout, and warns of another.
CHANGED_READER = """
import types
import warnings
import spiraltorch as st

def read(paths, read=st.Hierarchy.read, **options):
    if options == {"layout": "codes"}:
        warnings.warn("these are codes")
    return read(paths, **({"layout": "unknown"} if options == {"layout": "triples"} else options))

st.Hierarchy = types.SimpleNamespace(read=read)
"""


def test_the_report_lists_only_the_changed_readings(tmp_path: Path) -> None:
    (tmp_path / "sitecustomize.py").write_text(CHANGED_READER)
    tool = [sys.executable, ROOT / "tools" / "compare_readings.py", "--tables", "300"]
    report = subprocess.check_output([*tool, INSTALLED, tmp_path], text=True)
    groups = [line for line in report.splitlines() if re.match("## .*: ", line)]
    changes = {line[3:].split(",")[0] for line in groups}
    assert changes == {"Now refused: triples", "Other warnings: codes"}
    assert all("with layout=" in line for line in groups)
    assert "unknown layout 'unknown'" in report and "these are codes" in report
