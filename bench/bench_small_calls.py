"""The fixed cost of small calls: python bench/bench_small_calls.py

Run it with two builds or releases to compare them. Times are the least of interleaved rounds on one
thread, in microseconds, for 8 rows of 8 columns.
"""

from timing import Call, least_times

import spiraltorch as st
from spiraltorch import nn


def calls() -> dict[str, Call]:
    x, ball = st.Tensor.randn(8, 8, seed=0) * 0.1, st.PoincareBall()
    points, classes, rows = ball.expmap0(x), st.Tensor(8, 1), st.IndexTensor([1, 2])
    linear, head, loss = nn.PoincareLinear(8, 8), nn.PoincareMLR(8, 8), nn.CrossEntropy()
    model = nn.Sequential(nn.Linear(8, 8), nn.Softmax())
    return {
        "sum of two": lambda: x + x,
        "detach": points.detach,
        "clone": points.clone,
        "index_select": lambda: points.index_select(rows),
        "cat_rows": lambda: st.Tensor.cat_rows([points, points]),
        "exp": x.exp,
        "sigmoid": x.sigmoid,
        "softmax": x.softmax,
        "expmap0": lambda: ball.expmap0(x),
        "PoincareLinear": lambda: linear(points),
        "CrossEntropy": lambda: loss(x, classes),
        "predict": lambda: st.predict(model, x),
        "both passes of a head": lambda: loss(head(points), classes).backward(),
    }


if __name__ == "__main__":
    st.set_num_threads(1)
    cases = calls()
    for name, seconds in zip(
        cases, least_times(list(cases.values()), 60, repeats=500), strict=True
    ):
        print(f"{name}: {1e6 * seconds:.3f}")
