#include "semantic/model_folder.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <filesystem>
#include <system_error>

#include "base/shown.hpp"
#include "io/bytes.hpp"
#include "io/table_head.hpp"
#include "spiraltorch/base/file_not_found.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/semantic/sentence_encoder.hpp"
#include "system/file.hpp"
#include "system/file_kinds.hpp"
#include "system/process.hpp"

namespace spiraltorch {
namespace {
std::atomic<ModelDownloader> model_downloader{nullptr};
}

void set_model_downloader(ModelDownloader downloader) noexcept { model_downloader = downloader; }

namespace semantic {
namespace {

constexpr const char* kDefaultRevision = "1110a243fdf4706b3f48f1d95db1a4f5529b4d41";
constexpr const char* kMultilingual = "sentence-transformers/paraphrase-multilingual-MiniLM-L12-v2";
constexpr const char* kMultilingualRevision = "e8f8c211226b894fcb81acc59f3b34ba3efd5f42";
constexpr const char* kWeightsFile = "model.safetensors";
constexpr const char* kModelCard = "README.md";
// The optional files without which a model would silently give other vectors. The last two count
// only beside the first.
constexpr std::array kSettings{"modules.json", "tokenizer_config.json", "sentence_bert_config.json",
                               "config_sentence_transformers.json"};

std::string hub_cache() {
  using system::variable;
  const std::string caches = variable("XDG_CACHE_HOME").value_or("~/.cache");
  const std::string hub = variable("HF_HOME").value_or(caches + "/huggingface") + "/hub";
  std::string cache =
      variable("HF_HUB_CACHE").value_or(variable("HUGGINGFACE_HUB_CACHE").value_or(hub));
  if (cache == "~" || cache.starts_with("~/") || cache.starts_with("~\\")) {
    cache.replace(0, 1, variable("HOME").value_or(variable("USERPROFILE").value_or("")));
  }
  return cache;
}

// Whether `name` has the form "owner/model", as opposed to a path.
bool is_model_name(std::string_view name) {
  const auto is_allowed = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '_' || c == '.' ||
           c == '/';
  };
  return std::ranges::count(name, '/') == 1 && std::ranges::all_of(name, is_allowed) &&
         name.front() != '/' && name.front() != '.' && name.back() != '/';
}

std::string whole_file(const std::string& path) {
  return io::all_bytes(*io::open_file(kEncoderOp, path));
}

}  // namespace

bool names_e5(std::string_view name) {
  name = name.substr(0, name.find_last_not_of("/\\") + 1);
  name.remove_prefix(name.find_last_of("/\\") + 1);
  return std::ranges::any_of(std::array{"e5-small", "e5-base", "e5-large"},
                             [&](const char* e5) { return name.find(e5) != name.npos; });
}

ModelFolder::ModelFolder(const std::string& name_or_folder,
                         const std::optional<std::string>& revision) {
  const std::filesystem::path given = system::path_of(name_or_folder);
  if (system::is_folder(name_or_folder)) {
    require(!revision, Errc::invalid_value, kEncoderOp, "a folder has no revision: leave it out");
    name_ = path_ = system::text_of(std::filesystem::absolute(given).lexically_normal());
    if (!has("config.json")) (void)read("config.json");  // throws
    return;
  }
  name_ = name_or_folder == "multilingual" ? kMultilingual : name_or_folder;
  if (name_.find('/') == std::string::npos) name_.insert(0, "sentence-transformers/");
  if (!is_model_name(name_)) {
    throw FileNotFound(Errc::io, text("[", kEncoderOp, "] '", shown(name_or_folder),
                                      "' is neither a folder nor a model name such as '",
                                      kDefaultSentenceEncoder, "'"));
  }
  revision_ = revision.value_or(name_ == kDefaultSentenceEncoder   ? kDefaultRevision
                                : name_or_folder == "multilingual" ? kMultilingualRevision
                                                                   : "main");
  const std::size_t slash = name_.find('/');
  const std::string repository =
      text(hub_cache(), "/models--", name_.substr(0, slash), "--", name_.substr(slash + 1));
  const std::string ref = repository + "/refs/" + revision_;
  const std::string commit =
      io::is_regular(ref) ? std::string(io::stripped(whole_file(ref))) : revision_;
  path_ = repository + "/snapshots/" + commit;
  const ModelDownloader download = model_downloader;
  if (download != nullptr && !(has(kWeightsFile) && missing_file().empty())) {
    std::vector<std::string> patterns{"*.json", "vocab.txt"};
    if (names_e5(name_)) patterns.emplace_back(kModelCard);  // it identifies a copy as E5
    patterns.insert(patterns.end(), kSettings.begin(), kSettings.end());
    path_ = download(name_, revision_, patterns);
  }
  const std::string missing =
      download == nullptr && !has(kWeightsFile) ? kWeightsFile : missing_file();
  if (!missing.empty()) {
    const bool is_partial = system::is_folder(path_);
    throw FileNotFound(
        Errc::io,
        text("[", kEncoderOp, "] the model '", name_,
             is_partial ? "' lacks " + missing : "' is not", " in ", hub_cache(),
             ". Download it with `hf download ", name_, " --revision ", revision_,
             " --include '*.json' --include vocab.txt --include ", kWeightsFile,
             "`, or pass its folder", is_partial ? " if it has no such file: " + path_ : ""));
  }
  revision_ = system::text_of(system::path_of(path_).filename());
}

// The cache records this by an empty file in ".no_exist", or in a list of the revision's files.
bool ModelFolder::is_known_absent(const std::string& file) const {
  const std::string commit = system::text_of(system::path_of(path_).filename());
  const Json listing = json(text("../../trees/", commit, ".json"));
  return has(text("../../.no_exist/", commit, '/', file)) ||
         (listing.contains("files") && !listing["files"].contains(file));
}

// Other programs cache only the files that they need.
std::string ModelFolder::missing_file() const {
  std::vector<std::string> needed{"config.json", kSettings[0], kSettings[1]};
  if (has("modules.json")) {
    needed.insert(needed.end(), kSettings.begin() + 2, kSettings.end());
    for (const Json& module : json("modules.json")) {
      if (setting_or<std::string>(module, "type", "").ends_with(".Pooling"))
        needed.push_back(setting_or<std::string>(module, "path", "") + "/config.json");
    }
  }
  for (const std::string& file : needed) {
    if (!has(file) && !is_known_absent(file)) return file;
  }
  return {};
}

bool ModelFolder::has(const std::string& file) const { return io::is_regular(path_ + '/' + file); }

std::string ModelFolder::read(const std::string& file) const {
  return whole_file(path_ + '/' + file);
}

Json ModelFolder::json(const std::string& file) const {
  try {
    return has(file) ? Json::parse(read(file)) : Json::object();
  } catch (const JsonError& error) {
    throw FormatError(kEncoderOp, text("'", path_, '/', file, "' has ", error.what()));
  }
}

bool ModelFolder::is_e5() const {
  if (!revision_.empty() && names_e5(name_)) return true;
  if (names_e5(setting_or<std::string>(json("config.json"), "_name_or_path", ""))) return true;

  // The model card's front matter has the name: "model-index:", then "- name: e5-small-v2".
  const std::string card = has(kModelCard) ? read(kModelCard) : "";
  const std::size_t name = card.find("- name:", card.find("model-index:"));
  return name != card.npos && names_e5(card.substr(name, card.find('\n', name) - name));
}

SafetensorsFile ModelFolder::weights() const {
  const ModelDownloader download = model_downloader;
  if (download != nullptr && !revision_.empty() && !has(kWeightsFile)) {
    (void)download(name_, revision_, {kWeightsFile});
  }
  require_supported(has(kWeightsFile), "weights", "no model.safetensors", "that file");
  return map_safetensors(kEncoderOp, path_ + '/' + kWeightsFile);
}

void ModelFolder::require_supported(bool is_supported, std::string_view setting,
                                    std::string_view value, std::string_view supported) const {
  if (is_supported) return;
  fail(Errc::unsupported, kEncoderOp,
       text("the ", setting, " of '", name_, "' (", shown(value), ") cannot be used: only ",
            supported, " is supported. Choose a model such as ", kDefaultSentenceEncoder));
}

void ModelFolder::expect(const Json& settings, const char* key, const Json& supported) const {
  const Json* value = settings.find(key);
  if (value != nullptr && value->contains("content")) value = value->find("content");  // a token
  if (value == nullptr || value->is_null()) return;
  const auto plain = [](const Json& json) {
    return json.is_string() ? json.string() : json.dump();
  };
  require_supported(*value == supported, key, plain(*value), plain(supported));
}

}  // namespace semantic
}  // namespace spiraltorch
