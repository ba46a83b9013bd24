"""Training with wrong targets: the roundtable leaves out the samples that fit worst.

Diabetes: a forecast of the disease's progress from ten numbers; 353 patients to learn from, a tenth
of the targets ten times too large; the test's error in standard deviations. Digits: 8x8 images,
1,437 to learn from, some labels drawn anew; the share of right answers. The tests' targets are
right. Peers: Huber's loss, label smoothing, and a loss that leaves out as many samples. Means over
five seeds:

    diabetes                  plain  schedule     huber   trimmed
     0 % wrong,  5 % left out 0.709     0.708     0.709     0.708
     0 % wrong, 20 % left out 0.709     0.719     0.709     0.719
    10 % wrong,  5 % left out 1.854     1.020     0.727     1.051
    10 % wrong, 20 % left out 1.854     0.722     0.727     0.716
    10 % wrong, 40 % left out 1.854     0.822     0.727     0.770
    digits                    plain  schedule  smoothed   trimmed
     0 % wrong, 10 % left out 0.973     0.954     0.982     0.955
    20 % wrong, 20 % left out 0.959     0.965     0.966     0.966
    40 % wrong, 40 % left out 0.934     0.956     0.937     0.954

    pip install scikit-learn
    python examples/wrong_targets.py
"""

import sys
from collections.abc import Callable
from typing import Any

import numpy as np

import spiraltorch as st
from spiraltorch import nn, optim

BATCH, EPOCHS, START = 64, 40, 5
Array = np.ndarray[Any, Any]
Data = tuple[Array, Array, Array, Array]  # training samples and targets, those of the test
Loss = nn.Loss | Callable[[st.Tensor, st.Tensor], st.Tensor]


def diabetes(seed: int, wrong: float) -> Data:
    """Training and test samples; errors are in standard deviations of the right targets."""
    from sklearn.datasets import load_diabetes  # type: ignore[import-untyped]

    x, y = load_diabetes(return_X_y=True)
    order = np.random.default_rng(seed).permutation(len(y))
    x, y = x[order] / x.std(0), y[order]
    size = y.std()
    given = y.copy()
    given[89 : 89 + round(wrong * (len(y) - 89))] *= 10
    middle = np.median(given[89:])  # what is wrong hardly moves it
    y, given = (y - middle) / size, (given - middle) / size
    return x[89:], given[89:], x[:89], y[:89]


def digits(seed: int, wrong: float) -> Data:
    from sklearn.datasets import load_digits

    x, y = load_digits(return_X_y=True)
    random = np.random.default_rng(seed)
    order = random.permutation(len(y))
    x, y = x[order] / 16, y[order]
    given = y.copy()
    drawn = slice(360, 360 + round(wrong * (len(y) - 360)))
    given[drawn] = random.integers(10, size=len(given[drawn]))
    return x[360:], given[360:], x[:360], y[:360]


def one_hot(target: st.Tensor) -> st.Tensor:
    return st.Tensor.eye(10).index_select([int(c) for c in target.data()])


def cross_entropies(prediction: st.Tensor, shares: st.Tensor) -> st.Tensor:
    """One a sample."""
    return prediction.log_softmax().hadamard(shares).sum(1).scale(-1)


def huber(prediction: st.Tensor, target: st.Tensor) -> st.Tensor:
    """(p - t)²/2 up to a difference of 1, then a straight line."""
    difference = prediction.flatten() - target.flatten()
    near = difference.clamp(-1, 1)
    return near.hadamard(difference.sub(near.scale(0.5))).mean()


def smoothed(prediction: st.Tensor, target: st.Tensor) -> st.Tensor:
    """Cross-entropy with a tenth of each target spread over all classes."""
    return cross_entropies(
        prediction, one_hot(target).scale(0.9).add(st.Tensor(1, 1, [0.01]))
    ).mean()


