#include "io/code_pages.hpp"

#include <algorithm>
#include <iterator>

#include "spiraltorch/base/unicode.hpp"

namespace spiraltorch::io {
namespace {

// The characters of the bytes from 0x80 on, or from 0xA0 on if a row has 96. A full stop marks an
// undefined byte. The data are from the Unicode Consortium's mapping tables.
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

}  // namespace

std::optional<CodePage> code_page(std::string_view name) {
  CodePage out;
  for (std::size_t byte = 0; byte < 256; ++byte) {
    out[byte] = std::string_view(&kLatin[2 * byte], byte < 128 ? 1 : 2);
  }
  if (name == "latin1" || name == "iso88591" || name == "l1") return out;
  const Row* row = std::find_if(std::begin(kRows), std::end(kRows), [name](const Row& r) {
    return r.name == name || r.other_name == name;
  });
  if (row == std::end(kRows)) return {};
  std::size_t byte = row->name.starts_with("iso") ? 0xA0 : 0x80;
  for (std::string_view left = row->characters; !left.empty(); ++byte) {
    const std::size_t length = utf8_length(left[0]);
    out[byte] = left[0] == '.' ? std::string_view() : left.substr(0, length);
    left.remove_prefix(length);
  }
  return out;
}

}  // namespace spiraltorch::io
