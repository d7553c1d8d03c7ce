#include "cli/access/record.h"

#include <algorithm>
#include <utility>

#include "base/errors.h"
#include "cli/access/errors.h"
#include "documents/settings/errors.h"

namespace cc::access_files {

std::string FileName::stem() const {
  if (type == FileType::global) return "global";
  return (type == FileType::team ? "teams/" : "environments/") + owner;
}

std::string Record::text(std::string_view member) const {
  return get_text(members, member);
}

std::string get_text(const json::object& object, std::string_view member) {
  const json::value* const value = object.if_contains(member);
  return value != nullptr && value->is_string() ? std::string(value->get_string()) : std::string();
}

std::vector<std::string> get_texts(const json::object& object, std::string_view member) {
  std::vector<std::string> texts;
  for (const json::value& item : get_array(object, member)) {
    if (item.is_string()) texts.emplace_back(item.get_string());
  }
  return texts;
}

const json::object& get_object(const json::object& object, std::string_view member) {
  static const json::object kEmpty;
  const json::value* const value = object.if_contains(member);
  return value != nullptr && value->is_object() ? value->get_object() : kEmpty;
}

const json::array& get_array(const json::object& object, std::string_view member) {
  static const json::array kEmpty;
  const json::value* const value = object.if_contains(member);
  return value != nullptr && value->is_array() ? value->get_array() : kEmpty;
}

json::object* find_guard(json::object& members) {
  if (!get_object(members, "steps").contains("guard")) return nullptr;
  return members.at("steps").at("guard").if_object();
}

const Record* find_record(const Records& records, const RecordKey& key) {
  const auto found = records.find(key);
  return found == records.end() ? nullptr : &found->second;
}

void Problems::add(const FileName& file, std::size_t line, const MessageArg& problem) {
  add(errors::YamlFileInvalid{.file = path_of(file), .line = line, .problem = problem});
}

void Problems::add(const Record& record, const MessageArg& problem, std::string_view member) {
  const auto found = record.member_lines.find(member);
  add(record.file, found == record.member_lines.end() ? record.line : found->second, problem);
}

Result<> Problems::to_result() const {
  constexpr std::size_t kMaxListed = 30;
  if (errors_.empty()) return {};
  Error error = errors_.front();
  for (std::size_t i = 1; i < std::min(errors_.size(), kMaxListed); ++i)
    error = std::move(error).with_advice(errors::OnNextLine{.text = errors_[i]});
  if (errors_.size() <= kMaxListed) return fail(std::move(error));
  return fail(std::move(error).with_advice(
      errors::OnNextLine{.text = errors::AccessMoreProblems{.count = errors_.size() - kMaxListed}}));
}

}  // namespace cc::access_files
