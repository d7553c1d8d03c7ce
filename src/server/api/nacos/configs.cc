#include "server/api/nacos/configs.h"

#include <array>
#include <utility>

#include <fmt/format.h>

#include "base/system/ip_address.h"
#include "base/text/text.h"
#include "documents/formats/format.h"
#include "documents/import/third_party_export.h"
#include "model/quote.h"
#include "server/service/authorization.h"
#include "server/service/checks/content_check.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/configs/configs.h"
#include "server/service/configs/environments.h"
#include "server/service/configs/transaction.h"
#include "server/service/gray/gray.h"
#include "server/service/on_worker.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::api::nacos {
namespace {

struct UnsupportedParameter {
  std::string_view name, advice;
};
constexpr std::string_view kUseGrayRelease = "Use betaIps, or a gray release with labels (config-center gray start)",
                           kUseExport = "Use config-center export";
constexpr std::array<UnsupportedParameter, 10> kUnsupportedParameters{
    {{"tag", kUseGrayRelease},
     {"grayName", kUseGrayRelease},
     {"grayRuleExp", kUseGrayRelease},
     {"show", "Use GET /nacos/v3/admin/cs/config"},
     {"export", kUseExport},
     {"exportV2", kUseExport},
     {"import", "Use config-center apply"},
     {"clone", "Use config-center promote"},
     {"delType", "Delete each config by its group and dataId"},
     {"ids", "Name each config by its group and dataId"}}};

// Dubbo reads this config to test the server, and does not start after a refusal.
bool is_dubbo_test(const ConfigKey& key) {
  constexpr std::string_view kName = "Dubbo-Nacos-Test";
  return key.application == kName && key.name == kName;
}

Result<GrayRule> beta_rule_of(std::string_view addresses) {
  GrayRule rule;
  for (const std::string_view each : split(addresses, ',')) {
    const std::string_view address = trim(each);
    if (address.empty()) continue;
    if (!parse_ip(address))
      return fail(Code::invalid_argument, fmt::format("{} in betaIps is not an IP address", quote(address)));
    rule.addresses.emplace_back(address);
  }
  // A rule without addresses selects all instances.
  if (rule.addresses.empty()) return fail(Code::invalid_argument, "betaIps has no address: write 10.0.0.7,10.0.0.8");
  return rule;
}

// Nacos does not validate content, so a new config that is invalid in the format of its type is stored as text. An
// existing config keeps its format, and its content is validated as usual, unless the writer chose another type.
Format format_for(const Release* there, const std::string& name, const std::string& type, std::string_view content) {
  const std::string_view none = "text";
  const Format wanted = format_of_nacos(type.empty() ? std::string(none) : type, name, content);
  const bool is_valid = check_format(wanted, content).has_value();
  if (there == nullptr || there->deleted || there->format == Format::text) return is_valid ? wanted : Format::text;
  return is_valid && type != none && parse_format(type) ? wanted : there->format;
}

Task<Result<Format>> find_format(service::Context& context, const service::Call& call, const ConfigKey& key,
                                 const Publication& publication) {
  if (!publication.encrypted_data_key.empty()) co_return Format::text;
  const ReleasePtr there = context.view.find(key.to_string());
  const auto find = [&] { return format_for(there.get(), key.name, publication.type, publication.content); };
  if (!service::is_large(publication.content)) co_return find();
  co_return co_await service::on_worker(context, call, service::work_to_parse(publication.content),
                                        [&](const Deadline&) -> Result<Format> { return find(); });
}

// The expected state of the config, as a revision.
Task<Result<std::optional<service::Expected>>> expected_of(service::Context& context, const service::Call& call,
                                                           const ConfigKey& key, const std::string& md5) {
  if (md5.empty()) co_return std::nullopt;
  if (!context.group->alone())
    CO_TRYV(co_await service::await_consistency(context, call.session, call.deadline, {.strong = true}));
  const ReleasePtr there = context.view.find(key.to_string());
  if (!there || there->deleted) co_return service::Expected(0);
  if (there->secret) CO_TRYV(service::authorize(context, call, Permission::reveal, AuditAction::config_publish, key));
  CO_TRY(const ReleasePtr shown, service::reveal(context, call, there));
  if (shown->md5 != md5) {
    co_return fail(Code::conflict,
                   fmt::format("{} has changed: casMd5 is not the MD5 of what is published now", key.to_string()));
  }
  co_return service::Expected(there->revision);
}

// Replaces the beta release completely, also the percentage and the steps that a user has given it here.
Task<Result<service::Change>> publish_beta(service::Context& context, const service::Call& call, const ConfigKey& key,
                                           Publication publication) {
  if (!publication.expected.empty())
    co_return fail(Code::invalid_argument, "casMd5 is not supported for a beta release: leave it out");
  if (!publication.encrypted_data_key.empty())
    co_return fail(Code::invalid_argument,
                   "encryptedDataKey is not supported for a beta release: publish the content for all clients");
  CO_TRY(GrayRule rule, beta_rule_of(publication.beta_addresses));
  CO_TRY(const Format format, co_await find_format(context, call, key, publication));
  CO_TRYV(co_await service::put_gray_release(context, call,
                                             {.key = key,
                                              .name = std::string(kBeta),
                                              .content = std::move(publication.content),
                                              .format = format,
                                              .rule = std::move(rule),
                                              .share = kSlots,
                                              .comment = std::move(publication.description),
                                              .steps = GraySteps()}));
  co_return service::Change{};
}

// True for a new config that Nacos would encrypt. An existing config stays as it is, since its readers may not have the
// permission for secrets.
std::optional<bool> secrecy_of(const service::Context& context, const ConfigKey& key, std::string_view data_id) {
  if (!is_encrypted_in_nacos(data_id)) return std::nullopt;
  const view::PackedRelease* const there = context.view.look_up(key.to_string());
  return there == nullptr || there->deleted() ? std::optional(true) : std::nullopt;
}

// For compatibility: in Nacos namespaces need not be created first. False when it exists, or the caller may not create
// it.
Task<bool> create_environment(service::Context& context, const service::Call& call, const ConfigKey& key) {
  if (!call.caller->may(Permission::manage_environments, key.environment)) co_return false;
  const auto created = co_await service::put_environment(context, call, {.name = key.environment});
  co_return created && created->created;
}

}  // namespace

