#include <array>
#include <functional>
#include <new>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <string>

#include "rank.hpp"

namespace {

const st::RankPlanFields& fields(const PyRankPlan& p) { return **p.plan; }

Result<"collections.abc.Mapping[str, typing.Any]"> choice(const PyRankPlan& p) {
  const st::RankChoice& c = fields(p).choice;
  nb::dict d;
  d["use_2ce"] = c.use_2ce;
  d["workgroup"] = c.workgroup;
  d["kl"] = c.kl;
  d["channel_stride"] = c.channel_stride;
  d["merge_kind"] = c.merge_kind;
  d["merge_detail"] = c.merge_detail;
  d["tile"] = c.tile;
  d["compaction_tile"] = c.compaction_tile;
  return nb::module_::import_("types").attr("MappingProxyType")(d);
}

constexpr const char* kKeys[] = {"kind", "rows", "cols", "k", "choice"};

NameList keys() {
  nb::list out;
  for (const char* key : kKeys) out.append(nb::str(key));
  return out;
}

std::string kind(const PyRankPlan& p) { return std::string(to_text(fields(p).problem.kind)); }

// The mapping's value, or an invalid object.
nb::object item(const PyRankPlan& p, const std::string& key) {
  const st::RankProblem& q = fields(p).problem;
  if (key == "kind") return nb::cast(kind(p));
  if (key == "rows") return nb::cast(q.rows);
  if (key == "cols") return nb::cast(q.cols);
  if (key == "k") return nb::cast(q.k);
  if (key == "choice") return choice(p);
  return {};
}

AnyResult get_item(const PyRankPlan& p, GivenText key) {
  nb::object found;
  if (PyUnicode_Check(key.ptr())) found = item(p, nb::cast<std::string>(key));
  if (!found.is_valid()) throw nb::key_error(nb::str(key).c_str());
  return found;
}

bool is_key(const PyRankPlan& p, nb::handle key) {
  return PyUnicode_Check(key.ptr()) && item(p, nb::cast<std::string>(key)).is_valid();
}

Result<"tuple[int, int, int]"> grid_of(const std::array<std::int64_t, 3>& grid) {
  return nb::tuple(nb::cast(grid));
}

/// A member of the plan's fields, of its problem or of its choice as an attribute.
template <class Part, class T>
void def_field(nb::class_<PyRankPlan>& c, const char* name, T Part::* member, const char* doc) {
  const auto get = [member](const PyRankPlan& p) {
    return std::get<const Part&>(std::tie(fields(p), fields(p).problem, fields(p).choice)).*member;
  };
  c.def_prop_ro(name, get, doc);
}

void bind_attributes(nb::class_<PyRankPlan>& c) {
  using P = const PyRankPlan&;
  c.def_prop_ro("kind", kind, "topk, midk or bottomk.");
  def_field(c, "rows", &st::RankProblem::rows, "Rows.");
  def_field(c, "cols", &st::RankProblem::cols, "Columns.");
  def_field(c, "k", &st::RankProblem::k, "Elements wanted of each row.");
  c.def_prop_ro("choice", choice, "What is launched, a read-only mapping.");
  def_field(c, "use_2ce", &st::RankChoice::use_2ce, "More than one launch.");
  def_field(c, "workgroup", &st::RankChoice::workgroup,
            "Threads of the launch that reads the input.");
  def_field(c, "kl", &st::RankChoice::kl, "Items held per lane.");
  def_field(c, "channel_stride", &st::RankChoice::channel_stride,
            "Columns of a piece of a split row; 0: not split.");
  def_field(c, "merge_kind", &st::RankChoice::merge_kind,
            "0 sort or none, 1 workgroup or core, 2 warp, 3 radix.");
  def_field(c, "merge_detail", &st::RankChoice::merge_detail,
            "0 none, 1 one queue, 2 lists, 3 tile sort, 4 warp queue, 6 and 7 radix.");
  def_field(c, "tile", &st::RankChoice::tile, "Columns read per sweep.");
  def_field(c, "compaction_tile", &st::RankChoice::compaction_tile,
            "Columns per tile of the ordered compaction; 0: none.");
  def_field(c, "k_effective", &st::RankPlanFields::k_effective, "min(k, cols).");
  c.def_prop_ro(
      "device", [](P p) { return st::to_text(fields(p).device); }, "The device it is for.");
  def_field(c, "requested_device", &st::RankPlanFields::requested_device,
            "The requested device, as it was spelled.");
  c.def_prop_ro(
      "backend", [](P p) { return std::string(st::backend_name(fields(p).device.type)); },
      "cpu, wgpu, cuda or hip.");
  def_field(c, "simulated", &st::RankPlanFields::simulated,
            "Made from a template: to read, never to execute.");
  c.def_prop_ro(
      "algorithm", [](P p) { return std::string(to_text(fields(p).algorithm)); },
      "How it selects.");
  c.def_prop_ro(
      "sort_stage", [](P p) { return std::string(to_text(fields(p).sort_stage)); },
      "How survivors are sorted.");
  def_field(c, "subgroup", &st::RankPlanFields::subgroup, "Whether subgroup operations are used.");
  c.def_prop_ro(
      "grid", [](P p) { return grid_of(fields(p).grid); },
      "Grid of the launch that reads the input; CPU: tasks first.");
  def_field(c, "block", &st::RankPlanFields::block, "Its threads.");
  def_field(c, "shared_bytes", &st::RankPlanFields::shared_bytes, "Its workgroup memory.");
  def_field(c, "passes", &st::RankPlanFields::passes, "How often the input is read at most.");
  def_field(c, "workspace_bytes", &st::RankPlanFields::workspace_bytes,
            "All scratch, allocated before the first launch.");
  c.def_prop_ro(
      "provenance", [](P p) { return std::string(to_text(fields(p).provenance)); },
      "rule, tuned or override.");
  c.def_prop_ro(
      "rejected", [](P p)->Result<"tuple[tuple[str, str], ...]"> {
        nb::list out;
        for (const st::Rejection& r : fields(p).rejected) {
          out.append(nb::make_tuple(std::string(to_text(r.algorithm)), r.reason));
        }
        return nb::tuple(out);
      },
      "(algorithm, reason) of each earlier choice that cannot serve.");
  def_field(c, "fingerprint", &st::RankPlanFields::fingerprint,
            "Of the capabilities it was made for.");
  def_field(c, "planner_version", &st::RankPlanFields::planner_version,
            "Raised when stored plans and tuning tables no longer mean what they did.");
}

st::PlanOverrides overrides_of(nb::kwargs changes) {
  st::PlanOverrides out;
  for (const auto& [key, value] : changes) {
    const auto name = nb::cast<std::string>(key);
    if (name == "algorithm") {
      if (!PyUnicode_Check(value.ptr())) throw nb::type_error("[replace] algorithm: expected str");
      out.algorithm = st::parse_rank_algorithm("replace", nb::cast<std::string>(value));
    } else if (name == "workgroup") {
      out.workgroup = integer("replace", "workgroup", value);
    } else if (name == "channel_stride") {
      out.channel_stride = integer("replace", "channel_stride", value);
    } else {
      raise_type_error("[replace] argument: got '", name,
                       "', expected algorithm, workgroup or channel_stride");
    }
  }
  return out;
}

PyRankPlan from_json(const std::string& json) {
  return {std::make_shared<const st::RankPlan>(st::plan_from_json(json))};
}

void bind_methods(nb::class_<PyRankPlan>& c) {
  c.def(
      "lower",
      [](const PyRankPlan& p, bool sorted, const std::string& nan) {
        return launches_of(st::lower(*p.plan, sorted, st::parse_nan_policy("lower", nan)));
      },
      "sorted"_a = true, "nan"_a = "last", "The launches of one execution, in order.");
  c.def(
      "explain", [](const PyRankPlan& p) { return st::explain(*p.plan); },
      "The choice and why, what was ruled out, and the launches.");
  c.def(
      "replace",
      [](const PyRankPlan& p, nb::kwargs changes) {
        return PyRankPlan{
            std::make_shared<const st::RankPlan>(st::replace(*p.plan, overrides_of(changes)))};
      },
      "changes: str | int"_a,
      "The plan with another algorithm, workgroup or channel_stride, validated.");
  c.def(
      "to_dict",
      [](const PyRankPlan& p) -> AnyDict {
        return nb::cast<nb::dict>(nb::module_::import_("json").attr("loads")(st::to_json(*p.plan)));
      },
      "All fields as plain values.");
  c.def_static(
      "from_dict",
      [](const AnyDict& d) {
        return from_json(nb::cast<std::string>(nb::module_::import_("json").attr("dumps")(d)));
      },
      "fields"_a, "The plan of such a dict; InvalidArgument where its fields do not agree.");
  c.def(
      "__eq__",
      [](const PyRankPlan& p, nb::handle other) -> nb::object {
        if (!nb::isinstance<PyRankPlan>(other)) return nb::borrow(Py_NotImplemented);
        return nb::cast(*p.plan == *nb::cast<const PyRankPlan&>(other).plan);
      },
      nb::sig(kEquals));
  c.def("__hash__", [](const PyRankPlan& p) {
    st::RankPlanFields same = fields(p);  // equal plans may have been asked for differently
    same.requested_device.clear();
    const std::string all = st::to_json(st::RankPlan(std::move(same)));
    return static_cast<Py_hash_t>(std::hash<std::string>()(all) >> 1);
  });
  c.def("__repr__", [](const PyRankPlan& p) { return st::to_text(*p.plan); });
  c.def("__getstate__", [](const PyRankPlan& p) { return st::to_json(*p.plan); });
  c.def("__setstate__",
        [](PyRankPlan& self, const std::string& json) { new (&self) PyRankPlan(from_json(json)); });
}

void bind_launch(nb::module_& m) {
  nb::class_<st::Launch> c(m, "Launch", "One launch of a plan.");
  c.def_ro("kernel", &st::Launch::kernel, "Its name.");
  c.def_prop_ro("grid", [](const st::Launch& l) { return grid_of(l.grid); }, "Blocks.");
  c.def_ro("block", &st::Launch::block, "Threads of a block.");
  c.def_ro("shared_bytes", &st::Launch::shared_bytes, "Workgroup memory.");
  c.def_prop_ro("tasks", [](const st::Launch& l) { return l.grid[0]; }, "CPU: tasks.");
  c.def_prop_ro("threads", [](const st::Launch& l) { return l.block; }, "CPU: threads.");
  c.def(
      "__eq__",
      [](const st::Launch& l, nb::handle other) -> nb::object {
        if (!nb::isinstance<st::Launch>(other)) return nb::borrow(Py_NotImplemented);
        return nb::cast(l == nb::cast<const st::Launch&>(other));
      },
      nb::sig(kEquals));
  c.def("__hash__", [](const st::Launch& l) {
    return nb::hash(nb::make_tuple(l.kernel, nb::tuple(nb::cast(l.grid)), l.block, l.shared_bytes));
  });
  c.def("__repr__", [](const st::Launch& l) { return st::to_text(l); });
}

}  // namespace

