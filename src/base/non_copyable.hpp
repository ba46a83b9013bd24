// The base of classes that own a resource or mark a scope.
#pragma once

namespace spiraltorch {

/// A class that derives from it can be neither copied nor moved.
struct NonCopyable {
  NonCopyable() = default;
  NonCopyable(const NonCopyable&) = delete;
  NonCopyable& operator=(const NonCopyable&) = delete;
};

}  // namespace spiraltorch
