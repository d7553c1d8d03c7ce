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
#include "server/service/changes/changes.h"
#include "server/service/checks/content_check.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/configs/configs.h"
#include "server/service/run_on_worker.h"
#include "server/service/scopes/scopes.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::api::nacos {
namespace {

struct UnsupportedParameter {
  std::string_view name, advice;
};
constexpr std::string_view kUseGrayRelease =
                               "Use betaIps, or a gray release with labels (config-center change open --label)",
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

// Dubbo reads this config to test the server, and does not start if that is denied.
bool is_dubbo_test(const ConfigAddress& address) {
  constexpr std::string_view kName = "Dubbo-Nacos-Test";
  return address.application == kName && address.name == kName;
}

Result<Audience> parse_beta_rule(std::string_view addresses) {
  Audience rule;
  for (const std::string_view item : split(addresses, ',')) {
    const std::string_view address = trim(item);
    if (address.empty()) continue;
    if (!parse_ip(address))
      return fail(Code::invalid_argument,
                  fmt::format("{} in betaIps is not an IP address", quote_for_message(address)));
    rule.ip_ranges.emplace_back(address);
  }
  // A rule without addresses selects all instances.
  if (rule.ip_ranges.empty()) return fail(Code::invalid_argument, "betaIps has no address: write 10.0.0.7,10.0.0.8");
  return rule;
}

struct FormatChoice {
  ConfigFormat preferred = ConfigFormat::text;
  ConfigFormat fallback = ConfigFormat::text;  // for content that is invalid in the preferred format
};

// Nacos does not validate content, so a new config that is invalid in the format of its type is stored as text. An
// existing config keeps its format, and its content is validated as usual, unless the writer chose another type.
FormatChoice choose_formats(const service::ServiceContext& services, const ConfigAddress& address,
                            const PublishRequest& request) {
  if (!request.encrypted_data_key.empty()) return {};
  const std::string& type = request.content_type;
  const ConfigFormat requested = expected_nacos_format(type, address.name);
  const view::PackedRelease* const existing = services.view.find_packed(address.to_string());
  if (existing == nullptr || existing->is_deleted() || existing->format() == ConfigFormat::text)
    return {.preferred = requested};
  const bool is_chosen = !type.empty() && type != "text" && parse_format(type);
  return {.preferred = is_chosen ? requested : existing->format(), .fallback = existing->format()};
}

Task<Result<ConfigFormat>> find_format(service::ServiceContext& services, const service::RequestContext& ctx,
                                       FormatChoice formats, std::string_view content) {
  if (formats.preferred == formats.fallback) co_return formats.preferred;
  const auto find = [&] { return validate_syntax(formats.preferred, content) ? formats.preferred : formats.fallback; };
  if (is_cheap_to_parse(content)) co_return find();
  co_return co_await service::run_on_worker(services, ctx, service::select_parse_work_kind(content),
                                            [&](const Deadline&) -> Result<ConfigFormat> { return find(); });
}

// The expected state of the config, as a revision.
Task<Result<std::optional<service::ExpectedRevision>>> resolve_expected_revision(service::ServiceContext& services,
                                                                                 const service::RequestContext& ctx,
                                                                                 const ConfigAddress& address,
                                                                                 const std::string& md5) {
  if (md5.empty()) co_return std::nullopt;
  if (!services.raft_cluster->is_single_node())
    CO_TRYV(co_await service::await_consistency(services, ctx.session, ctx.deadline, {.linearizable = true}));
  const ReleasePtr existing = services.view.find(address.to_string());
  if (!existing || existing->deleted) co_return service::ExpectedRevision(0);
  if (existing->is_secret)
    CO_TRYV(service::authorize(services, ctx, Permission::reveal, AuditAction::config_publish, address));
  CO_TRY(const ReleasePtr revealed, service::reveal_release(services, ctx, existing, service::Recipient::person));
  if (revealed->md5 != md5) {
    co_return fail(Code::conflict,
                   fmt::format("{} has changed: casMd5 is not the MD5 of what is published now", address.to_string()));
  }
  co_return service::ExpectedRevision(existing->revision);
}

// True for a new config that Nacos would encrypt. An existing config stays as it is, since its readers may not have the
// permission for secrets.
std::optional<bool> infer_secret_flag(const service::ServiceContext& services, const ConfigAddress& address,
                                      std::string_view data_id) {
  if (!is_encrypted_in_nacos(data_id)) return std::nullopt;
  const view::PackedRelease* const existing = services.view.find_packed(address.to_string());
  return existing == nullptr || existing->is_deleted() ? std::optional(true) : std::nullopt;
}

// Replaces the beta release completely, also the percentage and the steps that a user has given it here.
Task<Result<service::PublishResult>> publish_beta(service::ServiceContext& services, const service::RequestContext& ctx,
                                                  const ConfigAddress& address, PublishRequest request) {
  if (!request.expected_md5.empty())
    co_return fail(Code::invalid_argument, "casMd5 is not supported for a beta release: leave it out");
  if (!request.encrypted_data_key.empty())
    co_return fail(Code::invalid_argument,
                   "encryptedDataKey is not supported for a beta release: publish the content for all clients");
  CO_TRY(Audience rule, parse_beta_rule(request.beta_ips));
  CO_TRY(const ConfigFormat format,
         co_await find_format(services, ctx, choose_formats(services, address, request), request.content));
  const contract::OpenChangeRequest beta{.title = std::move(request.description),
                                         .targeting = contract::Targeting{.percent = contract::Percent{kSlotCount},
                                                                          .labels = std::vector<std::string>(),
                                                                          .ip_ranges = std::move(rule.ip_ranges),
                                                                          .members = std::vector<std::string>(),
                                                                          .steps = contract::NullableSteps{},
                                                                          .name = std::string(kBetaReleaseName)}};
  service::ProposedEdit edit{.address = address,
                             .source = service::NewContent{std::move(request.content), format},
                             .secret = infer_secret_flag(services, address, request.data_id)};
  CO_TRYV(co_await service::start_gray_release(services, ctx, beta, {std::move(edit)}));
  co_return service::PublishResult{};
}

// For compatibility: in Nacos namespaces need not be created first. False when it exists, or the caller may not create
// it.
Task<bool> create_environment(service::ServiceContext& services, const service::RequestContext& ctx,
                              const ConfigAddress& address) {
  if (!ctx.caller->has_permission(Permission::manage_environments, address.environment)) co_return false;
  const auto created = co_await service::put_environment(services, ctx, {.values = {.name = address.environment}});
  co_return created && created->created;
}

}  // namespace

