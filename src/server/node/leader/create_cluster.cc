#include "server/node/leader/create_cluster.h"

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "model/sealed.h"
#include "server/identity/password.h"
#include "server/node/errors.h"
#include "server/node/leader/wait_for_log.h"
#include "store/proto/command.pb.h"
#include "store/sealing/keyring.h"
#include "store/state/refusal.h"

namespace cc::node {
namespace {

constexpr std::size_t kPasswordLength = 20;
constexpr std::chrono::seconds kLogTimeout{30};  // for operations of the log

Path password_file(const Path& data_dir) {
  return data_dir / "admin-password";
}

// The file exists until the password was shown. It contains the id of the cluster to which the password belongs.
Path reminder(const Path& data_dir) {
  return data_dir / "admin-password-to-show";
}

void forget_password(const Path& data_dir) {
  std::error_code error;
  std::filesystem::remove(password_file(data_dir), error);
  password_was_shown(data_dir);
}

struct GeneratedPassword {
  std::string cluster_id, password;
};
// The password is stored before the command is proposed: otherwise a crash between the two steps would lose it. The
// next attempt proposes the same cluster with the same password.
Result<GeneratedPassword> keep_password(const Path& data_dir) {
  const auto id = read_file(reminder(data_dir));
  const auto password = read_file(password_file(data_dir));
  if (id && password && !trim(*id).empty())
    return GeneratedPassword{.cluster_id = std::string(trim(*id)), .password = std::string(trim(*password))};
  GeneratedPassword made{.cluster_id = random_id(), .password = random_password(kPasswordLength)};
  TRYV(write_file(reminder(data_dir), made.cluster_id + "\n", 0600));
  TRYV(write_file(password_file(data_dir), made.password + "\n", 0600));
  return made;
}

// A file is read as `login --password-file` reads it.
Result<std::string> checked_password(const GivenPassword& given) {
  std::string password = given.text;
  if (!given.file.empty()) {
    TRY(password, read_file(given.file));
    if (password.ends_with('\n')) password.pop_back();
    if (password.ends_with('\r')) password.pop_back();
  }
  TRYV(identity::check_password(password));
  return password;
}

// Lists show the environments in the order in which they are added.
log::PutEnvironment& add_environment(log::InitializeCluster& what, const std::string& name, const std::string& color) {
  what.add_environments(name);
  log::PutEnvironment& details = *what.add_details();
  details.set_name(name);
  details.set_order(static_cast<std::uint32_t>(what.environments_size()));
  details.set_color(color);
  return details;
}

Result<> propose(const CreateClusterOptions& start, const GeneratedPassword& first, const std::stop_token& stop) {
  log::Command command = system_command(start.clock.wall());
  auto& what = *command.mutable_initialize_cluster();
  what.set_cluster_id(first.cluster_id);
  what.set_version(static_cast<std::uint32_t>(start.log.status().version_known_by_all));
  const sealing::Keyring keyring = sealing::Keyring::create();
  what.set_keyring(keyring.wrap(start.encryption_keys));
  add_environment(what, "dev", "green");
  add_environment(what, "staging", "orange");
  add_environment(what, "prod", "red").set_production(true);
  for (const Mapping& each : start.mappings) {
    log::PutMapping& mapping = *what.add_mappings();
    mapping.set_kind(std::string(to_string(each.kind)));
    mapping.set_name(each.name);
    mapping.set_target(each.target);
  }
  what.mutable_token_keys()->mutable_public_keys()->Add(start.token_keys.begin(), start.token_keys.end());
  what.set_admin_name("admin");
  TRY(const std::string hash, identity::hash_password(first.password));
  what.set_admin_password_hash(keyring.seal(place_of_password(what.admin_name()), hash));

  LogFuture<std::string> answer;
  start.log.propose(command.SerializeAsString(), kLogTimeout, answer.callback());
  TRY(const std::string bytes, answer.get(stop));
  log::Outcome outcome;
  if (!outcome.ParseFromString(bytes))
    return fail(Code::internal, "cannot parse the result of the command that creates the cluster");
  if (outcome.code() == 0) return {};
  const auto code = static_cast<Code>(outcome.code() - 1);
  if (code == Code::already_exists) return {};  // another node has created it
  return fail(state::refusal_of(outcome).with_context(errors::CreatingTheCluster{}));
}

}  // namespace

Result<> create_cluster(const CreateClusterOptions& start, const std::stop_token& stop) {
  // Waits until this node has applied the commands of earlier leaders.
  LogFuture<void> delivered;
  start.log.read_barrier(kLogTimeout, delivered.callback());
  TRYV(delivered.get(stop));
  if (!start.cluster_id().empty()) return {};

  GeneratedPassword first;
  if (const GivenPassword& given = start.given_password; given.text.empty() && given.file.empty()) {
    TRY(first, keep_password(start.data_dir));
  } else {
    forget_password(start.data_dir);  // left by an interrupted first start
    auto password = checked_password(given);
    if (!password) {
      const char* const variable = given.file.empty() ? GivenPassword::kVariable : GivenPassword::kFileVariable;
      return fail(Code::invalid_argument, std::move(password).error().with_context(variable));
    }
    first = {.cluster_id = random_id(), .password = *std::move(password)};
  }
  auto made = propose(start, first, stop);
  // Another node may have created the cluster while the password was stored.
  if (const std::string id = start.cluster_id(); !id.empty()) forget_other_password(start.data_dir, id);
  return made;
}

void forget_other_password(const Path& data_dir, std::string_view cluster_id) {
  const auto kept_for = read_file(reminder(data_dir));
  if (kept_for && trim(*kept_for) != cluster_id) forget_password(data_dir);
}

std::optional<std::string> password_to_show(const Path& data_dir) {
  std::error_code error;
  if (!std::filesystem::exists(reminder(data_dir), error)) return std::nullopt;
  const auto kept = read_file(password_file(data_dir));
  if (!kept) return std::nullopt;
  return std::string(trim(*kept));
}

void password_was_shown(const Path& data_dir) {
  std::error_code error;
  std::filesystem::remove(reminder(data_dir), error);
}

}  // namespace cc::node
