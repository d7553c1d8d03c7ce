// Keys in the lines of env.
#include <algorithm>
#include <map>
#include <utility>

#include "documents/edit/key_editor.h"
#include "documents/formats/env.h"
#include "documents/keys/tree_node.h"

namespace cc {
namespace {

// Of a repeated name, the last one counts.
std::map<std::string_view, std::vector<EnvVariable>> env_variables_by_name(std::string_view content) {
  std::map<std::string_view, std::vector<EnvVariable>> by_name;
  for (EnvVariable& variable : parse_env_variables(content))
    by_name[variable.name].push_back(std::move(variable));
  return by_name;
}

}  // namespace

std::vector<FlatKeyValues> parse_key_value_documents(ConfigFormat format, std::string_view content,
                                                     std::vector<std::size_t>* key_offsets) {
  if (format == ConfigFormat::properties) return parse_properties(content, key_offsets);
  std::vector<FlatKeyValues> documents;
  for (EnvVariable& variable : parse_env_variables(content)) {
    documents.resize(1);
    documents.front().push_back({std::string(variable.name), std::move(variable.value)});
    if (key_offsets != nullptr) key_offsets->push_back(variable.begin_offset);
  }
  return documents;
}

std::vector<TextEdit> copy_env_lines(std::string_view target, std::string_view source,
                                     std::span<const KeyCopySpec> keys) {
  auto target_variables = env_variables_by_name(target), source_variables = env_variables_by_name(source);
  // For each name of `source`: after the last line of `target` whose name precedes it there, or else at the end.
  std::map<std::string_view, std::size_t> positions;
  std::size_t position = target.size();
  for (const EnvVariable& variable : parse_env_variables(source)) {
    positions[variable.name] = position;
    if (const auto& existing = target_variables[variable.name]; !existing.empty())
      position = next_line_start(target, existing.back().value_end);
  }
  std::vector<TextEdit> edits;
  bool needs_newline = !target.empty() && !target.ends_with('\n');
  for (const KeyCopySpec& copy : keys) {
    const std::vector<EnvVariable>& existing = target_variables[copy.target_key];
    if (!copy.source_key || source_variables[*copy.source_key].empty()) {
      for (const EnvVariable& variable : existing)
        edits.push_back(
            {variable.begin_offset, next_line_start(target, variable.value_end) - variable.begin_offset, ""});
      continue;
    }
    const EnvVariable& source_variable = source_variables[*copy.source_key].back();
    std::string value(
        source.substr(source_variable.value_begin, source_variable.value_end - source_variable.value_begin));
    if (existing.empty()) {
      const std::size_t at = positions.at(source_variable.name);
      const bool ends_line = at == target.size() && std::exchange(needs_newline, false);
      edits.push_back({at, 0, (ends_line ? "\n" : "") + copy.target_key + "=" + value + "\n"});
    } else {
      edits.push_back(
          {existing.back().value_begin, existing.back().value_end - existing.back().value_begin, std::move(value)});
    }
  }
  return edits;
}

}  // namespace cc
