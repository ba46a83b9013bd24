// Properties that are computed once for each object. Their classes are weakly referenceable.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <type_traits>

#include "bind.hpp"

/// The annotation of a cached value of type T.
template <class T>
using Cached = std::conditional_t<std::is_base_of_v<nb::object, T>, T, nb::typed<nb::object, T>>;

/// Returns what `make` gave at the first access, with a list made read-only. If the owner can
/// change, `source` is the immutable data behind the value, and another one replaces the value.
template <class Owner, class Make>
auto cached(const Owner& owner, const char* name, const Make& make,
            const std::shared_ptr<const void>& source = nullptr) {
  using Source = std::shared_ptr<const void>;
  using Value = Cached<std::remove_cvref_t<std::invoke_result_t<Make>>>;
  const nb::module_ helper = nb::module_::import_("spiraltorch._cached");
  const auto cache = nb::borrow<nb::dict>(helper.attr("cache_of")(nb::find(owner)));
  const nb::int_ version(reinterpret_cast<std::uintptr_t>(source.get()));
  if (const nb::object entry = cache.attr("get")(name);
      !entry.is_none() && version.equal(entry[0])) {
    return nb::borrow<Value>(entry[1]);
  }

  nb::object value = nb::cast(make());
  if (nb::isinstance<nb::list>(value)) {
    value = helper.attr("ReadOnlyList")(value);
  }
  // The entry holds the source, so that no later one gets its address.
  const nb::capsule held(new Source(source),
                         [](void* p) noexcept { delete static_cast<Source*>(p); });
  cache[name] = nb::make_tuple(version, value, held);
  return nb::borrow<Value>(value);
}

/// Binds a property whose value `get(owner)` is cached. An owner that changes must call `forget` of
/// `spiraltorch._cached`.
template <class Owner, class Get>
void def_cached(nb::class_<Owner> c, const char* name, Get get, const char* doc) {
  c.def_prop_ro(
      name,
      [name, get](const Owner& owner) {
        return cached(owner, name, [&] { return std::invoke(get, owner); });
      },
      doc);
}
