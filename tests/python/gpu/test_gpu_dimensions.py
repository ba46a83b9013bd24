"""Vectors and numbers behave on a GPU as they do on the CPU."""

import pytest
from emulated_gpu import run


@pytest.mark.parametrize("gpu", ["cuda"], indirect=True)
def test_random_programs_give_numpys_shapes_values_and_slopes(gpu):
    program = """
from random_programs import check_gradients
for seed in range(20):
    check_gradients(seed, device)
x = st.linspace(-1.5, 1.5, 3, device=device)
made = [x.floor(), x.ceil(), x.round(), x.long(), st.arange(3, device=device)]
made += [st.randperm(3, device=device), st.randint(3, (3,), device=device)]
print(json.dumps([[y.device for y in made], [y.tolist() for y in made[:5]]]))
"""
    devices, values = run(gpu, program)
    assert {device.partition(":")[0] for device in devices} == {"cuda"}
    assert values == [[-2, 0, 1], [-1, 0, 2], [-2, 0, 2], [-1, 0, 1], [0, 1, 2]]
