#include "server/service/change_requests/emergency.h"

#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/service/authorization.h"
#include "server/service/change_requests/errors.h"
#include "server/service/checks/content_check.h"
#include "server/service/propose.h"

namespace cc::service {
namespace {

std::vector<const log::Key*> keys_of(const log::PublishConfigs& what) {
  std::vector<const log::Key*> keys;
  for (const auto& one : what.configs())
    keys.push_back(&one.key());
  return keys;
}

// The config of a gray release, and the others whose gray releases change together with it.
std::vector<const log::Key*> keys_of_group(const auto& gray) {
  std::vector<const log::Key*> keys{&gray.key()};
  for (const log::Key& other : gray.others())
    keys.push_back(&other);
  return keys;
}

// The published configs that the command changes; empty if it changes none.
std::vector<const log::Key*> changed_keys(const log::Command& command) {
  switch (command.what_case()) {
    case log::Command::kPublishConfigs:
      return keys_of(command.publish_configs());
    case log::Command::kPublishChangeRequest:
      return keys_of(command.publish_change_request().configs());
    case log::Command::kDeleteApplication:
      return keys_of(command.delete_application().configs());
    case log::Command::kDeleteConfig:
      return {&command.delete_config().key()};
    case log::Command::kRollBackConfig:
      return {&command.roll_back_config().key()};
    case log::Command::kPutGrayRelease:
      return keys_of_group(command.put_gray_release());
    case log::Command::kEndGrayRelease:
      if (!command.end_gray_release().promote()) return {&command.end_gray_release().key()};
      return keys_of_group(command.end_gray_release());
    default:
      return {};
  }
}

// The environments and applications in which the command changes what instances read.
std::set<std::pair<std::string, std::string>> changed_places(const log::Command& command) {
  std::set<std::pair<std::string, std::string>> places;
  const auto add = [&](const auto& place) { places.emplace(place.environment(), place.application()); };
  for (const log::Key* key : changed_keys(command))
    add(*key);
  if (command.has_put_cluster()) add(command.put_cluster());
  if (command.has_delete_cluster()) add(command.delete_cluster());
  if (command.has_put_mapping() || command.has_delete_mapping()) places.emplace("", "");  // anywhere
  return places;
}

}  // namespace

Result<> put_emergency(Context& context, const Call& call, log::Command& command) {
  const auto places = changed_places(command);
  // A change request that is closed, or has other contents than the user has seen, has no configs here. The log refuses
  // it, or recognises a repeated request, which includes the reason.
  if (places.empty() && !command.has_publish_change_request()) return {};
  if (trim(call.emergency).empty()) return fail(errors::EmergencyReasonMissing{});
  TRYV(check_text(context.limits, call.emergency, "reason of the emergency"));
  for (const auto& [environment, application] : places) {
    TRYV(authorize(context, call, Permission::emergency, AuditAction::config_emergency,
                   fmt::format("{}/{}", environment, application), environment, application));
  }
  command.set_emergency(call.emergency);
  return {};
}

}  // namespace cc::service
