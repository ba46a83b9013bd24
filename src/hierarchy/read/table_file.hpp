// A file, or a member of an archive, that holds one of a hierarchy's tables.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "io/table.hpp"

namespace spiraltorch::read {

/// One of several tables, which can be opened repeatedly.
struct TableFile {
  std::string name;  ///< "nodes.dmp"
  std::string path;  ///< "taxdmp.zip: nodes.dmp": for messages
  std::function<std::unique_ptr<io::Table>(const io::TableOptions&)> open;
};

}  // namespace spiraltorch::read
