"""Calls of the kernels. `calls` makes them for either device, and `gpu` launches a GPU's."""
