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
#include "documents/formats/line_index.h"

namespace cc {

struct DocumentNode;

// Collects the errors of one file, and remembers the line of each path, such as "components.app.hosts". Not
// thread-safe.
class YamlErrorCollector {
 public:
  // Pass an empty `file` if the text does not come from a file. Errors then have no line numbers.
  explicit YamlErrorCollector(std::string_view file) : file_name_(file) {}

  void add_at_line(int line, const MessageArg& message);
  // Adds "<path>: <problem>" at the line of the path, or of the nearest parent with a line.
  void add_field_error(std::string_view path, const MessageArg& message);
  bool has_error_at(std::string_view path) const { return failed_paths_.contains(path); }

  // Fails with invalid_argument if there are errors. The message lists them one per line, in file order.
  Result<> to_result() const;

 private:
  friend class YamlFieldReader;

  Error make_line_error(int line, const MessageArg& problem) const;
  void add_at_path(std::string_view path, const MessageArg& problem);
  int line_of(const DocumentNode& node) const;
  void record_line(std::string path, const DocumentNode& node) {
    line_by_path_.emplace(std::move(path), line_of(node));
  }

  std::string file_name_;
  LineIndex lines_{""};
  std::map<std::string, int, std::less<>> line_by_path_;
  std::multimap<int, MessageArg> errors_by_line_;
  std::set<std::string, std::less<>> failed_paths_;
};

// Controls what is accepted at the root besides a mapping.
struct YamlRootOptions {
  bool allow_empty = false;
  std::string_view list_key = {};                     // if not empty, a list is read as the value of this key
  std::optional<MessageArg> wrong_type_message = {};  // replaces the default error for any other root
};

// Reads the members of one mapping. A member without a value counts as missing. Errors go to the YamlErrorCollector,
// and the destructor reports all members that were never looked up as unknown. A reader is only valid during the
// callback that receives it.
class YamlFieldReader {
 public:
  using ReadCallback = std::function<void(YamlFieldReader&)>;

  // Parses `text` and calls `read_root` for the root mapping. Fails with invalid_argument only if the text is not a
  // single YAML document with an acceptable root. Field errors go to `errors`, so check errors.to_result() too.
  static Result<> read_document(std::string_view text, YamlErrorCollector& errors, const YamlRootOptions& options,
                                const ReadCallback& read_root);

  ~YamlFieldReader();
  YamlFieldReader(const YamlFieldReader&) = delete;
  YamlFieldReader& operator=(const YamlFieldReader&) = delete;

  // Reads the member `name`. Leaves the output unchanged if the member is missing.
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
  // Reads a string that must be present and non-empty. The error for a missing member shows `example`.
  void read_required(std::string_view name, std::string& out, std::string_view example);
  // Reads a value in command-line form: a list is joined with commas, and a list of mappings is written in flow style.
  void read_as_command_line_value(std::string_view name, std::string& out);
  // Reads node settings in command-line form. Stores a value under `key_prefix`, and the members of a mapping under
  // dotted names below it.
  void read_flattened(std::string_view name, const std::string& key_prefix, std::map<std::string, std::string>& out);
  // Reads a scalar and converts it with `parse_value`.
  template <class T>
  void read_with_parser(std::string_view name, T& out, const std::function<Result<T>(std::string_view)>& parse_value) {
    std::string text;
    if (!read_scalar(name, text)) return;
    auto value = parse_value(text);
    value ? void(out = *std::move(value)) : add_error(name, value.error());
  }

  // Like the read functions, these mark `name` as a known key.
  bool has(std::string_view name);
  bool is_list(std::string_view name);
  bool is_mapping(std::string_view name);
  void require(std::string_view name, std::string_view example);

  // Calls `callback` for the nested mapping `name`. Returns false if the member is missing or not a mapping.
  bool read_section(std::string_view name, const ReadCallback& callback);
  // Calls `on_item` for each entry in a mapping of mappings.
  void read_map(std::string_view name, const std::function<void(const std::string& key, YamlFieldReader&)>& on_item);
  // Calls `on_item` for each mapping in a list. Scalar items go to `on_scalar`, and are errors if that is not set.
  void read_list(std::string_view name, const ReadCallback& on_item,
                 const std::function<Result<>(const std::string&)>& on_scalar = {});

  struct Key {
    std::string name;
    int line;
  };
  std::vector<Key> keys() const;  // in file order, including keys without a value

  void add_error(std::string_view name, const MessageArg& message);
  void add_error(const MessageArg& message);  // applies to the mapping as a whole
  std::string field_path(std::string_view name) const;

 private:
  YamlFieldReader(YamlErrorCollector& errors, const DocumentNode& mapping, std::string path);
  static void read_mapping(YamlErrorCollector& errors, const DocumentNode& mapping, std::string path,
                           const ReadCallback& callback);

  const DocumentNode& find_member(std::string_view name);  // a null node if there is none
  bool read_scalar(std::string_view name, std::string& text);
  void flatten(const DocumentNode& mapping, const std::string& prefix, std::map<std::string, std::string>& out,
               bool allow_lists = false);

  YamlErrorCollector& errors_;
  const DocumentNode& mapping_;
  std::string path_;
  std::set<std::string, std::less<>> known_keys_;
};

// Returns `text` as the value of a key, in quotes only if YamlFieldReader would otherwise read something else.
std::string format_field_value(std::string_view text);

}  // namespace cc
