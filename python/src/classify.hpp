// The bindings of the text classifier.
#pragma once

#include "bind.hpp"

void bind_classify(nb::module_& m);
