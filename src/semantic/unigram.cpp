// The Unigram tokenizer of sentence encoders.
#include <algorithm>
#include <cstring>

#include "base/base64.hpp"
#include "base/checksum.hpp"
#include "base/index.hpp"
#include "base/unicode.hpp"
#include "hierarchy/name_table.hpp"
#include "semantic/tokenizer.hpp"

namespace spiraltorch::semantic {
namespace {

// Strips trailing Unicode White_Space, which does not include the separators U+001C to U+001F.
std::string_view without_final_spaces(std::string_view text) {
  while (!text.empty()) {
    std::size_t last = text.size() - 1;
    while (last > 0 && (text[last] & 0xC0) == 0x80) --last;
    const std::uint32_t code = decode_utf8(text.substr(last))[0];
    if (!is_white_space(code) || (code >= 0x1C && code <= 0x1F)) break;
    text = text.substr(0, last);
  }
  return text;
}

constexpr std::uint32_t kWordMark = 0x2581;  // "▁", with which each word begins
// An unknown character scores this far below the rarest piece.
constexpr double kUnknownPenalty = 10;
constexpr std::size_t kLongestPiece = 512;  // bytes; it bounds the time for each character

// Returns the byte length of the first grapheme cluster, by the UAX #29 rules for short clusters.
std::size_t cluster_length(std::string_view text) {
  if (text.starts_with("\r\n")) return 2;
  const Characters& tables = characters();
  std::size_t end = utf8_length(text[0]);
  for (char32_t last = first_code_point(text).value_or(0); end < text.size();) {
    const char32_t next = first_code_point(text.substr(end)).value_or(0);
    const bool joins = tables.extenders.contains(next) || tables.prefixes.contains(last);
    if (!joins || tables.breaks.contains(last) || tables.breaks.contains(next)) break;
    end += utf8_length(text[end]);
    last = next;
  }
  return end;
}

// The precompiled normaliser: the size of a double-array trie (Aoe 1989), its units, and the
// replacements, each ended by a zero.
class CharacterMap {
 public:
  CharacterMap() = default;
  // Checks every unit, so that lookups need no checks.
  explicit CharacterMap(std::string_view bytes) {
    const auto need = [](bool holds) {
      if (!holds) throw JsonError("a damaged precompiled_charsmap in tokenizer.json");
    };
    std::uint32_t size = 0;
    need(bytes.size() > sizeof size);
    std::memcpy(&size, bytes.data(), sizeof size);
    bytes.remove_prefix(sizeof size);
    need(size > 0 && size % sizeof size == 0 && size < bytes.size());
    units_.resize(size / sizeof size);
    std::memcpy(units_.data(), bytes.data(), size);
    replacements_ = bytes.substr(size);
    need(replacements_.back() == '\0' && !find_invalid_utf8(replacements_) && units_[0] < kIsValue);
    for (std::size_t node = 0; node < units_.size(); ++node) {
      if (units_[node] >= kIsValue) continue;
      need((children(node) | 0xFFU) < units_.size());
      if ((units_[node] & kHasValue) == 0) continue;
      need(value(node) < replacements_.size() && utf8_length(replacements_[value(node)]) > 0);
    }
  }

  // As in Hugging Face's tokenizers, a cluster of under 6 bytes is replaced as a whole if it starts
  // with a key. Other clusters are replaced character by character.
  [[nodiscard]] std::string normalized(std::string_view text) const {
    if (units_.empty()) return std::string(text);
    std::string out;
    while (!text.empty()) {
      std::string_view cluster = text.substr(0, cluster_length(text));
      text.remove_prefix(cluster.size());
      if (cluster.size() < 6 && append_replacement(cluster, out)) continue;
      for (; !cluster.empty(); cluster.remove_prefix(utf8_length(cluster[0]))) {
        const std::string_view character = cluster.substr(0, utf8_length(cluster[0]));
        if (!append_replacement(character, out)) out += character;
      }
    }
    return out;
  }

 private:
  static constexpr std::uint32_t kIsValue = 1U << 31U, kHasValue = 1U << 8U, kIsFar = 1U << 9U;

  [[nodiscard]] std::size_t children(std::size_t node) const {
    return node ^ (units_[node] >> 10U << ((units_[node] & kIsFar) != 0 ? 8U : 0U));
  }
  [[nodiscard]] std::size_t value(std::size_t node) const {
    return units_[children(node)] & ~kIsValue;
  }

  // Appends the replacement of the shortest key that the text starts with. False if there is none.
  bool append_replacement(std::string_view text, std::string& out) const {
    std::size_t node = 0;
    for (const char c : text) {
      const auto byte = static_cast<unsigned char>(c);
      node = children(node) ^ byte;
      if (byte == 0 || (units_[node] & (kIsValue | 0xFFU)) != byte) return false;
      if ((units_[node] & kHasValue) == 0) continue;
      out += &replacements_[value(node)];
      return true;
    }
    return false;
  }

