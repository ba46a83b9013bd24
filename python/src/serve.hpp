// The binding of the HTTP server.
#pragma once

#include "bind.hpp"

void bind_serve(nb::module_& m);
