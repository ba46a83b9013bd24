#include <cmath>
#include <utility>

#include "base/json.hpp"
#include "base/stream_path.hpp"
#include "data/file_source.hpp"
#include "data/records.hpp"
#include "data/rounding.hpp"
#include "io/json_tokenizer.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/data/sources.hpp"
#include "spiraltorch/tensor/dimensions.hpp"

namespace spiraltorch {
namespace {

constexpr const char* kName = "from_jsonl";

struct Key {
  explicit Key(std::string n) : name(std::move(n)) {}
  std::string name;
  data::Rounding rounded{};
};

struct Keys {
  Key input;
  Key target;
};

class JsonPass final : public data::RecordPass {
 public:
  JsonPass(const io::StoredText& text, dataset::BadRows bad, io::JsonTokenizer json,
           const Keys& keys)
      : RecordPass(text, bad), json_(std::move(json)), keys_(keys) {}

  std::uint64_t offset() const noexcept override { return json_.offset(); }
  std::uint64_t next_offset() const noexcept override { return offset() + json_.record().size(); }

 private:
  bool advance() override { return json_.next_record(); }

  Sample read() override {
    const Json record = json_.parse_record("a JSON object of finite numbers");
    if (!record.is_object()) bad(text("got ", record.type_name(), ", expected an object"));
    return {tensor(record, keys_.input), tensor(record, keys_.target)};
  }

  [[noreturn]] void bad(const std::string& message) const { json_.refuse_record(message); }

  // The value by a key, or by one behind the other: "size.w".
  [[nodiscard]] static const Json* found(const Json& record, std::string_view key) {
    if (const Json* value = record.find(key)) return value;
    for (std::size_t dot = key.find('.'); dot != std::string_view::npos;
         dot = key.find('.', dot + 1)) {
      const Json* inner = record.find(key.substr(0, dot));
      if (inner == nullptr || !inner->is_object()) continue;
      if (const Json* value = found(*inner, key.substr(dot + 1))) return value;
    }
    return nullptr;
  }

  // A number, a list (one row) or a list of equal rows.
  [[nodiscard]] Tensor tensor(const Json& record, const Key& key) const {
    const Json* value = found(record, key.name);
    if (value == nullptr) bad(text("the key '", key.name, "' is missing"));
    std::vector<float> out;
    if (!value->is_array()) {
      add(*value, key, out);
      Tensor number(1, 1, std::span<const float>(out), kOnHost);
      return &key == &keys_.target ? detail::flat_column(std::move(number)) : number;
    }
    if (value->empty() || !value->at(std::size_t{0}).is_array()) {
      add_row(*value, key, out);
      return {1, std::ssize(out), std::span<const float>(out), kOnHost};
    }
    const std::size_t cols = value->at(std::size_t{0}).size();
    for (const Json& row : *value) {
      if (!row.is_array() || row.size() != cols) {
        bad(text("got unequal rows in '", key.name, "', expected equal ones"));
      }
      add_row(row, key, out);
    }
    const auto rows = static_cast<std::int64_t>(value->size());
    return {rows, std::ssize(out) / rows, std::span<const float>(out), kOnHost};
  }

  void add_row(const Json& row, const Key& key, std::vector<float>& out) const {
    if (row.empty()) bad(text("got an empty list in '", key.name, "', expected numbers"));
    for (const Json& item : row) add(item, key, out);
  }

  void add(const Json& item, const Key& key, std::vector<float>& out) const {
    const auto column = [&] { return text("[from_jsonl] ", path(), ", '", key.name, "'"); };
    const float value = item.is_number() ? key.rounded(item.get<double>(), column) : NAN;
    if (!std::isfinite(value)) {
      bad(text("got ", item.is_number() ? "a number beyond float32" : item.type_name(), " in '",
               key.name, "', expected finite numbers"));
    }
    out.push_back(value);
  }

  io::JsonTokenizer json_;
  const Keys& keys_;  // the source's, which the loader's plan keeps
};

class JsonSource final : public data::RecordSource {
 public:
  JsonSource(const std::string& path, const std::string& input, const std::string& target,
             dataset::BadRows bad)
      : RecordSource(std::make_shared<io::StoredText>(kName, path), bad),
        keys_{Key(input), Key(target)} {}

 private:
  [[nodiscard]] std::unique_ptr<data::RecordPass> pass(std::unique_ptr<io::ByteSource> bytes,
                                                       std::optional<std::int64_t>) const override {
    return std::make_unique<JsonPass>(
        stored(), bad(),
        io::JsonTokenizer(kName, stored().path(), std::move(bytes), data::kLongestRecord), keys_);
  }

  Keys keys_;
};

}  // namespace

DataLoader dataset::from_jsonl(std::istream& in, const std::string& input,
                               const std::string& target, BadRows bad_rows) {
  return from_jsonl(StreamPath(in), input, target, bad_rows);
}

DataLoader dataset::from_jsonl(const std::string& path, const std::string& input,
                               const std::string& target, BadRows bad_rows) {
  return DataLoader(data::follow_files(kName, {path}, [=](const auto& paths) {
    return std::make_shared<JsonSource>(paths[0], input, target, bad_rows);
  }));
}

}  // namespace spiraltorch
