// Converts between Python objects and metrics.
#pragma once

#include <memory>
#include <spiraltorch/train/metric.hpp>
#include <spiraltorch/train/stats.hpp>
#include <vector>

#include "bind.hpp"

/// A metric from a name, a Metric, or a callable of (prediction, target) over all rows; TypeError
/// otherwise. The result is a prototype: accumulate in a copy from `fresh`.
[[nodiscard]] std::shared_ptr<const st::Metric> metric_from(nb::handle object);
/// Like `metric_from`, for an iterable of metrics or a single one.
[[nodiscard]] std::vector<std::shared_ptr<const st::Metric>> metrics_from(nb::handle objects);
/// Converts metric values to a dict by name.
[[nodiscard]] NumberDict dict_of(const st::MetricValues& metrics);
