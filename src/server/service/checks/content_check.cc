#include "server/service/checks/content_check.h"

#include <chrono>

#include <boost/json.hpp>

#include "base/crypto/crypto.h"
#include "base/system/thread_priority.h"
#include "base/text/text.h"
#include "documents/formats/format.h"
#include "model/name_validation.h"
#include "model/noun.h"
#include "server/service/checks/errors.h"
#include "server/service/response_queue.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/secret_access.h"

namespace cc::service {
namespace {

// A smaller document is parsed in a few milliseconds. A smaller text needs no worker.
constexpr std::size_t kLargeContentBytes = 32 * 1024;
// About the time slice that writes get in each round of an I/O thread anyway.
constexpr std::chrono::microseconds kFreeCheckTime{300};

// Rules can ask for a check in another format than the declared one.
bool needs_only_declared_format(const ContentPolicy& policy) {
  return policy.refused_warnings.empty() && policy.schemas.empty();
}

}  // namespace

Result<> validate_content_size(const SizeLimits& limits, std::string_view content, std::string_view display_name) {
  if (content.size() <= limits.max_content_bytes) return {};
  return fail(errors::ContentTooLarge{.name = display_name,
                                      .size = format_byte_size(content.size()),
                                      .limit = format_byte_size(limits.max_content_bytes)},
              boost::json::serialize(
                  boost::json::object{{"size_bytes", content.size()}, {"limit_bytes", limits.max_content_bytes}}));
}

Result<> validate_text_field(const SizeLimits& limits, std::string_view text, std::string_view field_name) {
  if (text.size() > limits.max_comment_bytes) {
    return fail(
        errors::TextTooLong{.what = localize_noun(field_name), .size = text.size(), .limit = limits.max_comment_bytes});
  }
  if (const auto offset = find_invalid_utf8(text); offset != std::string_view::npos) {
    return fail(errors::TextNotUtf8{.what = localize_noun(field_name), .byte = offset});
  }
  return {};
}

ConfigFormat default_config_format(const ServiceContext& services, const ConfigAddress& address) {
  const view::PackedRelease* const published = services.view.find_packed(address.to_string());
  if (published != nullptr && !published->is_deleted()) return published->format();
  const ConfigFormat named = format_from_extension(address.name);
  if (published == nullptr || named != ConfigFormat::text) return named;
  return make_content_policy(services, address, false).published_format.value_or(named);
}

Result<> validate_new_address(const ServiceContext& services, const ConfigAddress& address) {
  const std::string text = address.to_string();
  auto composed = validate_nfc(text, "config key");
  if (!composed && services.view.find_packed(text) != nullptr) return {};  // it was created before this check existed
  return composed;
}

Result<> check_content_not_cleared(const ServiceContext& services, const ConfigAddress& address,
                                   std::string_view content) {
  if (!is_blank_text(content)) return {};
  const ReleasePtr published = services.view.find(address.to_string());
  if (!published || published->deleted || has_blank_content(*published)) return {};
  return fail(errors::EmptyContentReplacesVersion{.version = published->number, .key = published->address_text});
}

WorkKind select_parse_work_kind(std::string_view content) {
  return content.size() < kLargeContentBytes && !might_have_yaml_aliases(content) ? WorkKind::validate
                                                                                  : WorkKind::parse;
}

WorkKind select_check_work_kind(const ContentPolicy& policy, std::string_view content) {
  return policy.schemas.empty() ? select_parse_work_kind(content) : WorkKind::parse;
}

Result<ContentCheckResult> check_content(const ContentPolicy& policy, ConfigFormat format, std::string_view content,
                                         std::string_view display_name, const Deadline& deadline) {
  auto warnings = enforce_content_policy(policy, format, content, deadline);
  if (!warnings) return fail(std::move(warnings).error().with_context(display_name));
  return ContentCheckResult{.md5 = md5_hex(content),
                            .sha256 = sha256_hex(content),
                            .warnings = *std::move(warnings),
                            .schema_revision = policy.schema_revision()};
}

Task<Result<>> run_content_check(ServiceContext& services, const RequestContext& ctx, const ContentPolicy& policy,
                                 ConfigFormat format, std::string_view content,
                                 std::function<void(const Deadline&)> check) {
  if (needs_only_declared_format(policy) && format == ConfigFormat::text && content.size() < kLargeContentBytes) {
    check({});
    co_return Result<>{};
  }
  const bool is_small = needs_only_declared_format(policy) ? is_cheap_to_validate(format, content)
                                                           : policy.schemas.empty() && is_cheap_to_parse(content);
  // A usual check costs less than the way to a worker and back. But one with many warnings takes milliseconds, and
  // queueing those on this thread would not help: other owners' reads would still wait for one.
  const identity::QuotaOwner owner = ctx.quota_owner();
  if (!is_small || services.check_budget.is_exhausted(services.clock, owner))
    co_return co_await run_worker_job(services, ctx, select_check_work_kind(policy, content), std::move(check));
  const SteadyTime started_at = services.clock.now();
  const std::chrono::nanoseconds cpu_before = thread_cpu_time();  // Being preempted is not the owner's fault.
  check({});
  if (services.clock.now() - started_at <= kFreeCheckTime) co_return Result<>{};
  if (const auto excess = thread_cpu_time() - cpu_before - kFreeCheckTime; excess.count() > 0)
    services.check_budget.charge(services.clock, owner, excess);
  co_return Result<>{};
}

}  // namespace cc::service
