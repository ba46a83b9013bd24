#include "io/graph/rdf_graph.hpp"

#include "base/small_letters.hpp"

namespace spiraltorch::io {

void RdfClasses::tell(RdfSays part, std::int32_t node, std::int32_t value) {
  Parts& parts = parts_[node];
  switch (part) {
    case RdfSays::property:
      parts.property = value;
      break;
    case RdfSays::filler:
      parts.filler = value;
      break;
    case RdfSays::members:
      parts.members = value;
      break;
    case RdfSays::either:
      parts.either = value;
      break;
    case RdfSays::first:
      parts.first = value;
      break;
    default:
      parts.rest = value;
  }
}

// Returns a list's items and consumes it, so that a circular list ends and a shared one is walked
// only once.
std::vector<std::int32_t> RdfClasses::take_list(std::int32_t& list) {
  std::vector<std::int32_t> out;
  std::int32_t cell = std::exchange(list, -1);
  while (cell >= 0) {
    const auto item = parts_.find(cell);
    if (item == parts_.end()) break;
    const std::int32_t member = std::exchange(item->second.first, -1);
    if (member >= 0) out.push_back(member);
    cell = std::exchange(item->second.rest, -1);
  }
  return out;
}

std::vector<std::int32_t> RdfClasses::below(std::int32_t node) {
  const auto found = parts_.find(node);
  return found == parts_.end() ? std::vector<std::int32_t>{} : take_list(found->second.either);
}

std::vector<RdfClasses::Above> RdfClasses::above(std::int32_t node, const RdfNames& names) {
  std::vector<Above> out;
  std::vector<std::int32_t> open{node};
  while (!open.empty()) {
    const auto found = parts_.find(open.back());
    open.pop_back();
    if (found == parts_.end()) continue;
    const Parts& parts = found->second;
    if (parts.property >= 0 && parts.filler >= 0 && !names.is_blank(parts.property) &&
        !names.is_blank(parts.filler)) {
      out.push_back({parts.property, parts.filler});
    }
    for (const std::int32_t member : take_list(found->second.members)) {
      if (names.is_blank(member)) {
        open.push_back(member);
      } else {
        out.push_back({-1, member});
      }
    }
  }
  return out;
}

std::int32_t RdfGraph::number(std::string_view name) {
  const std::int32_t number = names_.number(name);
  if (names_.size() > things_.size()) things_.emplace_back().line = line_;
  return number;
}

std::int32_t RdfGraph::predicate(std::string_view address) {
  const std::int32_t number = predicates_.number(address);
  if (predicates_.size() > words_.size()) words_.push_back(understand_predicate(address));
  return number;
}

void RdfGraph::tell(std::string_view subject, std::string_view predicate, const RdfObject& object,
                    std::int64_t line) {
  const std::int32_t relation = this->predicate(predicate);
  const RdfWord& word = words_[static_cast<std::size_t>(relation)];
  if (word.says == RdfSays::nothing) return;
  line_ = line;
  if (object.literal) {
    const bool is_edge = word.says == RdfSays::above || word.says == RdfSays::below;
    if (is_edge && word.group != RdfGroup::others) ++text_relations_;
    literal(word.says, subject, object);
    return;
  }
  if (word.says == RdfSays::file) {
    ++imports_;
    return;
  }
  const std::int32_t from = number(subject);
  const std::int32_t to = number(object.text);
  switch (word.says) {
    case RdfSays::above:
      edges_.push_back({from, to, relation, word.group});
      break;
    case RdfSays::below:
      edges_.push_back({to, from, relation, word.group});
      break;
    case RdfSays::type:
      type(from, to, relation);
      break;
    case RdfSays::top:
      thing(from).is_concept = true;
      break;
    case RdfSays::tops:
      thing(to).is_concept = true;
      break;
    case RdfSays::definition:
      definitions_.emplace_back(from, to);
      break;
    case RdfSays::replaced:
      replacements_.emplace_back(from, to);
      break;
    case RdfSays::label:
    case RdfSays::synonym:
    case RdfSays::related:
    case RdfSays::nothing:
    case RdfSays::title:
    case RdfSays::explanation:
    case RdfSays::deprecated:
      break;
    default:
      classes_.tell(word.says, from, to);
      if ((word.says == RdfSays::members || word.says == RdfSays::either) &&
          !names_.is_blank(from)) {
        definitions_.emplace_back(from, from);
      }
  }
}

void RdfGraph::literal(RdfSays says, std::string_view subject, const RdfObject& object) {
  if (says == RdfSays::label || says == RdfSays::title) {
    const std::string wanted = language_.empty() ? "en" : small_letters(language_.substr(0, 2));
    std::string& label = thing(number(subject)).label;
    if (label.empty() || small_letters(object.language.substr(0, 2)) == wanted) label = object.text;
  } else if (says == RdfSays::synonym || says == RdfSays::related || says == RdfSays::explanation) {
    (void)number(subject);  // nodes are in the order of their first mention
  } else if (says == RdfSays::deprecated && (object.text == "true" || object.text == "1")) {
    thing(number(subject)).is_removed = true;
  }
}

void RdfGraph::type(std::int32_t subject, std::int32_t type, std::int32_t predicate) {
  if (names_.is_blank(subject) || names_.is_blank(type)) return;
  RdfThing& own = thing(subject);
  switch (understand_type(names_[type])) {
    case RdfType::skos_concept:
      own.is_concept = true;
      break;
    case RdfType::deprecated_class:
      own.is_removed = true;
      [[fallthrough]];
    case RdfType::owl_class:
      own.is_class = true;
      break;
    case RdfType::description:
      break;
    case RdfType::named:
      edges_.push_back({subject, type, predicate, RdfGroup::individuals});
  }
}

}  // namespace spiraltorch::io
