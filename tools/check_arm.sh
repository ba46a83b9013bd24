#!/usr/bin/env bash
# Whether the library's sources compile for 64-bit ARM. Takes the commands of
# build/dev, which is built. Needs micromamba.
set -euo pipefail
cd "$(dirname "$0")/.."
headers=$PWD/build/arm/syntax
mkdir -p "$headers"
# A folder of their own: /usr/include holds this processor's headers too.
for name in hwy nlohmann CLI zlib.h zconf.h zstd.h zstd_errors.h lzma.h lzma expat.h expat_external.h yaml.h \
  utf8proc.h xxhash.h; do
  if [ -e "/usr/include/$name" ]; then ln -sfn "/usr/include/$name" "$headers/$name"; fi
done

compiler=$(tools/compiler.sh gcc-arm)
python3 tools/check_syntax.py --cross "$compiler -isystem $headers"
echo "The library compiles for ARM."
