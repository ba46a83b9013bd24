"""Opens encodings of tables with the entries that version 0.11.0 adds.

Exit 0 only if all hold. `--make` wrote the files, once.
"""

import datetime
import pathlib
import statistics
import sys
import warnings
from typing import Any

import spiraltorch as st

FILES = pathlib.Path(__file__).resolve().with_name("files")
STEPS = range(60)
WAITS = [datetime.timedelta(hours=12 * i) for i in STEPS]
NOTES = [f"please look at case {i % 20:02}" for i in STEPS]


def make(name: str, cells: list[Any], **options: Any) -> None:
    rows = {"x": cells, "y": [i / 7 for i in STEPS]}
    encoding = st.fit_table(rows, "y", epochs=1, holdout=0, **options).model.encoding
    (FILES / f"encoding-{name}.json").write_text(encoding.to_json())


def encoded(name: str, cell: Any) -> list[float]:
    encoding = st.dataset.TableEncoding.from_json((FILES / f"encoding-{name}.json").read_text())
    return encoding.encode({"x": [cell]}).data()


def is_step(found: float, step: float) -> bool:
    """Whether a number is this step, standardised like all steps."""
    return abs(found - (step - statistics.mean(STEPS)) / statistics.pstdev(STEPS)) < 1e-4


if __name__ == "__main__":
    warnings.simplefilter("error")
    if sys.argv[1:] == ["--make"]:
        make("seconds", WAITS)
        make("indicators", NOTES)
        make("months", [f"{i % 12 + 1}/{2001 + i // 12}" for i in STEPS], kinds={"x": "date"})
        make("impossible", [f"{1950 + i}-01-01" for i in STEPS[1:]] + ["0000-00-00"])
        import pandas  # type: ignore[import-untyped, unused-ignore]

        make("years", list(pandas.period_range("1950", periods=60, freq="Y")))
    assert is_step(encoded("seconds", datetime.timedelta(milliseconds=1))[0], 0)
    assert encoded("indicators", NOTES[3])[256:] == [i == 3 for i in range(20)]
    assert encoded("months", "3/2002") == encoded("months", "2002-03-01")
    assert encoded("impossible", "2019-02-30") == encoded("impossible", None)
    assert is_step(encoded("years", 1957)[0], 7)
    print("encodings of tables: 0 failures")
