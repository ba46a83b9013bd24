"""A copy of a `from_text` loader trains a model that accepts texts."""

import copy
import pickle

import pytest

import spiraltorch as st
from spiraltorch import dataset

TEXTS = ["red sofa", "big saw", "soft sofa", "hand saw"]
ENCODERS = {
    "ngrams": lambda: st.NgramEncoder(16, texts=TEXTS),
    "waves": lambda: st.LanguageWaveEncoder(-1.0, 0.5),
}


@pytest.mark.parametrize("copied", [copy.deepcopy, lambda x: pickle.loads(pickle.dumps(x))])
@pytest.mark.parametrize("encoder", ENCODERS)
def test_a_copy_keeps_the_encoder(encoder, copied):
    loader = dataset.from_text(TEXTS, ENCODERS[encoder](), [0, 1, 0, 1], 16).batched(4)
    model = st.nn.Linear(16, 2)
    trainer = st.ModuleTrainer(optimizer=st.optim.Adam(model.parameters(), lr=0.1))
    trainer.fit(model, st.nn.CrossEntropy(), copied(loader), epochs=1, progress=False)

    [(rows, _)] = loader
    expected = st.predict(model, rows).probabilities.data()
    assert st.predict(model, TEXTS).probabilities.data() == pytest.approx(expected)
    trainer.fit(model, st.nn.CrossEntropy(), loader, epochs=1, progress=False)  # does not warn
