#include "io/encoding.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <iterator>
#include <utility>

#include "base/non_copyable.hpp"
#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "base/unicode.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "system/encoding.hpp"

namespace spiraltorch::io {
namespace {

// A code page's characters for the bytes from 0x80, or from 0xA0 if the row has 96 characters. A
// full stop marks an undefined byte. The data are from the Unicode Consortium's mapping tables.
struct Row {
  std::string_view name;
  std::string_view other_name;
  std::string_view characters;
};
constexpr Row kRows[]{{"cp437", "ibm437",
                       "ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜ¢£¥₧ƒáíóúñÑªº¿⌐¬½¼¡«»"
                       "░▒▓│┤╡╢╖╕╣║╗╝╜╛┐└┴┬├─┼╞╟╚╔╩╦╠═╬╧╨╤╥╙╘╒╓╫╪┘┌█▄▌▐▀"
                       "αßΓπΣσµτΦΘΩδ∞φε∩≡±≥≤⌠⌡÷≈°∙·√ⁿ²■\u00A0"},
                      {"cp850", "ibm850",
                       "ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜø£Ø×ƒáíóúñÑªº¿®¬½¼¡«»"
                       "░▒▓│┤ÁÂÀ©╣║╗╝¢¥┐└┴┬├─┼ãÃ╚╔╩╦╠═╬¤ðÐÊËÈıÍÎÏ┘┌█▄¦Ì▀"
                       "ÓßÔÒõÕµþÞÚÛÙýÝ¯´\u00AD±‗¾¶§÷¸°¨·¹³²■\u00A0"},
                      {"cp852", "ibm852",
                       "ÇüéâäůćçłëŐőîŹÄĆÉĹĺôöĽľŚśÖÜŤťŁ×čáíóúĄąŽžĘę¬źČş«»"
                       "░▒▓│┤ÁÂĚŞ╣║╗╝Żż┐└┴┬├─┼Ăă╚╔╩╦╠═╬¤đĐĎËďŇÍÎě┘┌█▄ŢŮ▀"
                       "ÓßÔŃńňŠšŔÚŕŰýÝţ´\u00AD˝˛ˇ˘§÷¸°¨˙űŘř■\u00A0"},
                      {"cp858", "ibm858",
                       "ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜø£Ø×ƒáíóúñÑªº¿®¬½¼¡«»"
                       "░▒▓│┤ÁÂÀ©╣║╗╝¢¥┐└┴┬├─┼ãÃ╚╔╩╦╠═╬¤ðÐÊËÈ€ÍÎÏ┘┌█▄¦Ì▀"
                       "ÓßÔÒõÕµþÞÚÛÙýÝ¯´\u00AD±‗¾¶§÷¸°¨·¹³²■\u00A0"},
                      {"cp866", "ibm866",
                       "АБВГДЕЖЗИЙКЛМНОПРСТУФХЦЧШЩЪЫЬЭЮЯабвгдежзийклмноп"
                       "░▒▓│┤╡╢╖╕╣║╗╝╜╛┐└┴┬├─┼╞╟╚╔╩╦╠═╬╧╨╤╥╙╘╒╓╫╪┘┌█▄▌▐▀"
                       "рстуфхцчшщъыьэюяЁёЄєЇїЎў°∙·√№¤■\u00A0"},
                      {"windows1250", "cp1250",
                       "€.‚.„…†‡.‰Š‹ŚŤŽŹ.‘’“”•–—.™š›śťžź\u00A0ˇ˘Ł¤Ą¦§¨©Ş«¬\u00AD®Ż"
                       "°±˛ł´µ¶·¸ąş»Ľ˝ľżŔÁÂĂÄĹĆÇČÉĘËĚÍÎĎĐŃŇÓÔŐÖ×ŘŮÚŰÜÝŢß"
                       "ŕáâăäĺćçčéęëěíîďđńňóôőö÷řůúűüýţ˙"},
                      {"windows1251", "cp1251",
                       "ЂЃ‚ѓ„…†‡€‰Љ‹ЊЌЋЏђ‘’“”•–—.™љ›њќћџ\u00A0ЎўЈ¤Ґ¦§Ё©Є«¬\u00AD®Ї"
                       "°±Ііґµ¶·ё№є»јЅѕїАБВГДЕЖЗИЙКЛМНОПРСТУФХЦЧШЩЪЫЬЭЮЯ"
                       "абвгдежзийклмнопрстуфхцчшщъыьэюя"},
                      {"windows1252", "cp1252",
                       "€.‚ƒ„…†‡ˆ‰Š‹Œ.Ž..‘’“”•–—˜™š›œ.žŸ\u00A0¡¢£¤¥¦§¨©ª«¬\u00AD®¯"
                       "°±²³´µ¶·¸¹º»¼½¾¿ÀÁÂÃÄÅÆÇÈÉÊËÌÍÎÏÐÑÒÓÔÕÖ×ØÙÚÛÜÝÞß"
                       "àáâãäåæçèéêëìíîïðñòóôõö÷øùúûüýþÿ"},
                      {"windows1253", "cp1253",
                       "€.‚ƒ„…†‡.‰.‹.....‘’“”•–—.™.›....\u00A0΅Ά£¤¥¦§¨©.«¬\u00AD®―"
                       "°±²³΄µ¶·ΈΉΊ»Ό½ΎΏΐΑΒΓΔΕΖΗΘΙΚΛΜΝΞΟΠΡ.ΣΤΥΦΧΨΩΪΫάέήί"
                       "ΰαβγδεζηθικλμνξοπρςστυφχψωϊϋόύώ."},
                      {"windows1254", "cp1254",
                       "€.‚ƒ„…†‡ˆ‰Š‹Œ....‘’“”•–—˜™š›œ..Ÿ\u00A0¡¢£¤¥¦§¨©ª«¬\u00AD®¯"
                       "°±²³´µ¶·¸¹º»¼½¾¿ÀÁÂÃÄÅÆÇÈÉÊËÌÍÎÏĞÑÒÓÔÕÖ×ØÙÚÛÜİŞß"
                       "àáâãäåæçèéêëìíîïğñòóôõö÷øùúûüışÿ"},
                      {"windows1257", "cp1257",
                       "€.‚.„…†‡.‰.‹.¨ˇ¸.‘’“”•–—.™.›.¯˛.\u00A0.¢£¤.¦§Ø©Ŗ«¬\u00AD®Æ"
                       "°±²³´µ¶·ø¹ŗ»¼½¾æĄĮĀĆÄÅĘĒČÉŹĖĢĶĪĻŠŃŅÓŌÕÖ×ŲŁŚŪÜŻŽß"
                       "ąįāćäåęēčéźėģķīļšńņóōõö÷ųłśūüżž˙"},
                      {"iso88592", "latin2",
                       "\u00A0Ą˘Ł¤ĽŚ§¨ŠŞŤŹ\u00ADŽŻ°ą˛ł´ľśˇ¸šşťź˝žżŔÁÂĂÄĹĆÇČÉĘËĚÍÎĎ"
                       "ĐŃŇÓÔŐÖ×ŘŮÚŰÜÝŢßŕáâăäĺćçčéęëěíîďđńňóôőö÷řůúűüýţ˙"},
                      {"iso885915", "latin9",
                       "\u00A0¡¢£€¥Š§š©ª«¬\u00AD®¯°±²³Žµ¶·ž¹º»ŒœŸ¿ÀÁÂÃÄÅÆÇÈÉÊËÌÍÎÏ"
                       "ÐÑÒÓÔÕÖ×ØÙÚÛÜÝÞßàáâãäåæçèéêëìíîïðñòóôõö÷øùúûüýþÿ"},
                      {"koi8r", "koi8",
                       "─│┌┐└┘├┤┬┴┼▀▄█▌▐░▒▓⌠■∙√≈≤≥\u00A0⌡°²·÷═║╒ё╓╔╕╖╗╘╙╚╛╜╝╞"
                       "╟╠╡Ё╢╣╤╥╦╧╨╩╪╫╬©юабцдефгхийклмнопярстужвьызшэщчъ"
                       "ЮАБЦДЕФГХИЙКЛМНОПЯРСТУЖВЬЫЗШЭЩЧЪ"},
                      {"macroman", "macintosh",
                       "ÄÅÇÉÑÖÜáàâäãåçéèêëíìîïñóòôöõúùûü†°¢£§•¶ß®©™´¨≠ÆØ"
                       "∞±≤≥¥µ∂∑∏π∫ªºΩæø¿¡¬√ƒ≈∆«»…\u00A0ÀÃÕŒœ–—“”‘’÷◊ÿŸ⁄€‹›ﬁﬂ"
                       "‡·‚„‰ÂÊÁËÈÍÎÏÌÓÔ\uF8FFÒÚÛÙıˆ˜¯˘˙˚¸˝˛ˇ"}};

// ISO 8859-1 as UTF-8, in two bytes each. Other code pages share its ASCII half and its control
// characters.
constexpr std::array<char, 512> kLatin = [] {
  std::array<char, 512> out{};
  for (std::size_t byte = 0; byte < 256; ++byte) {
    out[2 * byte] = static_cast<char>(byte < 128 ? byte : 0xC0U | byte >> 6);
    out[2 * byte + 1] = static_cast<char>(0x80U | (byte & 0x3FU));
  }
  return out;
}();

using namespace std::string_view_literals;

constexpr std::size_t kUtfHead = 4;

// Appends UTF-8 for as much of `in` as possible. It stops before a truncated or invalid sequence.
using Decoder = std::function<std::size_t(std::string_view in, std::string& out)>;

Decoder one_byte_decoder(const CodePage& page) {
  return [page](std::string_view in, std::string& out) {
    for (std::size_t i = 0; i < in.size(); ++i) {
      const std::string_view character = page[static_cast<unsigned char>(in[i])];
      if (character.empty()) return i;
      out.append(character);
    }
    return in.size();
  };
}

Decoder utf16_decoder(bool big) {
  return [big](std::string_view in, std::string& out) {
    const auto byte = [&](std::size_t k) {
      return std::uint32_t{static_cast<unsigned char>(in[k])};
    };
    const auto unit = [&](std::size_t k) {
      return big ? byte(k) << 8 | byte(k + 1) : byte(k + 1) << 8 | byte(k);
    };
    std::size_t i = 0;
    for (; i + 2 <= in.size(); i += 2) {
      std::uint32_t code = unit(i);
      if (code >= 0xD800 && code < 0xE000) {
        const std::uint32_t low = i + 4 <= in.size() ? unit(i + 2) : 0;
        if (code >= 0xDC00 || low < 0xDC00 || low >= 0xE000) break;
        code = 0x10000 + ((code - 0xD800) << 10) + (low - 0xDC00);
        i += 2;
      }
      append_utf8(out, code);
    }
    return i;
  };
}

class Decoded final : public ByteSource {
 public:
  Decoded(const char* op, std::string path, std::string name, Decoder decoder,
          std::unique_ptr<ByteSource> from, Errc code)
      : op_(op),
        path_(std::move(path)),
        name_(std::move(name)),
        decoder_(std::move(decoder)),
        from_(std::move(from)),
        code_(code) {}

