#include "server/service/configs/configs.h"

#include <utility>

#include "server/service/authorization.h"
#include "server/service/checks/content_check.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/reads/readable_configs.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_variants.h"
#include "server/service/secrets/secret_visibility.h"
#include "server/service/writes/submit.h"

namespace cc::service {

state::VisibilityFilter make_visibility_filter(const RequestContext& ctx, Permission permission) {
  return [caller = ctx.caller, permission](const ConfigAddress& address) {
    return caller->has_permission(permission, address);
  };
}

Result<ReleasePtr> read_config(ServiceContext& services, const RequestContext& ctx, const ConfigAddress& address,
                               Recipient recipient) {
  TRYV(authorize(services, ctx, Permission::read, AuditAction::config_read, address));
  ReleasePtr release = services.view.find(address.to_string(), ctx.instance);
  if (release && !release->deleted) services.read_counts->add(release->address.environment);
  return reveal_release(services, ctx, std::move(release), recipient);
}

Task<Result<QueryResult<ReleasePtr>>> read_release(ServiceContext& services, const RequestContext& ctx,
                                                   const ConfigAddress& address, ReleaseNumber release_number,
                                                   Recipient recipient) {
  CO_TRYV(authorize(services, ctx, Permission::read, AuditAction::release_read, address));
  ReleasePtr published = services.view.find(address.to_string());
  QueryResult<ReleasePtr> found;
  if (published && !published->deleted && published->number == release_number) {
    found.value = std::move(published);
  } else {
    CO_TRY(found, co_await query_history(services, ctx, WorkKind::sql_query, [&](const HistorySource& source) {
             return source.load_release(address, release_number);
           }));
  }
  CO_TRY(found.value, reveal_past_release(services, ctx, std::move(found.value), recipient));
  co_return found;
}

namespace {

class PublishDestination final : public Destination {
 public:
  // `transaction` must outlive it.
  explicit PublishDestination(const Transaction& transaction)
      : Destination({.edits = {.force = transaction.force,
                               .consumes_drafts = true,
                               .names_address = transaction.writes.size() > 1},
                     // The responses of other protocols have no place for warnings.
                     .wants_warnings = !transaction.via_compat_protocol}),
        transaction_(transaction) {}

  Task<Result<log::Command>> make_command(ServiceContext& services, const RequestContext& ctx,
                                          std::vector<PreparedEdit> edits, WarningCollector&) override {
    log::Command command;
    log::PublishConfigs& payload = *command.mutable_publish_configs();
    payload.set_comment(transaction_.comment);
    payload.set_from_compat_protocol(transaction_.via_compat_protocol);
    for (PreparedEdit& edit : edits) {
      log::PublishConfigs::Item& item = *payload.add_configs();
      const auto* const draft = std::get_if<FromDraft>(&edit.proposed->source);
      std::string draft_md5 = std::move(edit.draft_md5);
      to_proto(services, std::move(edit), item);
      if (draft == nullptr) continue;
      item.set_from_draft(true);
      item.set_has_draft_content(true);
      item.set_require_current_base(!transaction_.force);
      item.set_md5(std::move(draft_md5));
      if (draft->revision) to_proto(*draft->revision, *item.mutable_expected_draft());
    }
    if (!transaction_.force) enable_skip_unchanged(services, ctx, payload);
    for (const view::WatchKey& read : transaction_.read_set) {
      log::PublishConfigs::ReadCondition& condition = *payload.add_read_conditions();
      condition.set_address(read.address);
      condition.set_is_prefix(read.is_prefix);
      condition.set_revision(read.after_revision);
    }
    co_return command;
  }

 private:
  const Transaction& transaction_;
};

class DeleteDestination final : public Destination {
 public:
  explicit DeleteDestination(std::string comment) : Destination({}), comment_(std::move(comment)) {}

  Task<Result<log::Command>> make_command(ServiceContext&, const RequestContext&, std::vector<PreparedEdit> edits,
                                          WarningCollector&) override {
    const ProposedEdit& edit = *edits.front().proposed;
    log::Command command;
    log::DeleteConfig& payload = *command.mutable_delete_config();
    to_proto(edit.address, *payload.mutable_address());
    payload.set_comment(comment_);
    if (edit.expected_revision) to_proto(*edit.expected_revision, *payload.mutable_expected());
    co_return command;
  }

 private:
  const std::string comment_;
};

}  // namespace

Task<Result<PublishResult>> commit_transaction(ServiceContext& services, const RequestContext& ctx,
                                               Transaction transaction) {
  CO_TRYV(validate_text_field(services.limits, transaction.comment, "comment"));
  add_edits_for_variants(services, transaction.writes);
  PublishDestination destination(transaction);
  CO_TRY(Submission done, co_await submit(services, ctx, std::move(transaction.writes), destination));
  co_return to_publish_result(services, ctx, std::move(done.outcome), std::move(done.warnings));
}

Task<Result<PublishResult>> publish_config(ServiceContext& services, const RequestContext& ctx, ProposedEdit edit,
                                           Transaction transaction) {
  transaction.writes.push_back(std::move(edit));
  return commit_transaction(services, ctx, std::move(transaction));
}

Task<Result<PublishResult>> delete_config(ServiceContext& services, const RequestContext& ctx,
                                          const ConfigAddress& address, std::string comment,
                                          std::optional<ExpectedRevision> expected_revision) {
  CO_TRYV(validate_text_field(services.limits, comment, "comment"));
  DeleteDestination destination(std::move(comment));
  std::vector<ProposedEdit> edits{{.address = address, .source = Removal{}, .expected_revision = expected_revision}};
  CO_TRY(Submission done, co_await submit(services, ctx, std::move(edits), destination));
  co_return to_publish_result(services, ctx, std::move(done.outcome), std::move(done.warnings));
}

Task<Result<Page<state::ConfigSearchResult>>> list_configs(ServiceContext& services, const RequestContext& ctx,
                                                           state::ConfigFilter filter, PageRequest page) {
  CO_TRYV(authorize_in_any_scope(services, ctx, Permission::read, AuditAction::config_list, filter.environment,
                                 filter.application));
  filter.decrypt_content = [&, keyring = services.keyring](std::string_view address, ReleaseNumber release_number,
                                                           std::string_view content) -> std::optional<std::string> {
    if (!can_decrypt(keyring.get(), address)) return std::nullopt;
    return reveal_text(keyring.get(), ctx,
                       {.address = address, .content = content, .is_secret = true, .release_number = release_number});
  };
  filter.exclude_secrets = !can_list_secret_configs(*ctx.caller);
  filter.visible_scopes = readable_scopes(*ctx.caller);
  filter.decryptable_scopes = readable_scopes(*ctx.caller, Permission::reveal);
  const WorkKind work =
      filter.search_target == state::ConfigFilter::SearchTarget::names ? WorkKind::sql_query : WorkKind::scan;
  CO_TRY(auto found, co_await query_state(services, ctx, work, [&](const state::Queries& queries) {
           return queries.list_configs(filter, page, make_visibility_filter(ctx, Permission::read));
         }));
  if (filter.exclude_secrets) found.unscanned_count = 0;  // it counts them too
  for (state::ConfigSearchResult& config : found.items)
    redact_secret_checksums(services, ctx, config);
  co_return found;
}

}  // namespace cc::service