def trimmed(share: float) -> Loss:
    """The mean of a batch's losses without the largest."""

    def loss(prediction: st.Tensor, target: st.Tensor) -> st.Tensor:
        if prediction.cols == 1:
            losses = (prediction.flatten() - target.flatten()) ** 2
        else:
            losses = cross_entropies(prediction, one_hot(target))
        kept = len(losses) - round(share * len(losses))
        return st.bottomk(losses, kept).values.mean()

    return loss


def train(
    seed: int,
    model: nn.Module,
    rate: float,
    samples: st.dataset.DataLoader,
    first: Loss,
    loss: Loss,
    dropped: float,
) -> None:
    """The schedule leaves out the share `dropped` of a batch. It and `loss` follow on some epochs
    with the loss `first`: what a new model gets wrong are whole classes."""
    session = st.SpiralSession(device="cpu")
    trainer = session.trainer(optimizer=optim.Adam(model.parameters(), lr=rate))
    schedule = session.roundtable(
        BATCH, 1, top_k=round(dropped * BATCH), weights=(0, 1, 1), by="row"
    )
    batches = samples.shuffle(seed).batched(BATCH)
    for _ in range(START):
        trainer.train_epoch(model, first, batches)
    for _ in range(START, EPOCHS):
        trainer.train_epoch(model, loss, batches, schedule)


def tensor(array: Array) -> st.Tensor:
    return st.Tensor.from_array(array.astype("f4"))


def outcome(
    seed: int,
    load: Callable[[int, float], Data],
    wrong: float,
    first: Loss,
    loss: Loss,
    dropped: float,
) -> float:
    """The test's error (root mean square) for numbers, the share of right answers for classes."""
    x, given, test, right = load(seed, wrong)
    samples = st.dataset.from_tensors(tensor(x), tensor(given.reshape(-1, 1)))
    st.manual_seed(seed)
    layers: list[nn.Module]
    if load is diabetes:
        layers, rate = [nn.Linear(10, 1)], 0.01
    else:
        layers, rate = [nn.Linear(64, 128), nn.Relu(), nn.Linear(128, 10, name="head")], 0.002
    model = nn.Sequential(layers)
    train(seed, model, rate, samples, first, loss, dropped)
    with st.no_grad():
        answers = np.asarray(model(tensor(test)))
    if load is diabetes:
        return float(np.sqrt(np.mean((answers[:, 0] - right) ** 2)))
    return float(np.mean(answers.argmax(1) == right))


def baseline(seed: int, load: Callable[[int, float], Data], wrong: float) -> float:
    """Without a model: the median for numbers, and the vote of ten neighbours for classes."""
    from sklearn.neighbors import KNeighborsClassifier  # type: ignore[import-untyped]

    x, given, test, right = load(seed, wrong)
    if load is diabetes:
        return float(np.sqrt(np.mean((np.median(given) - right) ** 2)))
    return float(KNeighborsClassifier(10).fit(x, given).score(test, right))


def main(seeds: int = 5) -> None:
    for load, plain, peer, cases in (
        (diabetes, nn.MeanSquaredError(), huber, ((0, 5), (0, 20), (10, 5), (10, 20), (10, 40))),
        (digits, nn.CrossEntropy(), smoothed, ((0, 10), (20, 20), (40, 40))),
    ):
        print(f"{load.__name__:25} plain  schedule {peer.__name__:>9}   trimmed  no model")
        for wrong, out in cases:
            ways = (
                (plain, plain, 0),
                (plain, plain, out / 100),
                (peer, peer, 0),
                (plain, trimmed(out / 100), 0),
            )
            means = [
                np.mean([outcome(seed, load, wrong / 100, *way) for seed in range(seeds)])
                for way in ways
            ]
            means.append(np.mean([baseline(seed, load, wrong / 100) for seed in range(seeds)]))
            figures = "     ".join(f"{mean:5.3f}" for mean in means)
            print(f"{wrong:2} % wrong, {out:2} % left out {figures}")


if __name__ == "__main__":
    main(*(int(a) for a in sys.argv[1:]))
