"""Runs nanobind's stub generator with the attribute descriptions of `spiraltorch._help`.

The generator reads only a getter's own docstring, and those descriptions belong to the property.
tools/make_stubs.sh passes the arguments.
"""

# mypy: disable-error-code="import-untyped, misc"

from typing import Any

from nanobind import stubgen


class Generator(stubgen.StubGen):
    described: property | None = None

    def put_property(self, prop: property, name: str | None) -> None:
        # A property that nobody has described shows its getter's signature.
        self.described = prop if prop.__doc__ != prop.fget.__doc__ else None
        super().put_property(prop, name)
        self.described = None

    def put_nb_overload(self, fn: Any, sig: Any, *others: Any, **options: Any) -> None:
        if self.described is not None and fn is self.described.fget:
            sig = (sig[0], self.described.__doc__, sig[2])
        super().put_nb_overload(fn, sig, *others, **options)


if __name__ == "__main__":
    stubgen.StubGen = Generator
    stubgen.main()
