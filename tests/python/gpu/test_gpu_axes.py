"""Operations on up to six axes give NumPy's results on an emulated GPU."""

from emulated_gpu import run


def test_random_programs(gpu):
    program = """
from axis_programs import check_beside_numpy
seeds = range(3000, 3008) if device == "hip" else range(3008, 3030)
with st.SpiralSession(device):
    for seed in seeds:
        check_beside_numpy(seed)
    x = st.ones(9, 70, 33)
    print(json.dumps([x.device, (x @ x.permute(0, 2, 1)).mean().item()]))
"""
    device, mean = run(gpu, program)
    assert device.startswith(gpu[0]) and mean == 33


def test_recurrent_layers_convolutions_and_upsampling(gpu):
    program = """
from layer_cases import check_beside_the_cpu
check_beside_the_cpu(device, [0] if device == "hip" else [1, 2, 3])
print(json.dumps(st.host_detours(device)))
"""
    assert run(gpu, program) == 0
