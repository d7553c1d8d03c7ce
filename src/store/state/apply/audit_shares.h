// Which audit records the state keeps. See docs/decisions/0069-the-audit-log-cannot-be-avoided.md.
//
// Records about access, rules, emergencies and secrets are lasting: they are deleted only by age. Each other record
// belongs to a share: the ordinary changes of one owner in one environment, or the requests of one owner that changed
// nothing. Beyond the limits of Options, the largest share loses its oldest records, and a lasting record says so.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "model/audit_action.h"

namespace cc::state {

class ApplyContext;
class Database;

inline constexpr std::string_view kLastingShare = "";
// `before` and `after` as in the record. Actions that are not known to be ordinary are lasting.
std::string share_of_change(std::string_view owner, AuditAction action, std::string_view target,
                            std::string_view before, std::string_view after);
// `after` of a change to this content. If it has encrypted values, with a member that makes the record a lasting one.
std::string mark_encrypted_values(std::string after, std::string_view content);
std::string share_of_attempt(std::string_view owner);

// The table audit_share.
class AuditShares {
 public:
  void read(Database& database);
  // Counts the new record with this id.
  void add(Database& database, const std::string& share, std::uint64_t id);
  // Enforces the limits at the end of a command. `before`: the newest id at its beginning. Keeps the records that the
  // archive lacks.
  void limit(ApplyContext& context, std::uint64_t before);
  // Deletes all records up to this id, except the newest of each table, from which the ids continue.
  void delete_until(Database& database, std::uint64_t id);

 private:
  struct Share {
    std::uint64_t records = 0;
    std::uint64_t oldest = 0;  // none of them has a lower id. An index in its place would slow each publish.
  };
  struct Group {  // the shares with a common limit
    std::map<std::string, Share> shares;
    std::uint64_t records = 0;
  };

  Group& group_of(std::string_view share);
  void limit_group(ApplyContext& context, Group& group, std::uint64_t max_records, std::uint64_t before);
  std::uint64_t delete_oldest(ApplyContext& context, const std::string& share, std::uint64_t wanted);
  void subtract(Database& database, const std::string& share, std::uint64_t records);
  static void store(Database& database, const std::string& name, const Share& share);

  Group lasting_, changes_, attempts_;
};

}  // namespace cc::state
