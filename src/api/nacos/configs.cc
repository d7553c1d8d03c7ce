#include "api/nacos/configs.h"

#include <utility>

#include <fmt/format.h>

#include "model/formats/format.h"
#include "model/import/third_party_export.h"
#include "service/authorization.h"
#include "service/checks/content_check.h"
#include "service/cluster/read_consistency.h"
#include "service/configs/configs.h"
#include "service/configs/environments.h"
#include "service/configs/transaction.h"
#include "service/on_worker.h"
#include "service/secrets/secret_visibility.h"

namespace cc::api::nacos {
namespace {

Result<> check_served(const Publication& publication) {
  TRYV(refuse_tag(publication.tag));
  if (!publication.beta_addresses.empty()) {
    return fail(Code::invalid_argument,
                "Beta releases (betaIps) are not supported, and nothing was published: leave betaIps out");
  }
  if (!publication.encrypted_data_key.empty()) {
    return fail(Code::invalid_argument,
                "Content that the client encrypts is not supported: publish the plain content, and mark the config as "
                "secret here");
  }
  if (is_blank_text(publication.content)) return fail(Code::invalid_argument, "content is blank");
  return {};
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
  const ReleasePtr there = context.view.find(key.to_string());
  const auto find = [&] { return format_for(there.get(), key.name, publication.type, publication.content); };
  if (!service::is_large(publication.content)) co_return find();
  co_return co_await service::on_worker(context, call, service::Work::parse,
                                        [&](const Deadline&) -> Result<Format> { return find(); });
}

// The expected state of the config, as a revision.
Task<Result<std::optional<service::Expected>>> expected_of(service::Context& context, const service::Call& call,
                                                           const ConfigKey& key, const std::string& md5) {
  if (md5.empty()) co_return std::nullopt;
  CO_TRYV(service::authorise(context, call, Permission::publish, "config.publish", key));
  if (!context.group->alone())
    CO_TRYV(co_await service::await_consistency(context, call.session, call.deadline, {.strong = true}));
  const ReleasePtr there = context.view.find(key.to_string());
  if (!there || there->deleted) co_return service::Expected(0);
  if (there->secret) CO_TRYV(service::authorise(context, call, Permission::reveal, "config.publish", key));
  if (service::with_values_for(*call.caller, there)->md5 != md5) {
    co_return fail(Code::conflict,
                   fmt::format("{} has changed: casMd5 is not the MD5 of what is published now", key.to_string()));
  }
  co_return service::Expected(there->revision);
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
  TRYV(service::authorise(context, call, Permission::read, "config.read", key));
  ReleasePtr release = context.view.find(key.to_string(), call.instance);
  if (!release || release->deleted) return nullptr;
  context.reads->add(release->key.environment);
  return service::reveal(context, call, std::move(release));
}

std::optional<std::string> md5_for(const service::Context& context, const identity::Caller& caller,
                                   const ConfigKey& key, const InstanceIdentity& who) {
  if (!caller.may(Permission::read, key.environment, key.application)) return std::nullopt;
  const ReleasePtr release = context.view.find(key.to_string(), who);
  if (!release || release->deleted) return "";
  if (release->secret &&
      (caller.kind == identity::Caller::Kind::anonymous || !service::may_reveal(caller, release->key)))
    return std::nullopt;
  return service::with_values_for(caller, release)->md5;
}

Task<Result<service::Change>> publish(service::Context& context, const service::Call& call, const ConfigKey& key,
                                      Publication publication) {
  CO_TRYV(check_served(publication));
  CO_TRY(const auto expected, co_await expected_of(context, call, key, publication.expected));
  CO_TRY(const Format format, co_await find_format(context, call, key, publication));
  service::NewRelease release{.key = key,
                              .content = std::move(publication.content),
                              .format = format,
                              .secret = {},
                              .comment = std::move(publication.description),
                              .expected = expected};
  auto published = co_await service::publish(context, call, release);
  if (!published && published.error().code == Code::not_found && co_await create_environment(context, call, key))
    published = co_await service::publish(context, call, std::move(release));
  co_return published;
}

Task<Result<>> remove(service::Context& context, const service::Call& call, const ConfigKey& key) {
  service::Transaction transaction;
  transaction.writes.push_back({.key = key, .remove = true, .content = {}, .format = {}, .flags = {}, .expected = {}});
  CO_TRYV(co_await service::write_configs(context, call, std::move(transaction)));
  co_return Result<>{};
}

Result<> refuse_tag(std::string_view tag) {
  if (tag.empty()) return {};
  return fail(Code::invalid_argument, "Configs for a tag are not supported: leave the tag out");
}

std::string_view type_of(const Release& release) {
  return to_string(release.format);
}

}  // namespace cc::api::nacos
