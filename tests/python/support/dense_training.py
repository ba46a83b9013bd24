"""Regressions by dense networks without tapes, whose steps an NVIDIA GPU fuses into one launch."""

import itertools

import numpy as np

import spiraltorch as st


def batches_of(sizes, rows, count=24, shifts=None):
    """`shifts` maps the index of a batch to a number that is added to its inputs."""
    random = np.random.default_rng(rows + count)
    truth = random.normal(size=(sizes[0], sizes[-1])) / sizes[0] ** 0.5
    batches = []
    for index in range(count):
        x = random.normal(size=(rows, sizes[0]))
        y = x @ truth + random.normal(size=(rows, sizes[-1])) / 4
        x += (shifts or {}).get(index, 0)
        batches.append((st.Tensor(x.astype(np.float32)), st.Tensor(y.astype(np.float32))))
    return batches


class Training:
    """A network with layers of these sizes, and its trainer. It sets the global seed."""

    def __init__(self, device, sizes, batches_at_once=1024):
        st.manual_seed(1)
        with st.SpiralSession(device=device, seed=1, fallback_learning_rate=0.01) as session:
            layers = []
            for pair in itertools.pairwise(sizes):
                layers += [st.nn.Linear(*pair), st.nn.Relu()]
            self.model = st.nn.Sequential(*layers[:-1])
        self.trainer = session.trainer()
        self.trainer.set_batches_at_once(batches_at_once)

    def run_epoch(self, batches):
        return self.trainer.train_epoch(self.model, st.nn.MeanSquaredError(), batches)

    def weights(self):
        return np.concatenate([np.ravel(p.tolist()) for p in self.model.parameters()])
