// Compiles only with a compiler and a C++ library that can build the project.
#include <version>

#if defined(__clang__) ? __clang_major__ < 22 : __GNUC__ < 13
#error "the compiler is too old"
#elif defined(_GLIBCXX_RELEASE) && _GLIBCXX_RELEASE < 13
#error "the C++ library is too old"
#endif

int main() {}
