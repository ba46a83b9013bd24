"""Trains a transformer on product names of unequal length, without padding.

A sample is a column with the number of each word. The loader's batches know these lengths, so the
attention and the pooling keep the names apart.

    python examples/sequences.py
"""

import csv
import pathlib

import spiraltorch as st
from spiraltorch import nn

PRODUCTS = pathlib.Path(__file__).resolve().parent / "products.csv"
DIM = 64


def accuracy(model: nn.Module, samples: st.dataset.DataLoader) -> float:
    train, test = samples.holdout(0.2)
    trainer = st.ModuleTrainer(optimizer=st.optim.AdamW(model.parameters(), lr=0.003))
    trainer.fit(model, nn.CrossEntropy(), train.shuffle(0).batched(32), epochs=10, progress=False)
    return st.confusion_matrix(st.predict(model, test.batched(64)), test).accuracy


def main() -> None:
    with PRODUCTS.open(encoding="utf-8") as file:
        rows = list(csv.DictReader(file))
    names = [row["name"].lower().split() for row in rows]
    words = {word: i for i, word in enumerate(sorted({word for name in names for word in name}))}
    segments = sorted({row["segment"] for row in rows})
    labels = [segments.index(row["segment"]) for row in rows]
    columns = [st.Tensor([[words[word]] for word in name]) for name in names]
    samples = st.dataset.from_vec(zip(columns, labels, strict=True))

    st.manual_seed(0)
    blocks = nn.LearnedPositions(max(map(len, names)), DIM, std=0.02), nn.TransformerBlock(DIM, 4)
    for name, body in (("transformer", blocks), ("mean of the words' vectors", ())):
        table, head = nn.Embedding(len(words), DIM, std=0.02), nn.Linear(DIM, len(segments))
        model = nn.Sequential(table, *body, nn.MeanPooling(), head)
        print(f"the {name} has an accuracy of {accuracy(model, samples):.2f}")
    print(f"the largest segment has {max(map(labels.count, set(labels))) / len(labels):.2f}")


if __name__ == "__main__":
    main()
