#pragma once

// Hierarchical text classification: `PathClassifier`, its options and its report.
#include "spiraltorch/classify/classifier.hpp"
#include "spiraltorch/classify/options.hpp"
#include "spiraltorch/classify/report.hpp"
#include "spiraltorch/classify/texts.hpp"
