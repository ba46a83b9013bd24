#include "spiraltorch/data/sources.hpp"

namespace spiraltorch::dataset {

// These functions are not inline, to save compile time in every program that includes the header.
Columns::Columns(std::initializer_list<Column> all) : all_(all) {}
Columns::Columns(std::span<const Column> all) : all_(all.begin(), all.end()) {}
Columns::Columns(const Columns& other) = default;
Columns& Columns::operator=(const Columns& other) = default;
Columns::~Columns() = default;
Columns::operator std::span<const Column>() const noexcept { return all_; }

}  // namespace spiraltorch::dataset
