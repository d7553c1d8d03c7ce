#include "operations/deploy/files/secrets.h"

#include <algorithm>
#include <array>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "operations/deploy/files/errors.h"
#include "operations/deploy/files/secret_rotation.h"

namespace cc::deploy {
namespace {

constexpr std::size_t kDefaultSecretLength = 40, kVrrpPasswordLength = 8;

struct SecretSpec {
  std::string_view name;  // name of the secret's file
  std::string Secrets::* value;
  std::size_t size = kDefaultSecretLength;
};
constexpr std::array<SecretSpec, 12> kSecretSpecs{{{"raft", &Secrets::raft_secret},
                                                   {"jwt", &Secrets::jwt_secret},
                                                   {"encryption", &Secrets::encryption_key},
                                                   {"database", &Secrets::database_password},
                                                   {"replication", &Secrets::replication_password},
                                                   {"rewind", &Secrets::rewind_password},
                                                   {"cache", &Secrets::cache_password},
                                                   {"vrrp", &Secrets::vrrp_password, kVrrpPasswordLength},
                                                   {"statistics", &Secrets::haproxy_stats_password},
                                                   {"grafana-admin", &Secrets::grafana_admin_password},
                                                   {"admin", &Secrets::admin_password},
                                                   {"monitoring", &Secrets::monitoring_password}}};

bool is_secret_char(char c) {
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

std::string random_secret(std::size_t size) {
  return to_hex(random_bytes(size / 2));
}

Result<> validate_secret(const Path& file, std::string_view secret, std::size_t size) {
  if (size == kVrrpPasswordLength && secret.size() != size)
    return fail(errors::DeploySecretWrongLength{.file = file.string(), .length = secret.size(), .needed = size});
  if (secret.size() < size)
    return fail(errors::DeploySecretTooShort{.file = file.string(), .length = secret.size(), .needed = size});
  if (!std::ranges::all_of(secret, is_secret_char)) {
    return fail(errors::DeploySecretCharacters{.file = file.string()});
  }
  return {};
}

}  // namespace

std::vector<std::string> secret_values(const Secrets& secrets) {
  std::vector<std::string> values(kSecretSpecs.size());
  std::ranges::transform(kSecretSpecs, values.begin(), [&](const SecretSpec& spec) { return secrets.*spec.value; });
  for (const std::string& secondary : {secrets.secondary_raft_secret, secrets.secondary_jwt_secret})
    if (!secondary.empty()) values.push_back(secondary);
  return values;
}

std::string generate_secret() {
  return random_secret(kDefaultSecretLength);
}

Result<Secrets> load_or_create_secrets(const Path& directory) {
  TRYV(make_directories(directory, 0700));
  Secrets secrets;
  for (const SecretSpec& spec : kSecretSpecs) {
    const Path file = directory / spec.name;
    std::string& secret = secrets.*spec.value;
    if (auto stored = read_file(file)) {
      secret = trim(*stored);
      TRYV(validate_secret(file, secret, spec.size));
    } else if (stored.error().code == Code::not_found) {
      secret = random_secret(spec.size);
      TRYV(write_file(file, secret + "\n", 0600));
    } else {
      return fail(std::move(stored).error());
    }
  }
  TRY(secrets.secondary_raft_secret, SecretRotation(directory, "raft").read_secondary_secret());
  TRY(secrets.secondary_jwt_secret, SecretRotation(directory, "jwt").read_secondary_secret());
  return secrets;
}

}  // namespace cc::deploy
