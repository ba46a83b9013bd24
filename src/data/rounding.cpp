#include "data/rounding.hpp"

#include "base/number_text.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch::data {

void Rounding::tell(const std::string& column, double value, float rounded) const {
  const auto digits = [](double x) { return fixed(x, 0); };
  warn_data(
      text(column, ": ", digits(value), " becomes ", digits(static_cast<double>(rounded)),
           ", for float32 tells integers apart up to 2**24 = 16777216; subtract the first date or "
           "time, or read ids as categories"));
  told_ = true;  // set last, so that a warning handler that throws does so in every pass
}

}  // namespace spiraltorch::data
