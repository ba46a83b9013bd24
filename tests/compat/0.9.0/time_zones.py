"""Opens models of tables whose times had zones or none, and one of 0.8.0, which does not say.

Exit 0 only if all hold. `--make NAME...` wrote the files, once, and "unknown" with version 0.8.0.
"""

import pathlib
import sys

import spiraltorch as st

FILES = pathlib.Path(__file__).resolve().parent / "files"
HOURS = range(0, 24, 2)
ZONES = {"utc": "Z", "none": "", "unknown": "Z"}


def times(zone: str) -> list[str]:
    return [f"2024-05-01T{hour:02}:00:00{zone}" for hour in HOURS]


def make(name: str) -> None:
    rows = {"time": times(ZONES[name]), "hour": [hour + 0.5 for hour in HOURS]}
    fit = st.fit_table(rows, "hour", hidden=None, holdout=0, penalty=0, epochs=3000, lr=0.05)
    FILES.mkdir(exist_ok=True)
    fit.model.save(FILES / f"zones-{name}.safetensors")


def refuses(name: str, zone: str) -> bool:
    """Otherwise the prediction is the hour in UTC."""
    model = st.TableModel.open(FILES / f"zones-{name}.safetensors")
    try:
        found = model.predict({"time": times(zone)}).values
    except st.InvalidArgument as error:
        return "zone" in str(error)
    assert max(abs(value - hour - 0.5) for value, hour in zip(found, HOURS, strict=True)) < 0.5
    return False


if __name__ == "__main__":
    for wanted in sys.argv[2:] if sys.argv[1:2] == ["--make"] else ():
        make(wanted)
    assert [refuses(name, "Z") for name in ZONES] == [False, True, False]
    assert [refuses(name, "") for name in ZONES] == [True, False, False]
    print("3 models with times: 0 failures")
