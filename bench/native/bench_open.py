"""Saves the models that cpp/bench_open.cpp times: python bench/native/bench_open.py FOLDER

It also times a row of a table through `predict`, whose encoding is parsed once.
"""

import pathlib
import sys

import spiraltorch as st
from spiraltorch import nn

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from timing import least_times


class Highway(nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.gate, self.inner = nn.Linear(32, 32), nn.Linear(32, 32)

    def forward(self, x: st.Tensor) -> st.Tensor:
        gate = self.gate(x).sigmoid()
        return gate * self.inner(x).relu() + (1 - gate) * x


class Towers(nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.first, self.second = nn.Linear(32, 8), nn.Linear(32, 8)
        self.ball, self.scale = st.PoincareBall(), nn.Parameter(st.Tensor.ones(1, 1))

    def forward(self, x: st.Tensor, y: st.Tensor) -> st.Tensor:
        a, b = self.ball.expmap0(self.first(x)), self.ball.expmap0(self.second(y))
        return self.ball.dist(a, b, keepdim=True) * self.scale


def time_a_row_of_a_table() -> None:
    columns = {f"x{j}": st.Tensor.randn(200, 1, seed=j).data() for j in range(20)}
    loader = st.dataset.from_table(columns | {"kind": ["a", "b"] * 100}, "kind").holdout(0.1)[0]
    encoding, model = loader.encoding, nn.Linear(20, 2)
    assert encoding is not None
    st.ModuleTrainer().fit(model, nn.CrossEntropy(), loader.batched(50), 1, progress=False)
    row = {name: values[:1] for name, values in columns.items()}
    calls = [lambda: st.predict(model, row), lambda: st.predict(model, encoding.encode(row))]
    stored, kept = least_times(calls, 30, repeats=100)
    print(f"a row of a table: {1e6 * stored:.1f} us, with a kept encoding {1e6 * kept:.1f} us")


if __name__ == "__main__":
    st.set_num_threads(1)
    time_a_row_of_a_table()
    folder, x = pathlib.Path(sys.argv[1]), st.Tensor.randn(2, 32)
    readme = nn.Sequential(nn.Linear(2, 8), st.PoincareBall().expmap0, nn.PoincareMLR(8, 2))
    readme.save(folder / "readme.safetensors")
    Highway().save(folder / "highway.safetensors", example=x)
    Towers().save(folder / "towers.safetensors", example=(x, x))
