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

Result<> authorize_write(Context& context, const Call& call, const Write& write) {
  return write.remove ? authorize(context, call, Permission::remove, AuditAction::config_delete, write.key)
                      : authorize(context, call, Permission::publish, AuditAction::config_publish, write.key);
}

Task<Result<log::Command>> command_of(Context& context, const Call& call, const Transaction& transaction,
                                      Warnings& warnings) {
  log::Command command;
  log::PublishConfigs& publishing = *command.mutable_publish_configs();
  publishing.set_comment(transaction.comment);
  publishing.set_by_other_protocol(transaction.by_other_protocol);
  for (const Write& write : transaction.writes) {
    auto& one = *publishing.add_configs();
    put(write.key, *one.mutable_key());
    if (write.expected) put(*write.expected, *one.mutable_expected());
    if (write.remove) {
      one.set_remove(true);
      continue;
    }
    if (write.draft) {
      CO_TRYV(co_await put_draft(context, call, write.key, write.key.to_string(), false, one, warnings));
      put(Expected(*write.draft), *one.mutable_expected_draft());
      continue;
    }
    CO_TRYV(check_new_key(context, write.key));
    CO_TRYV(check_size(context.limits, write.content, write.key.name));
    if (!write.may_be_empty) CO_TRYV(check_not_emptied(context, write.key, write.content));
    if (is_secret(context, write.key)) CO_TRYV(check_not_masked(write.content, write.key.name));
    const Format format = write.format.value_or(format_of(context, write.key, write.content));
    const ContentPolicy policy = content_policy(context, write.key, is_secret(context, write.key));
    std::string content = write.content;
    CO_TRY(CheckedContent sums,
           co_await check_and_seal(context, call, policy, write.key.name, format, content, in_clear(false)));
    warnings[write.key.to_string()] = sums.warnings;
    one.set_format(std::string(to_string(format)));
    if (is_secret(context, write.key)) mark_same_as_published(context.view.find(write.key.to_string()), sums, one);
    put_warnings(policy.secret, sums.warnings, one);
    put_content(context.keyring.get(), write.key, policy.secret, content, std::move(sums), one);
    if (write.flags) one.set_flags(*write.flags);
  }
  skip_unchanged(context, call, publishing);
  for (const view::Interest& read : transaction.reads) {
    auto& one = *publishing.add_reads();
    one.set_text(read.text);
    one.set_prefix(read.prefix);
    one.set_revision(read.after);
  }
  co_return command;
}

}  // namespace

Task<Result<Change>> write_configs(Context& context, const Call& call, Transaction transaction) {
  for (Write& write : transaction.writes) {
    CO_TRYV(authorize_write(context, call, write));
    CO_TRYV(take_as_published(context, call, write.key, write.expected));
  }
  CO_TRYV(check_text(context.limits, transaction.comment, "comment"));

  Result<log::Outcome> outcome;
  ProposalRetry retry;
  Warnings warnings;
  do {
    CO_TRY(log::Command command, co_await command_of(context, call, transaction, warnings));
    outcome = co_await propose(context, call, std::move(command));
  } while (co_await retry.must_retry(context, call, outcome));
  CO_TRYV(outcome);
  co_return change_of(context, call, *std::move(outcome), std::move(warnings));
}

}  // namespace cc::service
