// Converts a `TableEncoding` to and from JSON.
#include <algorithm>
#include <bit>
#include <cstring>

#include "base/base64.hpp"
#include "base/json.hpp"
#include "data/table/encoding.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace table {
namespace {

using dataset::NamedPoints;
// Version 3 adds the norms of texts, version 4 their indicators, version 5 further rules for dates,
// version 6 the numbers of categories, and version 7 cells in NFC and without guards. An encoding
// with raw cells is written in the earliest version that has what it needs.
constexpr int kVersion = 7;

bool has_number_of_category(const LearntColumn& column) {
  return column.format.kind == ColumnKind::category && column.deviation > 0.0;
}

bool has_own_date_rules(const LearntColumn& column) {
  return column.format.first_year != kUsualFirstYear || column.far_dates;
}

int version_of(const dataset::TableEncoding::State& encoding) {
  if (!encoding.has_raw_cells) return 7;
  const auto has_indicators = [](const LearntColumn& c) { return c.format.has_indicators; };
  if (std::ranges::any_of(encoding.learnt, has_number_of_category)) return 6;
  if (std::ranges::any_of(encoding.learnt, has_own_date_rules)) return 5;
  if (std::ranges::any_of(encoding.learnt, has_indicators)) return 4;
  if (std::ranges::any_of(encoding.learnt, &LearntColumn::is_scaled_text)) return 3;
  return encoding.first_version ? 1 : 2;
}

static_assert(std::endian::native == std::endian::little,
              "points are stored as they lie in memory");

Json written(const NamedPoints& named) {
  const auto size = static_cast<std::size_t>(named.points.size()) * sizeof(float);
  const auto host = named.points.host();
  Json out{{"names", named.names},
           {"width", named.points.cols()},
           {"float32", encode_base64({reinterpret_cast<const char*>(host.get()), size})}};
  if (!named.also.empty()) out.set("also", named.also);
  return out;
}

std::shared_ptr<const NamedPoints> points_of(const Json& json) {
  auto names = json.at("names").get<std::vector<std::string>>();
  const auto width = json.at("width").get<std::int64_t>();
  const std::string bytes = decode_base64(json.at("float32").string());
  std::vector<float> values(bytes.size() / sizeof(float));
  std::memcpy(values.data(), bytes.data(), values.size() * sizeof(float));
  if (width < 1 || names.empty() || std::ssize(values) / width != std::ssize(names) ||
      std::ssize(values) % width != 0) {
    throw JsonError("points that do not fit their names");
  }
  std::map<std::string, std::int64_t> also;
  if (const Json* found = json.find("also")) found->get_to(also);
  for (const auto& [name, row] : also) {
    if (row < 0 || row >= std::ssize(names)) throw JsonError("a name without a point");
  }
  Tensor points(std::ssize(names), width, std::span<const float>(values), kOnHost);
  return std::make_shared<const NamedPoints>(
      NamedPoints{std::move(names), std::move(points), std::move(also)});
}

/// Calls f(name, member) for each member that is stored without conversion.
template <class Column, class F>
void each_member(Column& column, F&& f) {
  f("name", column.name);
  f("numeric", column.format.numeric);
  f("signs", column.format.signs);
  f("gap texts", column.format.missing_values);
  f("median", column.median);
  f("centre", column.centre);
  f("spread", column.spread);
  f("mean", column.mean);
  f("deviation", column.deviation);
  f("gaps", column.missing_values);
  f("years", column.years);
  f("weeks", column.weeks);
  f("days", column.days);
  f("categories", column.categories);
  f("others", column.others);
  f("indices", column.indices);
  f("fixed decimal", column.format.fixed_decimal);
  if (column.format.by_value) return;  // format version 1 lacks the members below
  f("integers", column.format.integers);
  f("literal", column.format.literal);
  f("smallest", column.format.smallest);
  f("largest", column.format.largest);
  f("text norm", column.scaled_norm);
  f("indicators", column.format.has_indicators);
  f("rare dates", column.format.has_rare_dates);
  f("impossible dates", column.format.has_impossible_dates);
}

Json written(const LearntColumn& column) {
  Json out{{"kind", kind_name(column.format.kind)},
           {"decimal", std::string(1, column.format.decimal)},
           {"month first", column.format.order != DateOrder::day_first}};
  if (column.format.order == DateOrder::year_first) out.set("year first", true);
  if (column.format.order == DateOrder::month_always) out.set("month always", true);
  if (column.format.first_year != kUsualFirstYear) out.set("first year", column.format.first_year);
  if (const auto& range = column.far_dates) {
    out.set("far dates", Json{{"earliest", range->earliest},
                              {"latest", range->latest},
                              {"deviation", range->deviation}});
  }
  if (column.zones) out.set("zones", *column.zones);
  if (column.unit == TimeUnit::seconds) out.set("unit", "seconds");
  if (column.unit == TimeUnit::years) out.set("unit", "years");
  // Values that are false, 0 or empty are omitted.
  each_member(column, [&out](const char* name, const auto& value) {
    Json json(value);
    const bool none = json == Json(false) || (json.is_number() && json == Json(0)) ||
                      (json.is_array() && json.empty());
    if (!none) out.set(name, std::move(json));
  });
  if (column.points) out.set("points", written(*column.points));
  return out;
}

// Estimates the range of a column's numbers, which format version 1 does not store. Nearly all
// values lie within four standard deviations of the mean.
void estimate_range(LearntColumn& column) {
  constexpr double kDeviations = 4.0;
  column.format.set_range(column.raw(-kDeviations), column.raw(kDeviations));
}

TimeUnit unit_named(const std::string& name) {
  if (name == "seconds") return TimeUnit::seconds;
  if (name == "years") return TimeUnit::years;
  throw JsonError("an unknown unit");
}

FarDates far_dates_of(const Json& json) {
  const FarDates out{json.at("earliest").get<double>(), json.at("latest").get<double>(),
                     json.at("deviation").get<double>()};
  if (out.earliest < out.latest && out.deviation > 0) return out;
  throw JsonError("a range of ordinary dates that is empty");
}

LearntColumn column_of(const Json& json, bool first_version) {
  LearntColumn out;
  out.format.by_value = first_version;
  const ColumnKind* kind = dataset::find_kind(json.at("kind").string());
  if (kind == nullptr || *kind == ColumnKind::skip) throw JsonError("an unknown kind of column");
  out.format.kind = *kind;
  out.format.decimal = json.at("decimal").string() == "," ? ',' : '.';
  if (json.at("month first").get<bool>()) out.format.order = DateOrder::month_first;
  if (json.find("month always") != nullptr) out.format.order = DateOrder::month_always;
  if (json.find("year first") != nullptr) out.format.order = DateOrder::year_first;
  out.format.first_year = json.value<int>("first year", kUsualFirstYear);
  if (out.format.first_year < kLeastFirstYear || out.format.first_year > kMostFirstYear) {
    throw JsonError("a window of two-digit years that begins outside 1901 to 2000");
  }
  if (const Json* range = json.find("far dates")) out.far_dates = far_dates_of(*range);
  if (const Json* zones = json.find("zones")) out.zones = zones->get<bool>();
  if (const Json* unit = json.find("unit")) out.unit = unit_named(unit->string());
  each_member(out, [&json](const char* name, auto& value) {
    if (const Json* found = json.find(name)) found->get_to(value);
  });
  if (out.scaled_norm != 0.0 && !(out.scaled_norm >= 1.0 && out.scaled_norm <= kPackedTextNorm)) {
    throw JsonError("a norm of texts outside the range from 1 to 16");
  }
  if (out.format.has_indicators && (out.format.kind != ColumnKind::text || out.indices)) {
    throw JsonError("indicators for a column that is no text");
  }
  const bool has_names = out.format.has_names() || out.format.has_indicators;
  if (has_names && out.deviation > 0.0 && (!has_number_of_category(out) || out.indices)) {
    throw JsonError("a deviation for a column that has no number");
  }
  if (out.format.kind == ColumnKind::points) out.points = points_of(json.at("points"));
  if (first_version) estimate_range(out);
  return out;
}

}  // namespace
}  // namespace table

