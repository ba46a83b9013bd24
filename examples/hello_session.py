"""Averages two probability distributions, then fits a line to data with outliers."""

import spiraltorch as st
from spiraltorch.nn import Linear, MeanSquaredError, Sequential

session = st.SpiralSession(device="auto", curvature=-1.0, hyper_learning_rate=0.05, seed=0)

# Two distributions over three activities. Their barycenter is their normalised geometric mean,
# and a tape moves uniform weights to it in small steps.
activities = ["hiking", "cinema", "reading"]
ada, ben = st.Tensor(1, 3, [0.6, 0.35, 0.05]), st.Tensor(1, 3, [0.05, 0.35, 0.6])
middle = session.barycenter([ada, ben], entropy_weight=0.0)
weights = st.Tensor(1, 3, [1 / 3] * 3)
tape = session.hypergrad(*weights.shape())
for _ in range(300):
    session.align_hypergrad(tape, middle)
    tape.apply(weights)
shares = zip(activities, weights.tolist()[0], strict=True)
print("geometric mean:", ", ".join(f"{name} {share:.0%}" for name, share in shares))

# The sensor gives 3·volts - 1, but above 1 volt every fifth reading fails. The roundtable is a
# trimmed loss: it leaves out the ten samples of each batch that fit worst.
volts = [i / 100 for i in range(200)]
readings = [-4.0 if v > 1 and i % 5 == 0 else 3 * v - 1 for i, v in enumerate(volts)]
samples = st.dataset.from_tensors(st.Tensor(200, 1, volts), st.Tensor(200, 1, readings))
loader = samples.shuffle(0xC0FFEE).batched(50).prefetch(2)
for name, band_weights in (("all samples", (1, 1, 1)), ("a trimmed loss", (0, 1, 1))):
    model = session.prepare_module(Sequential([Linear(1, 1, name="line")]))
    trainer = session.trainer()
    schedule = session.roundtable(50, 1, top_k=10, weights=band_weights, by="row")
    for _ in range(400):
        session.train_epoch(trainer, model, MeanSquaredError(), loader, schedule)
    slope, offset = (parameter.item() for parameter in model.parameters())
    print(f"line fitted with {name}: {slope:.2f}·volts {offset:+.2f}")
