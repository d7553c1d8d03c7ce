// A directory of access files and an installation both consist of records, so that they can be compared.
#pragma once

#include <compare>
#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json/value.hpp>

#include "base/result.h"
#include "base/system/file.h"

namespace cc::access_files {

namespace json = boost::json;

// In the order in which records are created. A transfer is a permission of one file to another, and is never stored.
enum class Kind {
  team,
  application,
  environment,
  rules,
  application_access,
  environment_keys,
  grant,
  member,
  group,
  user_grant,
  mapping,
  schema,
  subscription,
  key,
  transfer,
};

enum class FileType { team, environment, global };

struct FileName {
  FileType type = FileType::global;
  std::string owner{};  // The team or the environment. Empty for global.yaml.
  auto operator<=>(const FileName&) const = default;

  std::string stem() const;  // "teams/sales"
  std::string path() const { return stem() + ".yaml"; }
};

struct Record {
  Kind kind = Kind::team;
  json::object members{};  // As in a file, including those that the file implies. See normalize().

  // Only for records of a directory.
  FileName file{};
  std::size_t line = 1;
  std::map<std::string, std::size_t, std::less<>> member_lines{};

  // Only for records of an installation.
  std::string redacted_address{};      // What the server shows of the address of a subscription or a guard.
  std::vector<std::string> key_ids{};  // Equal access keys are one record.
  bool is_paused = false;
  bool is_undeclared = false;  // An application that exists only because something has named it.

  // Returns a string member, or "" if it is absent.
  std::string text(std::string_view member) const;
};

// Identifies a record on both sides. The name is for people too: "sales/prod".
struct RecordKey {
  Kind kind = Kind::team;
  std::string name{};
  auto operator<=>(const RecordKey&) const = default;
};
using Records = std::map<RecordKey, Record>;

// These read a member, and return an empty value if it is absent or has another type.
std::string get_text(const json::object& object, std::string_view member);
std::vector<std::string> get_texts(const json::object& object, std::string_view member);
const json::object& get_object(const json::object& object, std::string_view member);
const json::array& get_array(const json::object& object, std::string_view member);

// Returns the guard of an environment or a team's rules, or null.
json::object* find_guard(json::object& members);

// Returns null if there is no such record.
const Record* find_record(const Records& records, const RecordKey& key);

// Collects what is wrong with a directory, so that one run reports all of it.
class Problems {
 public:
  explicit Problems(Path directory) : directory_(std::move(directory)) {}

  void add(Error error) { errors_.push_back(std::move(error)); }
  void add(const FileName& file, std::size_t line, const MessageArg& problem);
  // Reports the line of `member` if the file has it, and otherwise that of the record.
  void add(const Record& record, const MessageArg& problem, std::string_view member = {});
  std::size_t count() const { return errors_.size(); }
  std::string path_of(const FileName& file) const { return (directory_ / file.path()).string(); }

  // Fails if there are problems. The message lists the first ones, one on each line.
  Result<> to_result() const;

 private:
  Path directory_;
  std::vector<Error> errors_;
};

}  // namespace cc::access_files