Result<ReleasePtr> read_nacos_config(service::ServiceContext& services, const service::RequestContext& ctx,
                                     const ConfigAddress& address) {
  if (is_dubbo_test(address) &&
      !ctx.caller->has_permission(Permission::read, address.environment, address.application) &&
      ctx.caller->has_permission_anywhere(Permission::read, address.environment))
    return nullptr;
  TRYV(service::authorize(services, ctx, Permission::read, AuditAction::config_read, address));
  ReleasePtr release = services.view.find(address.to_string(), ctx.instance);
  if (!release || release->deleted) return nullptr;
  services.read_counts->add(release->address.environment);
  return service::reveal_release(services, ctx, std::move(release), service::Recipient::program);
}

std::optional<std::string> find_content_md5(const service::ServiceContext& services, const service::RequestContext& ctx,
                                            const ConfigAddress& address, const InstanceIdentity& instance) {
  if (!ctx.caller->has_permission(Permission::read, address.environment, address.application)) return std::nullopt;
  const ReleasePtr release = services.view.find(address.to_string(), instance);
  if (!release || release->deleted) return "";
  const Result<ReleasePtr> served = service::release_for_recipient(*ctx.caller, release, service::Recipient::program);
  // The comparison with the client's checksum confirms a guess, so it counts as a reveal.
  if (!served || (service::exposes_secret(*served) &&
                  !service::authorize_secret_reveal(ctx, release->address_text, release->number)))
    return std::nullopt;
  return (*served)->md5;
}

Task<Result<service::PublishResult>> publish_config(service::ServiceContext& services,
                                                    const service::RequestContext& ctx, const ConfigAddress& address,
                                                    PublishRequest request) {
  if (is_blank_text(request.content)) co_return fail(Code::invalid_argument, "content is blank");
  CO_TRYV(service::authorize(services, ctx, Permission::publish, AuditAction::config_publish, address));
  if (!request.beta_ips.empty()) co_return co_await publish_beta(services, ctx, address, std::move(request));
  CO_TRY(const auto expected, co_await resolve_expected_revision(services, ctx, address, request.expected_md5));
  const FormatChoice formats = choose_formats(services, address, request);
  service::ProposedEdit edit{
      .address = address,
      .source = service::NewContent{std::move(request.content), formats.preferred},
      .expected_revision = expected,
      .secret = infer_secret_flag(services, address, request.data_id),
      .declared_type = is_nacos_config_type(request.content_type) ? request.content_type : "text",
      .encrypted_data_key = std::move(request.encrypted_data_key)};
  const service::Transaction transaction{.comment = std::move(request.description), .via_compat_protocol = true};
  auto published = co_await service::publish_config(services, ctx, edit, transaction);
  // Trying first saves valid content a second parse. Invalid content was rejected before anything was proposed.
  if (!published && published.error().code == Code::invalid_argument) {
    auto& content = std::get<service::NewContent>(edit.source);
    CO_TRY(content.format, co_await find_format(services, ctx, formats, content.text));
    if (content.format != formats.preferred)
      published = co_await service::publish_config(services, ctx, edit, transaction);
  }
  if (!published && published.error().code == Code::not_found && co_await create_environment(services, ctx, address))
    published = co_await service::publish_config(services, ctx, std::move(edit), transaction);
  co_return published;
}

Task<Result<>> remove_config(service::ServiceContext& services, const service::RequestContext& ctx,
                             const ConfigAddress& address) {
  CO_TRYV(co_await service::publish_config(services, ctx, {.address = address, .source = service::Removal{}},
                                           {.via_compat_protocol = true}));
  co_return Result<>{};
}

Result<> reject_unsupported_parameters(const std::function<std::string(std::string_view name)>& get_parameter) {
  for (const auto& [name, advice] : kUnsupportedParameters) {
    if (!get_parameter(name).empty())
      return fail(Code::invalid_argument, fmt::format("The parameter {} is not supported. {}", name, advice));
  }
  return {};
}

std::string_view config_type(const Release& release) {
  const std::string_view declared = release.declared_type;
  if (!declared.empty() && declared != kApolloNamespaceConfigType) return declared;
  return to_string(release.format == ConfigFormat::env ? ConfigFormat::text : release.format);
}

}  // namespace cc::api::nacos
