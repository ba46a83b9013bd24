"""What the encoding of a table with many categories costs in a step and in a prediction.

    python bench/native/bench_table_encodings.py [--categories 20000]

A step of one's own loop is compared with the same model without an encoding, and `predict` of one
raw row with a model of 20 categories. Times are the least CPU times of interleaved rounds.
"""

import argparse
import time
from collections.abc import Callable

import spiraltorch as st
from spiraltorch import nn, optim

ROUNDS, CALLS = 40, 200
Call = Callable[[], object]


def calls_of(categories: int, has_encoding: bool = True) -> tuple[Call, Call]:
    """Returns a training step on 32 rows, and the prediction of one raw row."""
    users = [f"user {i}" for i in range(categories)] * 4
    rows = {"user": users, "y": ["no", "yes"] * (2 * categories)}
    loader = st.dataset.from_table(rows, "y", categories="indices").loader()
    model = nn.Sequential(nn.Embedding(categories + 1, 8), nn.Linear(8, 2))
    if has_encoding and loader.encoding is not None:
        model.set_metadata("table", loader.encoding.to_json())
    x, y = next(iter(loader.batched(32)))[:2]
    optimizer, loss = optim.SGD(model.parameters(), lr=0.01), nn.CrossEntropy()

    def step() -> None:
        optimizer.zero_grad()
        loss(model(x), y).backward()
        optimizer.step()

    return step, lambda: st.predict(model, [{"user": "user 3"}])


def compare(name: str, call: Call, baseline: Call) -> None:
    times: list[list[float]] = [[], []]
    for _ in range(ROUNDS):
        for function, own in zip((call, baseline), times, strict=True):
            start = time.process_time()
            for _ in range(CALLS):
                function()
            own.append((time.process_time() - start) / CALLS * 1e6)
    ours, theirs = map(min, times)
    print(f"| {name} | {ours:.1f} | {theirs:.1f} | {ours / theirs:.2f} |")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--categories", type=int, default=20_000)
    categories = parser.parse_args().categories
    st.set_num_threads(1)
    step, predict = calls_of(categories)
    print("| call | µs | baseline's µs | ratio |\n|---|--:|--:|--:|")
    compare("step", step, calls_of(categories, has_encoding=False)[0])
    compare("predict of one row", predict, calls_of(20)[1])


if __name__ == "__main__":
    main()
