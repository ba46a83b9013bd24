"""A function of `map` may change its sample in place."""

import spiraltorch as st


def test_a_map_in_place_leaves_the_samples_as_they_are():
    def halve(x, y):
        x.copy_(x / 2)
        return x, y

    stored = st.Tensor(1, 1, [8])
    loader = st.dataset.from_vec([(stored, st.Tensor(1, 1))]).map(halve)
    assert [x.item() for _ in range(3) for x, _ in loader] == [4, 4, 4]
    assert stored.item() == 8
