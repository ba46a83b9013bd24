// The checks that a file's extension does not promise another format than the one that is written.
#pragma once

#include <string>
#include <string_view>

#include "base/small_letters.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {

/// Refuses the extension of a compressed file. A writer whose format is stated needs only this.
inline void check_unpacked_name(std::string_view op, const std::string& path) {
  const std::string name = small_letters(path);
  for (const std::string_view extension : {".gz", ".bz2", ".xz", ".zst", ".zip"}) {
    if (!name.ends_with(extension)) continue;
    fail(Errc::invalid_value, op,
         text("path: got '", path, "', expected one without ", extension, ": a file named *",
              extension, " would be uncompressed"));
  }
}

/// Refuses an extension under which no program could open a text, unless `expected` lists it.
inline void check_text_name(std::string_view op, const std::string& path,
                            std::string_view expected) {
  check_unpacked_name(op, path);
  const std::string name = small_letters(path);
  for (const std::string_view extension :
       {".png", ".jpg", ".jpeg", ".pdf", ".xlsx", ".xlsm", ".xls", ".ods", ".json", ".jsonl",
        ".npy", ".npz", ".pq", ".parquet", ".feather", ".arrow", ".safetensors"}) {
    if (!name.ends_with(extension) || expected.find(extension) != std::string_view::npos) continue;
    fail(Errc::invalid_value, op,
         text("path: got '", path, "', expected a name such as ", expected, ": a file named *",
              extension, " would get plain text"));
  }
}

}  // namespace spiraltorch
