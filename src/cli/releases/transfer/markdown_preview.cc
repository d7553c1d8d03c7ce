#include "cli/releases/transfer/markdown_preview.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <ranges>
#include <string_view>
#include <vector>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/changes/change_format.h"
#include "cli/configs/release_output.h"
#include "cli/configs/warnings_output.h"
#include "cli/i18n.h"
#include "contract/cluster/instances.h"
#include "documents/diff/abbreviate_values.h"
#include "documents/diff/key_diff.h"
#include "documents/formats/format.h"
#include "documents/keys/value_kind.h"
#include "model/encrypted_content.h"

namespace cc::cli {
namespace {

// A comment on GitHub can have 65,536 characters, and may hold the previews of two environments.
constexpr std::size_t kMaxMarkdownBytes = 30'000, kMaxMarkdownErrorBytes = 1000;
constexpr std::size_t kMaxMarkdownApplications = 20, kMaxMarkdownConfigs = 10, kMaxMarkdownKeys = 10,
                      kMaxMarkdownWarnings = 3;

// Nothing in a code span is markup, a link or a mention. It is one line, and only a longer fence could end it.
std::string to_code_span(std::string_view text, std::size_t max_bytes = 300) {
  const std::string line = escape_for_terminal(escape_unprintable(text, max_bytes));
  std::string fence = "`";
  while (line.contains(fence))
    fence += '`';
  const std::string padding = line.empty() || line.contains('`') ? " " : "";
  return fence + padding + line + padding + fence;
}

std::string format_markdown_error(const Error& error) {
  const std::string message = localize_error(error);
  std::string out;
  for (const std::string_view line : split(message, '\n') | std::views::take(kMaxMarkdownConfigs)) {
    if (!trim(line).empty()) out += "- " + to_code_span(trim(line), kMaxMarkdownErrorBytes) + "\n";
  }
  return out;
}

std::string format_markdown_key(ChangedKey row, bool hides_values) {
  const std::string key = to_code_span(row.key);
  if (row.kind == ChangedKey::Kind::moved) return tr("{} is moved", key);
  for (std::optional<std::string>* const value : {&row.before, &row.after}) {
    if (*value && (hides_values || (*value)->contains(kEncryptedValuePrefix))) *value = std::string(kSecretMask);
  }
  abbreviate_values(row.before, row.after, kMaxSummaryTextBytes / 2);
  if (!row.before) return tr("{} is added: {}", key, to_code_span(row.after.value_or("")));
  if (!row.after) return tr("{} is removed", key);
  return key + ": " + to_code_span(*row.before) + " → " + to_code_span(*row.after);
}

// What the preview says about one application.
struct PreviewedApplication {
  std::vector<const contract::ImportedConfig*> configs{};
  std::vector<std::string> deleted{};
  const Error* refusal = nullptr;
};

class MarkdownPreview {
 public:
  // The arguments must outlive it.
  MarkdownPreview(Session& session, const std::string& scope, const ConfigTree& tree,
                  const contract::ImportResponse& preview)
      : session_(session),
        scope_(scope),
        environment_(scope.substr(0, scope.find('/'))),
        tree_(tree),
        preview_(preview) {}

  Result<std::string> format() {
    std::map<std::string, PreviewedApplication> applications;
    const auto of = [&](const std::string& address) -> PreviewedApplication& {
      return applications[std::string(split_config_address(address).application)];
    };
    for (const contract::ImportedConfig& config : preview_.published) {
      if (!config.unchanged) of(config.address).configs.push_back(&config);
    }
    for (const std::string& address : preview_.deleted)
      of(address).deleted.push_back(address);
    for (const contract::ImportConflict& refused : preview_.refused_applications)
      of(refused.address + "/").refusal = &refused.error;

    const std::size_t count = applications.size();
    std::string out = "### " +
                      (count == 0 ? tr("{}: no config would change", to_code_span(scope_))
                                  : tr_plural(count, "{}: {} application would change",
                                              "{}: {} applications would change", to_code_span(scope_), count)) +
                      "\n";
    if (preview_.rejection) out += "\n**" + tr("Refused") + "**\n\n" + format_markdown_error(*preview_.rejection);
    std::size_t shown = 0;
    for (const bool is_refused : {true, false}) {
      for (const auto& [name, application] : applications) {
        if ((application.refusal != nullptr) != is_refused || shown == kMaxMarkdownApplications ||
            out.size() >= kMaxMarkdownBytes)
          continue;
        TRY(const std::string section, format_application(name, application));
        out += section;
        ++shown;
      }
    }
    if (out.size() > kMaxMarkdownBytes) out = out.substr(0, out.rfind('\n', kMaxMarkdownBytes) + 1) + "\n…\n";
    if (shown < count)
      out += "\n" + tr_plural(count - shown, "And {} more application.", "And {} more applications.", count - shown) +
             "\n";
    return out;
  }

 private:
  Result<std::string> format_application(const std::string& name, const PreviewedApplication& application) {
    std::string out = "\n#### " + to_code_span(name) + "\n\n";
    if (application.refusal != nullptr)
      out += "**" + tr("Refused") + "**\n\n" + format_markdown_error(*application.refusal) + "\n";
    // The server has left out an application with invalid files, so its rules are unknown.
    if (application.configs.empty() && application.deleted.empty()) return out;
    out += format_rules(name) + " " + format_instances(name) + "\n\n";
    const std::size_t prefix = environment_.size() + name.size() + 2;
    for (const contract::ImportedConfig* const config : application.configs | std::views::take(kMaxMarkdownConfigs)) {
      TRY(const std::string lines, format_config(*config, to_code_span(config->address.substr(prefix))));
      out += lines;
    }
    for (const std::string& address : application.deleted | std::views::take(kMaxMarkdownConfigs))
      out += "- " + tr("{} is deleted", to_code_span(address.substr(prefix))) + "\n";
    return out + format_rest("- ", application.configs.size(), kMaxMarkdownConfigs) +
           format_rest("- ", application.deleted.size(), kMaxMarkdownConfigs);
  }

