"""Embedding tables take AdaGrad's step by rows."""

import numpy as np
import pytest
from checkpoint_facts import change_facts

import spiraltorch as st
from spiraltorch import nn, optim

pytestmark = pytest.mark.filterwarnings("error")
BATCHES = [[5, 1, 5], [1, 0], [2, 1]]
CE = nn.CrossEntropy()


def gradients_of(table, rows):
    (table(st.tensor(rows, dtype="float32")) - 0.2).pow(2).sum().backward()
    return table.weight.detach().numpy().astype(float), table.weight.grad.numpy().astype(float)


@pytest.mark.parametrize("count", [6, 500], ids=["dense", "rows"])
@pytest.mark.parametrize(("std", "rate"), [(1, 0.05), (0.001, 0.05), (1, 0.01), (1, 0.5)])
@pytest.mark.parametrize("earlier", [0, 9])
def test_rows_follow_the_formula(count, std, rate, earlier, device):
    session = st.SpiralSession(device, seed=0, hyper_learning_rate=rate)
    table, trainer = session.prepare_module(nn.Embedding(count, 3, std=std)), session.trainer()
    table.weight.tape.set_step_count(earlier)
    sums, entry = np.full((count, 1), 1e-60), None
    for k, rows in enumerate(BATCHES, 1):
        w, g = gradients_of(table, rows)
        trainer.apply_step(table)
        sums += (g * g).mean(1, keepdims=True)
        if entry is None or earlier + k - 1 < 8 or (earlier + k - 1) % 2 == 0:  # it is measured
            entry = max(np.sqrt((w * w).mean()), 0.05)
        length = 0.5 * entry * min(1, rate / 0.05) * np.sqrt(k / (earlier + k))
        np.testing.assert_allclose(table.weight.tolist(), w - length * g / sums**0.5, atol=1e-5)


@pytest.mark.parametrize("count", [6, 500], ids=["dense", "rows"])
def test_a_points_first_step_has_one_length_wherever_it_lies(count):
    ball = st.PoincareBall()
    before = ball.expmap0(st.Tensor.randn(count, 4, seed=1) * 0.5)
    table = st.SpiralSession("cpu").prepare_module(nn.PoincareEmbedding.from_pretrained(before, -1))
    table.weight.tape.set_step_count(0)
    gradients_of(table, [5, 1])
    st.ModuleTrainer().apply_step(table)
    expected = [0.5 * 0.6 * 4**0.5 * (row in (5, 1)) for row in range(count)]
    np.testing.assert_allclose(ball.dist(before, table.weight).data(), expected, atol=1e-3)


def test_a_scheduler_shortens_the_step_in_proportion():
    def change(factor):
        st.manual_seed(0)
        table, scheduler = nn.Embedding(6, 3), optim.StepLR(1, factor)
        trainer = st.ModuleTrainer(scheduler=scheduler)
        trainer.fit(table, CE, [([[1]], [[0]])], 1, progress=False)
        before = np.array(table.weight.tolist())
        trainer.train_epoch(table, CE, [([[2]], [[0]])])
        return table.weight.tolist() - before

    assert np.abs(change(0.5)).max() > 0.1
    np.testing.assert_allclose(change(0.25), change(0.5) / 2, atol=1e-6)


def bigrams():
    """Returns the transition probabilities of a chain, and pairs that were drawn from it."""
    random = np.random.default_rng(0)
    chain, x = random.dirichlet(np.full(20, 0.3), 20), random.integers(20, size=6000)
    y = (random.random((len(x), 1)) > chain[x].cumsum(1)[:, :-1]).sum(1)
    return chain, x, y


def loader_of(x, y):
    return st.dataset.from_tensors(np.float32(x), np.float32(y)).shuffle(0).batched(64)


def test_a_bigram_table_nears_the_likelihood_of_the_true_chain():
    (chain, x, y), session = bigrams(), st.SpiralSession("cpu", seed=0)
    history = session.trainer().fit(nn.Embedding(20, 20), CE, loader_of(x, y), 4, progress=False)
    assert history[-1][0].mean_loss < -np.log(chain[x, y]).mean() + 0.1


@pytest.mark.parametrize("kind", [nn.Embedding, nn.PoincareEmbedding])
@pytest.mark.parametrize("count", [20, 2000], ids=["dense", "rows"])
def test_resuming_gives_the_same_bits(kind, count, tmp_path):
    class Stores:
        def on_batch_end(self, state):
            if state.trainer.step == 37:
                state.trainer.checkpoint(tmp_path / "run")

    pairs = bigrams()[1:]
    table, other, second = kind(count, 20), kind(count, 20), st.ModuleTrainer()
    st.ModuleTrainer().fit(table, CE, loader_of(*pairs), 2, callbacks=[Stores()], progress=False)
    second.resume(tmp_path / "run", other)
    second.fit(other, CE, loader_of(*pairs), 2, progress=False)
    assert other.weight.data() == table.weight.data()


def test_a_damaged_typical_entry_is_refused(tmp_path):
    table, trainer = nn.Embedding(6, 3), st.ModuleTrainer()
    trainer.train_epoch(table, CE, [([[1]], [[0]])])
    trainer.checkpoint(tmp_path / "run")
    change_facts(tmp_path / "run", lambda f: f["table_entries"].update({"embedding::weight": -1}))
    with pytest.raises(st.FormatError, match="typical entry"):
        trainer.resume(tmp_path / "run", table)
