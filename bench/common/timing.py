"""The timers that the benchmark programs share. All times are in seconds.

The default clock is the CPU time of the process, which other work on the machine hardly changes.
Pass `clock=time.perf_counter` for wall time. No timer waits for a GPU: the call must do that.
"""

import statistics
import time
from collections.abc import Callable, Sequence
from typing import Any, TypeVar

Call = Callable[[], object]
Clock = Callable[[], float]
Result = TypeVar("Result")


def timed(
    call: Callable[..., Result], *arguments: Any, clock: Clock = time.process_time
) -> tuple[float, Result]:
    """Returns the time of one call, and its result."""
    start = clock()
    result = call(*arguments)
    return clock() - start, result


def mean_time(call: Call, repeats: int = 1, *, clock: Clock = time.process_time) -> float:
    """Returns the mean time of consecutive calls, which includes freeing their results."""
    start = clock()
    for _ in range(repeats):
        call()
    return (clock() - start) / repeats


def interleaved_times(
    calls: Sequence[Call], rounds: int, *, repeats: int = 1, clock: Clock = time.process_time
) -> list[list[float]]:
    """Returns each call's time in every round, as the mean of `repeats` consecutive calls.

    The calls take turns within a round, so that a change in the machine's load affects them all.
    """
    times: list[list[float]] = [[] for _ in calls]
    for _ in range(rounds):
        for call, own in zip(calls, times, strict=True):
            own.append(mean_time(call, repeats, clock=clock))
    return times


def least_times(
    calls: Sequence[Call], rounds: int, *, repeats: int = 1, clock: Clock = time.process_time
) -> list[float]:
    """Returns each call's least time in interleaved rounds."""
    return [min(own) for own in interleaved_times(calls, rounds, repeats=repeats, clock=clock)]


def median_times(
    calls: Sequence[Call], rounds: int, *, warm_up: int = 0, clock: Clock = time.process_time
) -> list[float]:
    """Returns each call's median time in interleaved rounds, after `warm_up` uncounted ones."""
    times = interleaved_times(calls, warm_up + rounds, clock=clock)
    return [statistics.median(own[warm_up:]) for own in times]
