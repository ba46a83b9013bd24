#!/usr/bin/env python3
"""Random fits: watched, broken off, resumed and failing, and what always holds of them.

    python tests/random/fits.py [--seconds S] [--seed N] [--count N]

Interrupted and resumed is the same as undisturbed, bit for bit. Patience counts exactly, and the
best epoch's parameters come back. Statistics add up, and rates follow the schedule's formula. An
error leaves the parameters as before its batch. A finding is printed with the fewest options that
show it.
"""

import math
import os
import sys
import time

os.environ.setdefault("SPIRALTORCH_DEVICE", "cpu")
os.environ.setdefault("SPIRALTORCH_NUM_THREADS", "2")

import command
from child import Outcome, run
from shrink import shrink
from training import Breaker, Options, Run, Watch, random_options

import spiraltorch as st
from spiraltorch import nn


class Wrong(Exception):
    """A rule that does not hold."""


def same(what: str, got, want) -> None:
    if got != want:
        raise Wrong(f"{what}: got {got!r}, expected {want!r}"[:600])


def near(what: str, got: float, want: float, bound: float = 1e-9) -> None:
    if not math.isclose(got, want, rel_tol=bound, abs_tol=bound):
        raise Wrong(f"{what}: got {got!r}, expected {want!r}")


def numbers(history, training_metrics: bool = True) -> list:
    """All of a history that does not depend on the clock."""
    out = []
    for e, v in history:
        one = [e.batches, e.samples, e.total_loss, e.mean_loss, e.grad_norm, e.learning_rate]
        one += [list(e.band_energy) if e.band_energy else None]
        one += [e.metrics if training_metrics else None]
        out.append([one, v and [v.batches, v.samples, v.average_loss, v.mean_loss, v.metrics]])
    return out


def check_patience(o: Options, history) -> None:
    costs = [(v or e).mean_loss for e, v in history]
    if o.monitor and o.patience >= 0:
        costs = [-v.metrics["accuracy"] for _, v in history]
    same("best_epoch", history.best_epoch, costs.index(min(costs)))
    if o.patience < 0:
        return same("epochs without early stopping", len(costs), o.epochs)
    best, bad, stop = math.inf, 0, o.epochs
    for i, cost in enumerate(costs):
        bad = 0 if cost < best - o.min_delta else bad + 1
        best = cost if bad == 0 else best
        if bad and bad >= o.patience:
            stop = i + 1
            break
    same("epochs", len(costs), stop)
    early = bool(bad and bad >= o.patience)
    return same("stopped", history.stopped, "early" if early else "completed")


def check_statistics(o: Options, one: Run, watch: Watch, losses: list, history) -> None:
    each = o.rows // o.batch if o.drop_last else -(-o.rows // o.batch)
    sizes = [min(o.batch, o.rows - i * o.batch) for i in range(each)]
    steps = 0
    for i, (e, _) in enumerate(history):
        same("batches and samples", (e.batches, e.samples), (each, sum(sizes)))
        own = losses[i * each : (i + 1) * each]
        near("total_loss", e.total_loss, math.fsum(own))
        near("average_loss", e.average_loss, math.fsum(own) / each)
        if not o.weighted:
            mean = math.fsum(a * b for a, b in zip(own, sizes, strict=True)) / sum(sizes)
            near("mean_loss", e.mean_loss, mean)
        steps += each
        if o.schedule != "plateau":
            t = steps - 1 if o.interval == "step" else i
            near("learning_rate", e.learning_rate, 0.05 * one.factor(t))
        same("stats of the last batch", watch.batches[i, each][1].total_loss, e.total_loss)


def spied(losses: list, most: float = math.inf):
    """A loss that notes its values in training, and raises instead of the last one."""

    def loss(p, t, weight=None):
        if weight is None:
            value = nn.CrossEntropy()(p, t)
        else:
            rows = ((p - t.reshape(-1, 1)) ** 2).sum(1)
            value = (rows * weight).sum() / weight.sum().item()
        if p.requires_grad:  # with weights the gradient is made in an evaluation, too
            losses.append(value.item())
            if len(losses) == most:
                raise ZeroDivisionError
        return value

    return loss


