// The bindings of embedding tables.
#pragma once

#include "bind.hpp"

void bind_sampled(nb::module_& m);
