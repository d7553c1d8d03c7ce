#include "cli/releases/transfer/config_folder.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fnmatch.h>

#include "base/crypto/crypto.h"
#include "base/text/table.h"
#include "base/text/unicode.h"
#include "cli/releases/transfer/folder_manifest.h"
#include "cli/terminal.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

constexpr std::uint64_t kLargestZip = 4ull << 30;  // after decompression

bool matches(const Selection& selection, const std::string& file_name) {
  return selection.include.empty() || ::fnmatch(selection.include.c_str(), file_name.c_str(), 0) == 0;
}

// Skipped files, by reason.
struct LeftOut {
  std::vector<std::string> hidden, system, links, others;

  std::vector<std::string> unread() const {
    std::vector<std::string> out = links;
    out.insert(out.end(), others.begin(), others.end());
    return out;
  }

  // `can_include_hidden`: the command has the option --hidden.
  std::vector<std::string> lines(bool can_include_hidden) {
    std::vector<std::string> out;
    if (!hidden.empty()) {
      out.push_back(can_include_hidden ? translated("hidden: {} (to include them: --hidden)", names_text(hidden))
                                       : translated("hidden: {}", names_text(hidden)));
    }
    if (!system.empty()) out.push_back(translated("created by an operating system: {}", names_text(system)));
    if (!links.empty()) out.push_back(translated("links to folders or outside: {}", names_text(links)));
    if (!others.empty()) out.push_back(translated("not regular files: {}", names_text(others)));
    return out;
  }

 private:
  static std::string names_text(std::vector<std::string>& names) {
    constexpr std::size_t kMaxNamed = 5;
    std::ranges::sort(names);
    const std::size_t more = names.size() > kMaxNamed ? names.size() - kMaxNamed : 0;
    names.resize(names.size() - more);
    return visible(list_text(names)) + (more > 0 ? translated(" and {} more", more) : "");
  }
};

// Finds the files to read in a folder.
class Finder {
 public:
  Finder(const Path& folder, const Selection& selection, const ExportManifest& listing)
      : folder_(folder), selection_(selection), listing_(listing) {}

  Result<std::vector<Path>> find() {
    std::error_code error;
    const Path top = std::filesystem::canonical(folder_, error);
    auto at = std::filesystem::recursive_directory_iterator(folder_, error);
    for (; !error && at != std::filesystem::recursive_directory_iterator(); at.increment(error)) {
      const std::string name = to_nfc(at->path().lexically_relative(folder_).generic_string());
      std::error_code gone;
      const bool directory = at->is_directory(gone) && !at->is_symlink(gone);
      if (is_system_file(name) && !is_listed(name, directory)) {
        left_out_.system.push_back(directory ? name + "/" : name);
        if (directory) at.disable_recursion_pending();
      } else if (is_hidden(name) && !may_be_taken(name, directory)) {
        if (name != kManifestFile) left_out_.hidden.push_back(directory ? name + "/" : name);
        if (directory) at.disable_recursion_pending();
      } else if (directory || (!matches(selection_, at->path().filename()) && !is_third_party_metadata(name))) {
        continue;
      } else if (at->is_symlink(gone) && (at->is_directory(gone) || !stays_below(top, at->path()))) {
        left_out_.links.push_back(name);
      } else if (at->is_regular_file(gone)) {
        files_.push_back(at->path());
      } else {
        left_out_.others.push_back(name);
      }
    }
    if (error) {
      return fail(error == std::errc::no_such_file_or_directory ? Code::not_found : Code::internal,
                  translated("read folder {}: {}", folder_.string(), translated_word("system", error.message())));
    }
    std::ranges::sort(files_);
    return std::move(files_);
  }

  LeftOut left_out() { return std::move(left_out_); }

