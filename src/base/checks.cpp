#include "base/checks.hpp"

#include <cmath>

#include "base/shown.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {

void check_count(std::string_view op, std::string_view name, std::int64_t value,
                 std::int64_t least) {
  if (value >= least) return;
  fail(Errc::invalid_value, op, text(name, ": got ", value, ", expected >= ", least));
}

void check_count(std::string_view op, std::string_view name, std::int64_t value, std::int64_t least,
                 std::int64_t most) {
  if (value >= least && value <= most) return;
  fail(Errc::invalid_value, op, text(name, ": got ", value, ", expected ", least, " to ", most));
}

void check_range(std::string_view op, std::string_view name, double value, double least,
                 double most) {
  if (value >= least && value <= most) return;
  fail(Errc::invalid_value, op, text(name, ": got ", value, ", expected ", least, " to ", most));
}

void check_finite(std::string_view op, std::string_view name, double value) {
  if (std::isfinite(value)) return;
  fail(Errc::non_finite, op, text(name, ": got ", value, ", expected a finite number"));
}

void check_positive(std::string_view op, std::string_view name, double value) {
  check_finite(op, name, value);
  if (value <= 0) fail(Errc::invalid_value, op, text(name, ": got ", value, ", expected > 0"));
}

void check_row_count(std::string_view op, std::string_view name, Shape shape, std::int64_t rows) {
  if (shape.rows == rows) return;
  fail(Errc::shape_mismatch, op,
       text(name, ": got ", to_text(shape), ", expected ", rows, " rows"));
}

void check_word(std::string_view op, std::string_view name, std::string_view value,
                std::initializer_list<std::string_view> words) {
  std::string all;
  for (const std::string_view& word : words) {
    if (word == value) return;
    all += text(all.empty() ? "'" : &word + 1 == words.end() ? " or '" : ", '", word, "'");
  }
  fail(Errc::invalid_value, op, text(name, ": got '", shown(value), "', expected ", all));
}

}  // namespace spiraltorch
