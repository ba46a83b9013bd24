#include "data/table/batch.hpp"

#include <algorithm>
#include <cmath>
#include <deque>
#include <span>
#include <type_traits>
#include <unordered_map>
#include <utility>
#include <variant>

#include "base/near_names.hpp"
#include "base/shown.hpp"
#include "io/carried_number.hpp"
#include "io/number_cell.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace table {
namespace {

using dataset::ColumnBatch;
using Texts = std::vector<std::string>;

class BatchTable final : public io::Table {
 public:
  BatchTable(const char* op, const ColumnBatch& batch) : batch_(batch) {
    op_ = op;
    names_ = batch.names();
    texts_.resize(names_.size());
    cells_.resize(names_.size());
    is_taken_.resize(names_.size());
    for (std::size_t i = 0; i < names_.size(); ++i) {
      places_.emplace(names_[i], i);
      const ColumnBatch::Values& values = batch.at(i);
      if (const auto* numbers = std::get_if<Tensor>(&values)) {
        columns_.emplace_back(numbers->data());
      } else if (const auto* whole = std::get_if<IndexTensor>(&values)) {
        columns_.emplace_back(whole->data());
      } else if (const auto* exact = std::get_if<std::vector<double>>(&values)) {
        columns_.emplace_back(std::span(*exact));
      } else {
        columns_.emplace_back(std::span(std::get<Texts>(values)));
      }
    }
  }

  bool next() override {
    if (row_ == batch_.rows()) return false;
    const auto row = static_cast<std::size_t>(row_++);
    for (std::size_t i = 0; i < names_.size(); ++i) {
      if (is_taken_[i]) continue;
      std::visit([&](const auto& values) { read(values[row], i); }, columns_[i]);
    }
    return true;
  }
  [[nodiscard]] std::string_view format() const noexcept override { return "columns"; }
  [[nodiscard]] io::Place place() const noexcept override { return {row_, 0}; }
  [[nodiscard]] const ColumnBatch& batch() const noexcept { return batch_; }

  std::span<const double> take_numbers(const std::string& name) {
    const std::size_t i = places_.at(name);
    if (const auto* whole = std::get_if<std::vector<std::int64_t>>(&columns_[i])) {
      columns_[i] = std::span<const double>(converted_.emplace_back(whole->begin(), whole->end()));
    }
    const auto* numbers = std::get_if<std::span<const double>>(&columns_[i]);
    if (numbers == nullptr) return {};
    is_taken_[i] = true;
    cells_[i] = {.kind = io::Cell::Kind::absent};
    return *numbers;
  }

 private:
  void read(const std::string& text, std::size_t column) {
    const std::vector<bool>& numbers = batch_.numbers(column);
    const bool number = !numbers.empty() && numbers[static_cast<std::size_t>(row_ - 1)];
    cells_[column] = {text, number ? io::Cell::Kind::number : io::Cell::Kind::text};
  }
  template <class Number>
  void read(const Number& number, std::size_t column) {
    if constexpr (std::is_same_v<Number, double>) {
      if (io::has_fraction(number)) {
        cells_[column] = io::carrying(number);
        return;
      }
    }
    const bool missing = !std::isfinite(static_cast<double>(number));
    texts_[column] = spiraltorch::text(number);
    cells_[column] = {texts_[column], missing ? io::Cell::Kind::null : io::Cell::Kind::number};
  }

  using Column = std::variant<std::vector<float>, std::vector<std::int64_t>,
                              std::span<const double>, std::span<const std::string>>;
  const ColumnBatch& batch_;
  std::vector<Column> columns_;
  std::unordered_map<std::string_view, std::size_t> places_;
  std::vector<bool> is_taken_;
  std::deque<std::vector<double>> converted_;  // taken columns of integers
  Texts texts_;
  std::int64_t row_ = 0;
};

}  // namespace

std::unique_ptr<io::Table> open_batch(const char* op, const dataset::ColumnBatch& batch) {
  return std::make_unique<BatchTable>(op, batch);
}

const ColumnBatch* batch_of(const io::Table& table) {
  const auto* own = dynamic_cast<const BatchTable*>(&table);
  return own != nullptr ? &own->batch() : nullptr;
}

std::span<const double> take_numbers(io::Table& table, const std::string& name) {
  auto* own = dynamic_cast<BatchTable*>(&table);
  return own != nullptr ? own->take_numbers(name) : std::span<const double>();
}

}  // namespace table

namespace dataset {

ColumnBatch::ColumnBatch(std::initializer_list<std::pair<std::string, Cell>> row) {
  for (const auto& [name, cell] : row) {
    if (const auto* text = std::get_if<std::string>(&cell)) {
      add(name, std::vector<std::string>{*text});
    } else if (const auto* whole = std::get_if<std::int64_t>(&cell)) {
      const auto number = static_cast<double>(*whole);
      if (table::is_exact(number)) {
        add(name, std::vector<double>{number});
      } else {
        add(name, {std::to_string(*whole)}, {true});
      }
    } else {
      add(name, std::vector<double>{std::get<spiraltorch::detail::Number>(cell).value});
    }
  }
}

ColumnBatch& ColumnBatch::add(std::string name, Values values) {
  std::int64_t rows = 0, cols = 1;
  if (const auto* texts = std::get_if<std::vector<std::string>>(&values)) {
    rows = std::ssize(*texts);
  } else if (const auto* exact = std::get_if<std::vector<double>>(&values)) {
    rows = std::ssize(*exact);
  } else {
    const auto* numbers = std::get_if<Tensor>(&values);
    const Shape shape =
        numbers == nullptr ? std::get<IndexTensor>(values).shape() : numbers->shape();
    rows = shape.rows;
    cols = shape.cols;
  }
  if (contains(name)) {
    fail(Errc::invalid_value, "add",
         text("name: got '", shown(name), "' twice, expected a name of its own for each column"));
  }
  if (cols != 1 || (!names_.empty() && rows != rows_)) {
    fail(Errc::shape_mismatch, "add",
         text("values: got ", rows, " rows and ", cols, " columns for '", shown(name),
              "', expected ", names_.empty() ? text("one column") : text(rows_, " rows and one")));
  }
  values_.push_back(std::move(values));
  numbers_.emplace_back();
  places_.emplace(name, names_.size());
  names_.push_back(std::move(name));
  rows_ = rows;
  return *this;
}

ColumnBatch& ColumnBatch::add(std::string name, std::vector<std::string> texts,
                              std::vector<bool> numbers) {
  if (numbers.size() != texts.size()) {
    fail(Errc::shape_mismatch, "add",
         text("numbers: got ", numbers.size(), " marks for '", shown(name), "', expected ",
              texts.size(), ", one for each text"));
  }
  add(std::move(name), std::move(texts));
  numbers_.back() = std::move(numbers);
  return *this;
}

bool ColumnBatch::contains(std::string_view name) const noexcept { return places_.contains(name); }

const ColumnBatch::Values& ColumnBatch::operator[](std::string_view name) const {
  const auto found = places_.find(name);
  if (found == places_.end()) {
    fail(Errc::out_of_range, "ColumnBatch",
         text("name: got '", shown(name), "', expected one of ", shown_names(names_),
              did_you_mean(name, names_)));
  }
  return values_[found->second];
}

}  // namespace dataset
}  // namespace spiraltorch