Result<ReleasePtr> read(service::Context& context, const service::Call& call, const ConfigKey& key) {
  if (is_dubbo_test(key) && !call.caller->may(Permission::read, key.environment, key.application) &&
      call.caller->may_somewhere(Permission::read, key.environment))
    return nullptr;
  TRYV(service::authorize(context, call, Permission::read, AuditAction::config_read, key));
  ReleasePtr release = context.view.find(key.to_string(), call.instance);
  if (!release || release->deleted) return nullptr;
  context.reads->add(release->key.environment);
  return service::reveal(context, call, std::move(release));
}

std::optional<std::string> md5_for(const service::Context& context, const service::Call& call, const ConfigKey& key,
                                   const InstanceIdentity& who) {
  if (!call.caller->may(Permission::read, key.environment, key.application)) return std::nullopt;
  const ReleasePtr release = context.view.find(key.to_string(), who);
  if (!release || release->deleted) return "";
  if (!release->secret && !release->with_values) return release->md5;
  // The comparison with the client's checksum confirms a guess.
  if (service::try_open(call, release->key_text, release->version))
    return (release->with_values ? release->with_values : release)->md5;
  return release->secret ? std::nullopt : std::optional(release->md5);
}

Task<Result<service::Change>> publish(service::Context& context, const service::Call& call, const ConfigKey& key,
                                      Publication publication) {
  if (is_blank_text(publication.content)) co_return fail(Code::invalid_argument, "content is blank");
  CO_TRYV(service::authorize(context, call, Permission::publish, AuditAction::config_publish, key));
  if (!publication.beta_addresses.empty()) co_return co_await publish_beta(context, call, key, std::move(publication));
  CO_TRY(const auto expected, co_await expected_of(context, call, key, publication.expected));
  CO_TRY(const Format format, co_await find_format(context, call, key, publication));
  service::NewRelease release{.key = key,
                              .content = std::move(publication.content),
                              .format = format,
                              .secret = secrecy_of(context, key, publication.data_id),
                              .comment = std::move(publication.description),
                              .expected = expected,
                              .by_other_protocol = true,
                              .declared_type = is_nacos_type(publication.type) ? publication.type : "text",
                              .encrypted_data_key = std::move(publication.encrypted_data_key)};
  auto published = co_await service::publish(context, call, release);
  if (!published && published.error().code == Code::not_found && co_await create_environment(context, call, key))
    published = co_await service::publish(context, call, std::move(release));
  co_return published;
}

Task<Result<>> remove(service::Context& context, const service::Call& call, const ConfigKey& key) {
  service::Transaction transaction;
  transaction.by_other_protocol = true;
  transaction.writes.push_back({.key = key, .remove = true, .content = {}, .format = {}, .flags = {}, .expected = {}});
  CO_TRYV(co_await service::write_configs(context, call, std::move(transaction)));
  co_return Result<>{};
}

Result<> refuse_unsupported(const std::function<std::string(std::string_view name)>& parameter) {
  for (const auto& [name, advice] : kUnsupportedParameters) {
    if (!parameter(name).empty())
      return fail(Code::invalid_argument, fmt::format("The parameter {} is not supported. {}", name, advice));
  }
  return {};
}

std::string_view type_of(const Release& release) {
  const std::string_view declared = release.declared_type;
  if (!declared.empty() && declared != kApolloNamespace) return declared;
  return to_string(release.format == Format::env ? Format::text : release.format);
}

}  // namespace cc::api::nacos
