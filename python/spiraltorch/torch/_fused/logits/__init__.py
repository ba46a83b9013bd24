"""Signed distances from hyperplanes. `operation` describes the modules."""