  std::vector<std::uint32_t> units_;
  std::string replacements_;
};

// The steps of a part of tokenizer.json, which is null, one step or a sequence.
std::vector<Json> steps_of(const Json& part, const char* list) {
  if (part.is_null()) return {};
  if (!part.contains(list)) return {part};
  return {part[list].begin(), part[list].end()};
}

// SentencePiece's unigram tokenizer (Kudo 2018), as Hugging Face's tokenizer.json describes it.
class Unigram final : public Tokenizer {
 public:
  Unigram(const ModelFolder& folder, const Json& tokenizer) {
    folder.expect(folder.json("sentence_bert_config.json"), "do_lower_case", false);
    folder.expect(tokenizer.at("model"), "byte_fallback", false);
    read_normalizer(folder, tokenizer);
    const Json* spaces = tokenizer.find("piece_normalizer");
    if (spaces != nullptr && !spaces->is_null()) {
      read_piece_normalizer(folder, *spaces, tokenizer.at("pre_tokenizer"));
    } else {
      read_pre_tokenizer(folder, tokenizer);
    }
    read_pieces(tokenizer.at("model"));
    read_special_tokens(folder, tokenizer);
    for (const char* part : {"normalizer", "pre_tokenizer", "post_processor", "added_tokens"})
      checksum_ = checksum_of(tokenizer.at(part).dump({.sorted = true}), checksum_);
  }

  [[nodiscard]] Ids tokenize(std::string_view text, std::size_t max_length) const override {
    (void)decode_utf8("encode", text);  // throws for invalid text
    Ids ids{first_};
    for (std::size_t i = 0; i < text.size() && ids.size() < max_length; ++i) {
      const auto token = std::ranges::find_if(
          special_, [&](const Special& one) { return text.substr(i).starts_with(one.content); });
      if (token == special_.end()) continue;
      const std::string_view before = text.substr(0, i);
      add_words(token->strips ? without_final_spaces(before) : before, max_length, ids);
      ids.push_back(token->id);
      text.remove_prefix(std::exchange(i, SIZE_MAX) + token->content.size());
    }
    add_words(text, max_length, ids);
    ids.resize(std::min(ids.size(), max_length - 1));
    ids.push_back(last_);
    return ids;
  }
  [[nodiscard]] std::int64_t largest_id() const override { return largest_; }
  [[nodiscard]] std::uint64_t checksum() const override { return checksum_; }

 private:
  struct Special {
    std::string content;
    std::int64_t id;
    bool strips;  // whether the token absorbs the white space before it
  };

  void read_normalizer(const ModelFolder& folder, const Json& tokenizer) {
    std::string types;
    for (const Json& step : steps_of(tokenizer.at("normalizer"), "normalizers")) {
      const std::string& type = step.at("type").string();
      types += type + ' ';
      if (type == "Precompiled")
        map_ = CharacterMap(decode_base64(step.at("precompiled_charsmap").string()));
      const Json* pattern = step.find("pattern");
      if (const Json* regex = pattern != nullptr ? pattern->find("Regex") : nullptr;
          regex != nullptr && regex->contains("pattern")) {
        folder.expect(*regex, "pattern", " {2,}");
      } else {
        folder.expect(step, "pattern", {{"Regex", " {2,}"}});
      }
      folder.expect(step, "content", " ");
    }
    merges_spaces_ = types == "Precompiled Replace ";
    folder.require_supported(merges_spaces_ || types == "Precompiled " || types.empty(),
                             "normalizer", types, "Precompiled");
  }

  // Version 2.0 of the format marks the spaces in a step of its own, and then splits at the marks.
  void read_piece_normalizer(const ModelFolder& folder, const Json& spaces, const Json& split) {
    folder.expect(spaces, "type", "Metaspace");
    folder.expect(spaces, "replacement", "\xE2\x96\x81");
    folder.expect(spaces, "prepend", "always");
    drops_spaces_ = spaces.at("whitespace_match").string() == "any_unicode";
    if (!drops_spaces_) folder.expect(spaces, "whitespace_match", "only_space");
    folder.require_supported(split.contains("pattern"), "pre_tokenizer", split.dump(), "Split");
    folder.expect(split, "pattern", {{"String", "\xE2\x96\x81"}});
    folder.expect(split, "behavior", "MergedWithNext");
    folder.expect(split, "invert", false);
    checksum_ = checksum_of(spaces.dump({.sorted = true}));
  }

  void read_pre_tokenizer(const ModelFolder& folder, const Json& tokenizer) {
    std::string types;
    for (const Json& step : steps_of(tokenizer.at("pre_tokenizer"), "pretokenizers")) {
      types += step.at("type").string() + ' ';
      folder.expect(step, "replacement", "\xE2\x96\x81");
      folder.expect(step, "add_prefix_space", true);
      folder.expect(step, "prepend_scheme", "always");
      folder.expect(step, "split", true);
    }
    drops_spaces_ = types == "WhitespaceSplit Metaspace ";
    folder.require_supported(drops_spaces_ || types == "Metaspace ", "pre_tokenizer", types,
                             "Metaspace");
  }

