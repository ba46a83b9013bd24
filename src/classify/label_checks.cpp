#include "classify/label_checks.hpp"

#include <algorithm>
#include <set>
#include <unordered_map>

#include "base/shown.hpp"
#include "io/number.hpp"
#include "io/split.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::classify {

void check_label_columns(const Task& task) {
  for (const std::string& name : task.names.label) {
    const bool is_input = std::ranges::count(task.names.text, name) > 0 ||
                          std::ranges::count(task.names.features, name) > 0;
    require(!is_input, Errc::invalid_value, task.op,
            text("the column '", shown(name),
                 "' is both an input and a label: leave it out of the inputs"));
  }
}

void check_comma_lists(const Task& task, const LabelTree& tree) {
  std::unordered_map<std::string_view, int> uses;
  for (const std::string_view name :
       std::set<std::string_view>(tree.names.begin() + 1, tree.names.end())) {
    for (const std::string_view part : io::split(name, ",")) {
      ++uses[io::trimmed(part)];
    }
  }
  const auto is_unique = [&](std::string_view part) { return uses[io::trimmed(part)] < 2; };
  for (std::size_t i = task.before == nullptr ? 1 : task.before->tree.size(); i < tree.size();
       ++i) {
    const std::vector<std::string_view> parts = io::split(tree.names[i], ",");
    if (parts.size() < 2 || std::ranges::any_of(parts, is_unique)) {
      continue;
    }
    fail(Errc::invalid_value, task.op,
         text("'", shown(tree.names[i]), "' may be one label or several: ",
              task.before == nullptr
                  ? "pass label_separator=',' (--label-separator) if commas separate labels, and "
                    "else ';'"
                  : "give the labels of each text as a list, such as [\"a\", \"b\"]"));
  }
}

void check_upper_levels(const Task& task, const LabelTree& tree) {
  using Path = std::vector<std::string>;
  const LabelTree& former = task.before->tree;

  // Collect the new classes whose top level is new too. Any other path is whole.
  std::set<Path> added;
  for (auto node = static_cast<Node>(former.size()); node < tree.size(); ++node) {
    Node top = node;
    while (tree.parents[top] != kTop) {
      top = tree.parents[top];
    }
    if (tree.has_class(node) && top >= former.size()) {
      added.insert(tree.path(node));
    }
  }

  // Compare them with each end of the known paths.
  for (Node node = 1; node < former.size() && !added.empty(); ++node) {
    for (Path path = former.has_class(node) ? former.path(node) : Path(); path.size() > 1;) {
      path.erase(path.begin());
      if (!added.contains(path)) {
        continue;
      }
      const std::string& separator = task.options.separator;
      fail(Errc::invalid_value, task.op,
           text("new labels may be known classes without their upper levels, as '",
                shown(join(path, separator)), "' for '", shown(join(former.path(node), separator)),
                "'. Give the whole paths as labels. If it is another class, give it another name, "
                "or train again without update"));
    }
  }
}

}  // namespace spiraltorch::classify
