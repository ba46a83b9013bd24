// A DataLoader as Python holds it: together with the Python objects that it calls, so that the
// garbage collector can see them.
#pragma once

#include <memory>
#include <spiraltorch/data/data_loader.hpp>
#include <vector>

#include "bind.hpp"

/// A Python object that a loader calls, such as a map's function or a source of Arrow streams.
/// Python's loaders and iterators each own a reference that the garbage collector sees; the C++
/// closure only borrows it.
class CalledObject {
 public:
  struct Slot {
    PyObject* object;  // null once no owner is left
    int owners;
  };
  explicit CalledObject(nb::object f)
      : object_(std::move(f)), slot_(std::make_shared<Slot>(Slot{object_.ptr(), 1})) {}
  CalledObject(const CalledObject& o) : object_(o.object_), slot_(o.slot_) { ++slot_->owners; }
  CalledObject& operator=(const CalledObject&) = delete;
  ~CalledObject() {
    if (--slot_->owners == 0) slot_->object = nullptr;
  }
  [[nodiscard]] PyObject* object() const { return object_.ptr(); }
  [[nodiscard]] std::shared_ptr<const Slot> slot() const { return slot_; }

 private:
  nb::object object_;
  std::shared_ptr<Slot> slot_;  // modified only under the GIL
};

/// A DataLoader with the Python objects that it calls. Copies of `loader` may run only while this
/// exists.
struct PyDataLoader {
  st::DataLoader loader;
  std::vector<CalledObject> functions{};
};