  void read_pieces(const Json& model) {
    for (const Json& entry : model.at("vocab")) {
      const std::string& piece = entry.at(0).string();
      if (piece.size() > kLongestPiece || pieces_.intern(piece) != std::ssize(scores_))
        throw JsonError("a repeated or overlong piece in tokenizer.json");
      scores_.push_back(entry.at(1).get<double>());
      longest_ = std::max(longest_, piece.size());
      checksum_ = checksum_of(piece, checksum_);
    }
    model.at("unk_id").get_to(unknown_);
    if (unknown_ < 0 || unknown_ >= pieces_.size())
      throw JsonError("an unk_id outside the vocabulary");
    unknown_score_ = std::ranges::min(scores_) - kUnknownPenalty;
    checksum_ = checksum_of(std::as_bytes(std::span(scores_)), checksum_ + at(unknown_));
  }

  void read_special_tokens(const ModelFolder& folder, const Json& tokenizer) {
    const Json& wrapper = tokenizer.at("post_processor");
    folder.require_supported(wrapper.contains("single") && wrapper["single"].size() == 3,
                             "post_processor", wrapper.dump(),
                             "a template with a special token before and after the text");
    const auto id_at = [&](std::size_t position) {
      const Json& piece = wrapper["single"][position];  // it has its ids from version 2.0 on
      const Json& token =
          piece.contains("ids")
              ? piece
              : wrapper.at("special_tokens").at(piece.at("SpecialToken").at("id").string());
      return token.at("ids").at(0).get<std::uint32_t>();
    };
    first_ = id_at(0);
    last_ = id_at(2);
    largest_ = std::max({first_, last_, pieces_.size() - 1});
    for (const Json& token : tokenizer.at("added_tokens")) {
      folder.expect(token, "special", true);
      folder.expect(token, "single_word", false);
      folder.expect(token, "rstrip", false);
      special_.push_back({token.at("content").string(), token.at("id").get<std::uint32_t>(),
                          token.value("lstrip", false)});
      if (special_.back().content.empty()) throw JsonError("an empty token in tokenizer.json");
      largest_ = std::max(largest_, special_.back().id);
    }
  }

  void add_words(std::string_view text, std::size_t limit, Ids& ids) const {
    std::string word;
    std::uint32_t previous = 0;
    for (const std::uint32_t code : decode_utf8(map_.normalized(text))) {
      if (ids.size() >= limit) return;
      if (std::exchange(previous, code) == ' ' && code == ' ' && merges_spaces_) continue;
      const bool is_dropped = drops_spaces_ && is_white_space(code) && (code < 0x1C || code > 0x1F);
      const bool is_mark = code == ' ' || code == kWordMark;
      if (is_dropped || is_mark) add_pieces(std::exchange(word, {}), ids);
      if (is_dropped) continue;
      if (word.empty()) append_utf8(word, kWordMark);
      if (!is_mark) append_utf8(word, code);
    }
    add_pieces(word, ids);
  }

  // The likeliest split, by Viterbi's algorithm. Adjacent unknown characters are one token.
  void add_pieces(std::string_view word, Ids& ids) const {
    struct Split {
      double score = 0;
      std::size_t begin = 0;  // where the last piece starts
      std::int32_t id = -1;
    };
    std::vector<Split> best(word.size() + 1);  // indexed by end offset
    for (std::size_t begin = 0; begin < word.size(); begin += utf8_length(word[begin])) {
      for (std::size_t end = begin; end < word.size() && end - begin <= longest_;) {
        const bool is_character = end == begin;
        end += utf8_length(word[end]);
        const std::int32_t id = pieces_.find(word.substr(begin, end - begin));
        if (id < 0 && !is_character) continue;
        const double score = best[begin].score + (id < 0 ? unknown_score_ : scores_[at(id)]);
        if (best[end].id < 0 || score > best[end].score)
          best[end] = {score, begin, id < 0 ? unknown_ : id};
      }
    }
    const std::ptrdiff_t before = std::ssize(ids);
    for (std::size_t end = word.size(); end > 0; end = best[end].begin) {
      if (best[end].id != unknown_ || best[best[end].begin].id != unknown_)
        ids.push_back(best[end].id);
    }
    std::reverse(ids.begin() + before, ids.end());
  }

  CharacterMap map_;
  NameTable pieces_;
  std::vector<double> scores_;  // log-probabilities of the pieces
  std::vector<Special> special_;
  std::size_t longest_ = 0;
  std::int64_t first_ = 0, last_ = 0, largest_ = 0;
  std::int32_t unknown_ = 0;
  double unknown_score_ = 0;
  std::uint64_t checksum_ = 0;
  bool merges_spaces_ = false, drops_spaces_ = false;
};

}  // namespace

std::unique_ptr<Tokenizer> read_unigram(const ModelFolder& folder, const Json& json) {
  return std::make_unique<Unigram>(folder, json);
}

}  // namespace spiraltorch::semantic
