#include "cli/access/directory_writer.h"

#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/access/directory_reader.h"
#include "cli/access/errors.h"
#include "cli/access/file_schema.h"
#include "cli/access/ownership.h"
#include "cli/access/secret_references.h"
#include "cli/access/sections.h"
#include "cli/access/yaml_output.h"

namespace cc::access_files {
namespace {

using FileContents = std::map<FileName, json::object>;

FileName choose_file(const Ownership& ownership, const Record& record) {
  if (record.kind == Kind::environment) return {FileType::environment, record.text("name")};
  const std::string team = ownership.team_of(record);
  return team.empty() || ownership.has_side_effects(record) ? FileName{} : FileName{FileType::team, team};
}

void add_to_file(Record record, FileContents& files, ExportSummary& summary) {
  for (const SecretMember& member : find_secret_members(record.kind, record.members)) {
    if (member.value->is_string()) continue;
    *member.value = make_secret_reference(record, member.name);
    summary.variables.push_back(secret_name(*member.value));
  }
  for (const std::string_view name : implied_members(record)) {
    if (record.file.type != FileType::global) record.members.stable_erase(name);
  }
  // A list without items is the only required member that has a default.
  if (record.kind == Kind::environment_keys) record.members.emplace("patterns", json::array());
  json::object& content = files[record.file];
  const std::string_view list = section_of(record.kind).name;
  if (list.empty()) {
    content = std::move(record.members);
  } else {
    content.emplace(list, json::array()).first->value().as_array().emplace_back(std::move(record.members));
  }
}

std::string schema_file_name(FileType type) {
  return fmt::format("{}.schema.json", to_string(type));
}

}  // namespace

Result<ExportSummary> write_directory(const Installation& installation, const Path& path, bool should_replace,
                                      const JsonFormatter& format_json) {
  const Ownership ownership(installation.records);
  FileContents files;
  files.try_emplace(FileName{});
  ExportSummary summary;
  for (auto [key, record] : installation.records) {
    if (record.kind == Kind::key && record.is_paused) continue;
    if (record.is_undeclared) summary.undeclared_applications.push_back(key.name);
    record.file = choose_file(ownership, record);
    // On another installation, a team could not take this name by itself.
    if (key.kind == Kind::application && record.file.type == FileType::team &&
        equals_ignore_case(key.name, installation.shared_application))
      add_to_file({.kind = Kind::transfer, .members = {{"application", key.name}, {"to", record.file.owner}}}, files,
                  summary);
    add_to_file(std::move(record), files, summary);
  }

  TRYV(make_directories(path));
  TRY(const std::vector<FileName> existing, list_access_files(path));
  if (!existing.empty() && !should_replace) return fail(errors::AccessExportHasFiles{.directory = path.string()});
  for (const FileType type : kFileTypes)
    TRYV(write_output_file(path / schema_file_name(type), format_json(file_schema(type))));
  for (const auto& [file, content] : files) {
    const Path target = path / file.path();
    const std::string header = fmt::format("# yaml-language-server: $schema={}{}\n",
                                           file.type == FileType::global ? "./" : "../", schema_file_name(file.type));
    TRYV(make_directories(target.parent_path()));
    TRYV(write_output_file(target, header + format_block_yaml(content)));
    summary.files.push_back(file.path());
  }
  for (const FileName& file : existing) {
    if (!files.contains(file)) TRYV(remove_tree(path / file.path()));
  }
  return summary;
}

}  // namespace cc::access_files
