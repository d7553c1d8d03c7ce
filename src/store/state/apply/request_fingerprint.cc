#include "store/state/apply/request_fingerprint.h"

#include <array>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/little_endian.h"
#include "store/state/apply/apply_context.h"

namespace cc::state {
namespace {

std::string text_of(const log::Key& key) {
  return key_of(key).to_string();
}

std::string keys_of(const log::PublishConfigs& what) {
  std::string keys;
  for (const auto& one : what.configs()) {
    if (!keys.empty()) keys += '\n';
    keys += text_of(one.key());
  }
  return keys;
}

std::string keys_of(const log::PromoteConfigs& what) {
  std::string keys;
  for (const auto& one : what.configs()) {
    if (!keys.empty()) keys += '\n';
    keys += text_of(one.draft().key());
  }
  return keys;
}

}  // namespace

std::string target_of(const log::Command& command) {
  switch (command.what_case()) {
    case log::Command::kPutEnvironment:
      return command.put_environment().name();
    case log::Command::kDeleteEnvironment:
      return command.delete_environment().name();
    case log::Command::kPutApplication:
      return command.put_application().name();
    case log::Command::kDeleteApplication:
      return command.delete_application().name();
    case log::Command::kPutCluster:
      return fmt::format("{}/{}/{}", command.put_cluster().environment(), command.put_cluster().application(),
                         command.put_cluster().name());
    case log::Command::kDeleteCluster:
      return fmt::format("{}/{}/{}", command.delete_cluster().environment(), command.delete_cluster().application(),
                         command.delete_cluster().name());
    case log::Command::kSaveDraft:
      return text_of(command.save_draft().key());
    case log::Command::kDiscardDraft:
      return text_of(command.discard_draft().key());
    case log::Command::kPublishConfigs:
      return keys_of(command.publish_configs());
    case log::Command::kDeleteConfig:
      return text_of(command.delete_config().key());
    case log::Command::kRollBackConfig:
      return text_of(command.roll_back_config().key());
    case log::Command::kPutUser:
      return command.put_user().name();
    case log::Command::kDeleteUser:
      return command.delete_user().name();
    case log::Command::kSetPassword:
      return command.set_password().name();
    case log::Command::kChangeGrant:
      return fmt::format("{}/{}/{}", command.change_grant().user(), command.change_grant().role(),
                         command.change_grant().revoke());
    case log::Command::kCreateAccessKey:
      return command.create_access_key().applications().empty() ? std::string()
                                                                : command.create_access_key().applications(0);
    case log::Command::kRevokeAccessKey:
      return command.revoke_access_key().id();
    case log::Command::kRevokeToken:
      return command.revoke_token().token_id();
    case log::Command::kRecordAudit:
      return command.record_audit().unlocked_user();
    case log::Command::kPutChangeRequest:
      return std::to_string(command.put_change_request().number());
    case log::Command::kReviewChangeRequest:
      return std::to_string(command.review_change_request().number());
    case log::Command::kPublishChangeRequest:
      return std::to_string(command.publish_change_request().number());
    case log::Command::kScheduleChangeRequest:
      return std::to_string(command.schedule_change_request().number());
    case log::Command::kPutGrayRelease:
      return text_of(command.put_gray_release().key());
    case log::Command::kEndGrayRelease:
      return text_of(command.end_gray_release().key());
    case log::Command::kStepGrayRelease:
      return text_of(command.step_gray_release().key());
    case log::Command::kRecordGrayRead:
      return text_of(command.record_gray_read().key());
    case log::Command::kPutSubscription:
      return command.put_subscription().name();
    case log::Command::kDeleteSubscription:
      return command.delete_subscription().name();
    case log::Command::kRepeatDeliveries:
      return fmt::format("{} {}", command.repeat_deliveries().name(),
                         fmt::join(command.repeat_deliveries().deliveries(), ","));
    case log::Command::kPutSchema:
      return command.put_schema().pattern();
    case log::Command::kDeleteSchema:
      return command.delete_schema().pattern();
    case log::Command::kPutEnvironmentKeys:
      return command.put_environment_keys().application();
    case log::Command::kPromoteConfigs:
      return keys_of(command.promote_configs());
    case log::Command::kPutMapping:
      return fmt::format("{}/{}", command.put_mapping().kind(), command.put_mapping().name());
    case log::Command::kDeleteMapping:
      return fmt::format("{}/{}", command.delete_mapping().kind(), command.delete_mapping().name());
    case log::Command::kWriteProbe:
      return command.write_probe().id();
    case log::Command::kInitializeCluster:
    case log::Command::kForgetHistory:
    case log::Command::kRaiseVersion:
    case log::Command::kPutKeyring:
    case log::Command::kRecordDeliveries:
    case log::Command::WHAT_NOT_SET:
      return "";
  }
  return "";
}

namespace {

// Encodes texts, numbers and absent fields, so that different lists never have the same encoding.
class Fields {
 public:
  Fields() { all_.reserve(512); }
  Fields& add(std::string_view text) {
    put(':', text.size());
    all_ += text;
    return *this;
  }
  Fields& add(std::uint64_t number) {
    put('=', number);
    return *this;
  }
  Fields& absent() {
    all_ += '-';
    return *this;
  }
  Fields& add_if(bool given, std::string_view text) { return given ? add(text) : absent(); }
  Fields& add(const log::Key& key) {
    return add(key.environment()).add(key.application()).add(key.cluster()).add(key.name());
  }
  Fields& add_if(bool given, const log::Expected& expected) {
    return given ? add(expected.revision()).add(std::uint64_t{expected.any()}) : absent();
  }

