#include "server/api/consul/transaction.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <map>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "server/api/consul/request.h"
#include "server/api/consul/responses.h"
#include "server/api/json_body.h"
#include "server/service/configs/readable_configs.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::api::consul {
namespace {

namespace json = boost::json;

constexpr std::size_t kMaxOperations = 128;
constexpr JsonLimits kLimits{.bytes = 2u << 20, .values = 16 * kMaxOperations};

// Like Go, ignores the case of names, and takes the last member that matches. Null if there is none.
const json::value* member_in(const json::object& object, std::string_view name) {
  const json::value* found = nullptr;
  for (const json::key_value_pair& member : object) {
    if (equal_ignoring_case(member.key(), name)) found = &member.value();
  }
  return found;
}

Result<std::string> text_in(const json::object& object, std::string_view name) {
  const json::value* const value = member_in(object, name);
  if (value == nullptr || value->is_null()) return std::string();
  if (!value->is_string()) return fail(Code::invalid_argument, fmt::format("{} is not a string", name));
  return std::string(value->get_string());
}

Result<std::uint64_t> number_in(const json::object& object, std::string_view name) {
  const json::value* const value = member_in(object, name);
  if (value == nullptr || value->is_null()) return 0;
  boost::system::error_code broken;
  const auto number = value->to_number<std::uint64_t>(broken);
  if (broken) return fail(Code::invalid_argument, fmt::format("{} is not a number of at least 0", name));
  return number;
}

Result<Operation> operation_of(const json::value& value) {
  const json::object* const object = value.if_object();
  const json::value* const kv = object == nullptr ? nullptr : member_in(*object, "KV");
  if (kv == nullptr || !kv->is_object())
    return fail(Code::invalid_argument, "only operations on KV are supported: {\"KV\":{\"Verb\":…,\"Key\":…}}");
  const json::object& fields = kv->get_object();
  for (const std::string_view name : {"Namespace", "Partition"}) {
    TRY(const std::string text, text_in(fields, name));
    TRYV(check_is_default(name, text));
  }
  Operation operation;
  TRY(operation.verb, text_in(fields, "Verb"));
  TRY(operation.key, text_in(fields, "Key"));
  TRY(std::string value_text, text_in(fields, "Value"));
  std::erase_if(value_text, [](char c) { return c == '\n' || c == '\r'; });  // the command base64 wraps its lines
  auto bytes = from_base64(value_text);
  if (!bytes) return fail(Code::invalid_argument, "Value is not Base64");
  operation.value = *std::move(bytes);
  TRY(operation.flags, number_in(fields, "Flags"));
  TRY(operation.index, number_in(fields, "Index"));
  return operation;
}

// The published configs, with the changes of the previous operations.
class Planner {
 public:
  Planner(const view::View& view, const service::Call& call, std::uint64_t max_bytes, const InstanceIdentity& who)
      : view_(view), call_(call), caller_(*call.caller), max_bytes_(max_bytes), who_(who) {}

  Result<> run(const Operation& operation);
  Plan take();

  Plan plan;

 private:
  // The current value of a key; nullopt when there is no such config.
  using Entry = std::optional<Shown>;

  Entry find(const std::string& key) const;
  Result<std::vector<view::PackedPtr>> published_below(const std::string& prefix);
  void read(const std::string& text, bool prefix);
  Result<> require(Permission permission, const std::string& key_or_prefix);
  Result<> require_for_key(Permission permission, const std::string& key);

  Result<> get(const Operation& operation);
  Result<> get_tree(const Operation& operation);
  Result<> check(const Operation& operation);
  Result<> set(const Operation& operation);
  Result<> remove(const Operation& operation);
  Result<> remove_tree(const Operation& operation);
  Result<> show(Shown shown, bool with_value);

