"""Detects another distribution called `spiraltorch` that shares this package's folder."""

import os

from ._warnings import UsageWarning, warn

ADVICE = """\
{found} is beside this package: a distribution called 'spiraltorch' is installed as well. It is
another project's, or an older build of this one, which is called 'spiraltorch-cpp' now. Both write
to the folder 'spiraltorch', so that either may lack files. Uninstall both, then install
spiraltorch-cpp again:
    pip uninstall spiraltorch spiraltorch-cpp"""


def advice(folder: str) -> str | None:
    """Returns advice on the conflict in a package folder, or None if there is no conflict."""
    try:
        names = os.listdir(folder)
    except OSError:  # imported from an archive
        return None
    for name in names:
        if name.lower().startswith("spiraltorch-") and name.endswith(".dist-info"):
            return ADVICE.format(found=name)
    return None


class Watch:
    """Guards the package's imports. If another distribution conflicts with this one, a failed
    import reports the remedy, and a successful one warns."""

    def __enter__(self) -> None:
        pass

    def __exit__(self, kind: object, error: BaseException | None, trace: object) -> None:
        if error is not None and not isinstance(error, ImportError):
            return
        text = advice(os.path.dirname(os.path.dirname(__file__)))
        if text is None:
            return
        if error is None:
            warn(text, UsageWarning)
        else:
            raise ImportError(f"{error}\n{text}", name=error.name, path=error.path) from error
