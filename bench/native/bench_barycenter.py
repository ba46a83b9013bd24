"""Transport barycenters beside POT: python bench/native/bench_barycenter.py [PART...]

It needs POT, scikit-learn and Pillow. All times are CPU seconds on one thread, for one density.
Images are compared with their closed forms. The colours are those of scikit-learn's two sample
photographs, and are compared with the linear program's optimum. The parts are colours, images,
centred and hard. The digits of centred are MNIST's if the variable MNIST names the file
t10k-images-idx3-ubyte.gz, and else scikit-learn's, enlarged.
"""

import gzip
import os
import pathlib
import resource
import sys
import warnings

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from timing import timed

os.environ.update(SPIRALTORCH_NUM_THREADS="1", OPENBLAS_NUM_THREADS="1", OMP_NUM_THREADS="1")

import numpy as np
import ot  # type: ignore[import-not-found]
from scipy.linalg import sqrtm  # type: ignore[import-untyped]
from sklearn.datasets import load_digits, load_sample_images  # type: ignore[import-untyped]

import spiraltorch as st

Array = np.typing.NDArray[np.float64]


def ours(densities: Array, positions: Array | None = None) -> Array:
    result = st.z_space_barycenter(
        list(densities), mode="transport", positions=positions, progress=False
    )
    return np.asarray(result["density"], float).reshape(densities.shape[1:])


def gaussians(side: int) -> Array:
    """Three Gaussians and their barycenter (Álvarez-Esteban et al. 2016)."""
    means = np.array([[0.3, 0.3], [0.7, 0.65], [0.35, 0.7]]) * side
    spreads = np.array([[[4, 2], [2, 2]], [[1, -0.5], [-0.5, 4]], [[1, 0], [0, 1]]]) * side**2 / 1e3
    centre = spreads[0]
    for _ in range(200):
        root = sqrtm(centre)
        centre = np.mean([sqrtm(root @ spread @ root) for spread in spreads], 0)
    images = []
    for mean, spread in zip([*means, means.mean(0)], [*spreads, centre], strict=True):
        x = np.moveaxis(np.indices((side, side)), 0, -1) - mean
        images.append(np.exp(-0.5 * (x @ np.linalg.inv(spread) * x).sum(-1)))
    return np.array(images)


