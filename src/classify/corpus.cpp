#include "classify/corpus.hpp"

#include <cstring>
#include <numeric>
#include <utility>

#include "base/checksum.hpp"
#include "hierarchy/sort_distinct.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"

namespace spiraltorch::classify {
namespace {

constexpr std::size_t kRunBytes = 2048;
constexpr std::size_t kWindowBytes = std::size_t{1} << 24;

template <class T>
void pack(std::string& out, const T& value) {
  out.append(reinterpret_cast<const char*>(&value), sizeof value);
}

template <class T>
T unpacked(const char*& at) {
  T value;
  std::memcpy(&value, std::exchange(at, at + sizeof value), sizeof value);
  return value;
}

template <class T>
void shuffle_by(std::vector<T>& all, std::uint64_t seed) {
  for (std::size_t i = all.size(); i > 1; --i) std::swap(all[i - 1], all[hashed(seed, i) % i]);
}

bool is_within(Lot lot, double share) { return lot < share * 0x1p32; }

// Gives each record the labels of its text, whose records are consecutive. Returns their storage.
std::vector<Node> link_labels(std::span<Record> records) {
  std::vector<Node> labels(records.size());
  for (std::size_t begin = 0, end = 1; begin < records.size(); begin = end++) {
    const std::int64_t row = records[begin].facts.row;
    while (row >= 0 && end < records.size() && records[end].facts.row == row) ++end;
    for (std::size_t i = begin; i < end; ++i) {
      labels[i] = records[i].facts.label;
      records[i].labels = {&labels[begin], end - begin};
    }
  }
  return labels;
}

}  // namespace

void Record::unpack(Item& item) const {
  const char* at = packed;
  item.cells.resize(unpacked<std::uint32_t>(at));
  for (std::string_view& cell : item.cells) {
    const auto bytes = unpacked<std::uint32_t>(at);
    cell = {std::exchange(at, at + bytes), bytes};
  }
  item.features.resize(static_cast<std::size_t>(packed + facts.bytes - at) / sizeof(float));
  for (float& feature : item.features) feature = unpacked<float>(at);
}

// Packs items into records. As a ByteSource, it yields the records in memory, then the rest.
class Corpus::Packer final : public io::ByteSource {
 public:
  Packer(Corpus& corpus, const Next& source) : corpus_(corpus), source_(source) {}

  // Packs records until `bytes` are in memory. Returns whether there may be more.
  bool fill(std::size_t bytes) {
    while (has_more_ && corpus_.memory_.size() < bytes) {
      check_interrupt();
      Facts facts;
      has_more_ = source_(item_, facts);
      const bool ends_text = facts.row < 0 || std::exchange(row_, facts.row) != facts.row;
      if (!has_more_ || (ends_text && end_ - corpus_.text_runs_.back() >= kRunBytes)) {
        corpus_.text_runs_.push_back(end_);
      }
      if (has_more_) add(facts);
      if (!has_more_ || end_ - corpus_.runs_.back() >= kRunBytes) corpus_.runs_.push_back(end_);
    }
    return has_more_;
  }

  std::string_view next() override {
    fill(io::kPiece);
    given_ = std::exchange(corpus_.memory_, {});
    return given_;
  }

 private:
  Lot lot() {
    std::uint64_t hash = 0;
    for (const std::string_view cell : item_.cells) {
      words_.read(cell, 0);
      corpus_.words_ += words_.size();
      for (std::size_t i = 0; i < words_.size(); ++i) hash = hashed(hash, words_.hash(i));
    }
    if (hash == 0) hash = checksum_of(std::as_bytes(std::span(item_.features)), 0);
    return static_cast<Lot>(hash >> 32);
  }