  const view::View& view_;
  const service::Call& call_;
  const identity::Caller& caller_;
  const std::uint64_t max_bytes_;
  const InstanceIdentity& who_;
  std::size_t in_trees_ = 0;  // number of configs that get-tree and delete-tree have covered
  std::map<std::string, Entry, std::less<>> changed_;
  std::map<std::string, ConfigKey> keys_;  // keys of the changed configs
};

Shown shown_of(const ReleasePtr& release, const identity::Caller& caller) {
  const ReleasePtr shown = service::with_values_for(caller, release);
  return {.key = release->key_text,
          .value = nullptr,
          .flags = release->flags,
          .created = release->created,
          .modified = release->revision,
          .secret = release->secret,
          .gray = !release->gray_name.empty(),
          .release = shown,
          .etag = shown->etag};
}

Planner::Entry Planner::find(const std::string& key) const {
  if (const auto changed = changed_.find(key); changed != changed_.end()) return changed->second;
  const ReleasePtr release = view_.find(key, who_);
  if (!release || release->deleted) return std::nullopt;
  return shown_of(release, caller_);
}

// Without the changes of the previous operations.
Result<std::vector<view::PackedPtr>> Planner::published_below(const std::string& prefix) {
  if (in_trees_ >= kMaxConfigsInTrees) {
    return fail(Code::exhausted,
                fmt::format("the previous operations cover {} keys, and the limit is {}: use several transactions",
                            in_trees_, kMaxConfigsInTrees));
  }
  read(prefix, true);
  std::vector<view::PackedPtr> releases = service::list_readable(view_, caller_, prefix);
  in_trees_ += releases.size();
  return releases;
}

void Planner::read(const std::string& text, bool prefix) {
  const auto known = [&](const view::Interest& one) { return one.prefix == prefix && one.text == text; };
  if (std::ranges::any_of(plan.reads, known) || (!prefix && !ConfigKey::parse(text))) return;
  plan.reads.push_back({.text = text, .prefix = prefix, .after = view_.revision()});
}

// A prefix requires the permission for all keys that could begin with it.
Result<> Planner::require(Permission permission, const std::string& key_or_prefix) {
  const KeyParts place = parts_of(key_or_prefix);
  auto permitted = caller_.require(permission, place.environment, place.application);
  if (!permitted && !plan.refusal) plan.refusal = Plan::Refusal{.permission = permission, .target = key_or_prefix};
  return permitted;
}

// Accepts a key that no config can have: it does not exist.
Result<> Planner::require_for_key(Permission permission, const std::string& key) {
  if (key.empty()) return fail(Code::invalid_argument, "Must provide key");
  if (caller_.may(permission, ConfigKey::of(parts_of(key)))) return {};
  return require(permission, key);
}

Result<> Planner::show(Shown shown, bool with_value) {
  if (!with_value) {
    shown.value.reset();
  } else if (shown.release) {
    shown.value = {shown.release, &service::open_content(call_, *shown.release)};
    plan.has_secrets = plan.has_secrets || shown.release->is_guarded();
  }
  if (shown.value) plan.bytes += shown.value->size();
  if (shown.packed) plan.bytes += shown.packed->content_size();
  if (plan.bytes > max_bytes_) {
    return fail(Code::exhausted,
                fmt::format("the operations read more than {}, the limit of a response: use fewer operations",
                            format_size(max_bytes_)));
  }
  plan.results.push_back(std::move(shown));
  return {};
}

Result<> Planner::get(const Operation& operation) {
  TRYV(require_for_key(Permission::read, operation.key));
  read(operation.key, false);
  auto entry = find(operation.key);
  if (entry && entry->secret) TRYV(require_for_key(Permission::reveal, operation.key));
  if (!entry && operation.verb == "get")
    return fail(Code::not_found, fmt::format("key \"{}\" doesn't exist", operation.key));
  return show(entry ? *std::move(entry) : Shown{.key = operation.key}, true);
}

// Configs that the caller may not read are omitted. That is not a refusal.
Result<> Planner::get_tree(const Operation& operation) {
  TRY(std::vector<view::PackedPtr> releases, published_below(operation.key));
  const auto first = static_cast<std::ptrdiff_t>(plan.results.size());
  for (view::PackedPtr& release : releases) {
    if (changed_.contains(release->key())) continue;
    if (!release->secret() && !release->has_values() && release->gray() == nullptr) {
      const Revision modified = release->revision();
      TRYV(show({.modified = modified, .packed = std::move(release)}, true));
      continue;
    }
    Entry shown = find(std::string(release->key()));
    if (shown && !service::hides(call_, *shown->release)) TRYV(show(*std::move(shown), true));
  }
  const std::size_t sorted = plan.results.size();
  for (auto at = changed_.lower_bound(operation.key); at != changed_.end() && at->first.starts_with(operation.key);
       ++at) {
    if (at->second) TRYV(show(*at->second, true));
  }
  const auto key_text = [](const Shown& one) { return one.packed ? one.packed->key() : std::string_view(one.key); };
  if (plan.results.size() > sorted) std::ranges::sort(plan.results.begin() + first, plan.results.end(), {}, key_text);
  return {};
}

Result<> Planner::check(const Operation& operation) {
  TRYV(require_for_key(Permission::read, operation.key));
  read(operation.key, false);
  auto entry = find(operation.key);
  if (operation.verb == "check-not-exists") {
    if (entry) return fail(Code::conflict, fmt::format("key \"{}\" exists", operation.key));
    return {};
  }
  if (!entry)
    return fail(Code::conflict, fmt::format("failed to check index, key \"{}\" doesn't exist", operation.key));
  if (entry->modified != operation.index || operation.index == 0) {
    return fail(Code::conflict, fmt::format("failed index check for key \"{}\", current modify index {} != {}",
                                            operation.key, entry->modified, operation.index));
  }
  return show(*std::move(entry), false);
}

Result<> Planner::set(const Operation& operation) {
  TRYV(require_for_key(Permission::publish, operation.key));
  TRY(ConfigKey key, ConfigKey::parse(operation.key));
  const auto before = find(operation.key);
  if (operation.verb == "cas") {
    read(operation.key, false);
    if (before ? before->modified != operation.index || operation.index == 0 || before->gray : operation.index != 0)
      return fail(Code::conflict, fmt::format("failed to set key \"{}\", index is stale", operation.key));
  }
  Shown now{.key = operation.key,
            .value = std::make_shared<const std::string>(operation.value),
            .flags = operation.flags,
            .written = true};
  changed_[operation.key] = now;
  keys_.emplace(operation.key, std::move(key));
  return show(std::move(now), false);
}

Result<> Planner::remove(const Operation& operation) {
  TRYV(require_for_key(Permission::remove, operation.key));
  auto key = ConfigKey::parse(operation.key);
  if (!key) return {};
  const auto before = find(operation.key);
  if (operation.verb == "delete-cas") {
    read(operation.key, false);
    if (before && (before->modified != operation.index || operation.index == 0 || before->gray))
      return fail(Code::conflict, fmt::format("failed to delete key \"{}\", index is stale", operation.key));
  }
  changed_[operation.key] = std::nullopt;
  keys_.emplace(operation.key, *std::move(key));
  return {};
}

Result<> Planner::remove_tree(const Operation& operation) {
  TRYV(require(Permission::remove, operation.key));
  TRY(const std::vector<view::PackedPtr> releases, published_below(operation.key));
  for (auto at = changed_.lower_bound(operation.key); at != changed_.end() && at->first.starts_with(operation.key);
       ++at)
    at->second = std::nullopt;
  for (const view::PackedPtr& release : releases) {
    const std::string text(release->key());
    changed_[text] = std::nullopt;
    keys_.emplace(text, ConfigKey::of(parts_of(text)));
  }
  return {};
}

Result<> Planner::run(const Operation& operation) {
  using Act = Result<> (Planner::*)(const Operation&);
  static const std::map<std::string_view, Act> kActs{{"get", &Planner::get},
                                                     {"get-or-empty", &Planner::get},
                                                     {"get-tree", &Planner::get_tree},
                                                     {"check-index", &Planner::check},
                                                     {"check-not-exists", &Planner::check},
                                                     {"set", &Planner::set},
                                                     {"cas", &Planner::set},
                                                     {"delete", &Planner::remove},
                                                     {"delete-cas", &Planner::remove},
                                                     {"delete-tree", &Planner::remove_tree}};
  if (const auto act = kActs.find(operation.verb); act != kActs.end()) return (this->*act->second)(operation);
  if (operation.verb == "lock" || operation.verb == "unlock" || operation.verb == "check-session")
    return fail(Code::invalid_argument, fmt::format("sessions and locks are not supported: {}", operation.verb));
  return fail(Code::invalid_argument, fmt::format("unknown KV verb \"{}\"", operation.verb));
}

Plan Planner::take() {
  for (auto& [text, entry] : changed_) {
    service::Write& write = plan.writes.emplace_back();
    write.key = std::move(keys_.at(text));
    write.remove = !entry;
    if (!entry) continue;
    if (entry->value) write.content = *entry->value;
    write.flags = entry->flags;
  }
  return std::move(plan);
}

}  // namespace

