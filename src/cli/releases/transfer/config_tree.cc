#include "cli/releases/transfer/config_tree.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fnmatch.h>

#include "base/crypto/crypto.h"
#include "base/text/table.h"
#include "base/text/text.h"
#include "base/text/unicode.h"
#include "cli/configs/release_output.h"
#include "cli/i18n.h"
#include "cli/releases/transfer/directory_manifest.h"
#include "cli/suggestion.h"
#include "cli/terminal.h"

namespace cc::cli {
namespace {

constexpr std::uint64_t kMaxUnzippedBytes = 4ull << 30;  // after decompression

bool matches_include_glob(const TreeReadOptions& options, const std::string& file_name) {
  return options.include_glob.empty() || ::fnmatch(options.include_glob.c_str(), file_name.c_str(), 0) == 0;
}

// Skipped files, by reason.
struct SkippedFiles {
  std::vector<std::string> hidden, system, links, others;

  std::vector<std::string> unread_paths() const {
    std::vector<std::string> out = links;
    out.insert(out.end(), others.begin(), others.end());
    return out;
  }

  // `can_include_hidden`: the command has the option --hidden.
  std::vector<std::string> format_lines(bool can_include_hidden) {
    std::vector<std::string> out;
    if (!hidden.empty()) {
      out.push_back(can_include_hidden ? tr("hidden: {} (to include them: --hidden)", format_names_truncated(hidden))
                                       : tr("hidden: {}", format_names_truncated(hidden)));
    }
    if (!system.empty()) out.push_back(tr("created by an operating system: {}", format_names_truncated(system)));
    if (!links.empty()) out.push_back(tr("links to directories or outside: {}", format_names_truncated(links)));
    if (!others.empty()) out.push_back(tr("not regular files: {}", format_names_truncated(others)));
    return out;
  }

 private:
  static std::string format_names_truncated(std::vector<std::string>& names) {
    constexpr std::size_t kMaxNamed = 5;
    std::ranges::sort(names);
    const std::size_t more = names.size() > kMaxNamed ? names.size() - kMaxNamed : 0;
    names.resize(names.size() - more);
    return escape_for_terminal(format_list(names)) + (more > 0 ? tr(" and {} more", more) : "");
  }
};

// Finds the files to read in a directory.
class ConfigFileScanner {
 public:
  ConfigFileScanner(const Path& directory, const TreeReadOptions& options, const ExportManifest& manifest)
      : directory_(directory), options_(options), manifest_(manifest) {}

  Result<std::vector<Path>> scan() {
    std::error_code error;
    const Path root = std::filesystem::canonical(directory_, error);
    auto it = std::filesystem::recursive_directory_iterator(directory_, error);
    for (; !error && it != std::filesystem::recursive_directory_iterator(); it.increment(error)) {
      const std::string name = to_nfc(it->path().lexically_relative(directory_).generic_string());
      std::error_code ignored;
      const bool is_dir = it->is_directory(ignored) && !it->is_symlink(ignored);
      if (is_os_metadata_file(name) && !is_listed(name, is_dir)) {
        skipped_.system.push_back(is_dir ? name + "/" : name);
        if (is_dir) it.disable_recursion_pending();
      } else if (is_hidden_path(name) && !should_include_hidden(name, is_dir)) {
        if (name != kExportManifestFileName) skipped_.hidden.push_back(is_dir ? name + "/" : name);
        if (is_dir) it.disable_recursion_pending();
      } else if (is_dir || (!matches_include_glob(options_, it->path().filename()) && !is_third_party_metadata(name))) {
        continue;
      } else if (it->is_symlink(ignored) && (it->is_directory(ignored) || !resolves_under_root(root, it->path()))) {
        skipped_.links.push_back(name);
      } else if (it->is_regular_file(ignored)) {
        files_.push_back(it->path());
      } else {
        skipped_.others.push_back(name);
      }
    }
    if (error) {
      return fail(error == std::errc::no_such_file_or_directory ? Code::not_found : Code::internal,
                  tr("read directory {}: {}", directory_.string(), translate_term("system", error.message())));
    }
    std::ranges::sort(files_);
    return std::move(files_);
  }

  SkippedFiles take_skipped() { return std::move(skipped_); }

 private:
  // Whether a hidden file is selected or in the manifest. For a directory: whether it contains such a file.
  bool should_include_hidden(const std::string& name, bool is_dir) const {
    if (name == kExportManifestFileName) return false;
    return options_.include_hidden || is_third_party_metadata(name) || is_listed(name, is_dir);
  }
  bool is_listed(const std::string& name, bool is_dir) const {
    if (!is_dir) return manifest_.find(name) != nullptr;
    const auto first = manifest_.configs.lower_bound(name + "/");
    return first != manifest_.configs.end() && first->first.starts_with(name + "/");
  }
  static bool resolves_under_root(const Path& root, const Path& link) {
    std::error_code error;
    const Path target = std::filesystem::canonical(link, error);
    return !error && std::ranges::mismatch(root, target).in1 == root.end();
  }

