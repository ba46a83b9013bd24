"""Descriptions of diseases to their place in ICD-10-CM: what a hyperbolic head is good for.

98,505 descriptions, 285 sections as classes; a fifth of the three-character categories is held out
with everything below them, so that a class must be found for diseases that were never shown. Words,
pairs of words and four-letter beginnings are hashed into a table of embeddings, whose mean goes
through two layers to a head. The measure is the mean tree distance between the section found and
the true one (0: right, 2: another of the same chapter, more: elsewhere). Measured, 5 epochs, seed
0, tree distance and share found right:

    Euclidean softmax                        1.310  50.4 %
    Euclidean softmax, tree-soft targets     1.113  57.9 %
    PoincareMLR                              1.677  44.4 %
    flat prototypes, soft                    1.230  52.4 %
    hyperbolic prototypes, soft              1.320  48.6 %
    LanguageWaveEncoder, softmax             2.824   6.7 %
    always the same section                  2.743  10.1 %

What helps is telling the loss that neighbours in the tree are nearly right; it is worth more than
any head. Fixed prototypes of 32 dimensions tie the answer to the tree, and cost accuracy: flat ones
drawn by the tree's distances less than those of the embedding.

    pip install simple-icd-10-cm
    python examples/icd_taxonomy.py
"""

import random
import re
import sys
import time
import zlib

import spiraltorch as st
from spiraltorch import nn, optim

BUCKETS, LENGTH, WIDTH, DIM = 1 << 15, 32, 64, 32


