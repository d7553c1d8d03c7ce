// Keys in the lines of env.
#include <algorithm>
#include <map>
#include <utility>

#include "documents/formats/env.h"
#include "documents/keys/flat_tree.h"
#include "documents/keys/key_text.h"

namespace cc {
namespace {

// Of a repeated name, the last one counts.
std::map<std::string_view, std::vector<EnvVariable>> env_variables_by_name(std::string_view content) {
  std::map<std::string_view, std::vector<EnvVariable>> all;
  for (EnvVariable& each : env_variables(content))
    all[each.name].push_back(std::move(each));
  return all;
}

}  // namespace

std::vector<FlatKeys> flat_texts(Format format, std::string_view content, std::vector<std::size_t>* offsets) {
  if (format == Format::properties) return flat_properties(content, offsets);
  std::vector<FlatKeys> documents;
  for (EnvVariable& each : env_variables(content)) {
    documents.resize(1);
    documents.front().push_back({std::string(each.name), std::move(each.value)});
    if (offsets != nullptr) offsets->push_back(each.begin);
  }
  return documents;
}

std::vector<TextEdit> copy_env_lines(std::string_view into, std::string_view from, std::span<const CopiedKey> keys) {
  auto old = env_variables_by_name(into), given = env_variables_by_name(from);
  // For each name of `from`: after the last line of `into` whose name precedes it there, or else at the end.
  std::map<std::string_view, std::size_t> places;
  std::size_t place = into.size();
  for (const EnvVariable& each : env_variables(from)) {
    places[each.name] = place;
    if (const auto& there = old[each.name]; !there.empty()) place = end_of_line(into, there.back().value_end);
  }
  std::vector<TextEdit> edits;
  bool lacks_line_end = !into.empty() && !into.ends_with('\n');
  for (const CopiedKey& one : keys) {
    const std::vector<EnvVariable>& there = old[one.key];
    if (!one.from || given[*one.from].empty()) {
      for (const EnvVariable& each : there)
        edits.push_back({each.begin, end_of_line(into, each.value_end) - each.begin, ""});
      continue;
    }
    const EnvVariable& with = given[*one.from].back();
    std::string value(from.substr(with.value_begin, with.value_end - with.value_begin));
    if (there.empty()) {
      const std::size_t at = places.at(with.name);
      const bool ends_line = at == into.size() && std::exchange(lacks_line_end, false);
      edits.push_back({at, 0, (ends_line ? "\n" : "") + one.key + "=" + value + "\n"});
    } else {
      edits.push_back({there.back().value_begin, there.back().value_end - there.back().value_begin, std::move(value)});
    }
  }
  return edits;
}

}  // namespace cc
