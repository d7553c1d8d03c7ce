#include "cli/access/directory_reader.h"

#include <system_error>

#include <algorithm>
#include <filesystem>
#include <string>
#include <utility>

#include "base/errors.h"
#include "base/text/decode_text.h"
#include "base/text/text.h"
#include "cli/access/errors.h"
#include "cli/access/file_schema.h"
#include "cli/access/node_converter.h"
#include "cli/access/record_checks.h"
#include "cli/access/sections.h"
#include "documents/formats/line_index.h"
#include "documents/settings/errors.h"

namespace cc::access_files {
namespace {

class FileParser {
 public:
  FileParser(FileName file, std::string text, Timestamp now, Records& records, Problems& problems)
      : file_(std::move(file)),
        text_(std::move(text)),
        lines_(text_),
        now_(now),
        records_(records),
        problems_(problems) {}

  void parse() {
    const Result<Document> document = parse_document(ConfigFormat::yaml, text_);
    if (!document)
      return problems_.add(errors::YamlFileMalformed{.file = problems_.path_of(file_), .cause = document.error()});
    if (const auto& offsets = document->yaml_document_offsets; offsets.size() > 1)
      return problems_.add(file_, lines_.line_at(offsets[1]), errors::YamlFileSecondDocument{});
    const DocumentNode& root = document->root();
    json::value content = json::object();
    if (root.kind != NodeKind::null) {
      if (root.kind != NodeKind::map) return problems_.add(file_, line_of(root), errors::YamlFileNotMapping{});
      const std::size_t known_problems = problems_.count();
      content = convert_node(
          root, file_schema(file_.type), {},
          [&](const DocumentNode& node, const MessageArg& problem) { problems_.add(file_, line_of(node), problem); });
      if (problems_.count() != known_problems) return;
    }
    const json::object& members = content.as_object();
    if (file_.type != FileType::global)
      add(file_.type == FileType::team ? Kind::team : Kind::environment, members, root);
    for (const Section& section : all_sections()) {
      const json::array& items = get_array(members, section.name);
      for (std::size_t i = 0; i < items.size(); ++i)
        add(section.kind, items[i].as_object(), *root[section.name].children[i].value);
    }
  }

 private:
  std::size_t line_of(const DocumentNode& node) const { return lines_.line_at(node.offset); }

  void add(Kind kind, const json::object& members, const DocumentNode& node) {
    Record record{.kind = kind, .members = members, .file = file_, .line = line_of(node)};
    for (const ChildNode& child : node.children)
      record.member_lines.emplace(child.key->text, line_of(*child.key));
    for (const std::string_view name : implied_members(record)) {
      if (file_.type != FileType::global && record.text(name).empty()) record.members[name] = file_.owner;
    }
    // Each member is normalized alone first, so that a problem has its line.
    for (const std::string_view name : {"freezes", "steps"}) {
      if (!members.contains(name)) continue;
      json::object part;
      part[name] = members.at(name);
      if (const auto checked = normalize(kind, part, now_); !checked)
        return problems_.add(record, checked.error(), name);
    }
    auto normalized = normalize(kind, record.members, now_);
    if (!normalized) return problems_.add(record, normalized.error());
    record.members = *std::move(normalized);
    check_record(record, problems_);
    if (const auto expiry = parse_timestamp(record.text("expires_at")); expiry && *expiry <= now_) return;
    RecordKey key = key_of(record);
    // Each file can consent to the same transfer.
    if (kind == Kind::transfer) key.name += file_.path();
    const auto [found, is_new] = records_.try_emplace(key, record);
    if (is_new) return;
    problems_.add(record, errors::AccessDeclaredTwice{.record = to_string(key),
                                                      .file = problems_.path_of(found->second.file),
                                                      .line = found->second.line});
  }

  FileName file_;
  std::string text_;
  LineIndex lines_;
  Timestamp now_;
  Records& records_;
  Problems& problems_;
};

}  // namespace

Result<std::vector<FileName>> list_access_files(const Path& path) {
  namespace fs = std::filesystem;
  std::vector<FileName> files;
  Problems problems(path);
  std::error_code error;
  for (fs::recursive_directory_iterator it(path, error), end; !error && it != end; it.increment(error)) {
    const Path relative = it->path().lexically_relative(path);
    const std::string name = relative.filename().string(), extension = relative.extension().string();
    const std::string parent = relative.parent_path().string();
    const fs::file_type type = it->symlink_status(error).type();
    if (error) break;
    if (type == fs::file_type::directory) {
      if (name.starts_with('.')) it.disable_recursion_pending();
    } else if (type != fs::file_type::regular) {
      problems.add(errors::AccessFileNotRegular{.file = it->path().string()});
    } else if (relative == "global.yaml") {
      files.emplace_back();
    } else if (extension == ".yaml" && (parent == "teams" || parent == "environments")) {
      files.push_back({parent == "teams" ? FileType::team : FileType::environment, relative.stem().string()});
    } else if (!name.starts_with('.') &&
               (equals_ignore_case(extension, ".yaml") || equals_ignore_case(extension, ".yml"))) {
      problems.add(errors::AccessFileMisplaced{.file = it->path().string()});
    }
  }
  if (error) return fail(errors::AccessDirectoryUnreadable{.directory = path.string(), .cause = error.message()});
  TRYV(problems.to_result());
  std::ranges::sort(files);
  return files;
}

Result<Directory> read_directory(const Path& path, Timestamp now) {
  TRY(const std::vector<FileName> files, list_access_files(path));
  if (files.empty()) return fail(errors::AccessDirectoryEmpty{.directory = path.string()});
  Directory directory{.path = path, .has_global_file = files.back().type == FileType::global};
  Problems problems(path);
  for (const FileName& file : files) {
    TRY(std::string bytes, read_file(path / file.path()));
    if (auto text = decode_text(std::move(bytes))) {
      FileParser(file, *std::move(text), now, directory.records, problems).parse();
    } else {
      problems.add(file, 1, errors::TextNotInEncoding{.name = "UTF-8"});
    }
  }
  TRYV(problems.to_result());
  return directory;
}

}  // namespace cc::access_files
