"""Loaders of token windows, from every kind of source."""

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn
from spiraltorch.dataset import from_tokens

TOKENS = np.random.default_rng(0).integers(50_257, size=101)


def saved(array, folder):
    np.save(folder / "tokens.npy", array)
    return folder / "tokens.npy"


SOURCES = {
    "list": lambda _: TOKENS.tolist(),
    "array": lambda _: TOKENS,
    "row": lambda _: st.Tensor(1, len(TOKENS), TOKENS.tolist()),
    "column": lambda _: st.Tensor(len(TOKENS), 1, TOKENS.tolist()),
    "indices": lambda _: st.IndexTensor(TOKENS),
    "file": lambda folder: saved(TOKENS.astype("u2"), folder),
    "file of a row": lambda folder: str(saved(TOKENS[None].astype(">i4"), folder)),
}


@pytest.mark.parametrize(("seq_len", "stride"), [(10, None), (7, 1), (3, 11), (100, None)])
@pytest.mark.parametrize("source", SOURCES)
def test_windows_and_their_targets(tmp_path, source, seq_len, stride):
    loader = from_tokens(SOURCES[source](tmp_path), seq_len, stride)
    windows = np.lib.stride_tricks.sliding_window_view(TOKENS, seq_len + 1)[:: stride or seq_len]
    rows = st.dataset.from_tensors(windows[:, :-1].astype("f4"), windows[:, 1:].astype("f4"))
    assert len(loader) == len(windows)
    for adapt in (lambda x: x, lambda x: x.shuffle(1).batched(4).prefetch(2)):
        found, expected = ([(x.tolist(), y.tolist()) for x, y in adapt(a)] for a in (loader, rows))
        assert found == expected


@pytest.mark.parametrize("dtype", ["uint16", np.uint16, np.dtype("int32"), "int64", np.uint32])
def test_a_file_without_a_header_is_read_with_its_type(tmp_path, dtype):
    TOKENS.astype(dtype).tofile(tmp_path / "train.bin")
    ((x, y),) = from_tokens(tmp_path / "train.bin", 100, dtype=dtype)
    assert x.tolist() == [TOKENS[:-1].tolist()] and y.tolist() == [TOKENS[1:].tolist()]


def test_a_type_that_does_not_fit_the_source_is_refused(tmp_path):
    raw = tmp_path / "train.bin"
    TOKENS.astype("uint16").tofile(raw)
    for tokens, dtype, message in [
        (raw, None, 'got no .npy file; .* dtype="uint16"'),
        (raw, "int32", "202 bytes, expected a multiple of 4"),
        (raw, "float16", "expected an integer type"),
        (raw, np.dtype(">u2"), "expected an integer type"),
        (saved(TOKENS, tmp_path), "int64", "omit dtype"),
    ]:
        with pytest.raises(ValueError, match=message):
            from_tokens(tokens, 10, dtype=dtype)
    with pytest.raises(TypeError, match="only to the path of a file"):
        from_tokens(TOKENS, 10, dtype="uint16")


def test_training_resumes_within_an_epoch(tmp_path):
    class Saves:
        def on_batch_end(self, state):
            if (state.epoch, state.batch) == (1, 2):
                state.trainer.checkpoint(tmp_path / "checkpoint")

    def train(seed, resumes):
        st.manual_seed(seed)
        model = nn.Packed(nn.Sequential(nn.Embedding(7, 4), nn.Linear(4, 7)))
        trainer = st.ModuleTrainer(optimizer=st.optim.Adam(model.parameters()))
        if resumes:
            trainer.resume(tmp_path / "checkpoint", model)
        batches = from_tokens(path, 5).shuffle(1).batched(4).prefetch(2)
        callbacks = [] if resumes else [Saves()]
        trainer.fit(model, nn.CrossEntropy(), batches, 3, progress=False, callbacks=callbacks)
        return [p.tolist() for p in model.parameters()]

    path = saved(TOKENS % 7, tmp_path)
    assert train(0, resumes=False) == train(1, resumes=True)


@pytest.mark.parametrize(
    ("tokens", "seq_len", "stride", "message"),
    [
        (np.zeros((5, 5)), 2, 1, "one row or column"),
        (np.zeros(5), 5, 1, "more than 5 tokens"),
        (np.zeros(5), 0, 1, "seq_len: got 0"),
        (np.zeros(5), 2, 0, "stride: got 0"),
    ],
)
def test_bad_arguments_are_refused(tmp_path, tokens, seq_len, stride, message):
    for source in (tokens, saved(tokens, tmp_path)):
        with pytest.raises(st.InvalidArgument, match=message):
            from_tokens(source, seq_len, stride)


def test_a_rewritten_file_is_read_with_its_new_header(tmp_path):
    loader = from_tokens(saved(np.arange(3, dtype="u2"), tmp_path), 2)
    assert [y.tolist() for _, y in loader] == [[[1, 2]]]
    saved(np.arange(5, 10), tmp_path)
    assert [y.tolist() for _, y in loader] == [[[6, 7]], [[8, 9]]]


@pytest.mark.parametrize("dtype", ["uint8", "int16", "uint16", "int32"])
@pytest.mark.parametrize("stride", [3, 7, 9000])
def test_shuffled_windows_of_a_file_are_those_in_memory(dtype, stride, tmp_path):
    tokens = np.random.default_rng(0).integers(250, size=50_000).astype(dtype)
    tokens.tofile(tmp_path / "tokens.bin")
    of_file = from_tokens(tmp_path / "tokens.bin", 7, stride=stride, dtype=dtype)
    windows = np.lib.stride_tricks.sliding_window_view(tokens, 8)[::stride]
    in_memory = st.dataset.from_tensors(windows[:, :-1], windows[:, 1:])
    for own, expected in zip(
        *(x.shuffle(0).batched(500) for x in (of_file, in_memory)), strict=True
    ):
        assert [x.tolist() for x in own] == [x.tolist() for x in expected]
