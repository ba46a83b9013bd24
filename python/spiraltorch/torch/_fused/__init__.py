"""The operations of the layers, each with a formula and with kernels for the CPU and for GPUs.

`route` decides how a layer's call runs, and `operation` applies an operation along that route.
`curvature` gives formulas and kernels the curvature, and `exported` has the forms for an export.
"""
