"""A hierarchy as an HTTP service: a JSON API, reconciliation for OpenRefine, and a page."""

from ._core import Server

__all__ = ["Server"]
