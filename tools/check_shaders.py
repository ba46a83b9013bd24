#!/usr/bin/env python3
"""Validates WebGPU's shaders with Tint, the compiler of Chromium. No GPU is needed.

    check_shaders.py FOLDER [--complete]

FOLDER holds the sources that the library has compiled (SPIRALTORCH_WGPU_SOURCES). Unlike
wgpu-native, Tint enforces WGSL's rule that a barrier is in provably uniform control flow.
"""

# mypy: disable-error-code="import-not-found"

import argparse
import os
import re
import sys
from pathlib import Path
from typing import Any

from pydawn import utils, webgpu

PARTS = Path(__file__).parents[1] / "src" / "backend" / "gpu" / "wgsl"

# The variants with subgroups are in the dialect of wgpu-native 29, which has no directive for them.
# Their shuffles depend on the subgroup's size in a private variable, which Tint cannot follow.
SUBGROUPS = "enable subgroups; diagnostic(off, subgroup_uniformity); "


def null_device() -> Any:
    """Returns a device of the back end that validates everything and runs nothing."""
    utils.supported_backends["Null"] = webgpu.WGPUBackendType_Null
    os.environ["BACKEND_TYPE"] = "Null"
    adapter = utils.request_adapter_sync(webgpu.WGPUPowerPreference_Undefined)
    return utils.request_device_sync(adapter, [webgpu.WGPUFeatureName_Subgroups])


def error_of(device: Any, source: str) -> str:
    """Returns Tint's error, or an empty string."""
    # The binding passes the number of characters as that of bytes, and only comments are not ASCII.
    code = re.sub("//.*", "", source)

    # This version of Tint predates `subgroup_id`. The substitute is not uniform either.
    code = code.replace("@builtin(subgroup_id)", "@builtin(local_invocation_index)")
    uses_subgroups = re.search(r"\bsubgroup(_size|_invocation_id|[A-Z])", code)
    try:
        utils.create_shader_module(device, SUBGROUPS + code if uses_subgroups else code)
    except RuntimeError as error:
        return str(error)
    return ""


def unseen_parts(sources: list[str]) -> list[str]:
    """Returns the files of WGSL that are part of none of the sources."""

    def is_seen(part: Path) -> bool:
        # The library removes the dead cases of a switch, but no line at the outermost level.
        lines = re.findall(r"^\S.*", part.read_text(encoding="utf-8"), re.MULTILINE)
        return any(all(line in source for line in lines) for source in sources)

    return [part.name for part in sorted(PARTS.glob("*.wgsl")) if not is_seen(part)]


def main() -> int:
    """Returns 1 if a shader is invalid or missing, and otherwise 0."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--complete", action="store_true", help="demand every file of WGSL")
    options = parser.parse_args()
    paths = sorted(options.folder.glob("*.wgsl"))
    sources = [path.read_text(encoding="utf-8") for path in paths]

    device, refused = null_device(), 0
    for path, source in zip(paths, sources, strict=True):
        if error := error_of(device, source):
            refused += 1
            print(f"{path.name}:\n{error[:2000]}", file=sys.stderr)
    print(f"Tint accepts {len(sources) - refused} of {len(sources)} shaders.")

    if unseen := unseen_parts(sources):
        print(f"No shader has these files: {', '.join(unseen)}")
    return 1 if refused or not sources or (options.complete and unseen) else 0


if __name__ == "__main__":
    sys.exit(main())
