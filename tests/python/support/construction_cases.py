"""Random hierarchies and their ancestors, for the tests of constructed embeddings."""

import random

import networkx as nx
import numpy as np


def random_edges(nodes, seed=0, *, joins=0.0, roots=0.0, power=1.0, chain=0):
    """A chain above a random tree, which is deeper with a larger power."""
    chance = random.Random(seed)
    edges = [(i, i - 1) for i in range(1, chain + 1)]
    for i in range(chain + 1, nodes):
        if i > 1 and chance.random() < roots:
            edges.append((i, ""))
            continue
        for _ in range(2 if chance.random() < joins else 1):
            edges.append((i, chain + int((i - chain) * chance.random() ** (1 / power))))
    return [(str(child), str(parent)) for child, parent in edges]


def graph_of(hierarchy):
    """Edges lead from parents to children, by row."""
    graph = nx.DiGraph((parent, child) for child, parent, _ in hierarchy.edges)
    graph.add_nodes_from(range(len(hierarchy.nodes)))
    return graph


def true_ancestors(hierarchy):
    graph = graph_of(hierarchy)
    truth = np.zeros((len(graph), len(graph)), bool)
    for node in nx.topological_sort(graph):
        for parent in graph.predecessors(node):
            truth[node] |= truth[parent]
            truth[node, parent] = True
    return truth
