"""An array of another library, which can be read through DLPack alone."""


class OnlyDLPack:
    """Wraps an array, and hides its shape, buffer, length and items."""

    def __init__(self, array):
        self.array = array

    def __dlpack__(self, **options):
        return self.array.__dlpack__(**options)

    def __dlpack_device__(self):
        return self.array.__dlpack_device__()
