"""Compares two hierarchies."""


def links(h):
    return {(h.nodes[child], h.nodes[parent], weight) for child, parent, weight in h.edges}


def same(one, other):
    return links(one) == links(other) and dict(zip(one.nodes, one.labels, strict=True)) == dict(
        zip(other.nodes, other.labels, strict=True)
    )
