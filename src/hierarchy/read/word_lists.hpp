#pragma once

#include <string_view>

/// The vocabulary of column titles and relations, in several languages. Each list holds lower-case
/// words without accents, separated by single spaces.
namespace spiraltorch::read::word_lists {

using std::string_view;

inline constexpr string_view kIds =
    "id ids key code no nr num number uid uuid guid pk fk oid iri uri url qid ref curie "
    "notation isbn cui sku path identifier nummer numero clave codigo codice kennung 编号 编码 "
    "代码 "
    "コード код";
inline constexpr string_view kLabels =
    "name names label labels title text caption summary description desc titel nom nombre libelle "
    "bezeichnung nome etiqueta titulo titre naam term heading nazwa namn 名称 名字 название "
    "preflabel";
// Words for ids and labels that Romance languages put before the noun: "código grupo".
inline constexpr string_view kLeadingKinds = "code codigo codice clave nom nome libelle";

// Language suffixes of label columns, as in "name_en".
inline constexpr string_view kLanguages =
    "en de fr es it pt nl pl sv da fi cs ru uk zh ja ko ar tr eng deu ger fra fre spa ita english "
    "german french spanish italian";
// Words that name a parent anywhere in a column's name.
inline constexpr string_view kParents =
    "parent parents father mother sire manager mgr boss supervisor superior hypernym "
    "hypernyms superclass supertype superset superconcept container ancestor superordinate "
    "supercategory broader eltern elternteil vater ubergeordnet ubergeordnete ubergeordneter "
    "uebergeordnet uebergeordnete vorgesetzter vorgesetzte oberbegriff oberklasse "
    "oberkategorie obergruppe pere superieur responsable hyperonyme padre jefe hiperonimo "
    "genitore capo pai chefe ouder 父 父级 父节点 父类 上级 上级部门 父分类 "
    "親 родитель родителя superterm parentterm chef nadrzedny przelozony rodzic "
    "superiore responsabile leader vorgesetzten Γονέας γονέας الأب overordnad foralder ust "
    "yonetici ebeveyn overordnet "
    "leidinggevende "
    "руководитель начальник 上级编号 父编号 上级id 父id podlega parinte nadrazeny "
    "nadrizeny vedouci szulo esimies ylempi overliggende leder lederid bovenliggend "
    "leidinggevende superordinado sobreordenado 상위 상위번호 상위id 부모 상사 上司 上位 親id "
    "父节点id "
    "керівник батько ylaluokka atasan induk "
    "paternal maternal muttergesellschaft mutter mere madre mae vader moeder отец мать ojciec "
    "matka 母 父亲 母亲 父親 母親";
// Words that mean a parent only as a column's whole title.
inline constexpr string_view kParentNames =
    "reportsto reportingto reportto isa isakindof kindof subclassof subtypeof subsetof "
    "instanceof partof memberof belongsto childof dependson depends dependsupon dependency "
    "requires bt upid pid ppid locatedin containedin within managedby ledby supervisedby dam "
    "skosbroader broadertransitive rdfssubclassof upperid parentnode imports import extends "
    "whole general upper higher owner advisor adviser inreplyto replyto dependencies folder "
    "directory meldetan riportaa rattachea dependede "
    "reportaa raporteaza repliedto replyingto answerto responseto nextassembly usedin rollsupto "
    "epiclink gehortzu";
// Words that mean a parent before a noun: "upper unit", "up menu".
inline constexpr string_view kAbove = "upper up higher";
inline constexpr string_view kNeeds =
    "dependson depends dependsupon dependency dependencies requires";
// Words for one of a node's two parents.
inline constexpr string_view kOfTwo =
    "father mother paternal maternal sire dam vater mutter pere mere padre madre pai mae vader "
    "moeder отец мать ojciec matka 父 母 父亲 母亲 父親 母親";
// Words that mean a parent, unless another column names the parent, as in "folder, parent folder".
inline constexpr string_view kHolders = "folder directory owner";
// Words for siblings, which are not parents.
inline constexpr string_view kAside =
    "related similar alternative alternate next previous prev former spouse friend neighbour "
    "neighbor sibling twin responsible assignee assigned reporter "
    "successor successors predecessor predecessors replaces replaced replacement equivalent "
    "synonym synonyms accepted seealso";
// Words for parents that are persons.
inline constexpr string_view kLeaders = "manager mgr boss supervisor leader head chief chef owner";
// Words for things that a leader may lead or own, in addition to the names of levels.
inline constexpr string_view kLed =
    "unit org orgunit project account asset site pet vehicle car device building task ticket file "
    "location "
    "place area restaurant party band club school university hotel museum church bank ship";
inline constexpr string_view kPersons = "employee employees mitarbeiter";
inline constexpr string_view kChildren =
    "child children kid kids offspring hyponym hyponyms descendant descendants subordinate "
    "subordinates narrower enfant enfants hijo hijos подкатегория unterbegriff unterklasse";
// Words that mean a child as a column's whole title, optionally with "id" or "name".
inline constexpr string_view kChildNames =
    "component components member members subsidiary subsidiaries directreport directreports";
// Titles for the ends of an edge that do not say which is the parent. By default the first end is
// read as the child.
inline constexpr string_view kFirstEnds = "source src from id1 node1 head subject start";
inline constexpr string_view kSecondEnds = "target destination dst to id2 node2 tail object end";
// Words that mean an edge's end only together with "id": "start" and "end" alone are usually dates.
inline constexpr string_view kEndsOfIds = "start end destination";
inline constexpr string_view kRelations =
    "relation relationship predicate property edgetype linktype rel beziehung";
inline constexpr string_view kWeights = "weight weights edgeweight gewicht poids peso";
// Words that make a column an attribute of the parent ("manager email"), not its identifier.
inline constexpr string_view kAbout =
    "email mail phone count date has is type level depth status salary rank number age "
    "address path top color colour font size icon image price stock qty quantity amount year "
    "active sort since until joined find sequence seq value "
    "values score priority notes remark remarks";
// Common column titles that are rarely the names of nodes.
inline constexpr string_view kGeneral =
    "account agency agent album answer artist asset author away batch brand client club column "
    "comment commodity course creator customer definition device disease document domain entity "
    "entry "
    "event example field function gene habitat home host ingredient instance invoice job keyword "
    "kind "
    "language loser manufacturer material meaning mentor method model module node occupation "
    "operator "
    "origin output input package patient person place platform player prerequisite process "
    "profession "
    "program protein publisher question recipe recipient record resource result river role score "
    "sender "
    "server service skill song speaker standard step student subject supplier symptom table tag "
    "teacher "
    "translation treatment user value variant vendor venue version ward winner word zone";
// The last words of "connected to", "tributary of".
inline constexpr string_view kPrepositions = "to of from by in on with";
// Nouns that begin compound titles such as "taxid" and "employeename".
inline constexpr string_view kThings =
    "tax taxon node item employee emp empl dept concept org unit object menu area entity person "
    "user product file page task row term position";

struct Level {
  string_view word;
  char scheme;
  int rank;
};
inline constexpr Level kLevels[]{
    {"domain", 'b', 5},         {"realm", 'b', 6},         {"superkingdom", 'b', 8},
    {"kingdom", 'b', 10},       {"subkingdom", 'b', 12},   {"phylum", 'b', 20},
    {"division", 'b', 20},      {"subphylum", 'b', 22},    {"class", 'b', 30},
    {"subclass", 'b', 32},      {"infraclass", 'b', 33},   {"superorder", 'b', 38},
    {"order", 'b', 40},         {"suborder", 'b', 42},     {"infraorder", 'b', 43},
    {"superfamily", 'b', 48},   {"family", 'b', 50},       {"subfamily", 'b', 52},
    {"tribe", 'b', 55},         {"genus", 'b', 60},        {"subgenus", 'b', 62},
    {"species", 'b', 70},       {"subspecies", 'b', 72},   {"variety", 'b', 74},
    {"strain", 'b', 76},        {"reich", 'b', 10},        {"stamm", 'b', 20},
    {"klasse", 'b', 30},        {"ordnung", 'b', 40},      {"familie", 'b', 50},
    {"gattung", 'b', 60},       {"world", 'g', 1},         {"continent", 'g', 10},
    {"country", 'g', 20},       {"nation", 'g', 20},       {"state", 'g', 30},
    {"province", 'g', 30},      {"county", 'g', 40},       {"district", 'g', 42},
    {"municipality", 'g', 50},  {"city", 'g', 50},         {"town", 'g', 50},
    {"village", 'g', 52},       {"borough", 'g', 55},      {"suburb", 'g', 56},
    {"neighbourhood", 'g', 57}, {"neighborhood", 'g', 57}, {"street", 'g', 60},
    {"kontinent", 'g', 10},     {"land", 'g', 20},         {"bundesland", 'g', 30},
    {"landkreis", 'g', 40},     {"stadt", 'g', 50},        {"pays", 'g', 20},
    {"ville", 'g', 50},         {"pais", 'g', 20},         {"provincia", 'g', 30},
    {"ciudad", 'g', 50},        {"region", 'r', 10},       {"subregion", 'r', 20},
    {"company", 'o', 10},       {"organisation", 'o', 10}, {"organization", 'o', 10},
    {"businessunit", 'o', 15},  {"division", 'o', 20},     {"department", 'o', 30},
    {"dept", 'o', 30},          {"team", 'o', 40},         {"employee", 'o', 50},
    {"bereich", 'o', 20},       {"abteilung", 'o', 30},    {"mitarbeiter", 'o', 50},
    {"segment", 'p', 5},        {"department", 'p', 10},   {"category", 'p', 20},
    {"subcategory", 'p', 30},   {"producttype", 'p', 40},  {"product", 'p', 50},
    {"item", 'p', 50},          {"kategorie", 'p', 20},    {"unterkategorie", 'p', 30},
    {"produkt", 'p', 50},       {"categorie", 'p', 20},    {"categoria", 'p', 20},
    {"volume", 'd', 8},         {"part", 'd', 10},         {"chapter", 'd', 20},
    {"section", 'd', 30},       {"subsection", 'd', 40},   {"paragraph", 'd', 50},
    {"kapitel", 'd', 20},       {"abschnitt", 'd', 30},    {"sector", 'i', 10},
    {"industrygroup", 'i', 20}, {"industry", 'i', 30},     {"subindustry", 'i', 40},
    {"company", 'i', 60},       {"store", 'o', 25},        {"store", 'p', 5},
    {"sektor", 'i', 10},        {"branche", 'i', 30},      {"sparte", 'i', 40},
    {"segment", 'u', 10},       {"family", 'u', 20},       {"class", 'u', 30},
    {"commodity", 'u', 40},     {"genre", 'm', 10},        {"subgenre", 'm', 20},
    {"topic", 't', 10},         {"subtopic", 't', 20},     {"group", 'x', 10},
    {"subgroup", 'x', 20},      {"region", 'g', 25},       {"subregion", 'g', 27},
    {"site", 'g', 60},          {"office", 'g', 60},       {"branch", 'g', 60},
    {"store", 'g', 60},         {"shop", 'g', 60},         {"building", 'g', 70},
    {"floor", 'g', 75},         {"room", 'g', 80},         {"regione", 'g', 25},
    {"comune", 'g', 50},        {"gruppe", 'x', 10},       {"untergruppe", 'x', 20},
    {"hauptgruppe", 'x', 5},    {"artikel", 'x', 50},      {"grandparent", 'a', 10},
    {"parent", 'a', 20},        {"child", 'a', 30},        {"grandchild", 'a', 40},
    {"frazione", 'g', 55}};
// Words that precede the number of a level: "level1", "Tier 2", "L3".
inline constexpr string_view kCounted =
    "level lvl l tier layer category cat categorylevel hierarchy h ebene stufe niveau nivel "
    "livello hierarchylevel levelcategory taxonomy depth subcategory";

// One letter for each scheme of level names. 'w' is 'g' (geography) with world regions above
// countries.
inline constexpr string_view kSchemes = "bgwrodpiumtxa";

// Values of a column of relations; see `Relation`. 116680003 is SNOMED CT's, p31 and others
// Wikidata's.
struct RelationWords {
  int rank;
  bool inverse;
  string_view words;
};
inline constexpr RelationWords kRelationWords[]{
    {1, false,
     "isa isakindof kindof hypernym instancehypernym hashypernym subclassof subtypeof instanceof "
     "typeof 116680003 broader broadertransitive parent hasparent childof p31 p171 p279 reportsto "
     "managedby subcategoryof"},
    {1, true,
     "hyponym instancehyponym hashyponym narrower parentof haschild child superclassof hassubclass "
     "manages"},
    {2, false, "partof ispartof memberof locatedin containedin belongsto p361 p131"},
    {2, true, "haspart contains includes hasmember"},
    {3, false, "dependson requires imports"},
    {4, false, "type"},
};

}  // namespace spiraltorch::read::word_lists
