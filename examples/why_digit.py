"""Why is this a 3? The pixels that make a network see a digit.

A network of one hidden layer reads scikit-learn's 8x8 digits. For 100 test digits a trace follows
the straight path from the mean image to the digit and says what each pixel adds to the answer, the
probability of the digit that the network sees. Printed, and measured on two cores of a server:

    shares add up to the change in probability: off by 0.00010 on average, 0.0004 at worst
    probability 0.94; without the 8 strongest of 64 pixels 0.17, without 8 random ones 0.89

    pip install scikit-learn
    python examples/why_digit.py [picture.svg]
"""

import importlib
import random
import sys
from collections.abc import Callable, Iterable

import spiraltorch as st
from spiraltorch import nn, optim

COUNT, STRONGEST = 100, 8
Images = list[list[float]]


def load() -> tuple[st.Tensor, st.Tensor, st.Tensor]:
    """Images to learn, their classes, and COUNT others."""
    data = importlib.import_module("sklearn.datasets").load_digits()
    order = random.Random(0).sample(range(len(data.target)), len(data.target))
    images = [(data.data[i] / 16).tolist() for i in order]
    classes = [[float(data.target[i])] for i in order[:-COUNT]]
    known, others = images[:-COUNT], images[-COUNT:]
    return st.Tensor.from_rows(known), st.Tensor.from_rows(classes), st.Tensor.from_rows(others)


def fit(images: st.Tensor, classes: st.Tensor) -> nn.Module:
    st.manual_seed(0)
    model = nn.Sequential(
        [nn.Linear(64, 64, name="first", gain=6**0.5), nn.Relu(), nn.Linear(64, 10, name="second")]
    )
    trainer = st.ModuleTrainer(optimizer=optim.Adam(model.parameters(), lr=2e-3))
    samples = st.dataset.from_tensors(images, classes).shuffle(0).batched(64)
    trainer.fit(model, nn.CrossEntropy(), samples, 30, progress=False)
    return model


def probability(model: nn.Module, images: Images, digits: list[int]) -> float:
    """Of the digits named, on average."""
    with st.no_grad():
        rows = model.forward(st.Tensor.from_rows(images)).softmax().tolist()
    return sum(row[digit] for row, digit in zip(rows, digits, strict=True)) / len(rows)


def without(images: Images, mean: list[float], choose: Callable[[int], Iterable[int]]) -> Images:
    """The images with the pixels chosen for each set to the mean."""
    chosen = [set(choose(i)) for i in range(len(images))]
    return [
        [mean[j] if j in pixels else value for j, value in enumerate(image)]
        for image, pixels in zip(images, chosen, strict=True)
    ]


def main(picture: str = "why_digit.svg") -> None:
    known, classes, images = load()
    model, mean = fit(known, classes), known.mean(0)

    trace = st.SpiralSession(device="cpu").trace(images).compared_with(mean)
    why = trace.via(model).via(st.nn.Softmax()).resonate()

    shares, answers, digits = (
        why.contributions().tolist(),
        why.path_answers().tolist(),
        why.outputs(),
    )
    changes = [end - start for start, end in zip(answers[0], answers[-1], strict=True)]
    gaps = [abs(sum(row) - change) for row, change in zip(shares, changes, strict=True)]
    print(
        "shares add up to the change in probability: "
        f"off by {sum(gaps) / COUNT:.5f} on average, {max(gaps):.4f} at worst"
    )

    def strongest(i: int) -> list[int]:
        return sorted(range(64), key=shares[i].__getitem__)[-STRONGEST:]

    draw = random.Random(0)
    rows, middle = images.tolist(), mean.tolist()
    fewer = without(rows, middle, strongest)
    others = without(rows, middle, lambda _: draw.sample(range(64), STRONGEST))
    print(
        f"probability {probability(model, rows, digits):.2f}; "
        f"without the {STRONGEST} strongest of 64 pixels {probability(model, fewer, digits):.2f}, "
        f"without {STRONGEST} random ones {probability(model, others, digits):.2f}"
    )
    why.view(picture, shape=(8, 8), row=digits.index(3), title="Why is this a 3?")
    print("why is this a 3?", picture)


if __name__ == "__main__":
    main(*sys.argv[1:])
