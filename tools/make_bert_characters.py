#!/usr/bin/env python3
"""Write src/semantic/resources/characters.json: how the encoders' tokenizers treat each character.

Models were trained with the Unicode tables of Hugging Face's `tokenizers` (0.x), which are older
than Python's. So the classes are observed from that package. Run from the repository root.
"""

# mypy: disable-error-code="import-untyped,import-not-found"

import json
import struct
import unicodedata
from collections.abc import Callable
from pathlib import Path

from tokenizers.normalizers import BertNormalizer, Precompiled
from tokenizers.pre_tokenizers import BertPreTokenizer

CODES = [code for code in range(0x110000) if not 0xD800 <= code < 0xE000]
HANGUL = range(0xAC00, 0xD7A4)  # decomposed by formula


def boundaries(belongs: Callable[[str], bool]) -> list[int]:
    """The sorted code points at which membership changes."""
    members = {code for code in CODES if belongs(chr(code))}
    return [code for code in range(0x110001) if (code in members) != (code - 1 in members)]


def clusters() -> dict[str, list[int]]:
    """Finds the characters that join a grapheme cluster, by probing a normaliser that maps "A" to
    "x" and drops the rest of a cluster that begins with "A"."""
    units = [0] * 512
    units[0], units[256 ^ 65], units[256 ^ 65 ^ 1] = 256 << 10, 1 << 10 | 256 | 65, 1 << 31
    replace = Precompiled(struct.pack("<513I", 2048, *units) + b"x\0").normalize_str

    def extends(c: str) -> bool:
        return bool(replace("A" + c) == "x")

    def precedes(c: str) -> bool:
        return bool(replace(c + "A\u0301").endswith("\u0301"))

    def breaks(c: str) -> bool:
        is_control = unicodedata.category(c) in ("Cc", "Cf", "Zl", "Zp")
        return is_control and not extends(c) and not precedes(c)

    tests = {"extenders": extends, "prefixes": precedes, "breaks": breaks}
    return {name: boundaries(test) for name, test in tests.items()}


def main() -> None:
    clean = BertNormalizer(strip_accents=False, lowercase=False).normalize_str
    strip = BertNormalizer(False, False, strip_accents=True, lowercase=False).normalize_str
    split = BertPreTokenizer().pre_tokenize_str
    stripped = {code: strip(chr(code)) for code in CODES if code not in HANGUL}
    tables = {
        "controls": boundaries(lambda c: clean(c) == ""),
        "ideographs": boundaries(lambda c: clean(c) == f" {c} "),
        "marks": boundaries(lambda c: strip(c) == ""),
        "punctuation": boundaries(lambda c: len(split(f"a{c}a")) == 3),
        **clusters(),
        "decompositions": [
            [code, *map(ord, text)]
            for code, text in stripped.items()
            if text not in ("", chr(code))
        ],
    }
    lines = (f'"{key}":{json.dumps(value, separators=(",", ":"))}' for key, value in tables.items())
    Path("src/semantic/resources/characters.json").write_text("{" + ",\n".join(lines) + "}\n")


if __name__ == "__main__":
    main()
