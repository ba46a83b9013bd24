#include "hierarchy/node_iris.hpp"

#include <algorithm>
#include <bit>
#include <unordered_map>

#include "base/checksum.hpp"
#include "base/unicode.hpp"
#include "hierarchy/node_lookup.hpp"
#include "hierarchy/statements.hpp"
#include "io/number.hpp"

namespace spiraltorch {
namespace {

constexpr std::string_view kNotInIris = "<>\"{}|^`\\";

bool is_alphanumeric(char c) { return io::is_letter(c) || io::is_digit(c); }

bool is_hex_digit(char c) {
  return io::is_digit(c) || (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F');
}

bool is_never_in_iris(char c) {
  return static_cast<unsigned char>(c) <= ' ' || c == '\x7F' ||
         kNotInIris.find(c) != std::string_view::npos;
}

// Whether a text begins with a non-ASCII character that RFC 3987 allows in an IRI.
bool begins_with_iri_character(std::string_view rest) {
  rest = rest.substr(0, at(std::countl_one(static_cast<unsigned char>(rest[0]))));
  const std::uint32_t c = find_invalid_utf8(rest) ? 0 : decode_utf8(rest)[0];
  if (c > 0xFFFF) return (c & 0xFFFFU) < 0xFFFE && (c < 0xE0000 || (c >= 0xE1000 && c < 0xF0000));
  return (c >= 0xA0 && c < 0xD800) || (c >= 0xF900 && c < 0xFDD0) || (c >= 0xFDF0 && c < 0xFFF0);
}

std::string_view without_brackets(std::string_view name) {
  return name.starts_with('<') && name.ends_with('>') ? name.substr(1, name.size() - 2) : name;
}

// Returns a node's path segment: its label without a language tag, which `with_language` does not
// change.
std::string_view step_of(const Hierarchy& h, std::int32_t node) {
  const Statements& statements = statements_of(h);
  for (const Statements::Row& row : statements.rows_of(node)) {
    if (row.role == TextRole::preferred && row.tag == 0) return statements.terms[row.value];
  }
  return h.label(node);
}

// The host and port of "scheme://user@host:port/path".
std::string_view host_of(std::string_view iri) {
  const std::size_t colon = iri.find(':');
  if (colon == std::string_view::npos || iri.substr(colon, 3) != "://") return {};
  const std::string_view rest = iri.substr(colon + 3);
  const std::string_view authority = rest.substr(0, rest.find_first_of("/?#"));
  return authority.substr(authority.find('@') + 1);
}

// Encodes a name as a path segment. Parsers would resolve "." and ".." as in a file path.
std::string path_segment(std::string_view name) {
  if (name == "." || name == "..") return name == "." ? "%2E" : "%2E%2E";
  return percent_encoded(name);
}

// Gives each node without an id its path. Siblings of the same name are numbered: "Other~2".
void use_paths(const Hierarchy& h, std::string_view base, std::vector<std::string>& iris) {
  constexpr std::size_t kLongestPath = 1000;  // bytes; whole paths would take quadratic space
  const NodeGraph& graph = graph_of(h);
  const auto name_all = [&](std::span<const std::int32_t> siblings, std::string above) {
    if (above.size() > kLongestPath) above = text('~', hex_digits(checksum_of(above)), '/');
    std::unordered_map<std::string, int> uses;
    for (const std::int32_t node : siblings) {
      if (has_id(h, node) || !iris[at(node)].starts_with(base)) continue;
      // In a list of edges, keep an IRI that is the node's name or its path through another parent.
      if (!statements_of(h).traits.names_are_paths &&
          iris[at(node)] != text(base, path_segment(h.nodes()[at(node)])))
        continue;
      const std::string step = path_segment(step_of(h, node));
      const int number = ++uses[step];
      iris[at(node)] = text(base, above, step, number > 1 ? text('~', number) : "");
    }
  };

  name_all(graph.roots, "");
  if (const std::string& path = statements_of(h).root_path;
      !path.empty() && graph.roots.size() == 1)
    iris[at(graph.roots[0])] = text(base, path);
  for (const std::int32_t parent : graph.order) {
    check_interrupt();
    if (graph.children.size(parent) == 0) continue;
    const std::string& iri = iris[at(parent)];
    name_all(graph.children.row(parent),
             (iri.starts_with(base) ? iri.substr(base.size()) : percent_encoded(iri)) + '/');
  }
}

}  // namespace

std::string percent_encoded(std::string_view text, std::string_view allowed) {
  std::string out;
  for (const char c : text) {
    const bool stays = is_alphanumeric(c) || c == '_' || c == '-' || c == '.' ||
                       allowed.find(c) != std::string_view::npos;
    out += stays ? std::string(1, c) : '%' + hex_digits(static_cast<unsigned char>(c), 2);
  }
  return out;
}

std::string declared_iri(const Statements& statements, std::string_view name) {
  const std::size_t colon = name.find(':');
  if (colon == std::string_view::npos) return {};
  const auto found = statements.prefixes.find(std::string(name.substr(0, colon)));
  if (found == statements.prefixes.end()) return {};
  return valid_iri(text(without_brackets(found->second), name.substr(colon + 1)));
}

bool is_absolute_iri(std::string_view name) {
  name = without_brackets(name);
  const std::string_view scheme = name.substr(0, name.find(':'));
  if (scheme.empty() || scheme.size() == name.size() || !io::is_letter(scheme[0]) ||
      !std::ranges::all_of(scheme, is_alphanumeric) || std::ranges::any_of(name, is_never_in_iris))
    return false;
  return scheme == "urn" || scheme == "tag" || name.substr(scheme.size(), 3) == "://";
}

std::string obo_iri(std::string_view name) {
  const std::size_t colon = name.find(':');
  if (colon == std::string_view::npos || name[0] < 'A' || name[0] > 'Z') return {};
  const std::string_view prefix = name.substr(0, colon), local = name.substr(colon + 1);
  const bool fits = io::is_digit(name.back()) && percent_encoded(prefix) == prefix &&
                    percent_encoded(local) == local;
  return fits ? text("http://purl.obolibrary.org/obo/", prefix, '_', local) : std::string();
}

std::string valid_iri(std::string_view iri) {
  iri = without_brackets(iri);
  const std::string_view host = host_of(iri);
  const std::size_t host_begin =
      host.empty() ? 0 : static_cast<std::size_t>(host.data() - iri.data());
  const bool is_ip_literal =
      host.starts_with('[') && std::ranges::count(host, ':') > 1 &&
      host.find(']') != std::string_view::npos &&
      host.find_first_not_of("0123456789abcdefABCDEF:.", 1) == host.find(']');
  const std::size_t fragment = iri.find('#');
  std::string out;
  bool stays = true;  // UTF-8 continuation bytes are treated like their lead byte
  for (std::size_t i = 0; i < iri.size(); ++i) {
    const char c = iri[i];
    const bool is_in_host = i >= host_begin && i < host_begin + host.size();
    const auto byte = static_cast<unsigned char>(c);
    if (byte < 0x80) stays = !is_never_in_iris(c);
    if (byte >= 0xC0) stays = begins_with_iri_character(iri.substr(i));
    if (c == '%')
      stays = i + 2 < iri.size() && is_hex_digit(iri[i + 1]) && is_hex_digit(iri[i + 2]);
    if (c == '[' || c == ']') stays = is_in_host && is_ip_literal;
    if (c == '#') stays = i == fragment;
    if (c == '@') stays = !is_in_host;
    if (c == ':' && is_in_host && !is_ip_literal)  // only a port may follow it
      stays = host.find_first_not_of("0123456789", i - host_begin + 1) == std::string_view::npos;
    out += stays ? std::string(1, c) : percent_encoded({&c, 1});
  }
  return out;
}

std::vector<std::string> node_iris(const Hierarchy& h, std::string_view base, IriStyle style) {
  const Statements& statements = statements_of(h);
  std::vector<std::string> out;
  out.reserve(h.nodes().size());
  for (std::int32_t node = 0; node < h.size(); ++node) {
    check_interrupt();
    const std::string& name = h.nodes()[at(node)];
    const bool is_from_rdf = statements.traits.names_are_iris && !statements.rows_of(node).empty();
    if (is_absolute_iri(name)) {
      out.push_back(valid_iri(name));
    } else if (std::string own = declared_iri(statements, name);
               !own.empty() && (style.keeps_obo || obo_iri(name).empty())) {
      out.push_back(std::move(own));
    } else if (std::string obo = obo_iri(name); style.keeps_obo && !obo.empty() && !is_from_rdf) {
      out.push_back(std::move(obo));
    } else if (is_from_rdf) {  // a relative IRI, or one of another scheme
      out.push_back(valid_iri(name.find(':') == std::string::npos ? text(base, name) : name));
    } else {
      out.push_back(text(base, path_segment(name)));
    }
  }
  const bool is_forced = style.forces_paths && !statements.traits.names_are_iris;
  if (is_forced || (style.uses_paths && statements.traits.names_are_paths)) use_paths(h, base, out);
  return out;
}

}  // namespace spiraltorch
