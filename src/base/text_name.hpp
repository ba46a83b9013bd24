// The check of a name under which a page, a drawing or a report is written.
#pragma once

#include <string>
#include <string_view>

#include "base/small_letters.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {

/// Refuses the extension of a binary format, under which no program could open a text.
inline void check_text_name(std::string_view op, const std::string& path, const char* expected) {
  const std::string name = small_letters(path);
  for (const std::string_view extension :
       {".png", ".jpg", ".jpeg", ".pdf", ".xlsx", ".gz", ".zip"}) {
    if (!name.ends_with(extension)) continue;
    fail(Errc::invalid_value, op,
         text("path: got '", path, "', expected a name such as ", expected));
  }
}

}  // namespace spiraltorch