 private:
  // Whether a hidden file is selected or in the manifest. For a folder: whether it contains such a file.
  bool may_be_taken(const std::string& name, bool directory) const {
    if (name == kManifestFile) return false;
    return selection_.hidden || is_third_party_metadata(name) || is_listed(name, directory);
  }
  bool is_listed(const std::string& name, bool directory) const {
    if (!directory) return listing_.find(name) != nullptr;
    const auto first = listing_.configs.lower_bound(name + "/");
    return first != listing_.configs.end() && first->first.starts_with(name + "/");
  }
  static bool stays_below(const Path& top, const Path& link) {
    std::error_code error;
    const Path target = std::filesystem::canonical(link, error);
    return !error && std::ranges::mismatch(top, target).in1 == top.end();
  }

  const Path& folder_;
  const Selection& selection_;
  const ExportManifest& listing_;
  std::vector<Path> files_;
  LeftOut left_out_;
};

// A name in a file system cannot be a file and a folder.
Result<> check_names(std::vector<std::string> names) {
  std::ranges::sort(names);
  for (std::size_t i = 0; i < names.size(); ++i) {
    const std::string folder = names[i] + "/";
    const auto below = std::lower_bound(names.begin() + static_cast<std::ptrdiff_t>(i), names.end(), folder);
    if (below == names.end() || !below->starts_with(folder)) continue;
    return fail(Code::invalid_argument,
                translated("a folder cannot contain both {} and {}: export to a .zip file instead", names[i], *below));
  }
  return {};
}

// A description file of a Nacos export is only special in such an export. Elsewhere it is a hidden file.
void leave_out_descriptions(Tree& tree, const Selection& selection, LeftOut& left_out) {
  if (selection.hidden) return;
  std::erase_if(tree.entries, [&](const ZipEntry& each) {
    if (!is_third_party_metadata(each.name) || tree.listing.find(each.name) != nullptr) return false;
    left_out.hidden.push_back(each.name);
    return true;
  });
}

Result<> adopt(Tree& tree, const Selection& selection, const ImportTarget& target, LeftOut& left_out) {
  if (selection.adopt) {
    TRY(tree.exported_by, convert_third_party_export(tree.entries, tree.listing, target));
    leave_out_descriptions(tree, selection, left_out);
  }
  tree.unread = left_out.unread();
  tree.left_out = left_out.lines(selection.adopt);  // shortens the lists
  return {};
}

}  // namespace

Result<Tree> read_folder(const Path& folder, const Selection& selection, const ImportTarget& target) {
  Tree tree;
  TRY(tree.listing, read_folder_listing(folder));
  Finder finder(folder, selection, tree.listing);
  TRY(const std::vector<Path> files, finder.find());
  Progress progress(translated("reading"), files.size());
  for (const Path& file : files) {
    TRY(std::string content, read_file(file));
    tree.entries.push_back({to_nfc(file.lexically_relative(folder).generic_string()), std::move(content)});
    progress.advance();
  }
  LeftOut left_out = finder.left_out();
  TRYV(adopt(tree, selection, target, left_out));
  return tree;
}

Result<Tree> read_zip_tree(std::string_view zip, const Selection& selection, const ImportTarget& target) {
  Tree tree;
  TRY(tree.entries, read_zip(zip, kLargestZip));
  TRY(tree.listing, extract_manifest(tree.entries));
  LeftOut left_out;
  left_out.system = remove_system_files(tree.entries, tree.listing);
  std::erase_if(tree.entries, [&](ZipEntry& each) {
    if (is_third_party_metadata(each.name)) return false;
    const bool taken = selection.hidden || !is_hidden(each.name) || tree.listing.find(each.name) != nullptr;
    if (!taken) left_out.hidden.push_back(each.name);
    return !taken || !matches(selection, each.name.substr(each.name.rfind('/') + 1));
  });
  TRYV(adopt(tree, selection, target, left_out));
  return tree;
}