Launches launches_of(const std::vector<st::Launch>& launches) {
  return nb::tuple(nb::cast(launches));
}

void bind_rank_plan(nb::module_& m) {
  bind_launch(m);
  nb::class_<PyRankPlan> c(
      m, "RankPlan",
      "How a selection will run: a read-only mapping with the keys kind, rows, cols, k and choice, "
      "and more as attributes.\n\n"
      "    >>> plan(\"topk\", 8, 65536, 1024)[\"choice\"][\"workgroup\"] > 0\n    True");
  bind_attributes(c);
  c.def("__getitem__", get_item, nb::sig("def __getitem__(self, key: str, /) -> typing.Any"));
  c.def("__contains__", is_key, nb::sig("def __contains__(self, key: object, /) -> bool"));
  c.def("__len__", [](const PyRankPlan&) { return 5; });
  c.def("__iter__", [](const PyRankPlan&) -> NameIterator { return nb::iter(keys()); });
  c.def("keys", [](const PyRankPlan&) { return keys(); }, "kind, rows, cols, k, choice.");
  c.def(
      "values",
      [](const PyRankPlan& p) -> nb::typed<nb::list, nb::any> {
        nb::list out;
        for (const char* key : kKeys) out.append(item(p, key));
        return out;
      },
      "The keys' values.");
  c.def(
      "items", [](const PyRankPlan& p)->Result<"list[tuple[str, typing.Any]]"> {
        nb::list out;
        for (const char* key : kKeys) out.append(nb::make_tuple(nb::str(key), item(p, key)));
        return out;
      },
      "Pairs of key and value.");
  c.def(
      "get",
      [](const PyRankPlan& p, GivenText key, AnyResult fallback) {
        return is_key(p, key) ? get_item(p, key) : fallback;
      },
      "key"_a, "default"_a = nb::none(), "The key's value, or the default.");
  bind_methods(c);
  nb::module_::import_("collections.abc").attr("Mapping").attr("register")(c);
  const auto planned = [](GivenText kind, GivenInteger rows, GivenInteger cols, GivenInteger k,
                          const std::optional<std::string>& device) {
    return make_plan(kind, rows, cols, k, device.value_or("auto"));
  };
  m.def("plan", planned, "kind"_a, "rows"_a, "cols"_a, "k"_a, "device"_a = nb::none(),
        "Plans a selection: kind topk, midk or bottomk; sizes 0 to 2**32-1. For a device that you "
        "lack, it returns a simulated plan, which cannot run.");
  m.def(
      "plan_topk",
      [planned](GivenInteger rows, GivenInteger cols, GivenInteger k,
                const std::optional<std::string>& device) {
        return planned(nb::str("topk"), rows, cols, k, device);
      },
      "rows"_a, "cols"_a, "k"_a, "device"_a = nb::none(), "plan(\"topk\", ...).");
}
