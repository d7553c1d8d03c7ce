#include "server/service/configs/transaction.h"

#include <utility>

#include "server/service/authorization.h"
#include "server/service/checks/content_check.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/propose.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {
namespace {

Task<Result<log::Command>> make_transaction_command(ServiceContext& services, const RequestContext& ctx,
                                                    const Transaction& transaction, WarningCollector& warnings) {
  log::Command command;
  log::PublishConfigs& publishing = *command.mutable_publish_configs();
  publishing.set_comment(transaction.comment);
  publishing.set_from_compat_protocol(transaction.via_compat_protocol);
  for (const WriteOperation& write : transaction.writes) {
    auto& item = *publishing.add_configs();
    to_proto(write.address, *item.mutable_address());
    if (write.expected_revision) to_proto(*write.expected_revision, *item.mutable_expected());
    if (write.is_deletion) {
      item.set_remove(true);
      warnings.add_deletion(write.address);
      continue;
    }
    if (write.draft_revision) {
      CO_TRYV(co_await add_draft_to_command(services, ctx, write.address, write.address.to_string(), false, item,
                                            warnings));
      to_proto(ExpectedRevision(*write.draft_revision), *item.mutable_expected_draft());
      continue;
    }
    CO_TRYV(validate_new_address(services, write.address));
    CO_TRYV(validate_content_size(services.limits, write.content, write.address.name));
    if (!write.allow_empty) CO_TRYV(check_content_not_cleared(services, write.address, write.content));
    if (is_secret(services, write.address)) CO_TRYV(check_not_masked(write.content, write.address.name));
    const ConfigFormat format = write.format.value_or(default_config_format(services, write.address));
    const ContentPolicy policy = make_content_policy(services, write.address, is_secret(services, write.address));
    std::string content = write.content;
    CO_TRY(ContentCheckResult check_result,
           co_await check_and_encrypt_content(services, ctx, policy, write.address.name, format, content,
                                              to_plaintext_policy(false)));
    warnings.add_content(write.address, {format, content, policy.is_secret, check_result.warnings});
    item.set_format(std::string(to_string(format)));
    if (is_secret(services, write.address))
      mark_same_as_published(services.view.find(write.address.to_string()), check_result, item);
    set_command_warnings(policy.is_secret, check_result.warnings, item);
    set_command_content(services.keyring.get(), write.address, policy.is_secret, content, std::move(check_result),
                        item);
    if (write.consul_flags) item.set_flags(*write.consul_flags);
  }
  enable_skip_unchanged(services, ctx, publishing);
  for (const view::WatchKey& read : transaction.read_set) {
    auto& item = *publishing.add_read_conditions();
    item.set_address(read.address);
    item.set_is_prefix(read.is_prefix);
    item.set_revision(read.after_revision);
  }
  co_return command;
}

}  // namespace

Task<Result<PublishResult>> commit_transaction(ServiceContext& services, const RequestContext& ctx,
                                               Transaction transaction) {
  for (WriteOperation& write : transaction.writes) {
    CO_TRYV(authorize(services, ctx, write.is_deletion ? Permission::remove : Permission::publish,
                      write.is_deletion ? AuditAction::config_delete : AuditAction::config_publish, write.address));
    CO_TRYV(resolve_expected_revision(services, ctx, write.address, write.expected_revision));
  }
  CO_TRYV(validate_text_field(services.limits, transaction.comment, "comment"));

  Result<log::Outcome> outcome;
  ProposalRetryPolicy retry;
  WarningCollector warnings;
  do {
    CO_TRY(log::Command command, co_await make_transaction_command(services, ctx, transaction, warnings));
    if (!transaction.via_compat_protocol) co_await warnings.compare_with_published(services, ctx);
    outcome = co_await propose(services, ctx, std::move(command));
  } while (co_await retry.should_retry(services, ctx, outcome));
  CO_TRYV(outcome);
  co_return to_publish_result(services, ctx, *std::move(outcome), warnings.take_warnings());
}

}  // namespace cc::service
