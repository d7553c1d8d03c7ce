#include "server/service/writes/prepared_edit.h"

#include <utility>

#include "base/check.h"
#include "base/crypto/crypto.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/state/command_version.h"

namespace cc::service {
namespace {

// Nodes of 2.0 know only a precondition, which is not retried if it fails.
void set_preconditions(const ServiceContext& services, const PreparedEdit& edit, auto& out) {
  const std::optional<ExpectedRevision>& expected = edit.proposed->expected_revision;
  if (expected) to_proto(*expected, *out.mutable_expected());
  if (!edit.merged_revision) return;
  if (services.command_version >= state::kCommandVersion21) {
    out.set_merged_revision(*edit.merged_revision);
  } else if (!expected || (expected->match_any && *edit.merged_revision != 0)) {
    to_proto(ExpectedRevision(*edit.merged_revision), *out.mutable_expected());
  }
}

}  // namespace

void to_proto(const ServiceContext& services, PreparedEdit edit, log::PublishConfigs::Item& out) {
  const ProposedEdit& proposed = *edit.proposed;
  const ConfigAddress& address = proposed.address;
  to_proto(address, *out.mutable_address());
  set_preconditions(services, edit, out);
  out.set_rolled_back_from(proposed.rolled_back_from);
  out.set_remove(proposed.removes_config());
  if (out.remove()) return;
  out.set_format(std::string(to_string(edit.format)));
  if (edit.origin) copy_format_metadata(*edit.origin, out);
  if (edit.secret) out.set_secret(*edit.secret);
  if (proposed.is<CopiedRelease>()) out.set_flags(edit.origin->consul_flags);
  if (proposed.consul_flags) out.set_flags(*proposed.consul_flags);
  if (!proposed.declared_type.empty()) out.set_declared_type(proposed.declared_type);
  if (!proposed.encrypted_data_key.empty()) out.set_encrypted_data_key(proposed.encrypted_data_key);
  out.set_is_merged(edit.is_merged && out.has_merged_revision());
  if (is_secret(services, address))
    mark_same_as_published(services.view.find(address.to_string()), edit.check_result, out);
  set_command_warnings(edit.is_secret, edit.check_result.warnings, out);
  set_command_content(services.keyring.get(), address, edit.is_secret, std::move(edit.content),
                      std::move(edit.check_result), out);
}

void to_proto(const ServiceContext& services, PreparedEdit edit, log::PutChange::Edit& out) {
  const ProposedEdit& proposed = *edit.proposed;
  to_proto(proposed.address, *out.mutable_address());
  set_preconditions(services, edit, out);
  out.set_rolled_back_from(proposed.rolled_back_from);
  out.set_remove(proposed.removes_config());
  out.set_keep(proposed.is<KeptEdit>());
  if (out.remove() || out.keep()) return;
  if (const auto* const draft = std::get_if<FromDraft>(&proposed.source))
    out.set_draft_revision(draft->revision.value_or(0).revision);
  out.set_format(std::string(to_string(edit.format)));
  if (edit.secret) out.set_secret(*edit.secret);
  // Like a draft, it may be published as a secret.
  out.set_content(services.keyring ? services.keyring->encrypt(proposed.address.to_string(), edit.content)
                                   : std::move(edit.content));
  out.set_md5(md5_hex(out.content()));
}

void to_proto(const ServiceContext& services, PreparedEdit edit, log::SaveDraft& out) {
  const ProposedEdit& proposed = *edit.proposed;
  CHECK(proposed.base_release.has_value());
  to_proto(proposed.address, *out.mutable_address());
  out.set_format(std::string(to_string(edit.format)));
  out.set_base_release(*proposed.base_release);
  set_command_content(services.keyring.get(), proposed.address, std::move(edit.content),
                      std::move(edit.check_result.md5), out);
}

}  // namespace cc::service
