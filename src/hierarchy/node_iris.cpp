#include "hierarchy/node_iris.hpp"

#include <algorithm>
#include <unordered_map>

#include "base/checksum.hpp"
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

// The host and port of "scheme://user@host:port/path".
std::string_view host_of(std::string_view iri) {
  const std::size_t colon = iri.find(':');
  if (colon == std::string_view::npos || iri.substr(colon, 3) != "://") return {};
  const std::string_view rest = iri.substr(colon + 3);
  const std::string_view authority = rest.substr(0, rest.find_first_of("/?#"));
  return authority.substr(authority.find('@') + 1);
}

// Parsers would resolve the segments "." and ".." as in a file's path.
std::string path_segment(std::string_view name) {
  if (name == "." || name == "..") return name == "." ? "%2E" : "%2E%2E";
  return percent_encoded(name);
}

// Gives each node without an id its path. Siblings of the same name are numbered: "Other~2".
void use_paths(const Hierarchy& h, std::string_view base, std::vector<std::string>& iris) {
  constexpr std::size_t kLongestPath = 1000;  // bytes; whole paths would take quadratic space
  const NodeGraph& graph = graph_of(h);
  std::unordered_map<std::string, int> uses;
  const auto name_all = [&](std::span<const std::int32_t> siblings, std::string above) {
    if (above.size() > kLongestPath) above = text('~', hex_digits(checksum_of(above)), '/');
    uses = {};
    for (const std::int32_t node : siblings) {
      if (has_id(h, node) || !iris[at(node)].starts_with(base)) continue;
      const std::string step = path_segment(h.label(node));
      const int number = ++uses[step];
      iris[at(node)] = text(base, above, step, number > 1 ? text('~', number) : "");
    }
  };

  name_all(graph.roots, "");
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

bool is_absolute_iri(std::string_view name) {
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
  const std::string_view host = host_of(iri);
  const std::size_t host_begin =
      host.empty() ? 0 : static_cast<std::size_t>(host.data() - iri.data());
  const bool is_ip_literal = host.starts_with('[') && host.find(']') != std::string_view::npos;
  const std::size_t fragment = iri.find('#');
  std::string out;
  for (std::size_t i = 0; i < iri.size(); ++i) {
    const char c = iri[i];
    const bool is_in_host = i >= host_begin && i < host_begin + host.size();
    bool stays = !is_never_in_iris(c);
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
    } else if (std::string obo = obo_iri(name); style.keeps_obo && !obo.empty() && !is_from_rdf) {
      out.push_back(std::move(obo));
    } else if (is_from_rdf) {  // a relative IRI, or one of another scheme
      out.push_back(valid_iri(name.find(':') == std::string::npos ? text(base, name) : name));
    } else {
      out.push_back(text(base, path_segment(name)));
    }
  }
  if (style.uses_paths && statements.traits.names_are_paths) use_paths(h, base, out);
  return out;
}

}  // namespace spiraltorch
