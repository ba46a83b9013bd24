"""A character-level transformer that invents mammals, with and without a projector in its stack.

It trains on the names of WordNet's mammals, one sequence each. Between the two blocks, a
ZSpaceProjector maps the tokens into the Poincaré ball, a hyperbolic layer acts there, and the
inverse projector maps them back. Prints the loss per character on held-out names, and samples.
Given a path, plots the losses.

    python examples/language_model.py docs/images/language-model.svg [epochs]
"""

import pathlib
import random
import sys

import spiraltorch as st
from spiraltorch import nn, optim

DATA = pathlib.Path(__file__).resolve().parents[1] / "data" / "wordnet_mammals.tsv"
NAMES = sorted({node.split(".")[0] for node in DATA.read_text(encoding="utf-8").split()})
LETTERS = ["", "\n", *sorted(set("".join(NAMES)))]  # padding, the start and end of a name, letters
LENGTH, DIM = max(map(len, NAMES)) + 1, 48
COLOURS = {"without the projector": "#c2593f", "with the projector": "#2f6db3"}


def samples(names: list[str]) -> st.dataset.DataLoader:
    """Each row is a padded name, and its target is the same name one character later."""
    rows = [[LETTERS.index(c) for c in f"\n{name}\n"] + [0] * LENGTH for name in names]
    inputs = [[0 if i and c == 1 else c for i, c in enumerate(row[:LENGTH])] for row in rows]
    targets = [row[1 : LENGTH + 1] for row in rows]
    return st.dataset.from_tensors(st.Tensor.from_rows(inputs), st.Tensor.from_rows(targets))


def language_model(with_projector: bool) -> nn.Module:
    st.manual_seed(0)
    first, second = (nn.TransformerBlock(DIM, 4, dropout=0.1, causal=True) for _ in range(2))
    start = [nn.Embedding(len(LETTERS), DIM), nn.SinusoidalPositions(LENGTH, DIM), first]
    end = [second, nn.Linear(DIM, len(LETTERS))]
    # A block ends with a LayerNorm, whose rows have the norm √DIM: the scale makes it 1.
    ball = st.OpenTopos(-1.0), st.LanguageWaveEncoder(-1.0, 0.5)
    middle = [
        nn.ZSpaceProjector(*ball),
        nn.PoincareLinear(DIM, DIM),
        nn.ZSpaceProjector(*ball, inverse=True),
    ]
    return nn.Packed(nn.Sequential(start + (middle if with_projector else []) + end), padding=0)


def train(model: nn.Module, epochs: int) -> list[float]:
    """The validation loss after each epoch."""
    names = random.Random(0).sample(NAMES, len(NAMES))
    training, validation = samples(names[100:]).shuffle(1).batched(32), samples(names[:100])
    optimizer = optim.AdamW(model.parameters(), lr=0.005)
    trainer = st.ModuleTrainer(optimizer=optimizer, scheduler=optim.CosineLR(epochs))
    loss = nn.CrossEntropy(ignore_index=0)
    history = trainer.fit(model, loss, training, epochs, validation.batched(100), progress=False)
    return [held_out.mean_loss for _, held_out in history.epochs if held_out is not None]


def sample(model: nn.Module, temperature: float = 0.6) -> str:
    """With the cache, each step computes only the newest character."""
    ids, cache = [1], nn.KVCache()
    while len(ids) < LENGTH:
        logits = model(st.Tensor(1, 1, ids[-1:]), cache=cache)[:, 1:]  # padding is never drawn
        ids.append(1 + st.sample_logits(logits, temperature=temperature).item())
        if ids[-1] == 1:
            break
    return "".join(LETTERS[i] for i in ids).strip()


def plot(curves: dict[str, list[float]]) -> str:
    low, high = (f(f(losses) for losses in curves.values()) for f in (min, max))
    parts = [
        '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 640 320" font-family="sans-serif" '
        'font-size="14" fill="#444"><rect width="640" height="320" fill="#fff"/>',
        '<path d="M60 30V280H620" fill="none" stroke="#999"/>',
        f'<text x="20" y="45">{high:.2f}</text><text x="20" y="275">{low:.2f}</text>',
        '<text x="60" y="20">validation loss per character</text>',
    ]
    for line, (name, losses) in enumerate(curves.items()):
        points = " ".join(
            f"{60 + 560 * (i + 1) / len(losses):.1f},{40 + 230 * (high - y) / (high - low):.1f}"
            for i, y in enumerate(losses)
        )
        colour = COLOURS[name]
        parts.append(
            f'<polyline points="{points}" fill="none" stroke="{colour}" stroke-width="2"/>'
        )
        parts.append(f'<text x="460" y="{50 + 20 * line}" fill="{colour}">{name}</text>')
    parts.append(f'<text x="620" y="302" text-anchor="end">epoch {len(losses)}</text></svg>\n')
    return "\n".join(parts)


def main(path: str | None = None, epochs: str = "15") -> None:
    curves = {}
    for with_projector, name in enumerate(COLOURS):
        model = language_model(bool(with_projector))
        curves[name] = train(model, int(epochs))
        print(f"{name}: loss {curves[name][-1]:.2f};", *(sample(model.eval()) for _ in range(5)))
    if path:
        pathlib.Path(path).write_text(plot(curves), encoding="utf-8")


if __name__ == "__main__":
    main(*sys.argv[1:])
