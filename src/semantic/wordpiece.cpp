// The WordPiece tokenizer of sentence encoders.
#include <algorithm>
#include <unordered_map>

#include "base/checksum.hpp"
#include "base/unicode.hpp"
#include "semantic/tokenizer.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::semantic {
namespace {

constexpr std::size_t kLongestWord = 100;  // longer words become the unknown token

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
    folder.expect(tokenizer, "piece_normalizer", Json());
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

}  // namespace

std::unique_ptr<Tokenizer> read_wordpiece(const ModelFolder& folder, const Json& json) {
  return std::make_unique<WordPiece>(folder, json);
}

}  // namespace spiraltorch::semantic
