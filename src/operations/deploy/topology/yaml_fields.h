// Reads YAML into known fields. Collects every error with its line, including unknown keys. Inside
// src/operations/deploy.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <yaml-cpp/yaml.h>

#include "base/result.h"

namespace cc::deploy {

// Collects the errors of a file, and knows the lines of its values. A place is a path of keys: "components.app.hosts".
class YamlErrors {
 public:
  explicit YamlErrors(std::string file) : file_(std::move(file)) {}

  void add(int line, const ErrorValue& problem);
  // Adds an error at the line of the place, or of the nearest parent with a line.
  void add_at(std::string_view place, const ErrorValue& problem);
  bool has_error_at(std::string_view place) const { return reported_.contains(place); }
  void note(std::string place, int line) { lines_.emplace(std::move(place), line); }

  // Returns invalid_argument with one error per line, in the order of the file.
  Result<> verdict() const;

 private:
  std::string file_;
  std::map<std::string, int, std::less<>> lines_;
  std::multimap<int, ErrorValue> found_;
  std::set<std::string, std::less<>> reported_;  // places with an error
};

// Reads the members of one mapping.
class YamlFields {
 public:
  YamlFields(YamlErrors& errors, const YAML::Node& mapping, std::string place);
  ~YamlFields();  // reports unknown members
  YamlFields(const YamlFields&) = delete;
  YamlFields& operator=(const YamlFields&) = delete;

  // A missing key leaves the value unchanged.
  void read(std::string_view name, std::string& into);
  void read(std::string_view name, bool& into);
  void read(std::string_view name, std::uint16_t& port);  // 1 … 65535
  void read(std::string_view name, std::uint64_t& into);
  void read(std::string_view name, double& into);  // must not be negative
  void read(std::string_view name, std::chrono::milliseconds& into);
  void read(std::string_view name, std::vector<std::string>& into);            // a list, or a single value
  void read(std::string_view name, std::map<std::string, std::string>& into);  // nested members get dotted names
  // Settings of nodes: a value is stored as `as`, and a list with commas. The members of a mapping get dotted names.
  void read_settings(std::string_view name, const std::string& as, std::map<std::string, std::string>& into);
  // Any type that can be parsed from text.
  template <class T>
  void parse(std::string_view name, T& into, const std::function<Result<T>(std::string_view)>& read_text) {
    std::string text;
    if (!scalar(name, text)) return;
    auto value = read_text(text);
    value ? void(into = *std::move(value)) : wrong(name, value.error());
  }

  // Returns the member's value as YAML text.
  std::string yaml(std::string_view name);

  bool has(std::string_view name);  // also makes the key a known one
  void require(std::string_view name, std::string_view example);
  // Call the function for the nested mappings, or not at all if there are none.
  bool section(std::string_view name, const std::function<void(YamlFields&)>& read_it);
  void each(std::string_view name, const std::function<void(const std::string& key, YamlFields&)>& read_one);
  void list(std::string_view name, const std::function<void(YamlFields&)>& read_one);

  void wrong(std::string_view name, const ErrorValue& problem);
  std::string place_of(std::string_view name) const;

 private:
  YAML::Node member(std::string_view name);  // undefined when there is none
  bool scalar(std::string_view name, std::string& text);
  void flatten(const YAML::Node& mapping, const std::string& above, std::map<std::string, std::string>& into,
               bool with_lists = false);

  YamlErrors& errors_;
  YAML::Node mapping_;
  std::string place_;
  std::set<std::string, std::less<>> asked_;
};

}  // namespace cc::deploy
