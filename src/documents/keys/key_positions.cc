#include "documents/keys/key_positions.h"

#include <algorithm>
#include <sstream>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/mark.h>
#include <yaml-cpp/parser.h>

#include "base/text/text.h"
#include "documents/formats/line_counter.h"
#include "documents/formats/toml.h"
#include "documents/formats/yaml_cpp_workarounds.h"
#include "documents/keys/block_yaml.h"
#include "documents/keys/json_token.h"
#include "documents/keys/tree_node.h"

namespace cc {
namespace {

using KeyVisitor = std::function<void(const KeyPosition&)>;

// Tracks the path through the maps and lists of a document. Each key costs its length once, at any depth.
class KeyPathTracker {
 public:
  explicit KeyPathTracker(const KeyVisitor& visit) : visit_(visit) {}

  bool at_key() const { return !open_.empty() && open_.back().is_map && open_.back().key_next; }

  void key(const std::string& name, std::size_t line) {
    OpenCollection& map = open_.back();
    path_.resize(map.length);
    if (!path_.empty() && !name.starts_with('[')) path_ += '.';
    path_ += name;
    map.key_next = false;
    visit_({.path = path_, .segment_offset = map.length, .line = line});
  }
  // Called at the beginning of a value, which can be a map or a list.
  void value(std::size_t line) {
    if (open_.empty()) return;
    OpenCollection& parent = open_.back();
    if (parent.is_map) {
      parent.key_next = true;
      return;
    }
    path_.resize(parent.length);
    path_ += fmt::format("[{}]", parent.index++);
    visit_({.path = path_, .segment_offset = parent.length, .line = line});
  }
  void open(bool is_map) { open_.push_back({.is_map = is_map, .key_next = is_map, .length = path_.size()}); }
  void close() {
    path_.resize(open_.back().length);
    open_.pop_back();
  }

 private:
  struct OpenCollection {
    bool is_map, key_next;
    std::size_t length;  // length of the path to it
    std::size_t index = 0;
  };
  const KeyVisitor& visit_;
  std::string path_;
  std::vector<OpenCollection> open_;
};

class YamlKeyHandler : public YAML::EventHandler {
 public:
  explicit YamlKeyHandler(const KeyVisitor& visit) : path_(visit) {}

  void OnDocumentStart(const YAML::Mark&) override {}
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark& mark, YAML::anchor_t) override { scalar(mark, "[null]"); }
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t) override { scalar(mark, "[alias]"); }
  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t,
                const std::string& parsed_text) override {
    if (inside_key_ != 0) return;
    if (!path_.at_key()) return path_.value(line_number(mark));
    const std::string text = postprocess_yaml_scalar(parsed_text);
    const bool is_text = tag != "?" || resolve_plain_scalar(text)->kind == TreeNodeKind::string;
    path_.key(is_text ? text : "[" + text + "]", line_number(mark));
  }
  void OnSequenceStart(const YAML::Mark& mark, const std::string&, YAML::anchor_t, YAML::EmitterStyle::value) override {
    begin(mark, false);
  }
  void OnMapStart(const YAML::Mark& mark, const std::string&, YAML::anchor_t, YAML::EmitterStyle::value) override {
    begin(mark, true);
  }
  void OnSequenceEnd() override { end(); }
  void OnMapEnd() override { end(); }

 private:
  static std::size_t line_number(const YAML::Mark& mark) {
    return static_cast<std::size_t>(std::max(mark.line, 0)) + 1;
  }

  void scalar(const YAML::Mark& mark, const char* as_key) {
    if (inside_key_ != 0) return;
    if (path_.at_key()) {
      path_.key(as_key, line_number(mark));
    } else {
      path_.value(line_number(mark));
    }
  }
  // A key can be a map or a list; such a key gets no name here.
  void begin(const YAML::Mark& mark, bool is_map) {
    if (inside_key_ != 0 || path_.at_key()) {
      if (inside_key_++ == 0) key_line_ = line_number(mark);
      return;
    }
    path_.value(line_number(mark));
    path_.open(is_map);
  }
  void end() {
    if (inside_key_ == 0) return path_.close();
    if (--inside_key_ == 0) path_.key("[]", key_line_);
  }

  KeyPathTracker path_;
  std::size_t inside_key_ = 0, key_line_ = 1;
};

void for_each_parsed_yaml_key(std::string_view content, const KeyVisitor& visit) {
  YamlKeyHandler keys(visit);
  std::istringstream stream{preprocess_yaml(content)};
  try {
    YAML::Parser parser(stream);
    while (parser.HandleNextDocument(keys)) {
    }
  } catch (const YAML::Exception&) {
    return;  // the remaining positions are unknown
  }
}

void for_each_json_key(std::string_view content, const KeyVisitor& visit) {
  KeyPathTracker path(visit);
  LineCounter lines(content);
  std::size_t end = 0;
  for (std::size_t begin = find_next_json_token(content, 0); begin < content.size();
       begin = find_next_json_token(content, end)) {
    const char c = content[begin];
    end = skip_json_token(content, begin);
    if (c == '}' || c == ']') {
      path.close();
      continue;
    }
    if (path.at_key()) {
      path.key(unquote_json_string(content.substr(begin, end - begin)), lines.line_at(begin));
      continue;
    }
    path.value(lines.line_at(begin));
    if (c == '{' || c == '[') path.open(c == '{');
  }
}

void for_each_toml_key(const toml::node& node, KeyPathTracker& path) {
  if (const toml::array* const array = node.as_array()) {
    path.open(false);
    for (const toml::node& item : *array) {
      path.value(item.source().begin.line);
      for_each_toml_key(item, path);
    }
    path.close();
  } else if (const toml::table* const table = node.as_table()) {
    path.open(true);
    for (const auto& [key, value] : members_in_source_order(*table)) {
      path.key(std::string(key->str()), key->source().begin.line);
      path.value(key->source().begin.line);
      for_each_toml_key(*value, path);
    }
    path.close();
  }
}

void for_each_property(ConfigFormat format, std::string_view content, const KeyVisitor& visit) {
  std::vector<std::size_t> offsets;
  LineCounter lines(content);
  const std::vector<FlatKeyValues> documents = parse_key_value_documents(format, content, &offsets);
  auto offset = offsets.begin();
  for (const FlatKeyValues& keys : documents) {
    for (const FlatKeyValue& entry : keys)
      visit({.path = entry.key, .line = lines.line_at(*offset++)});
  }
}

}  // namespace

void for_each_key(ConfigFormat format, std::string_view content, const KeyVisitor& visit) {
  if (content.starts_with(kByteOrderMark)) content.remove_prefix(kByteOrderMark.size());
  if (format == ConfigFormat::yaml && !try_for_each_block_yaml_key(content, visit))
    for_each_parsed_yaml_key(content, visit);
  if (format == ConfigFormat::json) for_each_json_key(content, visit);
  if (is_key_value_format(format)) for_each_property(format, content, visit);
  if (format != ConfigFormat::toml) return;
  const toml::parse_result parsed = toml::parse(content);
  KeyPathTracker path(visit);
  if (parsed) for_each_toml_key(parsed.table(), path);
}

}  // namespace cc
