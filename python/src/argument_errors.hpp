#pragma once

// This header is included before nanobind's own sources. If a call matches no signature, nanobind
// lists all signatures, and it has no hook for that message. Its calls of PyErr_SetString are
// therefore redirected to a function in errors.cpp, which rewrites the message as one line.
#include <Python.h>

void set_binding_error(PyObject* type, const char* message);

#if defined(SPIRALTORCH_IN_NANOBIND)
#define PyErr_SetString set_binding_error  // NOLINT(readability-identifier-naming)
#endif