def check_resumes(o: Options, want: list, values: list, after: list) -> None:
    path, history, resumed = "run.safetensors", None, False
    for how, epoch, batch in o.breaks:
        one = Run(o)
        if resumed:
            st.Tensor.rand(3, 3)  # the generator is elsewhere
            one.trainer.resume(path, one.net)
        breaker = Breaker(one, path, how, epoch, batch)
        history = breaker.fit()
        if history is not None:
            break
        resumed = True
    if history is None:
        one = Run(o)
        if resumed:
            one.trainer.resume(path, one.net)
        history = one.fit()
    # Metrics of an epoch that was broken off are those of its rest.
    same("history after resumes", numbers(history, False), want)
    same("parameters after resumes", one.values(), values)
    same("random numbers after resumes", st.Tensor.rand(1, 3).data(), after)


def check_failure(o: Options) -> None:
    """A loss that raises leaves what the batch before it left."""
    one = Run(o)
    before, watch = one.values(), Watch(one)
    try:
        one.fit(watch, loss=spied([], most=1 + o.seed % 5))
    except ZeroDivisionError:
        last = max(watch.batches, default=None)
        same("parameters after an error", one.values(), watch.batches[last][0] if last else before)
        same("epochs after an error", len(one.trainer.last_history), len(watch.epochs))
        if any(p.grad is not None and any(p.grad.data()) for p in one.net.parameters()):
            raise Wrong("gradients after an error: got some, expected none") from None


def check(given: dict) -> None:
    o = Options(**given)
    one = Run(o)
    watch = Watch(one)
    history = one.fit(watch)
    values, after = one.values(), st.Tensor.rand(1, 3).data()
    check_patience(o, history)
    if o.restore:
        same("the best epoch's parameters", values, watch.epochs[history.best_epoch])
    else:
        same("the last epoch's parameters", values, watch.epochs[-1])
    losses: list[float] = []
    other = Run(o)
    seen = Watch(other)
    check_statistics(o, other, seen, losses, other.fit(seen, loss=spied(losses)))
    if o.breaks:
        check_resumes(o, numbers(history, False), values, after)
    check_failure(o)


def outcome_of(given: dict) -> Outcome:
    def work(emit) -> None:
        try:
            check(given)
        except Wrong as error:
            emit("wrong", str(error))
        except ValueError as error:  # a rate may be too high for a fit
            if "expected a finite number" not in str(error):
                raise

    return run(work, seconds=20)


def fault_of(outcome: Outcome) -> str:
    """What was found, or ''."""
    said = [event[1] for event in outcome.events if event[0] in ("wrong", "broken")]
    late = ["late"] in outcome.events and "takes too long"
    return outcome.end or (said[0] if said else late or "")


def smallest(given: dict) -> dict:
    kind = fault_of(outcome_of(given)).partition(":")[0]

    def fails(left: list) -> bool:
        return fault_of(outcome_of(dict(left))).partition(":")[0] == kind

    return dict(shrink(list(given.items()), fails)) if kind else given


def search(first: int, count: int, seconds: float) -> list[str]:
    """Tries fits; prints and returns the findings, each kind once."""
    found: dict[str, str] = {}
    begin, seed = time.monotonic(), first
    while seed < first + count and time.monotonic() - begin < seconds:
        given = random_options(seed)
        fault = fault_of(outcome_of(given))
        kind = fault.partition(":")[0]
        if fault and kind not in found:
            found[kind] = fault
            print(f"\n# seed {seed}: {fault}\nfits.check({smallest(given)})", flush=True)
        seed += 1
    print(f"\n{seed - first} fits in {time.monotonic() - begin:.1f} s, {len(found)} findings")
    return list(found.values())


if __name__ == "__main__":
    sys.exit(command.main(__doc__, search))