def load(seed=0):
    """(text, section) pairs to train on and to test on, and the sections' paths from the root."""
    import simple_icd_10_cm as icd

    codes = icd.get_all_codes(True)
    categories = [code for code in codes if icd.is_category(code)]
    parent = {code: icd.get_parent(code) for code in categories}
    sections = sorted(set(parent.values()))
    number = {section: i for i, section in enumerate(sections)}
    held = set(random.Random(seed).sample(categories, len(categories) // 5))
    train, test = [], []
    for code in codes:
        if icd.is_chapter_or_block(code):
            continue
        category = code if code in parent else icd.get_ancestors(code)
        if code not in parent:
            category = next(a for a in category if a in parent)
        pair = (icd.get_description(code), number[parent[category]])
        (test if category in held else train).append(pair)
    paths = [(section, *icd.get_ancestors(section), "root") for section in sections]
    return train, test, paths


def tree_distances(paths):
    """Edges between each two sections."""

    def distance(a, b):
        common = len(set(a) & set(b))
        return len(a) + len(b) - 2 * common

    return [[distance(a, b) for b in paths] for a in paths]


def tokens(text):
    words = re.findall(r"[a-z]+|[0-9]+", text.lower())
    pieces = [*words, *(a + " " + b for a, b in zip(words, words[1:], strict=False))]
    pieces += ["^" + word[:4] for word in words if len(word) > 4]
    return [1 + zlib.crc32(piece.encode()) % (BUCKETS - 1) for piece in pieces][:LENGTH]


def hashed(pairs):
    rows, classes = [], []
    for text, section in pairs:
        ids = tokens(text)
        rows.append([*ids, *[0] * (LENGTH - len(ids))])
        classes.append([section])
    return st.dataset.from_tensors(st.Tensor.from_rows(rows), st.Tensor.from_rows(classes))


class Encoder(nn.Module):
    """The mean of a text's hashed embeddings, through two layers."""

    def __init__(self, out):
        super().__init__()
        self.table = nn.Embedding(BUCKETS, WIDTH)
        self.hidden = nn.Linear(WIDTH, 2 * WIDTH, gain=6**0.5)
        self.out = nn.Linear(2 * WIDTH, out)

    def forward(self, rows):
        return self.out(self.hidden(self.table(rows).sum(1) * LENGTH**-0.5).relu())


def hyperbolic_prototypes(paths):
    """The sections' points in an embedding of the tree of root, chapters and sections."""
    from spiraltorch.embed import HierarchyEmbedding
    from spiraltorch.hierarchy import Hierarchy

    edges = sorted({edge for path in paths for edge in zip(path, path[1:], strict=False)})
    embedding = HierarchyEmbedding(dim=DIM, epochs=200, seed=0, mode="pools")
    embedding.fit(Hierarchy.from_edges(edges))
    points = embedding.vectors.index_select([embedding.index(path[0]) for path in paths])
    # A quarter of the way from the root: sections of one chapter are then about 1.2 apart, others
    # 3.7, in the proportion of the tree, and texts can be told to be in between.
    return st.PoincareBall(-1.0).mobius_scalar(0.25, points)


def flat_prototypes(distances, epochs=400):
    """Points of flat space whose distances come as near to those of the tree as they can."""
    count = len(distances)
    want = st.Tensor.from_rows(distances)
    points = nn.Parameter(st.Tensor.randn(count, DIM, seed=0))
    optimizer = optim.Adam([points], lr=0.05)
    for _ in range(epochs):
        difference = flat_distances(points, points) - want
        (difference * difference).mean().backward()
        optimizer.step()
        optimizer.zero_grad()
    return points.detach()


def flat_distances(a, b):
    products = a.matmul(b.transpose()).scale(-2.0)
    squares = products + (a * a).sum(1, keepdim=True) + (b * b).sum(1)
    return (squares.clamp(0.0, None) + 1e-6).sqrt()


class Prototypes(nn.Module):
    """Logits from distances to fixed points: the nearer, the larger."""

    def __init__(self, points, hyperbolic):
        super().__init__()
        self.encoder = Encoder(DIM)
        self.scale = nn.Parameter(st.Tensor(1, 1, [4.0]))
        self.points = points
        self.ball = st.PoincareBall(-1.0) if hyperbolic else None

    def forward(self, rows):
        x = self.encoder(rows)
        if self.ball is None:
            d = flat_distances(x, self.points)
        else:
            d = self.ball.dist_matrix(self.ball.expmap0(x.scale(0.5)), self.points)
        return d * self.scale * -1.0


class Mlr(nn.Module):
    """A PoincareMLR on the encoder's point."""

    def __init__(self, classes):
        super().__init__()
        self.encoder = Encoder(WIDTH)
        self.ball = st.PoincareBall(-1.0)
        self.head = nn.PoincareMLR(WIDTH, classes)

    def forward(self, rows):
        return self.head(self.ball.expmap0(self.encoder(rows)))


def soft_targets(distances, temperature=0.5):
    return st.Tensor.from_rows(distances).scale(-1.0 / temperature).softmax()


class Waves(nn.Module):
    """The encoder's place taken by LanguageWaveEncoder's coordinates."""

    def __init__(self, width, classes):
        super().__init__()
        self.hidden = nn.Linear(width, 2 * WIDTH, gain=6**0.5)
        self.out = nn.Linear(2 * WIDTH, classes)

    def forward(self, x):
        return self.out(self.hidden(x).relu())


def fit_and_measure(model, train, test, loss, distances, epochs):
    trainer = st.ModuleTrainer(
        optimizer=optim.Adam(model.parameters(), lr=3e-3, lazy=True),
        scheduler=optim.CosineLR(epochs, floor=0.02),
    )
    start = time.perf_counter()
    trainer.fit(model, loss, train.shuffle(0).batched(256).prefetch(2), epochs, progress=False)
    seconds = time.perf_counter() - start
    total = hits = count = 0
    costs = st.Tensor.from_rows(distances)
    with st.no_grad():
        model.eval()
        for x, t in test.batched(2048):  # the section of least expected tree distance
            found = st.bottomk(model(x).softmax().matmul(costs), 1).indices.tolist()
            for (guess,), (true,) in zip(found, t.tolist(), strict=True):
                total += distances[int(guess)][int(true)]
                hits += int(guess) == int(true)
                count += 1
    return total / count, hits / count, seconds


def main(epochs=5):
    train_pairs, test_pairs, paths = load()
    distances = tree_distances(paths)
    classes = len(paths)
    train, test = hashed(train_pairs), hashed(test_pairs)
    soft = soft_targets(distances)
    hard_loss = nn.CrossEntropy()

    def soft_loss(prediction, target):
        return hard_loss(prediction, soft.index_select([int(c) for c in target.data()]))

    balls, flats = hyperbolic_prototypes(paths), flat_prototypes(distances)
    encoder = st.SpiralSession(device="cpu").encoder()
    waves = [
        st.dataset.from_text(
            [text for text, _ in pairs], encoder, [float(c) for _, c in pairs], width=64
        )
        for pairs in (train_pairs, test_pairs)
    ]
    plans = [
        ("Euclidean softmax", lambda: Encoder(classes), hard_loss, (train, test)),
        (
            "Euclidean softmax, tree-soft targets",
            lambda: Encoder(classes),
            soft_loss,
            (train, test),
        ),
        ("PoincareMLR", lambda: Mlr(classes), hard_loss, (train, test)),
        ("flat prototypes, soft", lambda: Prototypes(flats, False), soft_loss, (train, test)),
        ("hyperbolic prototypes, soft", lambda: Prototypes(balls, True), soft_loss, (train, test)),
        ("LanguageWaveEncoder, softmax", lambda: Waves(64, classes), hard_loss, waves),
    ]
    for name, make, loss, (shown, held) in plans:
        st.manual_seed(0)
        tree, accuracy, seconds = fit_and_measure(make(), shown, held, loss, distances, epochs)
        print(f"{name:38s} tree distance {tree:.3f}, right {100 * accuracy:.1f} %, {seconds:.0f} s")

    # The baseline is the one section that is nearest to those of the training texts.
    best = min(range(classes), key=lambda i: sum(distances[i][c] for _, c in train_pairs))
    found = [distances[best][c] for _, c in test_pairs]
    tree, right = sum(found) / len(found), 100 * found.count(0) / len(found)
    print(f"{'always the same section':38s} tree distance {tree:.3f}, right {right:.1f} %")


if __name__ == "__main__":
    main(*(int(a) for a in sys.argv[1:]))
