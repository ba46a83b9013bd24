"""The unit of length in which layers store their biases, so that they learn as Euclidean ones do.

A Euclidean batch norm gives each of n channels the deviation 1, and so gives a point the norm √n.
The optimisers' usual settings suit biases of that scale. Here such a point has the radius 0.25, so
one Euclidean unit is the distance 0.25/√n. With the radius 1, deep networks in the ball diverge.
"""

from .._manifolds import Manifold, PoincareBall

_RADIUS = 0.25


def distance_unit(channels: int) -> float:
    """Returns the distance that stands for 1 in a Euclidean network with so many channels."""
    return float(_RADIUS * channels**-0.5)


def coordinate_unit(channels: int, manifold: Manifold) -> float:
    """Returns that distance as a coordinate at the origin, where the ball's are half as long."""
    return distance_unit(channels) / (2 if isinstance(manifold, PoincareBall) else 1)