  static std::string format_rest(const std::string& bullet, std::size_t count, std::size_t limit) {
    return count <= limit ? "" : bullet + tr("and {} more", count - limit) + "\n";
  }

  std::string format_rules(const std::string& application) const {
    const auto rules = std::ranges::find(preview_.rules, application, &contract::ImportRules::application);
    if (rules == preview_.rules.end()) return tr("Needs no approval and no steps.");
    std::string out = rules->approvals == 0
                          ? tr("Needs no approval.")
                          : tr_plural(rules->approvals, "Needs {} approval.", "Needs {} approvals.", rules->approvals);
    return rules->steps ? out + " " + tr("Steps: {}.", format_steps(*rules->steps)) : out;
  }

  // Counts the programs that read any config of the application, because a new config has no readers yet.
  std::string format_instances(const std::string& name) {
    const auto page = session_.call(contract::kListInstances, {.prefix = environment_ + "/" + name + "/",
                                                               .page = {.limit = PageRequest::kMaxLimit}});
    if (!page) return tr("Instances: unknown.");
    const std::size_t count = page->items.size();
    const bool is_complete = page->next.empty() && page->missing_nodes.empty() && !page->warming_up && !page->overflow;
    return is_complete ? tr("Instances: {}.", count) : tr("Instances: at least {}.", count);
  }

  Result<std::string> format_config(const contract::ImportedConfig& config, const std::string& label) {
    TRY(const ConfigAddress address, parse_config_address(config.address));
    TRY(const auto before, fetch_published_config(session_, address));
    TRY(const bool was_secret, before ? before->is_secret : is_secret_config(session_, address));
    const std::string name = config.address.substr(scope_.size() + 1);
    const ManifestEntry* const listed = tree_.manifest.find(name);
    const auto file = std::ranges::find(tree_.entries, name, &ZipEntry::name);
    const std::string_view old_content = before ? std::string_view(before->content) : "";
    if (was_secret || (listed != nullptr && listed->secret) || file == tree_.entries.end() ||
        is_credential_file(address.name, file->content) || is_credential_file(address.name, old_content))
      return "- " + tr("{} is secret, so it is not shown", label) + "\n" + format_warnings(config, false);

    const ConfigFormat new_format = parse_format(config.format).value_or(ConfigFormat::text);
    const ConfigFormat old_format = before ? before->format : new_format;
    // A value that was encrypted may now be in the file in clear text, under any key.
    const bool hides_values = before && diff_could_expose_secret(*before, file->content);
    std::optional<std::vector<ChangedKey>> rows;
    if ((old_content.empty() || validate_syntax(old_format, old_content)) && validate_syntax(new_format, file->content))
      rows = diff_keys(old_format, old_content, new_format, file->content, {}, kSecretMask);
    std::string out = "- ";
    out += !before                 ? tr("{} is new", label)
           : rows && rows->empty() ? tr("{}: only comments or layout change", label)
                                   : label;
    out += "\n";
    if (rows) {
      for (const ChangedKey& row : *rows | std::views::take(kMaxMarkdownKeys))
        out += "  - " + format_markdown_key(row, hides_values) + "\n";
      out += format_rest("  - ", rows->size(), kMaxMarkdownKeys);
    }
    return out + format_warnings(config, !hides_values && config.plaintext_secrets.empty());
  }

  // The message of a warning can quote a value.
  static std::string format_warnings(const contract::ImportedConfig& config, bool shows_messages) {
    std::vector<std::string> lines;
    lines.reserve(config.plaintext_secrets.size() + config.warnings.size());
    for (const contract::PlaintextSecret& secret : config.plaintext_secrets)
      lines.push_back(tr("**Warning**: line {} has a password in clear text", secret.line));
    for (const contract::LintWarning& warning : config.warnings) {
      const std::string text =
          to_code_span(shows_messages ? localize_warning(warning) + " [" + warning.code + "]" : warning.code);
      lines.push_back(warning.line == 0 ? tr("**Warning**: {}", text)
                                        : tr("**Warning** in line {}: {}", warning.line, text));
    }
    std::string out;
    for (const std::string& line : lines | std::views::take(kMaxMarkdownWarnings))
      out += "  - " + line + "\n";
    return out + format_rest("  - ", lines.size(), kMaxMarkdownWarnings);
  }

  Session& session_;
  const std::string& scope_;
  const std::string environment_;
  const ConfigTree& tree_;
  const contract::ImportResponse& preview_;
};

}  // namespace

Result<std::string> format_markdown_preview(Session& session, const std::string& scope, const ConfigTree& tree,
                                            const contract::ImportResponse& preview) {
  return MarkdownPreview(session, scope, tree, preview).format();
}

std::string format_markdown_failure(const std::string& source, const Error& error) {
  return "### " + tr("{} cannot be applied", to_code_span(source)) + "\n\n" + format_markdown_error(error);
}

}  // namespace cc::cli
