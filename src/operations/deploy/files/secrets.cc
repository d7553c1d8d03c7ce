#include "operations/deploy/files/secrets.h"

#include <algorithm>
#include <array>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "operations/deploy/files/errors.h"
#include "operations/deploy/files/secret_rotation.h"

namespace cc::deploy {
namespace {

constexpr std::size_t kOrdinary = 40, kOfVrrp = 8;

struct Kept {
  std::string_view name;  // name of the secret's file
  std::string Secrets::* value;
  std::size_t size = kOrdinary;
};
constexpr std::array<Kept, 12> kAll{{{"raft", &Secrets::raft},
                                     {"jwt", &Secrets::jwt},
                                     {"encryption", &Secrets::encryption},
                                     {"database", &Secrets::database},
                                     {"replication", &Secrets::replication},
                                     {"rewind", &Secrets::rewind},
                                     {"cache", &Secrets::cache},
                                     {"vrrp", &Secrets::vrrp, kOfVrrp},
                                     {"statistics", &Secrets::statistics},
                                     {"grafana-admin", &Secrets::grafana_admin},
                                     {"admin", &Secrets::admin},
                                     {"monitoring", &Secrets::monitoring}}};

bool is_plain(char c) {
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

std::string made(std::size_t size) {
  return to_hex(random_bytes(size / 2));
}

Result<> check(const Path& file, std::string_view secret, std::size_t size) {
  if (size == kOfVrrp ? secret.size() != size : secret.size() < size) {
    if (size == kOfVrrp)
      return fail(errors::DeploySecretWrongLength{.file = file.string(), .length = secret.size(), .needed = size});
    return fail(errors::DeploySecretTooShort{.file = file.string(), .length = secret.size(), .needed = size});
  }
  if (!std::ranges::all_of(secret, is_plain)) {
    return fail(errors::DeploySecretCharacters{.file = file.string()});
  }
  return {};
}

}  // namespace

std::vector<std::string> all_of(const Secrets& secrets) {
  std::vector<std::string> all(kAll.size());
  std::ranges::transform(kAll, all.begin(), [&](const Kept& each) { return secrets.*each.value; });
  for (const std::string& also : {secrets.raft_also, secrets.jwt_also})
    if (!also.empty()) all.push_back(also);
  return all;
}

std::string new_secret() {
  return made(kOrdinary);
}

Result<Secrets> keep_secrets(const Path& folder) {
  TRYV(make_directories(folder, 0700));
  Secrets secrets;
  for (const Kept& each : kAll) {
    const Path file = folder / each.name;
    std::string& secret = secrets.*each.value;
    if (auto kept = read_file(file)) {
      secret = trim(*kept);
      TRYV(check(file, secret, each.size));
    } else if (kept.error().code == Code::not_found) {
      secret = made(each.size);
      TRYV(write_file(file, secret + "\n", 0600));
    } else {
      return fail(std::move(kept).error());
    }
  }
  TRY(secrets.raft_also, SecretRotation(folder, "raft").also_accepted());
  TRY(secrets.jwt_also, SecretRotation(folder, "jwt").also_accepted());
  return secrets;
}

}  // namespace cc::deploy
