// The bindings of the text classifier.
#pragma once

#include <spiraltorch/classify/classifier.hpp>

#include "bind.hpp"

/// The predictions for many texts, with the index of the pandas object that held them, or None.
struct IndexedAnswers : st::PathAnswers {
  nb::object index;
};

void bind_classify_results(nb::module_& m);
void bind_classify(nb::module_& m);
