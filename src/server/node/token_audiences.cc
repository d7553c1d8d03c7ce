#include "server/node/token_audiences.h"

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "server/node/logger.h"
#include "server/node/settings/issuers.h"

namespace cc::node {
namespace {

constexpr std::string_view kSharedAudience = "config-center";
constexpr char kOwnAudienceMark = 'c';  // random_id() starts with a digit

}  // namespace

std::string make_cluster_id() {
  std::string id = random_id();
  id.front() = kOwnAudienceMark;
  return id;
}

std::vector<std::string> accepted_audiences(const Settings& settings, std::string_view cluster_id) {
  std::vector<std::string> audiences =
      parse_audiences(settings.workloads.audiences).value_or(std::vector<std::string>());
  if (!audiences.empty()) return audiences;
  audiences.push_back(fmt::format("{}-{}", kSharedAudience, cluster_id));
  if (!cluster_id.starts_with(kOwnAudienceMark)) audiences.emplace_back(kSharedAudience);
  return audiences;
}

void log_default_audiences(const Settings& settings, std::string_view cluster_id) {
  if (trim(settings.workloads.issuers).empty() || !trim(settings.workloads.audiences).empty()) return;
  const std::vector<std::string> audiences = accepted_audiences(settings, cluster_id);
  if (audiences.back() != kSharedAudience)
    return kLog.info("tokens of workloads need this audience", {{"audience", audiences.front()}});
  kLog.warn(
      "this installation still accepts the audience config-center, which it shares with others. Let pods and jobs "
      "request tokens for its own audience, and then set workloads.audiences to it",
      {{"audience", audiences.front()}});
}

}  // namespace cc::node
