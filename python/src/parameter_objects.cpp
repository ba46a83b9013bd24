#include "parameter_objects.hpp"

#include <algorithm>
#include <cstddef>
#include <unordered_map>

namespace nb = nanobind;
namespace st = spiraltorch;

namespace {

// Weak references to the parameters' Python objects. The interpreter's lock guards them.
class ParameterObjects {
 public:
  // The table is never destroyed, because Python may have ended by then.
  static ParameterObjects& get() {
    static auto* const all = new ParameterObjects;
    return *all;
  }

  // Returns None if the parameter has no live object.
  [[nodiscard]] nb::object find(const st::nn::Parameter& parameter) const {
    const auto found = references_.find(parameter.impl().get());
    return found != references_.end() ? found->second() : nb::none();
  }

  void add(const st::nn::Parameter& parameter, nb::handle object) {
    nb::object reference = nb::weakref(object);
    if (references_.size() >= limit_) {
      std::erase_if(references_, [](const auto& entry) { return entry.second().is_none(); });
      limit_ = std::max(limit_, 2 * references_.size());
    }
    references_.insert_or_assign(parameter.impl().get(), std::move(reference));
  }

 private:
  std::unordered_map<const void*, nb::object> references_;
  std::size_t limit_ = 256;  // the size at which dead references are removed
};

}  // namespace

nb::handle object_of_parameter(const st::nn::Parameter& parameter) noexcept {
  try {
    nb::object object = ParameterObjects::get().find(parameter);
    if (!object.is_none()) return object.release();
    using Base = nb::detail::type_caster_base<st::nn::Parameter>;
    object = nb::steal(Base::from_cpp(parameter, nb::rv_policy::copy, nullptr));
    if (object.is_valid()) ParameterObjects::get().add(parameter, object);
    return object.release();
  } catch (...) {
    return PyErr_NoMemory();
  }
}

void register_parameter_object(const st::nn::Parameter& parameter, nb::handle object) {
  ParameterObjects::get().add(parameter, object);
}
