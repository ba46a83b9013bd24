"""What `progress=True` shows, in a notebook and elsewhere."""

import logging
import sys
import types

import pytest
from view_browser import PEOPLE

import spiraltorch as st
from spiraltorch import nn, optim
from spiraltorch.embed import Hierarchy, HierarchyEmbedding


@pytest.fixture(scope="module")
def people():
    return Hierarchy.from_edges(PEOPLE)


class Notebook:
    """What the library uses of IPython, in a notebook's process."""

    def __init__(self):
        self.shown = []
        self.display = types.SimpleNamespace(HTML=str, display=self._display)

    def get_ipython(self):
        return types.SimpleNamespace(kernel=object())

    def _display(self, page, display_id):
        assert display_id is True
        self.shown.append(page)
        return types.SimpleNamespace(update=self.shown.append)


@pytest.fixture
def notebook(monkeypatch):
    here = Notebook()
    monkeypatch.setitem(sys.modules, "IPython", here)
    return here


def test_progress_is_a_bar_in_a_notebook(notebook, capsys, people):
    embedding = HierarchyEmbedding(dim=2, epochs=30, burn_in=0)
    assert embedding.fit(people, progress=True)
    assert notebook.shown[0].startswith('<progress value="1" max="30"')
    assert notebook.shown[-1].startswith('<progress value="30" max="30"')
    assert "epoch 30/30  loss " in notebook.shown[-1]
    assert capsys.readouterr() == ("", "")


def test_trainer_progress_is_a_bar_in_a_notebook(notebook, capsys):
    net = nn.Linear(1, 1)
    trainer = st.ModuleTrainer(optimizer=optim.SGD(net.parameters(), lr=0.01))
    x = st.Tensor(3, 1, [1, 2, 3])
    loader = st.dataset.from_tensors(x, 2 * x).batched(1)
    trainer.fit(net, nn.MeanSquaredError(), loader, 3, progress=True)
    assert notebook.shown[-1].startswith('<progress value="3" max="3"')
    assert "epoch 3/3  loss " in notebook.shown[-1]
    assert capsys.readouterr() == ("", "")


@pytest.mark.usefixtures("late_bars")
def test_progress_is_logged_elsewhere(capsys, caplog, people):
    embedding = HierarchyEmbedding(dim=2, epochs=30, burn_in=0)
    assert embedding.fit(people, progress=True)
    lines = caplog.messages
    assert lines[0].startswith("epoch 1/30  loss ") and lines[-1].startswith("epoch 30/30")
    assert 5 < len(lines) < 15
    caplog.clear()
    assert embedding.fit(people, progress=False) and caplog.messages == []
    assert capsys.readouterr().err == ""


def test_a_short_fit_shows_no_progress(capsys, caplog, people):
    embedding = HierarchyEmbedding(dim=2, epochs=30, burn_in=0)
    caplog.set_level(logging.INFO, logger="spiraltorch")
    assert embedding.fit(people, progress=True) and caplog.messages == []  # too short
    assert capsys.readouterr().err == ""
    with pytest.raises(TypeError, match="expected True, False, None or a callable"):
        embedding.fit(people, progress=3)
