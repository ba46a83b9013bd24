#include "data/arrow_stream.hpp"

#include "io/arrow.hpp"
#include "io/table_head.hpp"
#include "spiraltorch/base/error.hpp"

namespace spiraltorch::data {

void check_live(const ArrowArrayStream* stream) { io::check_live(kFromArrow, stream); }

ArrowOwned<ArrowSchema> batch_schema(ArrowArrayStream* stream) {
  return io::batch_schema(kFromArrow, stream);
}

std::vector<std::int64_t> places_of(const ArrowSchema& schema,
                                    std::span<const dataset::Column> columns, const char* what) {
  io::Titles titles;
  for (std::int64_t i = 0; i < schema.n_children; ++i) {
    const char* field = schema.children[i]->name;
    titles.emplace_back(field == nullptr ? "" : field);
  }
  const io::ColumnLookup lookup{
      .op = kFromArrow, .titles = titles, .width = titles.size(), .unique = true};
  std::vector<std::int64_t> out;
  for (const dataset::Column& column : columns)
    out.push_back(static_cast<std::int64_t>(lookup.find(what, column)));
  return out;
}

bool next_batch(ArrowArrayStream* stream, ArrowOwned<ArrowArray>& batch) {
  return io::next_batch(kFromArrow, stream, batch);
}

const unsigned char* valid_rows(const ArrowArray& batch) { return io::valid_rows(batch); }

}  // namespace spiraltorch::data
