#include <algorithm>
#include <array>
#include <span>

#include "base/index.hpp"
#include "base/shown.hpp"
#include "base/stream_path.hpp"
#include "hierarchy/hierarchy_builder.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/write/formats.hpp"
#include "io/columnar.hpp"
#include "io/formats.hpp"
#include "io/word_list.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/near_names.hpp"
#include "spiraltorch/base/safetensors.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

// `Hierarchy::write` and `write_text`: selects the format by name or by file extension from one
// table, and checks the names that no format can hold.
namespace spiraltorch {
namespace write {
namespace {

struct OutputFormat {
  std::string_view name;
  std::string_view suffixes;              ///< lower-case: ".dot .gv"
  std::string (*text)(const Hierarchy&);  ///< null for tables
  char delimiter = 0;                     ///< for CSV and TSV
};

std::string columnar_bytes(const Hierarchy& h, std::string_view format) {
  const std::string csv = delimited_text(h, ',', false);
  ColumnarTable table{format, csv};
  const std::string_view header = table.csv.substr(0, csv.find('\n'));
  if (is_weighted(h)) table.numbers = {at(std::ranges::count(header, ','))};  // the last column
  return io::encode_columnar(kWrite, table);
}

constexpr std::array kOutputFormats{OutputFormat{"csv", ".csv", nullptr, ','},
                                    OutputFormat{"tsv", ".tsv .tab", nullptr, '\t'},
                                    OutputFormat{"json", ".json", json_text},
                                    OutputFormat{"jsontree", "", json_tree_text},
                                    OutputFormat{"jsongraph", "", json_graph_text},
                                    OutputFormat{"dot", ".dot .gv", dot_text},
                                    OutputFormat{"graphml", ".graphml", graphml_text},
                                    OutputFormat{"newick", ".nwk .newick .tree .tre", newick_text},
                                    OutputFormat{"parquet", ".parquet", nullptr},
                                    OutputFormat{"feather", ".feather .arrow", nullptr}};

const OutputFormat& find_format(const std::string& name) {
  std::vector<std::string> names;
  std::string list;
  for (const OutputFormat& form : kOutputFormats) {
    if (form.name == name) return form;
    names.emplace_back(form.name);
    list += text(list.empty() ? "" : ", ", form.name);
  }
  fail(Errc::invalid_value, kWrite,
       text("format: got '", shown(name), "', expected one of ", list, did_you_mean(name, names)));
}

const OutputFormat& choose_format(const std::string& path,
                                  const std::optional<std::string>& format) {
  const std::string suffix = io::suffix_of(path);
  if (io::is_listed(".gz .zst .xz .bz2 .zip", suffix)) {
    fail(Errc::invalid_value, kWrite,
         text("path: got '", shown(path), "', expected one without ", suffix,
              ": files are written unpacked"));
  }
  if (format) return find_format(*format);
  std::string list;
  for (const OutputFormat& form : kOutputFormats) {
    if (io::is_listed(form.suffixes, suffix)) return form;
    if (!form.suffixes.empty()) list += text(list.empty() ? "" : " ", form.suffixes);
  }
  fail(Errc::invalid_value, kWrite,
       text("path: got '", shown(path), "', expected a name that ends in one of ", list,
            ", or a format"));
}

void check_guard(const OutputFormat& form, bool guard_formulas) {
  if (!guard_formulas || form.delimiter != 0) return;
  fail(Errc::invalid_value, kWrite,
       text("guard_formulas applies only to csv and tsv, not to ", form.name));
}

std::string format_hierarchy(const Hierarchy& h, const OutputFormat& form, bool guard_formulas) {
  check_guard(form, guard_formulas);
  for (std::int32_t i = 0; std::cmp_less(i, h.len()); ++i) {
    check_interrupt();
    for (const std::string* one : {&h.nodes()[at(i)], &h.label(i)}) {
      if (read::stripped(*one).size() != one->size()) {
        refuse_name(*one, "one without white space around it, which readers take off");
      }
      if (one->find('\0') != std::string::npos) refuse_name(*one, "one without NULs");
    }
  }
  std::string out = form.delimiter != 0    ? delimited_text(h, form.delimiter, guard_formulas)
                    : form.text != nullptr ? form.text(h)
                                           : columnar_bytes(h, form.name);
  const auto names = HierarchyBuilder::names_of(h);
  auto synonyms = std::ranges::count_if(names->synonyms(), [&](const auto& synonym) {
    const std::string& other = names->others()[synonym.first];
    return other != h.label(synonym.second) && other != (*names)[synonym.second];
  });
  synonyms += std::ssize(names->related_synonyms);
  if (synonyms > 0 || !names->definitions.empty()) {
    warn(text("write: ", synonyms, " synonyms and ", names->definitions.size(),
              " definitions are left out, because no output format holds them"));
  }
  return out;
}

}  // namespace

void refuse_name(std::string_view name, std::string_view expected) {
  fail(Errc::invalid_value, kWrite, text("name: got '", shown(name), "', expected ", expected));
}

bool is_weighted(const Hierarchy& h) noexcept {
  return std::any_of(h.edges().begin(), h.edges().end(),
                     [](const Edge& e) { return e.weight != 1.0; });
}

}  // namespace write

void Hierarchy::check_form(const std::string& path, const std::optional<std::string>& format,
                           bool guard_formulas) {
  write::check_guard(write::choose_format(path, format), guard_formulas);
}

void Hierarchy::write(const std::string& path, const std::optional<std::string>& format,
                      bool guard_formulas) const {
  const std::string whole =
      write::format_hierarchy(*this, write::choose_format(path, format), guard_formulas);
  const std::array parts{std::as_bytes(std::span(whole))};
  write_file(write::kWrite, path, parts);
}

void Hierarchy::write(std::ostream& out, const std::string& format, bool guard_formulas) const {
  write(StreamPath(out), format, guard_formulas);
}

std::string Hierarchy::write_text(const std::string& format, bool guard_formulas) const {
  return write::format_hierarchy(*this, write::find_format(format), guard_formulas);
}

}  // namespace spiraltorch
