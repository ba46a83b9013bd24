"""The HGCN of bench_graph.py in plain PyTorch, with a CSR matrix and the textbook formulas.

It takes the same shortcuts as the library: it multiplies features directly, leaves out maps that
cancel, and stores the transposed matrix for the backward pass.
"""

# mypy: disable-error-code="import-not-found,misc,no-any-return,no-untyped-call"

from typing import Any

import numpy as np
import torch
from graph_sets import Graph
from torch import Tensor, nn
from torch.nn import functional

RIM = 1 - 1e-5


class SparseProduct(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, matrix: Tensor, transposed: Tensor, x: Tensor) -> Tensor:
        ctx.transposed = transposed
        return matrix @ x

    @staticmethod
    def backward(ctx: Any, gradient: Tensor) -> tuple[None, None, Tensor]:
        return None, None, ctx.transposed @ gradient


def expmap0(v: Tensor, root: Any) -> Tensor:
    length = v.norm(dim=1, keepdim=True).clamp_min(1e-15) * root
    return v * (length.tanh().clamp_max(RIM) / length)


def logmap0(x: Tensor, root: Any) -> Tensor:
    length = x.norm(dim=1, keepdim=True).clamp_min(1e-15) * root
    return x * (length.clamp_max(RIM).atanh() / length)


def mobius_add(x: Tensor, y: Tensor, kappa: Any) -> Tensor:
    xx, yy, xy = kappa * x.square().sum(1, keepdim=True), kappa * y.square().sum(), kappa * x @ y.T
    divisor = 1 + 2 * xy + xx * yy
    return (1 + 2 * xy + yy) / divisor * x + (1 - xx) / divisor * y


def both_ways(matrix: Any, device: str) -> list[Tensor]:
    return [
        torch.sparse_csr_tensor(a.indptr, a.indices, a.data, a.shape, device=device)
        for a in (matrix, matrix.T.tocsr())
    ]


class Training(nn.Module):
    def __init__(self, graph: Graph, adjacency: Any, learnable: bool, dropout: float, device: str):
        super().__init__()
        self.dropout = dropout
        self.nodes, columns = graph.features.shape
        if isinstance(graph.features, np.ndarray):
            self.features = [torch.tensor(graph.features, device=device)]
        else:
            self.features = both_ways(graph.features, device)
        self.edges = torch.tensor(graph.edges, device=device).long()
        self.labels = (torch.arange(2 * len(self.edges), device=device) < len(self.edges)).float()
        self.matrices = both_ways(adjacency, device)

        self.layers = nn.ModuleList([nn.Linear(columns, 16), nn.Linear(16, 16)])
        self.log_curvature = nn.Parameter(torch.zeros(())) if learnable else None
        self.to(device)
        self.optimizer = torch.optim.Adam(self.parameters(), 0.01, fused=True)

    def squared_distances(self, pairs: Tensor) -> Tensor:
        kappa = 1.0 if self.log_curvature is None else self.log_curvature.exp()
        root, tangents = kappa**0.5, self.features[0]
        for layer in self.layers:
            weight = functional.dropout(layer.weight, self.dropout)
            if tangents.is_sparse_csr:
                product = SparseProduct.apply(*self.features, weight.T.contiguous())
            else:
                product = functional.linear(tangents, weight)
            points = mobius_add(expmap0(product, root), expmap0(layer.bias[None], root), kappa)
            tangents = SparseProduct.apply(*self.matrices, logmap0(points, root)).relu()

        points = expmap0(tangents, root)
        scales = (1 - kappa * points.square().sum(1)).rsqrt()
        first, second = pairs.T.contiguous()
        gaps = (points.index_select(0, first) - points.index_select(0, second)).norm(dim=1)
        sines = root * gaps * scales.index_select(0, first) * scales.index_select(0, second)
        return sines.asinh().square() * (4 / kappa)

    def negatives(self) -> Tensor:
        """Random pairs, which are not checked against the graph."""
        return torch.randint_like(self.edges, self.nodes)

    def epoch(self, negatives: Tensor | None = None) -> float:
        self.optimizer.zero_grad()
        pairs = torch.cat([self.edges, self.negatives() if negatives is None else negatives])
        logits = 2 - self.squared_distances(pairs)
        loss = functional.binary_cross_entropy_with_logits(logits, self.labels)
        loss.backward()
        self.optimizer.step()
        return loss.item()
