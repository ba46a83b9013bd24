// The WordPiece and Unigram tokenizers of sentence encoders.
#include <algorithm>
#include <cstring>
#include <unordered_map>

#include "base/base64.hpp"
#include "base/capitals.hpp"
#include "base/checksum.hpp"
#include "base/index.hpp"
#include "hierarchy/name_table.hpp"
#include "semantic/model_folder.hpp"
#include "semantic/resources.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/unicode.hpp"

namespace spiraltorch::semantic {
namespace {

/// A set of code points, as the sorted points at which membership changes.
struct CodeSet {
  std::vector<std::uint32_t> boundaries;
  [[nodiscard]] bool contains(char32_t code) const {
    return (std::ranges::upper_bound(boundaries, code) - boundaries.begin()) % 2 == 1;
  }
};

/// Written by tools/make_bert_characters.py.
struct Characters {
  CodeSet controls, ideographs, marks, punctuation;
  CodeSet extenders, prefixes, breaks;  ///< Extend, Prepend and Control of grapheme clusters
  std::unordered_map<char32_t, std::u32string> decompositions;  ///< without their marks
};

const Characters& characters() {
  static const Characters tables = [] {
    const Json json = Json::parse(resources::kCharacters);
    Characters out;
    json.at("controls").get_to(out.controls.boundaries);
    json.at("ideographs").get_to(out.ideographs.boundaries);
    json.at("marks").get_to(out.marks.boundaries);
    json.at("punctuation").get_to(out.punctuation.boundaries);
    json.at("extenders").get_to(out.extenders.boundaries);
    json.at("prefixes").get_to(out.prefixes.boundaries);
    json.at("breaks").get_to(out.breaks.boundaries);
    for (const Json& row : json.at("decompositions")) {
      const auto codes = row.get<std::vector<std::uint32_t>>();
      out.decompositions[codes[0]].assign(codes.begin() + 1, codes.end());
    }
    return out;
  }();
  return tables;
}

constexpr std::size_t kLongestWord = 100;  // longer ones are unknown

std::u32string code_points(std::string_view text) {
  const std::vector<std::uint32_t> codes = decode_utf8("encode", text);
  return {codes.begin(), codes.end()};
}

// The canonical decomposition without its marks. Hangul follows the Unicode Standard, section 3.12.
std::u32string without_accents(char32_t code) {
  if (code >= 0xAC00 && code < 0xD7A4) {
    const char32_t syllable = code - 0xAC00;
    std::u32string jamo{0x1100 + syllable / 588, 0x1161 + syllable % 588 / 28};
    return syllable % 28 == 0 ? jamo : jamo + char32_t{0x11A7 + syllable % 28};
  }
  const Characters& tables = characters();
  if (tables.marks.contains(code)) return {};
  const auto found = tables.decompositions.find(code);
  return found == tables.decompositions.end() ? std::u32string{code} : found->second;
}

// A setting of tokenizer_config.json overrides that of tokenizer.json. Null means unset.
bool setting(const Json* preferred, const Json* other, bool otherwise) {
  for (const Json* value : {preferred, other}) {
    if (value != nullptr && !value->is_null()) return value->get<bool>();
  }
  return otherwise;
}

// BERT's tokenizer (Devlin et al. 2019): normalisation, words, then the longest known pieces.
class WordPiece final : public Tokenizer {
 public:
  WordPiece(const ModelFolder& folder, const Json& tokenizer) {
    const Json config = folder.json("tokenizer_config.json");
    const std::string kind = config.value<std::string>("tokenizer_class", "BertTokenizer");
    folder.require_supported(kind.starts_with("BertTokenizer") ||
                                 kind.starts_with("DistilBertTokenizer") || !tokenizer.empty(),
                             "tokenizer", kind, "WordPiece or Unigram");
    read_vocabulary(folder, tokenizer);
    const Json rules = tokenizer.empty() ? tokenizer : tokenizer.at("normalizer");
    folder.expect(rules, "clean_text", true);
    folder.expect(config, "padding_side", "right");  // else a vector depends on its batch
    folder.expect(config, "split_special_tokens", false);
    folder.expect(config, "cls_token", "[CLS]");
    folder.expect(config, "sep_token", "[SEP]");
    folder.expect(config, "unk_token", "[UNK]");
    lowercase_ = setting(config.find("do_lower_case"), rules.find("lowercase"), true);
    strip_accents_ = setting(config.find("strip_accents"), rules.find("strip_accents"), lowercase_);
    lowercase_ |= setting_or(folder.json("sentence_bert_config.json"), "do_lower_case", false);
    split_ideographs_ =
        setting(config.find("tokenize_chinese_chars"), rules.find("handle_chinese_chars"), true);
    for (const char32_t* token : {U"[CLS]", U"[SEP]", U"[UNK]", U"[PAD]", U"[MASK]"}) {
      if (vocabulary_.contains(token)) special_.emplace_back(token);
    }
    for (const char32_t* token : {U"[CLS]", U"[SEP]", U"[UNK]"}) {
      folder.require_supported(vocabulary_.contains(token), "vocabulary", "other special tokens",
                               "one with [CLS], [SEP] and [UNK]");
    }
    first_ = vocabulary_.at(U"[CLS]");
    last_ = vocabulary_.at(U"[SEP]");
    unknown_ = vocabulary_.at(U"[UNK]");
  }

