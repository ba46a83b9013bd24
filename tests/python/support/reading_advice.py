"""Extracts the options that a refusal of `Hierarchy.read` prints."""

import ast
import contextlib
import re

import pytest

import spiraltorch as st

SPELLINGS = re.compile(r"(.*?) \(command: (.*?); C\+\+: (\{.*?\})\)")


def keywords(text):
    """The longest end of a text that is a list of keyword arguments."""
    for start in re.finditer(r"\b\w+=", text):
        with contextlib.suppress(SyntaxError, ValueError):
            call = ast.parse(f"read({text[start.start() :]})", mode="eval").body
            return {one.arg: ast.literal_eval(one.value) for one in call.keywords}
    raise AssertionError(f"no options in {text}")


def advised(error):
    """Python's options for each reading that an error names."""
    return [keywords(python) for python, _, _ in SPELLINGS.findall(str(error))]


def readings(read, cause):
    """Requires that `read()` is refused for this cause, and returns each advised reading."""
    with pytest.raises(st.FormatError, match=cause) as refusal:
        read()
    return [read(**options) for options in advised(refusal.value)]
