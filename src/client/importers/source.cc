#include "client/importers/source.h"

#include <algorithm>
#include <iterator>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "client/importers/errors.h"
#include "documents/formats/format.h"

namespace cc::importers {
namespace {

constexpr std::size_t kMaxNamed = 10;

std::string listed(const std::set<std::string>& names) {
  std::vector<std::string> some;
  for (const std::string& name : names) {
    if (some.size() == kMaxNamed) break;
    some.push_back(printable(name, 80));
  }
  const std::string more = names.size() > some.size() ? fmt::format(" and {} more", names.size() - some.size()) : "";
  return fmt::format("{}{}", fmt::join(some, ", "), more);
}

// Selects a value of `member` in the configs: the wanted one, or the only one.
Result<std::string> chosen(const std::vector<Config>& configs, std::string Config::* member, const std::string& wanted,
                           const Phrase& what) {
  std::set<std::string> there;
  for (const Config& each : configs)
    there.insert(each.*member);
  if (there.contains(wanted)) return wanted;
  if (there.size() == 1) return *there.begin();
  return fail(errors::ImportSourceAmbiguous{.what = what, .names = listed(there), .name = printable(wanted)});
}

Result<> keep_one(std::vector<Config>& configs, std::string Config::* member, const std::string& wanted,
                  const Phrase& what) {
  if (configs.empty()) return {};
  TRY(const std::string found, chosen(configs, member, wanted, what));
  std::erase_if(configs, [&](const Config& each) { return each.*member != found; });
  for (Config& each : configs)
    each.*member = wanted;
  return {};
}

}  // namespace

std::string joined_description(std::vector<std::string> parts) {
  std::erase(parts, "");
  return fmt::format("{}", fmt::join(parts, "; "));
}

void use_text_if_invalid(Config& config, std::vector<ErrorValue>& notes) {
  const Format format = config.format.value_or(format_of_name(config.name));
  const auto is_valid = [&](const std::string& content) { return check_format(format, content).has_value(); };
  if (is_valid(config.content) && (!config.grays || std::ranges::all_of(*config.grays, is_valid, &Gray::content)))
    return;
  notes.emplace_back(errors::ImportNoteInvalidFormat{.source = printable(config.source), .format = to_string(format)});
  config.format = Format::text;
}

Result<> map_to_target(ImportedConfigs& found, const ImportTarget& target) {
  if (target.application.empty()) return {};
  if (target.application != target.shared_application) {
    const auto is_shared = [&](const Config& each) { return each.application == target.shared_application; };
    std::ranges::copy_if(found.configs, std::back_inserter(found.skipped), is_shared);
    const std::size_t shared = std::erase_if(found.configs, is_shared);
    if (shared > 0) {
      found.notes.emplace_back(errors::ImportNoteSharedSkipped{.count = shared, .environment = target.environment});
    }
  }
  TRYV(keep_one(found.configs, &Config::application, target.application, errors::ImportApplications{}));
  return target.cluster.empty() ? Result<>()
                                : keep_one(found.configs, &Config::cluster, target.cluster, errors::ImportClusters{});
}

Result<ImportedConfigs> read_source(Kind kind, const Options& options, std::vector<ZipEntry> files) {
  const auto read = kind == Kind::apollo   ? read_apollo
                    : kind == Kind::consul ? read_consul
                    : kind == Kind::nacos  ? read_nacos
                                           : read_spring;
  TRY(ImportedConfigs found, read(options, std::move(files)));
  // The reader of Nacos has applied both the selection and the target.
  if (!options.applications.empty() && kind != Kind::nacos) {
    std::erase_if(found.configs, [&](const Config& each) {
      return each.application != options.target.shared_application &&
             std::ranges::find(options.applications, each.application) == options.applications.end();
    });
  }
  if (kind != Kind::nacos) TRYV(map_to_target(found, options.target));
  std::ranges::sort(found.configs, {}, &Config::path);
  return found;
}

}  // namespace cc::importers
