"""Attention on the hyperboloid. `choice` chooses its precision and its implementation."""