  [[nodiscard]] Ids tokenize(std::string_view text, std::size_t max_length) const override {
    const std::u32string codes = code_points(text);
    const std::u32string_view view = codes;
    Ids ids{first_};
    std::size_t begin = 0;
    for (std::size_t i = view.find(U'['); i != view.npos; i = view.find(U'[', i + 1)) {
      for (const std::u32string& token : special_) {
        if (!view.substr(i).starts_with(token)) continue;
        add_words(view.substr(begin, i - begin), max_length, ids);
        ids.push_back(vocabulary_.at(token));
        begin = i + token.size();
      }
    }
    add_words(view.substr(begin), max_length, ids);
    ids.resize(std::min(ids.size(), max_length - 1));
    ids.push_back(last_);
    return ids;
  }

  [[nodiscard]] std::int64_t largest_id() const override {
    return std::ranges::max_element(vocabulary_, {}, [](const auto& t) { return t.second; })
        ->second;
  }

  [[nodiscard]] std::uint64_t checksum() const override {
    std::uint64_t sum =
        checksum_of(text(int{lowercase_}, int{strip_accents_}, int{split_ideographs_}));
    for (const auto& [token, id] : vocabulary_) {  // a sum does not depend on the order
      sum += checksum_of(std::as_bytes(std::span(token)), static_cast<std::uint64_t>(id));
    }
    return sum;
  }

 private:
  void read_vocabulary(const ModelFolder& folder, const Json& tokenizer) {
    if (tokenizer.empty()) {
      const std::u32string lines = code_points(folder.read("vocab.txt"));
      std::int64_t id = 0;
      for (std::size_t begin = 0; begin < lines.size(); ++id) {
        const std::size_t end = std::min(lines.find(U'\n', begin), lines.size());
        std::u32string token = lines.substr(begin, end - begin);
        if (token.ends_with(U'\r')) token.pop_back();
        vocabulary_[token] = id;
        begin = end + 1;
      }
      folder.require_supported(folder.json("added_tokens.json").empty(), "vocabulary",
                               "added tokens", "a plain WordPiece vocabulary");
      return;
    }
    for (const auto& [part, supported] : {std::pair{"model", "WordPiece"},
                                          {"normalizer", "BertNormalizer"},
                                          {"pre_tokenizer", "BertPreTokenizer"}}) {
      const Json& given = tokenizer.at(part);
      const auto type = given.value<std::string>("type", given.is_null() ? "none" : supported);
      folder.require_supported(type == supported, "tokenizer", type, "BERT's WordPiece or Unigram");
    }
    folder.expect(tokenizer.at("model"), "continuing_subword_prefix", "##");
    folder.expect(tokenizer.at("model"), "max_input_chars_per_word", kLongestWord);
    for (const JsonMember& token : tokenizer.at("model").at("vocab").items()) {
      vocabulary_[code_points(token.name)] = token.value.get<std::uint32_t>();
    }
    for (const Json& token : tokenizer.at("added_tokens")) {
      const std::string& content = token.at("content").string();
      const bool is_standard = content == "[CLS]" || content == "[SEP]" || content == "[UNK]" ||
                               content == "[PAD]" || content == "[MASK]";
      folder.require_supported(is_standard, "vocabulary", text("the added token ", content),
                               "a plain WordPiece vocabulary");
    }
  }

