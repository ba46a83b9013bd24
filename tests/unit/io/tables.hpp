#pragma once

#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

#include "io/bytes.hpp"
#include "io/table.hpp"
#include "pieces.hpp"

/// Tables of texts, read whole.
namespace tables {

using Rows = std::vector<std::vector<std::string>>;

inline std::unique_ptr<spiraltorch::io::Table> open(const std::string& content,
                                                    const spiraltorch::io::TableOptions& o = {},
                                                    std::size_t piece = 1 << 16,
                                                    const std::string& path = "t") {
  return spiraltorch::io::open_table("test", path, pieces(content, piece), o);
}

inline Rows rows(spiraltorch::io::Table& table) {
  Rows out;
  while (table.next()) {
    std::vector<std::string> row;
    for (std::size_t i = 0; i < table.size(); ++i) row.emplace_back(table.text(i));
    out.push_back(std::move(row));
  }
  return out;
}

/// The same whatever the pieces.
inline Rows rows(const std::string& content, const spiraltorch::io::TableOptions& o = {}) {
  const Rows out = rows(*open(content, o));
  for (const std::size_t piece : {1U, 3U, 7U}) CHECK(rows(*open(content, o, piece)) == out);
  return out;
}

inline std::string failure(const std::string& content,
                           const spiraltorch::io::TableOptions& o = {}) {
  try {
    (void)rows(*open(content, o));
  } catch (const spiraltorch::Error& e) {
    return e.what();
  }
  return "nothing thrown";
}

}  // namespace tables
