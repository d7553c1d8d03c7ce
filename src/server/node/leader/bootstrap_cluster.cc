#include "server/node/leader/bootstrap_cluster.h"

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "model/encrypted_content.h"
#include "server/identity/password.h"
#include "server/node/errors.h"
#include "server/node/raft_future.h"
#include "server/node/token_audiences.h"
#include "store/encryption/keyring.h"
#include "store/proto/command.pb.h"
#include "store/state/outcome_error.h"

namespace cc::node {
namespace {

constexpr std::size_t kPasswordLength = 20;
constexpr std::chrono::seconds kLogTimeout{30};  // for operations of the log

Path password_file(const Path& data_dir) {
  return data_dir / "admin-password";
}

// The file exists until the password was shown. It contains the id of the cluster to which the password belongs.
Path password_marker_path(const Path& data_dir) {
  return data_dir / "admin-password-to-show";
}

void remove_admin_password(const Path& data_dir) {
  std::error_code error;
  std::filesystem::remove(password_file(data_dir), error);
  mark_admin_password_shown(data_dir);
}

struct GeneratedPassword {
  std::string cluster_id, password;
};
// The password is stored before the command is proposed: otherwise a crash between the two steps would lose it. The
// next attempt proposes the same cluster with the same password.
Result<GeneratedPassword> load_or_generate_password(const Path& data_dir) {
  const auto id = read_file(password_marker_path(data_dir));
  const auto password = read_file(password_file(data_dir));
  if (id && password && !trim(*id).empty())
    return GeneratedPassword{.cluster_id = std::string(trim(*id)), .password = std::string(trim(*password))};
  GeneratedPassword result{.cluster_id = make_cluster_id(), .password = random_password(kPasswordLength)};
  TRYV(write_file(password_marker_path(data_dir), result.cluster_id + "\n", 0600));
  TRYV(write_file(password_file(data_dir), result.password + "\n", 0600));
  return result;
}

// A file is read as `login --password-file` reads it.
Result<std::string> load_admin_password(const InitialAdminPassword& configured) {
  std::string password = configured.value;
  if (!configured.file.empty()) {
    TRY(password, read_file(configured.file));
    if (password.ends_with('\n')) password.pop_back();
    if (password.ends_with('\r')) password.pop_back();
  }
  TRYV(identity::validate_password_strength(password));
  return password;
}

// Lists show the environments in the order in which they are added.
log::PutEnvironment& add_environment(log::InitializeCluster& operation, const std::string& name,
                                     const std::string& color) {
  operation.add_environments(name);
  log::PutEnvironment& details = *operation.add_environment_details();
  details.set_name(name);
  details.set_order(static_cast<std::uint32_t>(operation.environments_size()));
  details.set_color(color);
  return details;
}

Result<> propose_initialization(const BootstrapClusterOptions& options, const GeneratedPassword& credentials,
                                const std::stop_token& stop) {
  log::Command command = make_system_command(options.clock.wall_time());
  auto& operation = *command.mutable_initialize_cluster();
  operation.set_cluster_id(credentials.cluster_id);
  operation.set_version(static_cast<std::uint32_t>(options.log.status().max_common_command_version));
  const encryption::Keyring keyring = encryption::Keyring::generate();
  operation.set_keyring(keyring.wrap(options.encryption_keys));
  add_environment(operation, "dev", "green");
  add_environment(operation, "staging", "orange");
  add_environment(operation, "prod", "pink").set_production(true);
  for (const NameMappingEntry& initial : options.mappings) {
    log::PutMapping& mapping = *operation.add_mappings();
    mapping.set_kind(std::string(to_string(initial.kind)));
    mapping.set_name(initial.name);
    mapping.set_target(initial.target);
  }
  operation.mutable_token_keys()->mutable_public_keys()->Add(options.token_public_keys.begin(),
                                                             options.token_public_keys.end());
  operation.set_admin_name("admin");
  TRY(const std::string hash, identity::hash_password(credentials.password));
  operation.set_admin_password_hash(keyring.encrypt(password_encryption_context(operation.admin_name()), hash));

  RaftFuture<std::string> future;
  options.log.propose(command.SerializeAsString(), kLogTimeout, future.make_completion_callback());
  TRY(const std::string bytes, future.get(stop));
  log::Outcome outcome;
  if (!outcome.ParseFromString(bytes))
    return fail(Code::internal, "cannot parse the result of the command that creates the cluster");
  if (outcome.code() == 0) return {};
  const auto code = static_cast<Code>(outcome.code() - 1);
  if (code == Code::already_exists) return {};  // another node has created it
  return fail(state::outcome_to_error(outcome).with_context(errors::CreatingTheCluster{}));
}

}  // namespace

Result<> bootstrap_cluster(const BootstrapClusterOptions& options, const std::stop_token& stop) {
  // Waits until this node has applied the commands of earlier leaders.
  RaftFuture<void> barrier;
  options.log.read_barrier(kLogTimeout, barrier.make_completion_callback());
  TRYV(barrier.get(stop));
  if (!options.get_cluster_id().empty()) return {};

  GeneratedPassword credentials;
  if (const InitialAdminPassword& configured = options.admin_password;
      configured.value.empty() && configured.file.empty()) {
    TRY(credentials, load_or_generate_password(options.data_dir));
  } else {
    remove_admin_password(options.data_dir);  // left by an interrupted first start
    auto password = load_admin_password(configured);
    if (!password) {
      const char* const variable =
          configured.file.empty() ? InitialAdminPassword::kEnvVariable : InitialAdminPassword::kFileEnvVariable;
      return fail(Code::invalid_argument, std::move(password).error().with_context(variable));
    }
    credentials = {.cluster_id = make_cluster_id(), .password = *std::move(password)};
  }
  auto result = propose_initialization(options, credentials, stop);
  // Another node may have created the cluster while the password was stored.
  if (const std::string id = options.get_cluster_id(); !id.empty()) remove_stale_admin_password(options.data_dir, id);
  return result;
}

void remove_stale_admin_password(const Path& data_dir, std::string_view cluster_id) {
  const auto stored_cluster_id = read_file(password_marker_path(data_dir));
  if (stored_cluster_id && trim(*stored_cluster_id) != cluster_id) remove_admin_password(data_dir);
}

std::optional<std::string> read_initial_admin_password(const Path& data_dir) {
  std::error_code error;
  if (!std::filesystem::exists(password_marker_path(data_dir), error)) return std::nullopt;
  const auto stored = read_file(password_file(data_dir));
  if (!stored) return std::nullopt;
  return std::string(trim(*stored));
}

void mark_admin_password_shown(const Path& data_dir) {
  std::error_code error;
  std::filesystem::remove(password_marker_path(data_dir), error);
}

}  // namespace cc::node
