// Converts Python's texts, labels and features for the text classifier.
#pragma once

#include <optional>
#include <spiraltorch/classify/classifier.hpp>
#include <string>
#include <vector>

#include "bind.hpp"

/// A string, or the items of a row, as texts.
[[nodiscard]] std::vector<std::string> cells_of(const char* op, const char* what, nb::handle row);

/// Reads one argument of a classifier's call. Frames and rows with names go through
/// spiraltorch._columns, which puts their columns in the order of the training.
class InputReader {
 public:
  InputReader(const char* op, const char* what, const st::PathClassifier& classifier,
              std::vector<std::string> st::PathColumnNames::*trained)
      : op_(op), what_(what), classifier_(classifier), trained_(trained) {}

  [[nodiscard]] std::vector<std::string> row(nb::handle given);
  [[nodiscard]] st::TextRows rows(nb::handle given);
  [[nodiscard]] std::optional<st::Tensor> numbers(nb::handle given);
  /// The names of the columns that were read, in order; empty if they had none.
  [[nodiscard]] std::vector<std::string> names() const;

 private:
  [[nodiscard]] nb::object arranged(const char* method, nb::handle given);

  const char *op_, *what_;
  st::PathClassifier classifier_;
  std::vector<std::string> st::PathColumnNames::*trained_;
  nb::object matcher_;  // created on first use
};

struct Inputs {
  Inputs(const char* op, const st::PathClassifier& classifier)
      : texts(op, "texts", classifier, &st::PathColumnNames::text),
        labels(op, "labels", classifier, &st::PathColumnNames::label),
        features(op, "features", classifier, &st::PathColumnNames::features) {}
  InputReader texts, labels, features;
};
