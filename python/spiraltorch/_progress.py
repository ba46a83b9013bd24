"""Implements `progress=True`: a bar in a notebook or on a terminal, and otherwise log records."""

from __future__ import annotations

import html
import logging
import sys
import time
from collections.abc import Callable
from typing import Any

from ._core import (  # type: ignore[attr-defined]
    CallProgress,
    EmbeddingProgress,
    ProgressEvent,
    _ProgressLine,
)

REDRAW_SECONDS = 0.1
PHASE_STEPS = 10


def is_terminal() -> bool:
    return hasattr(sys.stderr, "isatty") and bool(sys.stderr.isatty())


def write(text: str, live: bool) -> None:
    """Writes to the terminal, or line by line to the logger "spiraltorch" at level INFO."""
    if not live:
        for line in text.splitlines():
            logging.getLogger("spiraltorch").info("%s", line)
    elif text and sys.stderr is not None:
        sys.stderr.write(text)
        sys.stderr.flush()


def _notebook() -> Any | None:
    """Returns the module `IPython` if the code runs in a notebook, which has imported it."""
    ipython = sys.modules.get("IPython")
    shell = ipython.get_ipython() if ipython is not None else None
    return ipython if hasattr(shell, "kernel") else None


class _Bar:
    """A progress bar that its subclasses draw. `end` marks an unfinished one as stopped."""

    def __init__(self) -> None:
        self._done: float = 0
        self._total: float = 0
        self._line = ""

    def show(self, done: float, total: float, line: str, left: str = "") -> None:
        self._done, self._total, self._line = done, total, line
        self._draw(done, total, line + left)

    def end(self) -> None:
        if 0 < self._done < self._total:
            self._draw(self._done, self._total, f"{self._line}  stopped", last=True)

    def _draw(self, done: float, total: float, line: str, last: bool = False) -> None:
        raise NotImplementedError


class _Cell(_Bar):
    """A progress bar below the running notebook cell."""

    def __init__(self, ipython: Any) -> None:
        super().__init__()
        self._display = ipython.display
        self._handle: Any = None
        self._last = 0.0

    def _draw(self, done: float, total: float, line: str, last: bool = False) -> None:
        now = time.monotonic()
        if done < total and now - self._last < REDRAW_SECONDS and not last:
            return
        self._last = now
        text = html.escape(line)
        bar = f'<progress value="{done:g}" max="{total:g}" aria-label="Progress"></progress> {text}'
        if self._handle is None:
            self._handle = self._display.display(self._display.HTML(bar), display_id=True)
        else:
            self._handle.update(self._display.HTML(bar))


class _Lines(_Bar):
    """A bar on a terminal or in the log."""

    def __init__(self) -> None:
        super().__init__()
        self._live = is_terminal()
        self._writer = _ProgressLine(live=self._live)

    def _draw(self, done: float, total: float, line: str, last: bool = False) -> None:
        text = self._writer.show_bar(int(done), int(total), line, ends=last or done == total)
        write(text, self._live)


class _EmbeddingBar:
    """A bar for each long phase of a construction, and one for the epochs of a training."""

    def __init__(self, new_bar: Callable[[], _Bar]) -> None:
        self._new_bar = new_bar
        self._out = new_bar()
        self._phase = ""
        self._step = 0

    def show_phase(self, p: CallProgress) -> None:
        if p.call != self._phase:
            self._end_phase()
            self._phase = p.call
        self._advance(min(PHASE_STEPS * p.done // max(p.total, 1), PHASE_STEPS - 1))

    def _advance(self, step: int) -> None:
        if step > self._step:
            self._step = step
            self._out.show(step, PHASE_STEPS, f"{self._phase}  {100 * step // PHASE_STEPS} %")

    def _end_phase(self) -> None:
        if self._step > 0:
            self._advance(PHASE_STEPS)
            self._out = self._new_bar()
        self._phase, self._step = "", 0

    def _end_of_call(self, failed: bool) -> None:
        if not failed:
            self._end_phase()
        self._out.end()

    def __call__(self, p: EmbeddingProgress) -> None:
        self._end_phase()
        left = f"  {p.seconds_left:.0f} s left" if p.seconds_left >= 0.5 else ""
        self._out.show(p.epoch, p.epochs, f"epoch {p.epoch}/{p.epochs}  loss {p.loss:.4f}", left)


class _TrainerBar:
    def __init__(self, out: _Bar) -> None:
        self._out = out

    def _end_of_call(self, _failed: bool) -> None:
        self._out.end()

    def __call__(self, p: ProgressEvent) -> None:
        part = 1.0 if p.epoch_ended else p.batch / p.batches if p.batches else 0.0
        line = f"epoch {p.epoch + 1}/{p.epochs}  loss {p.stats.average_loss:.6g}"
        if p.validation is not None:
            line += f"  validation {p.validation.average_loss:.6g}"
        self._out.show(p.epoch + part, p.epochs, line)


def embedding_bar() -> Callable[[EmbeddingProgress], None]:
    """Shows the phases or epochs of an embedding's `fit`."""
    ipython = _notebook()
    return _EmbeddingBar(lambda: _Lines() if ipython is None else _Cell(ipython))


def trainer_bar() -> Callable[[ProgressEvent], None] | None:
    """Shows a trainer's `fit` in a notebook; elsewhere the trainer writes lines itself."""
    ipython = _notebook()
    return None if ipython is None else _TrainerBar(_Cell(ipython))
