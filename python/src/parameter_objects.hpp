// The nanobind type caster that gives each parameter one Python object, so that `is`, `in` and sets
// find a parameter however it was reached.
#pragma once

#include <nanobind/nanobind.h>

#include <spiraltorch/nn/parameter.hpp>

/// Returns a new reference to the parameter's Python object, which is created if none is alive.
/// After an error, the handle is null and Python's error is set.
[[nodiscard]] nanobind::handle object_of_parameter(
    const spiraltorch::nn::Parameter& parameter) noexcept;

/// Registers the object of a parameter that Python has just constructed.
void register_parameter_object(const spiraltorch::nn::Parameter& parameter,
                               nanobind::handle object);

template <>
struct nanobind::detail::type_caster<spiraltorch::nn::Parameter>
    : type_caster_base<spiraltorch::nn::Parameter> {
  static handle from_cpp(const spiraltorch::nn::Parameter& parameter, rv_policy /*policy*/,
                         cleanup_list* /*cleanup*/) noexcept {
    return object_of_parameter(parameter);
  }
  static handle from_cpp(const spiraltorch::nn::Parameter* parameter, rv_policy /*policy*/,
                         cleanup_list* /*cleanup*/) noexcept {
    return parameter != nullptr ? object_of_parameter(*parameter) : none().release();
  }
};