std::string dataset::TableEncoding::to_json() const {
  Json columns = Json::array();
  for (const table::LearntColumn& column : state_->learnt)
    columns.push_back(table::written(column));
  const EncodedTarget& target = state_->target;
  Json out{{"version", table::version_of(*state_)},
           {"target", Json{{"name", target.name},
                           {"classes", target.classes},
                           {"mean", target.mean},
                           {"deviation", target.deviation},
                           {"place", state_->target_index}}},
           {"positional", state_->positional},
           {"width", state_->table_width},
           {"columns", std::move(columns)}};
  // Store the delimiter as a number, since a single byte may not be valid UTF-8.
  if (state_->delimiter != 0)
    out.set("delimiter", int{static_cast<unsigned char>(state_->delimiter)});
  if (!state_->text_encoding.empty()) out.set("encoding", state_->text_encoding);
  return out.dump();
}

dataset::TableEncoding dataset::TableEncoding::from_json(std::string_view json) {
  try {
    const Json all = Json::parse(json);
    const int version = all.at("version").get<int>();
    if (version < 1 || version > table::kVersion) throw JsonError("another version");
    auto state = std::make_shared<State>();
    state->first_version = version == 1;
    state->has_raw_cells = version < 7;
    if (const Json* code = all.find("delimiter"))
      state->delimiter = static_cast<char>(code->get<int>());
    if (const Json* name = all.find("encoding")) name->get_to(state->text_encoding);
    const Json& target = all.at("target");
    state->target = {target.at("name").string(),
                     target.at("classes").get<std::vector<std::string>>(),
                     target.at("mean").get<double>(), target.at("deviation").get<double>()};
    target.at("place").get_to(state->target_index);
    all.at("positional").get_to(state->positional);
    all.at("width").get_to(state->table_width);
    for (const Json& column : all.at("columns")) {
      state->learnt.push_back(table::column_of(column, state->first_version));
      state->learnt.back().format.composes = !state->has_raw_cells;
    }
    state->count();
    return TableEncoding(std::move(state));
  } catch (const JsonError& e) {
    throw FormatError("from_json", text("json: got ", e.what(), ", expected what to_json wrote"));
  }
}

}  // namespace spiraltorch
