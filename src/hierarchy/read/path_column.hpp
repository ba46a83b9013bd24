#pragma once

#include <memory>

#include "hierarchy/readers.hpp"
#include "io/graph/paths_dialect.hpp"
#include "io/table_head.hpp"

/// Tables with a column whose cells are paths from a root down: "Pets > Dogs", "d__Bacteria;
/// p__Firmicutes". Another column may hold the ids of the paths' last names.
namespace spiraltorch::read {

/// The nodes of that column, read as a file of paths is. Null where there is no such column, or
/// where a title means parents. The result reads from `sample` and `rest`.
[[nodiscard]] std::unique_ptr<io::GraphTable> open_path_column(const TableOrigin& origin,
                                                               io::TableHead& sample,
                                                               io::Table& rest,
                                                               const ReadOptions& options);

}  // namespace spiraltorch::read
