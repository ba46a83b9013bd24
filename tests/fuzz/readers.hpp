#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// libFuzzer's entry.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size);

/// Whether an input gives a hierarchy. Its first byte chooses the reader. Aborts on a finding.
bool reads(std::string_view input);

/// Whether an input gives inputs and targets to train on, the same when its rows are encoded again.
bool reads_to_train(const std::string& bytes);
[[nodiscard]] std::vector<std::string> training_tables();

/// Whether an input opens as a model. Its first byte chooses the file's tensors, and the rest is
/// the description of its layers.
bool opens_model(std::string_view input);
[[nodiscard]] std::vector<std::string> model_descriptions();

/// Good inputs of every reader, and pieces that matter to some.
[[nodiscard]] std::vector<std::string> good_inputs();
[[nodiscard]] std::vector<std::string> tokens();
