"""Handwritten digits: a multilayer perceptron, and the same with a hyperbolic head.

(a) 64-128-64-10 with a Euclidean head; (b) 64-128-16 with a HyperbolicHead, which has a quarter of
that head's dimensions. 1,797 images of 8x8 pixels from scikit-learn, a fifth held out, with a new
split for each seed. Correct answers, mean and range over the seeds:

    seeds   (a) Euclidean head, 64 dimensions   (b) hyperbolic head, 16 dimensions
    5       97.88 % (96.94 to 98.61)            97.77 % (96.38 to 98.89)
    20      98.01 % (96.94 to 99.16)            97.87 % (96.38 to 98.89)

The class of the nearest training image, which needs no training, is right for 98.87 %.

    pip install scikit-learn
    python examples/digits.py [seeds]    # 5 by default
"""

import sys

import spiraltorch as st
from spiraltorch import nn, optim

DIM, NARROW, EPOCHS = 64, 16, 60


def load():
    from sklearn.datasets import load_digits

    digits = load_digits()
    return digits.data / 16.0, digits.target


def make_model(hyperbolic):
    dim = NARROW if hyperbolic else DIM
    head = nn.HyperbolicHead(dim, 10) if hyperbolic else nn.Linear(dim, 10, name="head")
    return nn.Sequential(
        [
            nn.Linear(64, 128, name="first", gain=6**0.5),
            nn.Relu(),
            nn.Dropout(0.3),
            nn.Linear(128, dim, name="second"),
            *([] if hyperbolic else [nn.Relu()]),
            head,
        ]
    )


def accuracy(model, x, classes):
    with st.no_grad():
        rows = model.eval()(x).tolist()
    guesses = [max(range(10), key=row.__getitem__) for row in rows]
    return sum(g == c for g, c in zip(guesses, classes, strict=True)) / len(rows)


def split(seed, data, classes):
    samples = st.dataset.from_tensors(
        st.Tensor.from_rows(data.tolist()), st.Tensor(len(classes), 1, [float(c) for c in classes])
    )
    return samples.split(0.8, seed=seed)


def nearest_neighbour(seed, data, classes):
    """The accuracy of a baseline without training: the class of the nearest training image."""
    (known, labels), (x, t) = (next(iter(p.batched(len(p)))) for p in split(seed, data, classes))
    nearest = (2 * x @ known.T - (known * known).sum(axis=1)).argmax(axis=1)
    return sum(a == b for a, b in zip(labels[nearest].data(), t.data(), strict=True)) / len(t)


def run(seed, hyperbolic, data, classes, epochs=EPOCHS):
    st.manual_seed(seed)
    train, test = split(seed, data, classes)
    ((x, t),) = test.batched(len(test))
    model = make_model(hyperbolic)
    trainer = st.ModuleTrainer(
        optimizer=optim.Adam(model.parameters(), lr=2e-3), scheduler=optim.CosineLR(epochs)
    )
    trainer.fit(model, nn.CrossEntropy(), train.shuffle(seed).batched(64), epochs, progress=False)
    return accuracy(model, x, [int(c) for c in t.data()])


def summary(values):
    mean = sum(values) / len(values)
    return f"{100 * mean:.2f} % ({100 * min(values):.2f} to {100 * max(values):.2f})"


def main(seeds=5):
    data, classes = load()
    for name, hyperbolic in (("(a) Euclidean head", False), ("(b) hyperbolic head", True)):
        scores = [run(seed, hyperbolic, data, classes) for seed in range(seeds)]
        dim = NARROW if hyperbolic else DIM
        print(f"{name}, {dim} dimensions: {summary(scores)} of the test images, {seeds} seeds")
    scores = [nearest_neighbour(seed, data, classes) for seed in range(seeds)]
    print(f"the nearest training image: {summary(scores)}")


if __name__ == "__main__":
    main(*(int(a) for a in sys.argv[1:]))
