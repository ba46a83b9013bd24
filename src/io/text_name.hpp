// The check of a name under which a page or a report is written.
#pragma once

#include <string>

#include "io/formats.hpp"
#include "io/word_list.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {

/// Refuses the extension of a binary format, under which no program could open a text.
inline void check_text_name(const char* op, const std::string& path, const char* expected) {
  if (!is_listed(".png .jpg .jpeg .gif .pdf .docx .xlsx .gz .zip", suffix_of(path))) return;
  fail(Errc::invalid_value, op, text("path: got '", path, "', expected a name such as ", expected));
}

}  // namespace spiraltorch::io
