"""Transport energies by an independent method."""

import numpy as np


def transport_cost(a, b, points, cost=None):
    """The optimal transport cost, by linear programming. The default is the squared distance."""
    from scipy.optimize import linprog
    from scipy.spatial.distance import cdist

    n = len(a)
    sums = np.zeros((2 * n, n * n))
    for i in range(n):
        sums[i, i * n : (i + 1) * n] = 1
        sums[n + i, i::n] = 1
    marginals = np.concatenate([a, b])
    cost = cdist(points, points) ** 2 if cost is None else cost
    return linprog(cost.ravel(), A_eq=sums[:-1], b_eq=marginals[:-1], method="highs").fun


def least_energy(a, b, points):
    """The least energy of a barycenter on these cells, where each pair meets at its best cell."""
    from scipy.spatial.distance import cdist

    squares = cdist(points, points) ** 2
    return transport_cost(a, b, points, (squares[:, None] + squares[None]).min(2))