Result<std::vector<Operation>> parse_operations(std::string_view body) {
  TRY(const json::value value, parse_json(body, kLimits));
  if (!value.is_array()) return fail(Code::invalid_argument, "the body must be a JSON array of operations");
  const json::array& all = value.get_array();
  if (all.size() > kMaxOperations) {
    return fail(Code::exhausted,
                fmt::format("Transaction contains too many operations ({} > {})", all.size(), kMaxOperations),
                R"({"limit_bytes":0})");
  }
  std::vector<Operation> operations;
  operations.reserve(all.size());
  for (const json::value& one : all) {
    TRY(Operation operation, operation_of(one));
    operations.push_back(std::move(operation));
  }
  return operations;
}

Plan plan(const std::vector<Operation>& operations, const view::View& view, const service::Call& call,
          std::uint64_t max_bytes, const InstanceIdentity& who) {
  Planner planner(view, call, max_bytes, who);
  for (std::size_t i = 0; i < operations.size(); ++i) {
    if (auto done = planner.run(operations[i]); !done)
      planner.plan.failures.push_back({.operation = i, .what = std::move(done).error().message});
  }
  return planner.take();
}

std::string results_json(const std::vector<Shown>& results) {
  std::string out = R"({"Results":[)";
  for (const Shown& shown : results) {
    if (out.back() != '[') out += ',';
    out += R"({"KV":)";
    if (shown.packed) {
      const ReleasePtr release = shown.packed->unpack();
      append(out, pair_of({}, *release));
    } else {
      append(out, {.key = shown.key,
                   .value = shown.value ? std::string_view(*shown.value) : std::string_view(),
                   .flags = shown.flags,
                   .created = shown.created,
                   .modified = shown.modified});
    }
    out += '}';
  }
  return out += R"(],"Errors":null})";
}

service::AnswerKey results_key(const std::vector<Operation>& operations, const Plan& plan, const view::View& view) {
  service::AnswerKey key("consul transaction");
  for (const Operation& operation : operations)
    key.add(operation.verb).add(operation.key);
  if (plan.has_secrets) key.mark_secret();
  key.add_version(view.loads());
  for (const Shown& shown : plan.results) {
    if (shown.gray) key.add(shown.etag);
    key.add_version(shown.packed ? shown.packed->key() : std::string_view(shown.key)).add_version(shown.modified);
    key.add_version(shown.etag).add_version(shown.value ? "value" : "");
  }
  return key;
}

std::string failures_json(const std::vector<Plan::Failure>& failures) {
  std::string out = R"({"Results":null,"Errors":[)";
  for (const Plan::Failure& failure : failures) {
    if (out.back() != '[') out += ',';
    out += fmt::format(R"({{"OpIndex":{},"What":)", failure.operation);
    append_text(out, failure.what);
    out += '}';
  }
  return out += "]}";
}

}  // namespace cc::api::consul
