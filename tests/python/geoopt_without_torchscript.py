"""A plug-in for pytest, with which geoopt can be the tests' reference on a PyTorch that has no
`torch.jit.script`. It imports geoopt with that decorator as the identity."""

import importlib

import torch

if not hasattr(torch.jit, "script"):
    torch.jit.script = lambda function: function
    importlib.import_module("geoopt")
    del torch.jit.script
