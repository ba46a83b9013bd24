"""Help texts of the native classes and their attributes. Importing this package attaches them.

A text here replaces the binding's. A native method's docstring is read-only, so the text of its
class explains the rules that it lacks. `tools/make_stubs.sh` copies all texts into the stubs.

Every `import spiraltorch` runs these files, and each costs time. So keep them few, and let them
import nothing but the core.
"""

from . import _attributes, _training, _zspace  # noqa: F401
