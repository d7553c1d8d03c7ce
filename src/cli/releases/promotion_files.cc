#include "cli/releases/promotion_files.h"

#include <filesystem>
#include <string_view>
#include <utility>

#include "base/text/decode_text.h"
#include "cli/configs/release_output.h"
#include "cli/i18n.h"
#include "cli/releases/transfer/directory_manifest.h"

namespace cc::cli {
namespace {

// Git may check files out with other line endings.
std::string without_carriage_returns(std::string text) {
  std::erase(text, '\r');
  return text;
}

// The promotion starts from the published content, so a file with anything else would lose that.
Result<> check_file_is_published(Session& session, const Path& path, const contract::PromotedConfig& config) {
  Result<std::string> bytes = read_file(path);
  if (!bytes && bytes.error().code == Code::not_found) return {};
  TRYV(bytes);
  const std::string text = without_carriage_returns(decode_text(*bytes).value_or(*bytes));
  if (config.content && text == without_carriage_returns(*config.content)) return {};
  TRY(const auto published, fetch_published_config(session, config.address));
  if (published && text == without_carriage_returns(published->content)) return {};
  return fail(Code::conflict, tr("nothing was written, because {} differs from what is published in {}: apply it first",
                                 path.string(), config.address.environment));
}

}  // namespace

Result<std::vector<PromotedFile>> plan_promoted_files(Session& session, const PromotionDirectory& directory,
                                                      const contract::PromotionResponse& promotion) {
  TRY(const ExportManifest manifest, read_directory_manifest(directory.path));
  std::error_code error;
  const std::string name =
      (std::filesystem::absolute(directory.path, error) / "").lexically_normal().parent_path().filename().string();
  std::vector<PromotedFile> files;
  for (const contract::PromotedConfig& config : promotion.configs) {
    const bool is_pruned = directory.prune && config.result == contract::PromotionOutcome::target_only;
    if (!config.has_changes() && !is_pruned) continue;
    const std::string address = config.address.to_string();
    if (config.problem) return fail(Error(config.problem->error).with_context(address));
    if (!is_pruned && !config.content) {
      session.add_notice(tr("warning: {} is secret, so it gets no file: promote it without --into", address));
      continue;
    }
    const std::string scope = manifest.origin.scope.empty() ? config.address.environment : manifest.origin.scope;
    // `apply` would publish the files in the environment that the directory is named after.
    if (manifest.origin.scope.empty() && name != scope && !directory.force) {
      return usage_error(tr("nothing was written, because {} is not named after {}: name that environment's directory",
                            directory.path.string(), scope));
    }
    if (!address.starts_with(scope + "/")) {
      return usage_error(
          tr("{} has the configs of {}, so {} does not belong there", directory.path.string(), scope, address));
    }
    PromotedFile file{.name = address.substr(scope.size() + 1),
                      .content = config.content,
                      .format = config.format.value_or(ConfigFormat::text)};
    if (!directory.force) TRYV(check_file_is_published(session, directory.path / file.name, config));
    files.push_back(std::move(file));
  }
  return files;
}

Result<> write_promoted_files(const Path& directory, const std::vector<PromotedFile>& files) {
  TRY(const ExportManifest before, read_directory_manifest(directory));
  ExportManifest manifest = before;
  for (const PromotedFile& file : files) {
    const Path path = directory / file.name;
    if (!file.content) {
      TRYV(remove_tree(path));
      continue;
    }
    TRYV(make_directories(path.parent_path()));
    TRYV(write_output_file(path, *file.content));
    if (manifest.find(file.name) != nullptr || is_hidden_path(file.name) ||
        file.format != format_from_extension(file.name))
      manifest.configs[file.name].format = file.format;
  }
  return manifest == before ? Result<>() : update_directory_manifest(directory, manifest);
}

}  // namespace cc::cli