  void add(Facts facts) {
    record_.assign(sizeof facts, '\0');
    pack(record_, static_cast<std::uint32_t>(item_.cells.size()));
    for (const std::string_view cell : item_.cells) {
      pack(record_, static_cast<std::uint32_t>(std::min(cell.size(), kLongestText)));
      record_ += cell.substr(0, kLongestText);
    }
    for (const float feature : item_.features) pack(record_, feature);
    // A class name that is used as a text is never held out if an encoder gave it features.
    facts.lot = facts.row < 0 && !item_.features.empty() ? std::numeric_limits<Lot>::max() : lot();
    facts.bytes = record_.size() - sizeof facts;
    std::memcpy(record_.data(), &facts, sizeof facts);
    corpus_.memory_ += record_;
    end_ += record_.size();
    corpus_.checksum_ = checksum_of(std::as_bytes(std::span(record_)), corpus_.checksum_);
    ++corpus_.size_;
    corpus_.weight_ += facts.weight;
    ClassTexts& own = corpus_.classes_[facts.label];
    own.lowest = std::min(own.lowest, facts.lot);
    own.highest = std::max(own.highest, facts.lot);
    ++(facts.row < 0 ? corpus_.names_ : own.texts);
  }

  Corpus& corpus_;
  const Next& source_;
  Item item_;
  Words words_;
  std::string record_, given_;
  std::uint64_t end_ = 0;
  std::int64_t row_ = -1;
  bool has_more_ = true;
};

Corpus::Corpus(const char* op, const Next& next, std::size_t in_memory) {
  Packer packer(*this, next);
  if (packer.fill(in_memory)) file_ = std::make_unique<io::File>(op, packer);
}

void Corpus::hold_out(double share, std::vector<Lot> spared, bool is_random) {
  share_ = share;
  spared_lots_ = std::move(spared);
  for (const auto& [label, own] : classes_) {
    if (!is_random || own.texts == 0) spared_lots_.push_back(own.highest);
  }
  if (share >= 1.0) spared_lots_.clear();
  std::sort(spared_lots_.begin(), spared_lots_.end());
  held_ = 0;
  each(Part::held, [this](std::span<const Record> records) { held_ += records.size(); });
}

std::vector<Lot> Corpus::learnt_lots(double share) const {
  std::vector<Lot> out = spared_lots_;
  if (share > share_) {  // the corpus was too small to hold out any text
    each(Part::learnt, [&](std::span<const Record> records) {
      for (const Record& record : records) out.push_back(record.facts.lot);
    });
  }
  std::erase_if(out, [share](Lot lot) { return !is_within(lot, share); });
  sort_distinct(out);
  return out;
}

Corpus::Part Corpus::part_of(const Facts& facts) const {
  const bool is_held = is_within(facts.lot, share_) &&
                       !std::binary_search(spared_lots_.begin(), spared_lots_.end(), facts.lot);
  return is_held ? Part::held : Part::learnt;
}

void Corpus::append_run(std::uint64_t begin, std::uint64_t end, std::string& out) const {
  const std::size_t bytes = end - begin, before = out.size();
  if (file_ == nullptr) {
    out.append(memory_, begin, bytes);
    return;
  }
  out.resize(before + bytes);
  require(file_->read(begin, out.data() + before, bytes) == bytes, Errc::io, file_->op(),
          "temporary file: got its end, expected what was written");
}

void Corpus::each(Part part, const Visit& visit, std::optional<std::uint64_t> seed) const {
  const std::vector<std::uint64_t>& runs = seed ? runs_ : text_runs_;
  std::vector<std::size_t> order(runs.size() - 1);
  std::iota(order.begin(), order.end(), std::size_t{0});
  if (seed) shuffle_by(order, *seed);
  // Use shuffle windows of equal size, since a small last window would contain few classes.
  const std::size_t bytes = runs_.back() / (runs_.back() / kWindowBytes + 1) + 1;
  std::string window;
  std::vector<Record> records;
  for (std::size_t next = 0; next < order.size();) {
    check_interrupt();
    window.clear();
    records.clear();
    for (; next < order.size() && window.size() < bytes; ++next) {
      append_run(runs[order[next]], runs[order[next] + 1], window);
    }
    for (const char* at = window.data(); at < window.data() + window.size();) {
      const auto facts = unpacked<Facts>(at);
      if (part_of(facts) == part) records.push_back({facts, at});
      at += facts.bytes;
    }
    const std::vector<Node> labels = link_labels(records);
    if (seed) shuffle_by(records, hashed(*seed, next));
    visit(records);
  }
}

}  // namespace spiraltorch::classify
