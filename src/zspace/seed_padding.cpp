#include "zspace/seed_padding.hpp"

#include <cstddef>
#include <memory>
#include <utility>

#include "base/non_copyable.hpp"

namespace spiraltorch::zspace {
namespace {

struct FoundTokens {
  std::int64_t all = 0;
  TokenRows unpadded;
};

// One call of a model. The entries of `found` are in the order in which its layers ask for them.
struct PaddedCall : NonCopyable {
  explicit PaddedCall(std::vector<FoundTokens>& of_model)
      : found(of_model), outer(std::exchange(current, this)) {}
  ~PaddedCall() { current = outer; }

  static inline thread_local PaddedCall* current = nullptr;
  std::vector<FoundTokens>& found;
  std::size_t next = 0;
  PaddedCall* outer;
};

}  // namespace

std::function<Tensor(const Tensor&)> with_first_padding(
    std::function<Tensor(const Tensor&)> model) {
  const auto found = std::make_shared<std::vector<FoundTokens>>();
  return [model = std::move(model), found](const Tensor& x) {
    PaddedCall call(*found);
    return model(x);
  };
}

TokenRows unpadded_tokens(const Tensor& tokens, const std::function<TokenRows()>& find) {
  PaddedCall* call = PaddedCall::current;
  if (call == nullptr) return find();
  if (call->next == call->found.size()) call->found.push_back({tokens.rows(), find()});
  const FoundTokens& first = call->found[call->next++];
  return first.all == tokens.rows() ? first.unpadded : find();
}

}  // namespace spiraltorch::zspace
