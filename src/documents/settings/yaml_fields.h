// Reads YAML into known fields. Collects every error with its line, including unknown keys.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace YAML {  // NOLINT(readability-identifier-naming): of yaml-cpp
class Node;
}

namespace cc {

// Collects the errors of a file, and knows the lines of its values. A place is a path of keys: "components.app.hosts".
class YamlErrors {
 public:
  // An empty `file` means that the text is not a file. Then errors have no lines.
  explicit YamlErrors(std::string_view file) : file_(file) {}

  void add(int line, const ErrorValue& problem);
  // Adds "<place>: <problem>" at the line of the place, or of the nearest parent with a line.
  void wrong(std::string_view place, const ErrorValue& problem);
  bool has_error_at(std::string_view place) const { return reported_.contains(place); }

  // Returns invalid_argument with one error per line, in the order of the file.
  Result<> verdict() const;

 private:
  friend class YamlFields;

  Error error_in_line(int line, const ErrorValue& problem) const;
  void add_at(std::string_view place, const ErrorValue& problem);
  void note(std::string place, int line) { lines_.emplace(std::move(place), line); }

  std::string file_;
  std::map<std::string, int, std::less<>> lines_;
  std::multimap<int, ErrorValue> found_;
  std::set<std::string, std::less<>> reported_;  // places with an error
};

// What a file may be instead of a mapping.
struct YamlRoot {
  bool may_be_empty = false;
  std::string_view key_of_list = {};        // if not empty, a list is read as the value of this key
  std::optional<ErrorValue> expected = {};  // the error for anything else, if there is a better one than the default
};

// Reads the members of one mapping. A member without a value counts as missing. Members that were not asked for are
// reported as unknown.
class YamlFields {
 public:
  using Read = std::function<void(YamlFields&)>;

  // Calls `read_root` for the mapping at the top, whose errors are added to `errors`. Returns invalid_argument only if
  // the text is not a single YAML document with a mapping.
  static Result<> read_file(std::string_view text, YamlErrors& errors, const YamlRoot& root, const Read& read_root);

  ~YamlFields();
  YamlFields(const YamlFields&) = delete;
  YamlFields& operator=(const YamlFields&) = delete;

  // A missing key leaves the value unchanged.
  void read(std::string_view name, std::string& into);
  void read(std::string_view name, std::filesystem::path& into);
  void read(std::string_view name, bool& into);
  void read(std::string_view name, std::uint16_t& port);  // 1 … 65535
  void read(std::string_view name, std::uint64_t& into);
  void read(std::string_view name, double& into);  // must not be negative
  void read(std::string_view name, std::optional<double>& into);
  void read(std::string_view name, std::chrono::milliseconds& into);
  void read(std::string_view name, std::vector<std::string>& into);            // a list, or a single value
  void read(std::string_view name, std::map<std::string, std::string>& into);  // nested members get dotted names
  // A text that must be there, and not empty.
  void read_required(std::string_view name, std::string& into, std::string_view example);
  // A value on one line, as a flag would have it: a list with commas, a list of mappings in flow style.
  void read_as_line(std::string_view name, std::string& into);
  // Settings of nodes, each on one line. A value is stored as `as`. The members of a mapping get dotted names.
  void read_settings(std::string_view name, const std::string& as, std::map<std::string, std::string>& into);
  // Any type that can be parsed from text.
  template <class T>
  void parse(std::string_view name, T& into, const std::function<Result<T>(std::string_view)>& read_text) {
    std::string text;
    if (!scalar(name, text)) return;
    auto value = read_text(text);
    value ? void(into = *std::move(value)) : wrong(name, value.error());
  }

  // These also make the key a known one.
  bool has(std::string_view name);
  bool is_list(std::string_view name);
  bool is_mapping(std::string_view name);
  void require(std::string_view name, std::string_view example);

  // Call the function for the nested mappings, or not at all if there are none.
  bool section(std::string_view name, const Read& read_it);
  void each(std::string_view name, const std::function<void(const std::string& key, YamlFields&)>& read_one);
  // With `read_single`, an item can also be a single value.
  void list(std::string_view name, const Read& read_one,
            const std::function<Result<>(const std::string&)>& read_single = {});

  struct Key {
    std::string name;
    int line;
  };
  std::vector<Key> keys() const;  // in the order of the file, also those without a value

  void wrong(std::string_view name, const ErrorValue& problem);
  void wrong(const ErrorValue& problem);  // of the mapping as a whole
  std::string place_of(std::string_view name) const;

 private:
  YamlFields(YamlErrors& errors, const YAML::Node& mapping, std::string place);
  static void read_mapping(YamlErrors& errors, const YAML::Node& mapping, std::string place, const Read& read_it);

  YAML::Node member(std::string_view name);  // undefined when there is none
  bool scalar(std::string_view name, std::string& text);
  void flatten(const YAML::Node& mapping, const std::string& above, std::map<std::string, std::string>& into,
               bool with_lists = false);

  YamlErrors& errors_;
  const YAML::Node& mapping_;
  std::string place_;
  std::set<std::string, std::less<>> asked_;
};

}  // namespace cc
