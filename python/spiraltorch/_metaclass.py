"""The metaclass of the native classes, under the name by which pickles refer to it.

cloudpickle sends a script's subclass of `nn.Module` by value, and has to import its metaclass.
"""

from ._core import Module

nb_type = type(Module)
