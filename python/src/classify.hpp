// The bindings of the text classifier.
#pragma once

#include "bind.hpp"

void bind_classify(nb::module_& m);
void bind_classify_results(nb::module_& m);