std::vector<std::string> edited_files(const Path& folder, const Tree& tree) {
  const ExportManifest before = read_folder_listing(folder).value_or(ExportManifest{});
  std::vector<std::string> edited;
  for (const ZipEntry& entry : tree.entries) {
    const auto there = read_file(folder / entry.name);
    const ManifestEntry* const listed = before.find(entry.name);
    if (there && *there != entry.content && (listed == nullptr || listed->md5 != md5_hex(*there)))
      edited.push_back(entry.name);
  }
  return edited;
}

// Deletes unedited files of an earlier export whose configs no longer exist.
void remove_gone(const Path& folder, const ExportManifest& before, const Tree& tree, ExportManifest& listing) {
  if (before.origin != tree.listing.origin) return;
  std::set<std::string_view> there;
  for (const ZipEntry& entry : tree.entries)
    there.insert(entry.name);
  for (const auto& [name, listed] : before.configs) {
    if (there.contains(name) || listed.md5.empty()) continue;
    const auto content = read_file(folder / name);
    if (!content) continue;
    std::error_code error;
    if (md5_hex(*content) == listed.md5 && std::filesystem::remove(folder / name, error)) {
      fmt::print(stderr, "{}", translated("deleted, because the config no longer exists: {}\n", visible(name)));
    } else {
      fmt::print(stderr, "{}",
                 translated("kept, because it was edited, although the config no longer exists: {}\n", visible(name)));
      listing.configs.emplace(name, listed);
    }
  }
}

Result<> write_folder(const Path& folder, const Tree& tree) {
  std::vector<std::string> names;
  names.reserve(tree.entries.size());
  for (const ZipEntry& entry : tree.entries)
    names.push_back(entry.name);
  TRYV(check_names(std::move(names)));
  TRYV(make_directories(folder, 0777));
  ExportManifest listing = tree.listing;
  remove_gone(folder, read_folder_listing(folder).value_or(ExportManifest{}), tree, listing);
  Progress progress(translated("writing"), tree.entries.size());
  for (const ZipEntry& entry : tree.entries) {
    const Path file = folder / entry.name;
    TRYV(make_directories(file.parent_path(), 0777));
    const ManifestEntry* const listed = tree.listing.find(entry.name);
    TRYV(write_output_file(file, entry.content, listed != nullptr && listed->secret ? 0600 : 0666));
    progress.advance();
  }
  auto listed = write_folder_listing(folder, listing);
  if (listed || listed.error().code != Code::unavailable) return listed;
  fmt::print(stderr, "{}\n", translated_error(listed.error()));
  return {};
}

namespace {

Result<std::string> zip_of(const Tree& tree) {
  std::vector<ZipEntry> entries = tree.entries;
  if (!tree.listing.empty()) entries.push_back({std::string(kManifestFile), write_manifest(tree.listing)});
  auto zip = write_zip(entries);
  if (!zip && zip.error().code == Code::invalid_argument)
    zip = fail(std::move(zip).error().with_advice(translated("; export to a folder")));
  return zip;
}

}  // namespace

std::vector<std::string> edited_entries(std::string_view zip) {
  auto entries = read_zip(zip, kLargestZip);
  if (!entries) return {translated("it is not an export")};
  const auto listing = extract_manifest(*entries);
  std::vector<std::string> edited;
  for (const ZipEntry& entry : *entries) {
    const ManifestEntry* const listed = listing ? listing->find(entry.name) : nullptr;
    if (listed == nullptr || listed->md5 != md5_hex(entry.content)) edited.push_back(entry.name);
  }
  return edited;
}

Result<> write_tree(const std::string& to, const Tree& tree) {
  if (to != "-" && !to.ends_with(".zip")) return write_folder(to, tree);
  TRY(const std::string zip, zip_of(tree));
  const bool secret = std::ranges::any_of(tree.listing.configs, [](const auto& one) { return one.second.secret; });
  return write_file_or_output(to, zip, secret ? 0600 : 0666);
}

}  // namespace cc::cli
