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
class YamlErrorCollector {
 public:
  // An empty `file` means that the text is not a file. Then errors have no lines.
  explicit YamlErrorCollector(std::string_view file) : file_name_(file) {}

  void add_at_line(int line, const ErrorValue& problem);
  // Adds "<place>: <problem>" at the line of the place, or of the nearest parent with a line.
  void add_field_error(std::string_view path, const ErrorValue& problem);
  bool has_error_at(std::string_view path) const { return failed_paths_.contains(path); }

  // Returns invalid_argument with one error per line, in the order of the file.
  Result<> to_result() const;

 private:
  friend class YamlFieldReader;

  Error make_line_error(int line, const ErrorValue& problem) const;
  void add_at_path(std::string_view path, const ErrorValue& problem);
  void record_line(std::string path, int line) { line_by_path_.emplace(std::move(path), line); }

  std::string file_name_;
  std::map<std::string, int, std::less<>> line_by_path_;
  std::multimap<int, ErrorValue> errors_by_line_;
  std::set<std::string, std::less<>> failed_paths_;  // places with an error
};

// What a file may be instead of a mapping.
struct YamlRootOptions {
  bool allow_empty = false;
  std::string_view list_key = {};             // if not empty, a list is read as the value of this key
  std::optional<ErrorValue> type_error = {};  // the error for anything else, if there is a better one than the default
};

// Reads the members of one mapping. A member without a value counts as missing. Members that were not asked for are
// reported as unknown.
class YamlFieldReader {
 public:
  using ReadCallback = std::function<void(YamlFieldReader&)>;

  // Calls `read_root` for the mapping at the top, whose errors are added to `errors`. Returns invalid_argument only if
  // the text is not a single YAML document with a mapping.
  static Result<> read_document(std::string_view text, YamlErrorCollector& errors, const YamlRootOptions& options,
                                const ReadCallback& read_root);

  ~YamlFieldReader();
  YamlFieldReader(const YamlFieldReader&) = delete;
  YamlFieldReader& operator=(const YamlFieldReader&) = delete;

  // A missing key leaves the value unchanged.
  void read(std::string_view name, std::string& out);
  void read(std::string_view name, std::filesystem::path& out);
  void read(std::string_view name, bool& out);
  void read(std::string_view name, std::uint16_t& port);  // 1 … 65535
  void read(std::string_view name, std::uint64_t& out);
  void read(std::string_view name, double& out);  // must not be negative
  void read(std::string_view name, std::optional<double>& out);
  void read(std::string_view name, std::chrono::milliseconds& out);
  void read(std::string_view name, std::vector<std::string>& out);            // a list, or a single value
  void read(std::string_view name, std::map<std::string, std::string>& out);  // nested members get dotted names
  // A text that must be there, and not empty.
  void read_required(std::string_view name, std::string& out, std::string_view example);
  // A value on one line, as a flag would have it: a list with commas, a list of mappings in flow style.
  void read_as_flag_value(std::string_view name, std::string& out);
  // Settings of nodes, each on one line. A value is stored as `setting_name`. The members of a mapping get dotted
  // names.
  void read_settings(std::string_view name, const std::string& setting_name, std::map<std::string, std::string>& out);
  // Any type that can be parsed from text.
  template <class T>
  void read_with_parser(std::string_view name, T& out, const std::function<Result<T>(std::string_view)>& parse_value) {
    std::string text;
    if (!read_scalar(name, text)) return;
    auto value = parse_value(text);
    value ? void(out = *std::move(value)) : add_error(name, value.error());
  }

  // These also make the key a known one.
  bool has(std::string_view name);
  bool is_list(std::string_view name);
  bool is_mapping(std::string_view name);
  void require(std::string_view name, std::string_view example);

  // Call the function for the nested mappings, or not at all if there are none.
  bool read_section(std::string_view name, const ReadCallback& callback);
  void read_map(std::string_view name, const std::function<void(const std::string& key, YamlFieldReader&)>& on_item);
  // With `on_scalar`, an item can also be a single value.
  void read_list(std::string_view name, const ReadCallback& on_item,
                 const std::function<Result<>(const std::string&)>& on_scalar = {});

  struct Key {
    std::string name;
    int line;
  };
  std::vector<Key> keys() const;  // in the order of the file, also those without a value

  void add_error(std::string_view name, const ErrorValue& problem);
  void add_error(const ErrorValue& problem);  // of the mapping as a whole
  std::string field_path(std::string_view name) const;

 private:
  YamlFieldReader(YamlErrorCollector& errors, const YAML::Node& mapping, std::string path);
  static void read_mapping(YamlErrorCollector& errors, const YAML::Node& mapping, std::string path,
                           const ReadCallback& callback);

  YAML::Node find_member(std::string_view name);  // undefined when there is none
  bool read_scalar(std::string_view name, std::string& text);
  void flatten(const YAML::Node& mapping, const std::string& prefix, std::map<std::string, std::string>& out,
               bool allow_lists = false);

  YamlErrorCollector& errors_;
  const YAML::Node& mapping_;
  std::string path_;
  std::set<std::string, std::less<>> known_keys_;
};

}  // namespace cc
