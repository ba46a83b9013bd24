#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "classify/model.hpp"
#include "io/bytes.hpp"

// A corpus of labelled items that is read once and iterated many times, in bounded memory.
namespace spiraltorch::classify {

/// The metadata of an item.
struct Facts {
  std::int64_t row = 0;  ///< −1 for a class's name used as a text
  double weight = 1.0;
  Lot lot = 0;
  Node label = kTop;
  std::uint64_t bytes = 0;  ///< the size of the packed item
};

/// An item in the corpus's packed form.
struct Record {
  Facts facts;
  const char* packed;
  /// The labels of all records of this text. After a shuffle they need `Corpus::keep_texts_whole`.
  std::span<const Node> labels{};
  void unpack(Item& item) const;
  /// Whether this is an input of a `Rehearsal`, which has no packed form. Its row is its number.
  [[nodiscard]] bool is_synthetic() const { return packed == nullptr; }
};

/// Statistics of one class's items. The items with its highest hash stay if it must keep any.
struct ClassTexts {
  Lot lowest = std::numeric_limits<Lot>::max(), highest = 0;
  std::size_t texts = 0;  ///< its real texts, not counting its name
};

class Corpus {
 public:
  /// Produces the next item with its row, weight and label. Returns false at the end.
  using Next = std::function<bool(Item&, Facts&)>;
  /// A callback for a range of records, which are valid only during the call.
  using Visit = std::function<void(std::span<const Record>)>;
  enum class Part : std::uint8_t { learnt, held };

  /// Reads all items. If they exceed `in_memory` bytes, the whole corpus goes to a temporary file.
  Corpus(const char* op, const Next& next, std::size_t in_memory = std::size_t{1} << 26);

  /// Holds out about this fraction of the texts, but none whose hash is in `spared`. A class keeps
  /// an item, unless the fraction is 1, or the choice `is_random` and the class has real texts.
  void hold_out(double share, std::vector<Lot> spared, bool is_random = false);
  /// Makes shuffles read the records of a multi-label text together. This changes their order.
  void keep_texts_whole() { runs_ = text_runs_; }
  /// Returns the hashes that fall within the held-out fraction, but whose texts are trained on.
  [[nodiscard]] std::vector<Lot> learnt_lots(double share) const;
  /// Iterates over a part of the corpus, some megabytes at a time. With a seed it shuffles short
  /// runs of records from the whole corpus, since the input may be sorted by label.
  void each(Part part, const Visit& visit, std::optional<std::uint64_t> seed = {}) const;

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] std::size_t held() const { return held_; }
  [[nodiscard]] const std::unordered_map<Node, ClassTexts>& classes() const { return classes_; }
  /// The number of items that are a class's name.
  [[nodiscard]] std::size_t names() const { return names_; }
  [[nodiscard]] double mean_weight() const { return weight_ / static_cast<double>(size_); }
  [[nodiscard]] double mean_words() const {
    return static_cast<double>(words_) / static_cast<double>(size_);
  }
  [[nodiscard]] std::uint64_t checksum() const { return checksum_; }

 private:
  class Packer;
  [[nodiscard]] Part part_of(const Facts& facts) const;
  void append_run(std::uint64_t begin, std::uint64_t end, std::string& out) const;

  std::string memory_;
  std::unique_ptr<io::File> file_;
  std::vector<std::uint64_t> runs_{0};  // the byte offsets of the runs, and the end of the last
  std::vector<std::uint64_t> text_runs_{0};  // likewise, for runs that never split a text
  std::unordered_map<Node, ClassTexts> classes_;
  std::vector<Lot> spared_lots_;  // sorted
  std::size_t size_ = 0, held_ = 0, names_ = 0, words_ = 0;
  double weight_ = 0.0, share_ = 0.0;
  std::uint64_t checksum_ = 0;
};

}  // namespace spiraltorch::classify
