#include "cli/administration/access_plan_output.h"

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "base/text/table.h"
#include "cli/access/sections.h"
#include "cli/access/yaml_output.h"
#include "cli/i18n.h"

namespace cc::cli {
namespace {

// Adds a line for each innermost member that differs. A null pointer is an absent member.
void append_member_changes(const std::string& path, const boost::json::value* before, const boost::json::value* after,
                           std::string& out) {
  if (before != nullptr && after != nullptr && *before == *after) return;
  if (before == nullptr || after == nullptr || !before->is_object() || !after->is_object()) {
    const auto show = [](const boost::json::value* value) {
      return value == nullptr ? tr("(not set)") : access_files::format_flow_yaml(*value);
    };
    out += fmt::format("    {}: {} -> {}\n", escape_for_terminal(path), show(before), show(after));
    return;
  }
  boost::json::object members = after->get_object();
  for (const auto& member : before->get_object())
    members.emplace(member.key(), nullptr);
  for (const auto& member : members) {
    append_member_changes(path + (path.empty() ? "" : ".") + std::string(member.key()),
                          before->get_object().if_contains(member.key()), after->get_object().if_contains(member.key()),
                          out);
  }
}

std::string format_planned_change(const access_files::PlannedChange& change) {
  using access_files::Action;
  const char sign = change.action == Action::create ? '+' : change.action == Action::update ? '!' : '-';
  std::string text = fmt::format("{} {}\n", sign, escape_for_terminal(to_string(change.key)));
  const std::vector<std::string_view>& id_members = access_files::section_of(change.key.kind).id_members;
  if (change.action == Action::update) {
    const boost::json::value before = change.before, after = change.record.members;
    append_member_changes("", &before, &after, text);
  } else if (!id_members.empty()) {
    for (const auto& member : change.record.members) {
      if (change.action == Action::create && std::ranges::count(id_members, std::string_view(member.key())) == 0)
        text +=
            fmt::format("    {}: {}\n", std::string_view(member.key()), access_files::format_flow_yaml(member.value()));
    }
  }
  if (!change.weakened_rules.empty()) text += "    " + tr("weakens: {}", format_list(change.weakened_rules)) + "\n";
  return text;
}

std::string format_access_notes(const access_files::Plan& plan, const std::vector<std::string>& warnings) {
  constexpr std::size_t kMaxListed = 20;
  std::string text;
  for (const std::string& warning : warnings)
    text += tr("warning: {}", escape_for_terminal(warning)) + "\n";
  if (plan.undeclared.empty()) return text;
  const std::size_t count = plan.undeclared.size();
  text += tr_plural(count, "{} record is in no file, and stays; to delete it, add --prune:",
                    "{} records are in no file, and stay; to delete them, add --prune:", count);
  for (std::size_t i = 0; i < std::min(count, kMaxListed); ++i)
    text += "\n    " + escape_for_terminal(to_string(plan.undeclared[i]));
  return text + (count > kMaxListed ? "\n    …\n" : "\n");
}

}  // namespace

std::string format_access_counts(const access_files::Plan& plan) {
  using access_files::Action;
  if (plan.changes.empty()) return tr("no changes");
  const auto count = [&](Action action) {
    return std::ranges::count(plan.changes, action, &access_files::PlannedChange::action);
  };
  return tr("{} to create, {} to update, {} to delete", count(Action::create), count(Action::update),
            count(Action::remove));
}

std::string format_access_plan(const access_files::Plan& plan, const std::vector<std::string>& warnings) {
  std::string text;
  for (const access_files::PlannedChange& change : plan.changes)
    text += format_planned_change(change);
  return text + format_access_notes(plan, warnings) + format_access_counts(plan) + "\n";
}

// All names are in a code block. None can end it, because each line there starts with a sign, an indent or our words.
std::string format_access_plan_markdown(const access_files::Plan& plan, const std::vector<std::string>& warnings) {
  constexpr std::size_t kMaxBytes = 60'000;
  std::string text = "### " + tr("Access: {}", format_access_counts(plan)) + "\n";
  std::vector<std::string> weakening, parts;
  for (const access_files::PlannedChange& change : plan.changes)
    (change.weakened_rules.empty() ? parts : weakening).push_back(format_planned_change(change));
  if (const std::size_t count = weakening.size(); count != 0)
    text += "\n**" + tr_plural(count, "{} change weakens rules", "{} changes weaken rules", count) + "**\n";
  parts.insert(parts.begin(), weakening.begin(), weakening.end());
  if (std::string notes = format_access_notes(plan, warnings); !notes.empty()) parts.push_back(std::move(notes));
  if (parts.empty()) return text;
  text += "\n```diff\n";
  std::size_t omitted = 0;
  for (const std::string& part : parts) {
    if (text.size() + part.size() <= kMaxBytes) {
      text += part;
    } else {
      ++omitted;
    }
  }
  text += "```\n";
  if (omitted != 0) text += "\n" + tr("Not shown: {}. For the whole plan, omit `--markdown`.", omitted) + "\n";
  return text;
}

boost::json::object access_plan_to_json(const access_files::Plan& plan, const std::vector<std::string>& warnings) {
  using access_files::Action;
  const auto identify = [](const access_files::RecordKey& key) {
    return boost::json::object{{"kind", access_files::section_of(key.kind).kind_name}, {"name", key.name}};
  };
  boost::json::array changes, undeclared;
  for (const access_files::PlannedChange& change : plan.changes) {
    boost::json::object item = identify(change.key);
    item["action"] = change.action == Action::create ? "create" : change.action == Action::update ? "update" : "delete";
    if (change.action != Action::create) item["before"] = change.before;
    if (change.action != Action::remove) {
      item["after"] = change.record.members;
      item["file"] = change.record.file.path();
      item["line"] = change.record.line;
    }
    item["weakens"] = boost::json::array(change.weakened_rules.begin(), change.weakened_rules.end());
    changes.emplace_back(std::move(item));
  }
  for (const access_files::RecordKey& key : plan.undeclared)
    undeclared.emplace_back(identify(key));
  return {{"changes", std::move(changes)},
          {"kept", std::move(undeclared)},
          {"warnings", boost::json::array(warnings.begin(), warnings.end())}};
}

}  // namespace cc::cli
