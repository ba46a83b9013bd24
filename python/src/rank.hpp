#pragma once

#include <cstdint>
#include <optional>
#include <spiraltorch/ops/rank.hpp>
#include <spiraltorch/session/spiral_session.hpp>
#include <string>
#include <vector>

#include "arrays.hpp"
#include "bind.hpp"

/// RankPlan as Python holds it: shared with the memo.
struct PyRankPlan {
  st::SharedPlan plan;
};

/// A delimiter or a decimal mark, where one is given; `invalid_value` for longer texts.
[[nodiscard]] std::optional<char> character(const char* op, const char* what,
                                            const std::optional<std::string>& given);
/// The number at `position` of a sequence that names rows of a table; `out_of_range` at once, as
/// the sequence may be endless.
[[nodiscard]] std::int64_t row_number(const char* op, nb::handle object, std::int64_t position,
                                      std::int64_t rows);

/// A number below 2⁶⁴; TypeError for other objects, `invalid_value` outside.
[[nodiscard]] std::uint64_t word(const char* op, const char* what, nb::handle object);

using Launches = nb::typed<nb::tuple, st::Launch, nb::ellipsis>;
[[nodiscard]] Launches launches_of(const std::vector<st::Launch>& launches);

/// `plan(kind, rows, cols, k)` for a device string.
[[nodiscard]] PyRankPlan make_plan(nb::handle kind, nb::handle rows, nb::handle cols, nb::handle k,
                                   const std::string& device);

/// The dict that `SpiralSession.trace` takes as `sot`.
[[nodiscard]] st::TracePlanOptions trace_plan_options(const nb::dict& options);

void bind_rank_plan(nb::module_& m);
void bind_index_tensor(nb::module_& m);
