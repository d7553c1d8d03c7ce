#include "state/sqlite/checksum.h"

#include <fmt/format.h>
#include <sqlite3.h>

#include "base/crypto/crypto.h"
#include "proto/command.pb.h"

namespace cc::state {
namespace {

constexpr std::size_t kPiece = 1 << 20;

// A hash of any amount of data in limited memory: each full piece is replaced by its hash.
class Digest {
 public:
  void add(std::string_view value) {
    pending_ += fmt::format("{}:", value.size());
    pending_ += value;
    if (pending_.size() >= kPiece) pending_ = sha256(pending_);
  }
  std::string hex() const { return sha256_hex(pending_); }

 private:
  std::string pending_;
};

template <std::size_t N>
void add(Digest& digest, Database& database, const char (&question)[N]) {
  digest.add(question);
  Rows rows = database.query(question);
  while (rows.next()) {
    for (int column = 0; column < rows.columns(); ++column)
      digest.add(rows.view(column));
  }
}

// The stored outcomes of requests, without their messages.
void add_outcomes(Digest& digest, Database& database) {
  log::Outcome outcome;
  for (Rows rows = database.query("SELECT outcome FROM answered ORDER BY sequence"); rows.next();) {
    const std::string_view bytes = rows.view(0);
    if (!outcome.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
      throw SQLite::Exception("the outcome of an earlier request cannot be read", SQLITE_CORRUPT);
    outcome.clear_message();
    digest.add(outcome.SerializeAsString());
  }
}

}  // namespace

std::string checksum_of(Database& database) {
  Digest digest;
  add(digest, database, "SELECT applied, applied_crc, revision, cluster_id, version FROM position");
  add(digest, database, "SELECT * FROM keyring");
  add(digest, database, "SELECT * FROM environment ORDER BY name");
  add(digest, database, "SELECT * FROM application ORDER BY name");
  add(digest, database, "SELECT * FROM cluster ORDER BY environment, application, name");
  add(digest, database, "SELECT * FROM config ORDER BY key");
  add(digest, database, "SELECT * FROM release ORDER BY id");
  add(digest, database, "SELECT * FROM draft ORDER BY key");
  add(digest, database, "SELECT * FROM change_request ORDER BY number");
  add(digest, database, "SELECT * FROM change_content ORDER BY request, key");
  add(digest, database, "SELECT * FROM change_event ORDER BY request, sequence");
  add(digest, database, "SELECT * FROM gray_release ORDER BY key, name");
  add(digest, database, "SELECT * FROM gray_history ORDER BY key");
  add(digest, database, "SELECT * FROM json_schema ORDER BY pattern");
  add(digest, database, "SELECT * FROM environment_keys ORDER BY application");
  add(digest, database, "SELECT * FROM user ORDER BY name");
  add(digest, database, "SELECT * FROM role_grant ORDER BY user, role, environment, application, department");
  add(digest, database, "SELECT * FROM access_key ORDER BY id");
  add(digest, database, "SELECT id, user, expires FROM revoked_token ORDER BY id");
  add(digest, database, "SELECT * FROM audit ORDER BY id");
  add(digest, database,
      "SELECT id, number, time, actor, address, request_id, action, target, outcome, count FROM attempt ORDER BY id");
  add(digest, database,
      "SELECT id, number, time, actor, address, request_id, action, target, outcome, count FROM stranger_attempt ORDER "
      "BY id");
  add(digest, database, "SELECT * FROM subscription ORDER BY name");
  add(digest, database, "SELECT * FROM delivery ORDER BY subscription, first");
  add(digest, database, "SELECT * FROM archived");
  add(digest, database, "SELECT * FROM number_floor");
  add(digest, database, "SELECT sequence, actor, request_id, subject, time, clock FROM answered ORDER BY sequence");
  add_outcomes(digest, database);
  return digest.hex();
}

}  // namespace cc::state