  [[nodiscard]] std::u32string normalized(std::u32string_view text) const {
    const Characters& tables = characters();
    std::u32string out;
    for (const char32_t code : text) {
      if (tables.controls.contains(code)) continue;
      const bool is_word = split_ideographs_ && tables.ideographs.contains(code);
      if (is_word) out += U' ';
      for (const char32_t part : strip_accents_ ? without_accents(code) : std::u32string{code}) {
        const bool is_lowered = lowercase_ && part != U'\u03C2';  // the final sigma is lower case
        out += is_white_space(part) ? U' ' : is_lowered ? char32_t{small_code_point(part)} : part;
        if (lowercase_ && part == U'\u0130') out += U'\u0307';  // İ keeps its dot
      }
      if (is_word) out += U' ';
    }
    return out;
  }

  void add_words(std::u32string_view text, std::size_t limit, Ids& ids) const {
    const std::u32string plain = normalized(text) + U' ';
    const std::u32string_view view = plain;
    for (std::size_t begin = 0, i = 0; i < view.size() && ids.size() < limit; ++i) {
      const bool is_punctuation = characters().punctuation.contains(view[i]);
      if (view[i] != U' ' && !is_punctuation) continue;
      add_pieces(view.substr(begin, i - begin), ids);
      if (is_punctuation) add_pieces(view.substr(i, 1), ids);
      begin = i + 1;
    }
  }

  void add_pieces(std::u32string_view word, Ids& ids) const {
    const std::size_t before = ids.size();
    for (std::size_t begin = 0; begin < word.size();) {
      const std::size_t prefix = begin == 0 ? 0 : 2;
      std::u32string piece(prefix, U'#');
      if (word.size() <= kLongestWord) piece += word.substr(begin);
      while (piece.size() > prefix && !vocabulary_.contains(piece)) piece.pop_back();
      if (piece.size() == prefix) {
        ids.resize(before);
        ids.push_back(unknown_);
        return;
      }
      ids.push_back(vocabulary_.at(piece));
      begin += piece.size() - prefix;
    }
  }

  std::unordered_map<std::u32string, std::int64_t> vocabulary_;
  std::vector<std::u32string> special_;  // special tokens, which are matched literally
  std::int64_t first_ = 0, last_ = 0, unknown_ = 0;
  bool lowercase_ = true, strip_accents_ = true, split_ideographs_ = true;
};

// Without Unicode's White_Space, to which the separators U+001C to U+001F do not belong.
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
constexpr double kUnknownPenalty = 10;       // an unknown character's score below the rarest piece
constexpr std::size_t kLongestPiece = 512;   // bytes; it bounds the time for each character

// The bytes of the first grapheme cluster (Unicode's UAX #29), by the rules that apply to short
// ones.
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

  // As in Hugging Face's tokenizers, a cluster of under 6 bytes is replaced as a whole if a key
  // begins it. The others are replaced character by character.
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

  // Of the shortest key that begins the text, if there is one.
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
    read_steps(folder, tokenizer);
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
    bool strips;  // the white space before it
  };

  void read_steps(const ModelFolder& folder, const Json& tokenizer) {
    std::string types;
    for (const Json& step : steps_of(tokenizer.at("normalizer"), "normalizers")) {
      const std::string& type = step.at("type").string();
      types += type + ' ';
      if (type == "Precompiled")
        map_ = CharacterMap(decode_base64(step.at("precompiled_charsmap").string()));
      folder.expect(step, "pattern", {{"Regex", " {2,}"}});
      folder.expect(step, "content", " ");
    }
    merges_spaces_ = types == "Precompiled Replace ";
    folder.require_supported(merges_spaces_ || types == "Precompiled " || types.empty(),
                             "normalizer", types, "Precompiled");
    types.clear();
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
      const std::string& name = wrapper["single"][position].at("SpecialToken").at("id").string();
      return wrapper.at("special_tokens").at(name).at("ids").at(0).get<std::uint32_t>();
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
      std::size_t begin = 0;  // of its last piece
      std::int32_t id = -1;
    };
    std::vector<Split> best(word.size() + 1);  // by their ends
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

std::unique_ptr<Tokenizer> read_tokenizer(const ModelFolder& folder, const Json& json) {
  const bool is_unigram = json.contains("model") && json["model"].contains("unk_id");
  if (is_unigram) return std::make_unique<Unigram>(folder, json);
  return std::make_unique<WordPiece>(folder, json);
}

}  // namespace spiraltorch::semantic
