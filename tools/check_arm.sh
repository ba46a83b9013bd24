#!/usr/bin/env bash
# Whether the library's sources compile for 64-bit ARM, warnings as errors. Takes the commands of
# build/dev, which is built.
set -euo pipefail
cd "$(dirname "$0")/.."
headers=$PWD/build/arm/syntax
mkdir -p "$headers"
# A folder of their own: /usr/include holds this processor's headers too.
for name in hwy nlohmann CLI zlib.h zconf.h zstd.h zstd_errors.h lzma.h lzma expat.h expat_external.h yaml.h \
  utf8proc.h xxhash.h; do
  if [ -e "/usr/include/$name" ]; then ln -sfn "/usr/include/$name" "$headers/$name"; fi
done

python3 - "$headers" <<'PYTHON' | xargs -0 -n 1 -P "$(nproc)" sh -c
import json, shlex, sys

for entry in json.load(open("build/dev/compile_commands.json")):
    if "spiraltorch.dir" not in entry["command"] or "cmake_pch" in entry["file"]:
        continue
    # Whether instructions of a kernel fit its target shows only when they are generated.
    depth = ["-S", "-O1", "-o", "/dev/null"] if "/kernels/" in entry["file"] else ["-fsyntax-only"]
    command = ["aarch64-linux-gnu-g++", "-Wno-psabi", *depth, "-isystem", sys.argv[1]]
    words = iter(shlex.split(entry["command"])[1:])
    for word in words:
        if word in ("-o", "-c", "-include"):  # the precompiled header is this processor's
            next(words)
        elif word != "-Winvalid-pch" and not word.startswith("-O"):
            command.append(word)
    print(shlex.join([*command, entry["file"]]), end="\0")
PYTHON
echo "The library compiles for ARM."