  std::string_view next() override {
    line_ += std::count(out_.begin(), out_.end(), '\n');
    out_.clear();
    while (out_.empty()) {
      const std::string_view more = from_->next();
      if (more.empty()) {
        if (!cut_.empty()) bad(cut_);
        return {};
      }
      const std::string_view in = cut_.empty() ? more : std::string_view(cut_.append(more));
      const std::size_t taken = decoder_(in, out_);
      place_ += taken;
      std::string left(in.substr(taken));
      if (left.size() >= kLongestCharacter) bad(left);
      cut_ = std::move(left);
    }
    return out_;
  }

 private:
  static constexpr std::size_t kLongestCharacter = 8;

  [[noreturn]] void bad(std::string_view left) const {
    const auto line = line_ + std::count(out_.begin(), out_.end(), '\n');
    throw FormatError(
        op_,
        text(path_, path_.empty() ? "" : ", ", "line ", line, ": got '", shown(left.substr(0, 1)),
             "' at byte ", place_, " of the file, expected ", name_,
             " text (the option encoding names another)"),
        code_);
  }

  const char* op_;
  std::string path_;
  std::string name_;
  Decoder decoder_;
  std::unique_ptr<ByteSource> from_;
  Errc code_;
  std::string cut_;  // the start of a character that continues in the next chunk
  std::string out_;
  std::uint64_t place_ = 0;  // offset of the next byte
  std::int64_t line_ = 1;
};

// Normalises an encoding's name, so that "UTF-8", "utf_8" and "utf8" are equal.
std::string simplified(std::string_view name) {
  std::string out;
  for (const char c : name) {
    if (c != '-' && c != '_' && c != ' ') out.push_back(small_letter(c));
  }
  return out;
}

enum class Utf : std::uint8_t { none, eight, little, big };

Utf utf16_of(std::string_view head) {
  if (head.starts_with("\xFF\xFE"sv)) return Utf::little;
  if (head.starts_with("\xFE\xFF"sv)) return Utf::big;
  if (head.size() < kUtfHead) return Utf::none;
  const bool even = head[0] == '\0' && head[2] == '\0';
  const bool odd = head[1] == '\0' && head[3] == '\0';
  if (even == odd) return Utf::none;
  return odd ? Utf::little : Utf::big;
}

Utf utf_of(const std::optional<std::string>& encoding, std::string_view head) {
  if (!encoding) {
    const Utf found = utf16_of(head);
    return found == Utf::none ? Utf::eight : found;
  }
  const std::string name = simplified(*encoding);
  if (name == "utf8" || name == "utf8sig" || name == "ascii") return Utf::eight;
  if (name == "utf16le") return Utf::little;
  if (name == "utf16be") return Utf::big;
  if (name != "utf16") return Utf::none;
  return utf16_of(head) == Utf::big ? Utf::big : Utf::little;
}

Decoder decoder_of(const char* op, const std::string& encoding) {
  if (const auto page = code_page(encoding)) return one_byte_decoder(*page);
  const auto of_system = std::make_shared<system::Encoding>(encoding);
  if (!of_system->is_known()) {
    fail(Errc::invalid_value, op,
         text("encoding: got '", encoding,
              "', expected utf-8, utf-16, latin-1, windows-1252, cp850 or the like"));
  }
  return [of_system](std::string_view in, std::string& out) { return of_system->decode(in, out); };
}

}  // namespace

std::optional<CodePage> code_page(std::string_view encoding) {
  const std::string name = simplified(encoding);
  CodePage out;
  for (std::size_t byte = 0; byte < 256; ++byte) {
    out[byte] = std::string_view(&kLatin[2 * byte], byte < 128 ? 1 : 2);
  }
  if (name == "latin1" || name == "iso88591" || name == "l1") return out;
  const Row* row = std::ranges::find_if(
      kRows, [&name](const Row& r) { return r.name == name || r.other_name == name; });
  if (row == std::end(kRows)) return {};
  std::size_t byte = row->name.starts_with("iso") ? 0xA0 : 0x80;
  for (std::string_view left = row->characters; !left.empty(); ++byte) {
    const std::size_t length = utf8_length(left[0]);
    out[byte] = left[0] == '.' ? std::string_view() : left.substr(0, length);
    left.remove_prefix(length);
  }
  return out;
}

bool is_plain(std::string_view head, const std::optional<std::string>& encoding) {
  return utf_of(encoding, head) == Utf::eight;
}

std::unique_ptr<ByteSource> decoded(const char* op, const std::string& path,
                                    std::unique_ptr<ByteSource> from,
                                    const std::optional<std::string>& encoding, Errc code) {
  auto bytes = std::make_unique<Lookahead>(std::move(from));
  const Utf utf = utf_of(encoding, bytes->ahead(kUtfHead));
  if (utf == Utf::eight) return bytes;
  Decoder decoder = utf == Utf::none ? decoder_of(op, *encoding) : utf16_decoder(utf == Utf::big);
  return std::make_unique<Decoded>(op, path, encoding.value_or("UTF-16"), std::move(decoder),
                                   std::move(bytes), code);
}

}  // namespace spiraltorch::io