def rectangles(side: int) -> Array:
    """Three rectangles and their barycenter, which has their mean corners."""
    corners = np.array([[4, 16, 6, 42], [30, 60, 48, 60], [41, 59, 3, 21], [25, 45, 19, 41]])
    images = np.zeros((4, side, side))
    for image, (top, bottom, left, right) in zip(images, corners * side // 64, strict=True):
        image[top:bottom, left:right] = 1
    return images


def compare_images() -> None:
    print("| three images | L1 error | seconds | POT's error | POT's seconds | × |")
    for make in (gaussians, rectangles):
        for side in (64, 128, 256):
            images = make(side)
            images /= images.sum((1, 2), keepdims=True)
            seconds, mine = timed(ours, images[:3])
            peer, theirs = timed(ot.bregman.convolutional_barycenter2d_debiased, images[:3], 0.004)
            errors = [np.abs(found - images[3]).sum() for found in (mine, theirs)]
            print(
                f"| {make.__name__}, {side}² | {errors[0]:.3f} | {seconds:.3f} | {errors[1]:.3f} "
                f"| {peer:.2f} | {peer / seconds:.1f} |",
                flush=True,
            )


def shapes(side: int) -> Array:
    """A ring, a square and a cross around one centre."""
    a, b = np.abs(np.indices((side, side)) / side - 0.5)
    r = np.hypot(a, b)
    ring, cross = (r > 0.15) & (r < 0.25), (np.minimum(a, b) < 0.05) & (r < 0.28)
    return np.array([ring, np.maximum(a, b) < 0.2, cross], float)


def digits() -> Array:
    """Ten handwritten threes."""
    if "MNIST" not in os.environ:
        data = load_digits()
        return np.array([np.kron(x, np.ones((3, 3))) for x in data.images[data.target == 3][:10]])
    pixels = gzip.decompress(pathlib.Path(os.environ["MNIST"]).read_bytes())
    threes = [18, 30, 32, 44, 51, 63, 68, 76, 87, 90]
    return np.frombuffer(pixels, "u1", offset=16).reshape(-1, 28, 28)[threes].astype(float)


def compare_centred() -> None:
    print("| centred images | seconds | POT's seconds | × | to read the energy | for a gradient |")
    cases = {"ten digits": digits(), "shapes, 64²": shapes(64), "shapes, 128²": shapes(128)}
    for name, images in cases.items():
        images /= images.sum((1, 2), keepdims=True)
        seconds, _ = timed(ours, images)
        peer, _ = timed(ot.bregman.convolutional_barycenter2d_debiased, images, 0.004)
        result = st.z_space_barycenter(list(images), mode="transport", progress=False)
        trace = st.SpiralSession(device="cpu").trace(images[0])
        gradient, _ = timed(lambda t, b: t.with_barycenter(b).objective_gradient(), trace, result)
        energy, _ = timed(result.get, "kl_energy")
        print(
            f"| {name} | {seconds:.3f} | {peer:.2f} | {peer / seconds:.1f} | {energy:.2f} "
            f"| {gradient:.4f} |"
        )


def time_hard_cases() -> None:
    random = np.random.default_rng(0)
    colours = np.indices((32, 32, 32), float).reshape(3, -1).T
    palettes = np.zeros((5, len(colours)))
    for palette in palettes:
        palette[random.choice(len(colours), 8, replace=False)] = 0.1 + random.random(8)
    cases = {
        "two densities on 1,000 scattered points": (
            random.random((2, 1000)),
            random.random((1000, 2)),
        ),
        "five palettes of eight colours among 32³": (palettes, colours),
        "two 128² images of white noise": (random.random((2, 128, 128)), None),
    }
    for name, arguments in cases.items():
        print(f"{name}: {timed(ours, *arguments)[0]:.2f} s", flush=True)


def histograms(bins: int) -> tuple[Array, Array]:
    """The photographs' colour histograms, and the colour of each bin."""
    pixels = [image.reshape(-1, 3) for image in load_sample_images().images]
    counts = np.array([np.histogramdd(p, bins, [(0, 256)] * 3)[0].ravel() for p in pixels])
    colours = (np.indices((bins,) * 3).reshape(3, -1).T + 0.5) / bins
    return counts / counts.sum(1, keepdims=True), colours


def excess(density: Array, ends: Array, costs: Array) -> float:
    """By how many percent a density's objective exceeds the optimum."""
    first, second = (costs[end > 0] for end in ends)
    meeting = np.array([(row + second).min(1) for row in first])
    least = ot.emd2(*(end[end > 0] for end in ends), meeting, numItermax=10**8)
    found = sum(ot.emd2(density / density.sum(), end, costs, numItermax=10**8) for end in ends)
    return float(100 * (found / least - 1))


def compare_colours() -> None:
    seconds, _ = timed(ours, *histograms(32))
    peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024
    print(f"32³ colours: {seconds:.1f} s; the whole process peaked at {peak:.0f} MB")
    print("| two histograms | above the optimum | seconds | POT's | POT's seconds | × |")
    for bins in (8, 12):
        ends, colours = histograms(bins)
        costs = ot.dist(colours)
        seconds, mine = timed(ours, ends, colours)
        peer, theirs = timed(ot.bregman.barycenter, ends.T, costs, 0.002)
        print(
            f"| {bins}³ colours | {excess(mine, ends, costs):.3f}% | {seconds:.3f} "
            f"| {excess(theirs, ends, costs):.3f}% | {peer:.2f} | {peer / seconds:.0f} |",
            flush=True,
        )


if __name__ == "__main__":
    warnings.simplefilter("ignore")
    parts = {"colours": compare_colours, "images": compare_images}
    parts |= {"centred": compare_centred, "hard": time_hard_cases}
    for name in sys.argv[1:] or parts:
        parts[name]()