  const Path& directory_;
  const TreeReadOptions& options_;
  const ExportManifest& manifest_;
  std::vector<Path> files_;
  SkippedFiles skipped_;
};

// A name in a file system cannot be a file and a directory.
Result<> check_path_conflicts(std::vector<std::string> names) {
  std::ranges::sort(names);
  for (std::size_t i = 0; i < names.size(); ++i) {
    const std::string directory = names[i] + "/";
    const auto child = std::lower_bound(names.begin() + static_cast<std::ptrdiff_t>(i), names.end(), directory);
    if (child == names.end() || !child->starts_with(directory)) continue;
    return fail(Code::invalid_argument,
                tr("a directory cannot contain both {} and {}: export to a .zip file instead", names[i], *child));
  }
  return {};
}

// A description file of a Nacos export is only special in such an export. Elsewhere it is a hidden file.
void skip_third_party_metadata(ConfigTree& tree, const TreeReadOptions& options, SkippedFiles& skipped) {
  if (options.include_hidden) return;
  std::erase_if(tree.entries, [&](const ZipEntry& entry) {
    if (!is_third_party_metadata(entry.name) || tree.manifest.find(entry.name) != nullptr) return false;
    skipped.hidden.push_back(entry.name);
    return true;
  });
}

Result<> finalize_tree(ConfigTree& tree, const TreeReadOptions& options, const ImportTarget& target,
                       SkippedFiles& skipped) {
  if (options.convert_third_party_layout) {
    TRY(tree.source_product, convert_third_party_export(tree.entries, tree.manifest, target));
    skip_third_party_metadata(tree, options, skipped);
  }
  tree.unread_paths = skipped.unread_paths();
  tree.skip_messages = skipped.format_lines(options.convert_third_party_layout);  // shortens the lists
  return {};
}

bool is_secret_file(const ConfigTree& tree, const ZipEntry& file) {
  const ManifestEntry* const config = tree.manifest.find(file.name);
  return config != nullptr && config->secret;
}

bool has_secret_content(const ConfigTree& tree, const ZipEntry& file) {
  return is_secret_file(tree, file) && !is_masked_file(tree, file);
}

}  // namespace

bool is_masked_file(const ConfigTree& tree, const ZipEntry& file) {
  return is_secret_file(tree, file) && trim(file.content) == kSecretMask;
}

void mask_secret_files(ConfigTree& tree) {
  for (ZipEntry& file : tree.entries) {
    if (!is_secret_file(tree, file)) continue;
    file.content = kSecretMask;
    ManifestEntry& config = tree.manifest.configs.at(file.name);
    config.md5 = md5_hex(kSecretMask);
    config.encrypted_data_key.clear();
  }
}

std::vector<std::string> report_masked_files(const ConfigTree& tree, bool reveals) {
  std::vector<std::string> names;
  for (const ZipEntry& file : tree.entries) {
    if (!is_masked_file(tree, file)) continue;
    names.push_back(file.name);
    const std::string name = escape_lines_for_terminal(file.name);
    fmt::print(
        stderr, "{}",
        reveals
            ? tr("warning: {} is secret and was exported as ***: its content requires the reveal permission\n", name)
            : tr("{} is secret and was exported as ***, which `apply` skips. For its content, add --reveal\n", name));
  }
  return names;
}

Result<ConfigTree> read_directory_tree(const Path& directory, const TreeReadOptions& options,
                                       const ImportTarget& target) {
  ConfigTree tree;
  TRY(tree.manifest, read_directory_manifest(directory));
  ConfigFileScanner scanner(directory, options, tree.manifest);
  TRY(const std::vector<Path> files, scanner.scan());
  ProgressBar progress(tr("reading"), files.size());
  for (const Path& file : files) {
    TRY(std::string content, read_file(file));
    tree.entries.push_back({to_nfc(file.lexically_relative(directory).generic_string()), std::move(content)});
    progress.advance();
  }
  SkippedFiles skipped = scanner.take_skipped();
  TRYV(finalize_tree(tree, options, target, skipped));
  return tree;
}

Result<ConfigTree> read_zip_tree(std::string_view zip, const TreeReadOptions& options, const ImportTarget& target) {
  ConfigTree tree;
  TRY(tree.entries, read_zip(zip, kMaxUnzippedBytes));
  TRY(tree.manifest, extract_manifest(tree.entries));
  SkippedFiles skipped;
  skipped.system = remove_os_metadata_files(tree.entries, tree.manifest);
  std::erase_if(tree.entries, [&](ZipEntry& entry) {
    if (is_third_party_metadata(entry.name)) return false;
    const bool included =
        options.include_hidden || !is_hidden_path(entry.name) || tree.manifest.find(entry.name) != nullptr;
    if (!included) skipped.hidden.push_back(entry.name);
    return !included || !matches_include_glob(options, entry.name.substr(entry.name.rfind('/') + 1));
  });
  TRYV(finalize_tree(tree, options, target, skipped));
  return tree;
}

std::vector<std::string> find_modified_files(const Path& directory, const ConfigTree& tree) {
  const ExportManifest before = read_directory_manifest(directory).value_or(ExportManifest{});
  std::vector<std::string> edited;
  for (const ZipEntry& entry : tree.entries) {
    const auto existing = read_file(directory / entry.name);
    const ManifestEntry* const manifest_entry = before.find(entry.name);
    const bool is_mask = existing && is_secret_file(tree, entry) && trim(*existing) == kSecretMask;
    if (existing && *existing != entry.content && !is_mask &&
        (manifest_entry == nullptr || manifest_entry->md5 != md5_hex(*existing)))
      edited.push_back(entry.name);
  }
  return edited;
}

// Deletes unedited files of an earlier export whose configs no longer exist.
void remove_obsolete_files(const Path& directory, const ExportManifest& before, const ConfigTree& tree,
                           ExportManifest& manifest) {
  if (before.origin != tree.manifest.origin) return;
  std::set<std::string_view> existing;
  for (const ZipEntry& entry : tree.entries)
    existing.insert(entry.name);
  for (const auto& [name, manifest_entry] : before.configs) {
    if (existing.contains(name) || manifest_entry.md5.empty()) continue;
    const auto content = read_file(directory / name);
    if (!content) continue;
    std::error_code error;
    if (md5_hex(*content) == manifest_entry.md5 && std::filesystem::remove(directory / name, error)) {
      fmt::print(stderr, "{}", tr("deleted, because the config no longer exists: {}\n", escape_for_terminal(name)));
    } else {
      fmt::print(
          stderr, "{}",
          tr("kept, because it was edited, although the config no longer exists: {}\n", escape_for_terminal(name)));
      manifest.configs.emplace(name, manifest_entry);
    }
  }
}

Result<> write_directory_tree(const Path& directory, const ConfigTree& tree) {
  TRYV(check_path_conflicts(collect_names(tree.entries, &ZipEntry::name)));
  TRYV(make_directories(directory, 0777));
  ExportManifest manifest = tree.manifest;
  remove_obsolete_files(directory, read_directory_manifest(directory).value_or(ExportManifest{}), tree, manifest);
  ProgressBar progress(tr("writing"), tree.entries.size());
  for (const ZipEntry& entry : tree.entries) {
    const Path file = directory / entry.name;
    TRYV(make_directories(file.parent_path(), 0777));
    TRYV(write_file_or_stdout(file, entry.content, has_secret_content(tree, entry)));
    progress.advance();
  }
  auto written = write_directory_manifest(directory, manifest);
  if (written || written.error().code != Code::unavailable) return written;
  fmt::print(stderr, "{}\n", localize_error(written.error()));
  return {};
}

namespace {

Result<std::string> build_zip(const ConfigTree& tree) {
  std::vector<ZipEntry> entries = tree.entries;
  if (!tree.manifest.empty())
    entries.push_back({std::string(kExportManifestFileName), serialize_manifest(tree.manifest)});
  auto zip = write_zip(entries);
  if (!zip && zip.error().code == Code::invalid_argument)
    zip = fail(std::move(zip).error().with_advice(tr("; export to a directory")));
  return zip;
}

}  // namespace

std::vector<std::string> find_modified_zip_entries(std::string_view zip) {
  auto entries = read_zip(zip, kMaxUnzippedBytes);
  if (!entries) return {tr("it is not an export")};
  const auto manifest = extract_manifest(*entries);
  std::vector<std::string> edited;
  for (const ZipEntry& entry : *entries) {
    const ManifestEntry* const manifest_entry = manifest ? manifest->find(entry.name) : nullptr;
    if (manifest_entry == nullptr || manifest_entry->md5 != md5_hex(entry.content)) edited.push_back(entry.name);
  }
  return edited;
}

Result<> write_tree_to_destination(const std::string& destination, const ConfigTree& tree) {
  if (destination != "-" && !destination.ends_with(".zip")) return write_directory_tree(destination, tree);
  TRY(const std::string zip, build_zip(tree));
  const auto has_secret = [&](const ZipEntry& file) { return has_secret_content(tree, file); };
  return write_file_or_stdout(destination, zip, std::ranges::any_of(tree.entries, has_secret));
}

}  // namespace cc::cli