  std::uint64_t fingerprint() const { return hash64(all_); }

 private:
  void put(char kind, std::uint64_t number) {
    std::array<char, 1 + sizeof number> bytes{kind};
    put_little_endian(bytes.data() + 1, number);
    all_.append(bytes.data(), bytes.size());
  }

  std::string all_;
};

void add(Fields& to, const log::PublishConfigs::One& one, bool guarded_by_client) {
  to.add(one.key())
      .add_if(guarded_by_client && one.has_expected(), one.expected())
      .add_if(one.format_given(), one.format());
  if (one.from_draft()) {
    to.add("draft").add_if(one.has_expected_draft(), one.expected_draft());
  } else {
    to.add("content").add(one.sha256().empty() ? sha256_hex(one.content()) : one.sha256());
  }
  if (one.has_secret()) to.add("secret").add(std::uint64_t{one.secret()});
  if (one.only_on_base()) to.add("only on its base");
  if (one.has_flags()) to.add("flags").add(one.flags());
  if (one.remove()) to.add("remove");
}

void add(Fields& to, const log::PublishConfigs& what) {
  to.add(what.comment()).add(what.action()).add(std::uint64_t{what.skip_unchanged()});
  if (what.migration()) to.add("migration");
  // The expected revisions of an import are computed when it is checked, and differ in a repeated request.
  const bool guarded_by_client = what.action() != "config.import";
  for (const auto& one : what.configs())
    add(to, one, guarded_by_client);
}

void add(Fields& to, const log::PutChangeRequest& what) {
  to.add(what.number()).add_if(what.has_title(), what.title()).add_if(what.has_description(), what.description());
  to.add_if(what.has_expected(), what.expected());
  for (const log::ChangeItem& item : what.items()) {
    to.add(item.key()).add_if(item.has_expected(), item.expected()).add(std::uint64_t{item.remove()});
    if (item.has_secret()) to.add("secret").add(std::uint64_t{item.secret()});
    if (item.keep()) to.add("keep");
    // For a draft, its revision is used, because the client did not send the content.
    if (item.draft() != 0) {
      to.add(item.draft());
    } else {
      to.add(item.md5());
    }
  }
}

void add(Fields& to, const log::CreateAccessKey& what) {
  to.add(static_cast<std::uint64_t>(what.applications_size()));
  for (const std::string& application : what.applications())
    to.add(application);
  to.add(what.environment()).add(what.description()).add(std::uint64_t{what.without_secrets()});
  to.add(static_cast<std::uint64_t>(what.expires_ms()));
  for (const std::string& range : what.addresses())
    to.add(range);
  if (!what.role().empty()) to.add("role").add(what.role());
}

void add(Fields& to, const log::PutGrayRelease& what) {
  to.add(what.key()).add(what.name()).add_if(what.has_expected(), what.expected());
  to.add(std::uint64_t{what.has_rule()});
  for (const std::string& label : what.rule().labels())
    to.add(label);
  to.add("addresses");
  for (const std::string& address : what.rule().addresses())
    to.add(address);
  to.add(std::uint64_t{what.share()}).add_if(what.has_comment(), what.comment()).add_if(what.has_steps(), what.steps());
  if (what.has_held()) to.add("held").add(std::uint64_t{what.held()});
  if (what.has_content()) add(to, what.content(), true);
}

}  // namespace

std::uint64_t fingerprint_of(const log::Command& command) {
  Fields fields;
  fields.add(static_cast<std::uint64_t>(command.what_case()));
  if (!command.emergency().empty()) fields.add("emergency").add(command.emergency());
  switch (command.what_case()) {
    case log::Command::kPutEnvironment: {
      const auto& what = command.put_environment();
      fields.add(what.name()).add_if(what.has_description(), what.description());
      // Absent fields add nothing, as below.
      if (what.has_order()) fields.add("order").add(what.order());
      if (what.has_color()) fields.add("color").add(what.color());
      if (what.has_production()) fields.add("production").add(std::uint64_t{what.production()});
      if (what.has_refuse_warnings()) fields.add("refuse_warnings").add(what.refuse_warnings());
      if (what.has_approvals()) fields.add("approvals").add(std::uint64_t{what.approvals()});
      // The offsets of the time zone are not included, because the node has added them.
      const auto add_freeze = [&](std::string_view how, const log::Freeze& freeze) {
        fields.add(how)
            .add(static_cast<std::uint64_t>(freeze.from_ms()))
            .add(static_cast<std::uint64_t>(freeze.until_ms()));
        fields.add(freeze.weekly().from())
            .add(freeze.weekly().until())
            .add(freeze.weekly().zone())
            .add(freeze.reason());
      };
      if (what.has_freezes()) fields.add("freezes");
      for (const log::Freeze& freeze : what.freezes().all())
        add_freeze("freeze", freeze);
      for (const log::Freeze& freeze : what.add_freezes())
        add_freeze("add freeze", freeze);
      break;
    }
    case log::Command::kPutApplication: {
      const auto& what = command.put_application();
      fields.add(what.name())
          .add_if(what.has_department(), what.department())
          .add_if(what.has_owner(), what.owner())
          .add_if(what.has_description(), what.description());
      if (what.has_readers()) fields.add("readers").add(what.readers());
      break;
    }
    case log::Command::kPutCluster: {
      const auto& what = command.put_cluster();
      fields.add(what.environment())
          .add(what.application())
          .add(what.name())
          .add_if(what.has_description(), what.description());
      break;
    }
    case log::Command::kSaveDraft: {
      const auto& what = command.save_draft();
      fields.add(what.key())
          .add(what.md5())
          .add_if(what.has_expected(), what.expected())
          .add_if(what.format_given(), what.format());
      if (what.base_given()) fields.add("base").add(what.base_version());
      if (what.only_own()) fields.add("only own");
      break;
    }
    case log::Command::kPublishConfigs:
      add(fields, command.publish_configs());
      break;
    case log::Command::kDiscardDraft: {
      const auto& what = command.discard_draft();
      fields.add(target_of(command));
      if (what.has_expected()) fields.add_if(true, what.expected());
      if (what.only_own()) fields.add("only own");
      break;
    }
    case log::Command::kDeleteConfig: {
      const auto& what = command.delete_config();
      fields.add(what.key()).add(what.comment()).add_if(what.has_expected(), what.expected());
      break;
    }
    case log::Command::kRollBackConfig: {
      const auto& what = command.roll_back_config();
      fields.add(what.key()).add(what.to_version()).add(what.comment()).add_if(what.has_expected(), what.expected());
      break;
    }
    case log::Command::kPutUser: {
      const auto& what = command.put_user();
      fields.add(what.name())
          .add_if(what.has_display_name(), what.display_name())
          .add_if(what.has_disabled(), what.disabled() ? "disabled" : "enabled")
          .add_if(!what.password_hash().empty(), "password");
      if (!what.sso_account().empty()) fields.add(what.sso_account());
      break;
    }
    case log::Command::kChangeGrant: {
      const auto& what = command.change_grant();
      fields.add(what.user()).add(what.role()).add(std::uint64_t{what.revoke()});
      fields.add(what.scope().environment()).add(what.scope().application()).add(what.scope().department());
      break;
    }
    case log::Command::kCreateAccessKey:
      add(fields, command.create_access_key());
      break;
    case log::Command::kPutChangeRequest:
      add(fields, command.put_change_request());
      break;
    case log::Command::kReviewChangeRequest: {
      const auto& what = command.review_change_request();
      fields.add(what.number()).add(what.verdict()).add(what.text()).add(what.key()).add(std::uint64_t{what.line()});
      if (what.revision() != 0) fields.add("revision").add(what.revision());
      break;
    }
    case log::Command::kScheduleChangeRequest: {
      const auto& what = command.schedule_change_request();
      fields.add(what.number()).add(static_cast<std::uint64_t>(what.at_ms()));
      break;
    }
    case log::Command::kPublishChangeRequest:
      fields.add(target_of(command));
      if (command.publish_change_request().has_gray()) add(fields, command.publish_change_request().gray());
      break;
    case log::Command::kPutGrayRelease:
      add(fields, command.put_gray_release());
      break;
    case log::Command::kEndGrayRelease: {
      const auto& what = command.end_gray_release();
      fields.add(what.key()).add(what.name()).add(std::uint64_t{what.promote()}).add(what.comment());
      fields.add_if(what.has_expected(), what.expected());
      break;
    }
    case log::Command::kPutSubscription: {
      const auto& what = command.put_subscription();
      fields.add(what.name()).add(what.environment()).add(what.application()).add(what.events()).add(what.form());
      fields.add(what.language()).add(std::uint64_t{what.shows_values()}).add(what.address());
      fields.add_if(what.secret_given(), what.secret());
      break;
    }
    case log::Command::kPutSchema: {
      const auto& what = command.put_schema();
      fields.add(what.pattern()).add(what.content()).add_if(what.has_expected(), what.expected());
      break;
    }
    case log::Command::kDeleteSchema: {
      const auto& what = command.delete_schema();
      fields.add(what.pattern()).add_if(what.has_expected(), what.expected());
      break;
    }
    case log::Command::kPutEnvironmentKeys: {
      const auto& what = command.put_environment_keys();
      fields.add(what.application()).add(std::uint64_t{what.reset()});
      for (const std::string& pattern : what.patterns())
        fields.add(pattern);
      break;
    }
    case log::Command::kPromoteConfigs:
      fields.add(command.promote_configs().request());
      break;
    case log::Command::kPutMapping:
      fields.add(target_of(command)).add(command.put_mapping().target());
      break;
    case log::Command::kDeleteMapping:
    case log::Command::kStepGrayRelease:
    case log::Command::kRecordGrayRead:
    case log::Command::kDeleteSubscription:
    case log::Command::kRepeatDeliveries:
    case log::Command::kRecordDeliveries:
    case log::Command::kDeleteEnvironment:
    case log::Command::kDeleteApplication:
    case log::Command::kDeleteCluster:
    case log::Command::kDeleteUser:
    case log::Command::kSetPassword:
    case log::Command::kRevokeAccessKey:
    case log::Command::kRevokeToken:
    case log::Command::kInitializeCluster:
    case log::Command::kForgetHistory:
    case log::Command::kRaiseVersion:
    case log::Command::kWriteProbe:
    case log::Command::kPutKeyring:
    case log::Command::kRecordAudit:
    case log::Command::WHAT_NOT_SET:
      fields.add(target_of(command));
      break;
  }
  return fields.fingerprint();
}

}  // namespace cc::state
