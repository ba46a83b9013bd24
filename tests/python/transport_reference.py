"""Transport energies by an independent method."""

import numpy as np


def way(a, b, places, cost=None):
    """Σ mass · squared distance of the best plan, by linear programming."""
    from scipy.optimize import linprog
    from scipy.spatial.distance import cdist

    n = len(a)
    sums = np.zeros((2 * n, n * n))
    for i in range(n):
        sums[i, i * n : (i + 1) * n] = 1
        sums[n + i, i::n] = 1
    marginals = np.concatenate([a, b])
    cost = cdist(places, places) ** 2 if cost is None else cost
    return linprog(cost.ravel(), A_eq=sums[:-1], b_eq=marginals[:-1], method="highs").fun


def least_energy(a, b, places):
    """Of a barycenter on these cells: each pair of cells meets at the cell that is best for it."""
    from scipy.spatial.distance import cdist

    squares = cdist(places, places) ** 2
    return way(a, b, places, (squares[:, None] + squares[None]).min(2))
