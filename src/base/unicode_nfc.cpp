#include "base/unicode_nfc.hpp"

#include <unordered_map>

#include "base/unicode.hpp"

namespace spiraltorch {
namespace {

// The base letters that combine with a mark, each followed by the composed character. These are the
// canonical compositions of Unicode 14 (UnicodeData.txt) for the marks of living scripts.
struct Compositions {
  std::uint32_t mark;
  const char* pairs;
};
constexpr Compositions kCompositions[]{
    {0x0300,
     "AÀEÈIÌOÒUÙaàeèiìoòuùÜǛüǜNǸnǹЕЀИЍеѐиѝĒḔēḕŌṐōṑWẀwẁÂẦâầĂẰăằÊỀêề"
     "ÔỒôồƠỜơờƯỪưừYỲyỳἀἂἁἃἈἊἉἋἐἒἑἓἘἚἙἛἠἢἡἣἨἪἩἫἰἲἱἳἸἺἹἻὀὂὁὃὈὊὉὋὐὒὑὓ"
     "ὙὛὠὢὡὣὨὪὩὫαὰεὲηὴιὶοὸυὺωὼΑᾺΕῈΗῊϊῒΙῚϋῢΥῪΟῸΩῺ"},
    {0x0301,
     "AÁEÉIÍOÓUÚYÝaáeéiíoóuúyýCĆcćLĹlĺNŃnńRŔrŕSŚsśZŹzźÜǗüǘGǴgǵÅǺåǻ"
     "ÆǼæǽØǾøǿΑΆΕΈΗΉΙΊΟΌΥΎΩΏϊΐαάεέηήιίϋΰοόυύωώϒϓГЃКЌгѓкќÇḈçḉĒḖēḗÏḮ"
     "ïḯKḰkḱMḾmḿÕṌõṍŌṒōṓPṔpṕŨṸũṹWẂwẃÂẤâấĂẮăắÊẾêếÔỐôốƠỚơớƯỨưứἀἄἁἅἈἌ"
     "ἉἍἐἔἑἕἘἜἙἝἠἤἡἥἨἬἩἭἰἴἱἵἸἼἹἽὀὄὁὅὈὌὉὍὐὔὑὕὙὝὠὤὡὥὨὬὩὭ"},
    {0x0302,
     "AÂEÊIÎOÔUÛaâeêiîoôuûCĈcĉGĜgĝHĤhĥJĴjĵSŜsŝWŴwŵYŶyŷZẐzẑẠẬạậẸỆẹệ"
     "ỌỘọộ"},
    {0x0303, "AÃNÑOÕaãnñoõIĨiĩUŨuũVṼvṽÂẪâẫĂẴăẵEẼeẽÊỄêễÔỖôỗƠỠơỡƯỮưữYỸyỹ"},
    {0x0304,
     "AĀaāEĒeēIĪiīOŌoōUŪuūÜǕüǖÄǞäǟȦǠȧǡÆǢæǣǪǬǫǭÖȪöȫÕȬõȭȮȰȯȱYȲyȳИӢиӣ"
     "УӮуӯGḠgḡḶḸḷḹṚṜṛṝαᾱΑᾹιῑΙῙυῡΥῩ"},
    {0x0306,
     "AĂaăEĔeĕGĞgğIĬiĭOŎoŏUŬuŭУЎИЙийуўЖӁжӂАӐаӑЕӖеӗȨḜȩḝẠẶạặαᾰΑᾸιῐΙῘ"
     "υῠΥῨ"},
    {0x0307,
     "CĊcċEĖeėGĠgġIİZŻzżAȦaȧOȮoȯBḂbḃDḊdḋFḞfḟHḢhḣMṀmṁNṄnṅPṖpṗRṘrṙSṠ"
     "sṡŚṤśṥŠṦšṧṢṨṣṩTṪtṫWẆwẇXẊxẋYẎyẏſẛ"},
    {0x0308,
     "AÄEËIÏOÖUÜaäeëiïoöuüyÿYŸΙΪΥΫιϊυϋϒϔЕЁІЇеёіїАӒаӓӘӚәӛЖӜжӝЗӞзӟИӤ"
     "иӥОӦоӧӨӪөӫЭӬэӭУӰуӱЧӴчӵЫӸыӹHḦhḧÕṎõṏŪṺūṻWẄwẅXẌxẍtẗ"},
    {0x0309, "AẢaảÂẨâẩĂẲăẳEẺeẻÊỂêểIỈiỉOỎoỏÔỔôổƠỞơởUỦuủƯỬưửYỶyỷ"},
    {0x030A, "AÅaåUŮuůwẘyẙ"},
    {0x030B, "OŐoőUŰuűУӲуӳ"},
    {0x030C,
     "CČcčDĎdďEĚeěLĽlľNŇnňRŘrřSŠsšTŤtťZŽzžAǍaǎIǏiǐOǑoǒUǓuǔÜǙüǚGǦgǧ"
     "KǨkǩƷǮʒǯjǰHȞhȟ"},
    {0x030F, "AȀaȁEȄeȅIȈiȉOȌoȍRȐrȑUȔuȕѴѶѵѷ"},
    {0x0311, "AȂaȃEȆeȇIȊiȋOȎoȏRȒrȓUȖuȗ"},
    {0x0313, "αἀΑἈεἐΕἘηἠΗἨιἰΙἸοὀΟὈυὐωὠΩὨρῤ"},
    {0x0314, "αἁΑἉεἑΕἙηἡΗἩιἱΙἹοὁΟὉυὑΥὙωὡΩὩρῥΡῬ"},
    {0x031B, "OƠoơUƯuư"},
    {0x0323,
     "BḄbḅDḌdḍHḤhḥKḲkḳLḶlḷMṂmṃNṆnṇRṚrṛSṢsṣTṬtṭVṾvṿWẈwẉZẒzẓAẠaạEẸeẹ"
     "IỊiịOỌoọƠỢơợUỤuụƯỰưựYỴyỵ"},
    {0x0324, "UṲuṳ"},
    {0x0325, "AḀaḁ"},
    {0x0326, "SȘsșTȚtț"},
    {0x0327, "CÇcçGĢgģKĶkķLĻlļNŅnņRŖrŗSŞsşTŢtţEȨeȩDḐdḑHḨhḩ"},
    {0x0328, "AĄaąEĘeęIĮiįUŲuųOǪoǫ"},
    {0x032D, "DḒdḓEḘeḙLḼlḽNṊnṋTṰtṱUṶuṷ"},
    {0x032E, "HḪhḫ"},
    {0x0330, "EḚeḛIḬiḭUṴuṵ"},
    {0x0331, "BḆbḇDḎdḏKḴkḵLḺlḻNṈnṉRṞrṟTṮtṯZẔzẕhẖ"},
    {0x0653, "اآ"},
    {0x0654, "اأوؤيئەۀہۂےۓ"},
    {0x0655, "اإ"},
    {0x3099,
     "かがきぎくぐけげこごさざしじすずせぜそぞただちぢつづてでとどはばひびふぶへべほぼうゔゝゞカガ"
     "キギクグケゲコゴサザシジスズ"
     "セゼソゾタダチヂツヅテデトドハバヒビフブヘベホボウヴワヷヰヸヱヹヲヺヽヾ"},
    {0x309A, "はぱひぴふぷへぺほぽハパヒピフプヘペホポ"},
};

constexpr std::uint32_t kLead = 0x1100, kVowel = 0x1161, kTail = 0x11A7, kSyllable = 0xAC00;
constexpr std::uint32_t kLeads = 19, kVowels = 21, kTails = 28;

using Table = std::unordered_map<std::uint64_t, std::uint32_t>;

std::uint64_t key_of(std::uint32_t letter, std::uint32_t mark) {
  return std::uint64_t{letter} << 32 | mark;
}

Table make_table() {
  Table out;
  for (const auto& [mark, text] : kCompositions) {
    const auto pairs = decode_utf8("unicode", text);
    for (std::size_t i = 0; i + 1 < pairs.size(); i += 2) {
      out.emplace(key_of(pairs[i], mark), pairs[i + 1]);
    }
  }
  return out;
}

// Returns the composition of two code points, or 0. Korean syllables follow a formula (The Unicode
// Standard, section 3.12).
std::uint32_t compose_pair(std::uint32_t first, std::uint32_t second) {
  static const Table table = make_table();
  if (first - kLead < kLeads && second - kVowel < kVowels) {
    return kSyllable + ((first - kLead) * kVowels + (second - kVowel)) * kTails;
  }
  const std::uint32_t syllable = first - kSyllable;
  if (syllable < kLeads * kVowels * kTails && syllable % kTails == 0 && second > kTail &&
      second - kTail < kTails) {
    return first + (second - kTail);
  }
  const auto found = table.find(key_of(first, second));
  return found == table.end() ? 0 : found->second;
}

}  // namespace

bool may_compose(std::string_view text) noexcept {
  for (std::size_t i = 0; i + 1 < text.size(); ++i) {
    const auto lead = static_cast<unsigned char>(text[i]);
    if (lead == 0xCC || lead == 0xCD || lead == 0xD9) return true;  // U+0300 to U+037F, U+0640 on
    if (lead != 0xE1 && lead != 0xE3) continue;
    const auto next = static_cast<unsigned char>(text[i + 1]);
    if (lead == 0xE1 ? next >= 0x84 && next <= 0x87 : next == 0x82) return true;  // jamo, kana
  }
  return false;
}

std::uint32_t base_letter(std::uint32_t code) {
  constexpr std::uint32_t kFirstAccented = 0xC0, kCyrillic = 0x400;
  static const Table letters = [] {
    Table out{{U'ł', 'l'}, {U'Ł', 'L'}, {U'ø', 'o'}, {U'Ø', 'O'},
              {U'đ', 'd'}, {U'Đ', 'D'}, {U'ı', 'i'}};
    for (const auto& [key, both] : make_table()) out.emplace(both, key >> 32);
    return out;
  }();
  if (code < kFirstAccented) return code;
  const auto found = letters.find(code);
  const std::uint32_t base = found == letters.end() ? code : base_letter(found->second);
  return base < kCyrillic ? base : code;
}

std::string composed(std::string_view text) {
  std::string out;
  std::uint32_t last = 0;
  for (const std::uint32_t code : decode_utf8("unicode", text)) {
    const std::uint32_t both = last == 0 ? 0 : compose_pair(last, code);
    if (both == 0 && last != 0) append_utf8(out, last);
    last = both == 0 ? code : both;
  }
  if (last != 0) append_utf8(out, last);
  return out;
}

}  // namespace spiraltorch
