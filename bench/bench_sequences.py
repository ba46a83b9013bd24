"""CPU time to pass a million names to a function, from a list and from columns.

    python bench/bench_sequences.py

It needs pandas and pyarrow. The call does little but convert its names. Copying the list's texts in
Python takes turns with it, as a yardstick for comparing runs of different versions.
"""

import functools

import pandas as pd  # type: ignore[import-untyped,unused-ignore]
import pyarrow as pa  # type: ignore[import-untyped,unused-ignore]
from timing import least_times

import spiraltorch as st


def main() -> None:
    names = [f"name {i}" for i in range(1_000_000)]
    outputs = st.Tensor(1, len(names))
    holders = {"list": names, "pandas": pd.Series(names), "Arrow": pa.array(names)}
    for kind, holder in holders.items():
        calls = functools.partial(st.Prediction, outputs, holder), lambda: [*map(str.encode, names)]
        passed, copied = least_times(calls, 9 if kind == "list" else 2)
        print(f"{kind}: {1e3 * passed:.1f} ms, {passed / copied:.2f} times the yardstick")


if __name__ == "__main__":
    main()
