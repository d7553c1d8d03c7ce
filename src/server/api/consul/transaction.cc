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
#include "server/service/reads/readable_configs.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::api::consul {
namespace {

namespace json = boost::json;

constexpr std::size_t kMaxOperations = 128;
constexpr JsonLimits kLimits{.max_bytes = 2u << 20, .max_values = 16 * kMaxOperations};

// Like Go, ignores the case of names, and takes the last member that matches. Null if there is none.
const json::value* find_member(const json::object& object, std::string_view name) {
  const json::value* found = nullptr;
  for (const json::key_value_pair& member : object) {
    if (equals_ignore_case(member.key(), name)) found = &member.value();
  }
  return found;
}

Result<std::string> get_string(const json::object& object, std::string_view name) {
  const json::value* const value = find_member(object, name);
  if (value == nullptr || value->is_null()) return std::string();
  if (!value->is_string()) return fail(Code::invalid_argument, fmt::format("{} is not a string", name));
  return std::string(value->get_string());
}

Result<std::uint64_t> get_uint(const json::object& object, std::string_view name) {
  const json::value* const value = find_member(object, name);
  if (value == nullptr || value->is_null()) return 0;
  boost::system::error_code parse_error;
  const auto number = value->to_number<std::uint64_t>(parse_error);
  if (parse_error) return fail(Code::invalid_argument, fmt::format("{} is not a number of at least 0", name));
  return number;
}

Result<TxnOperation> parse_operation(const json::value& value) {
  const json::object* const object = value.if_object();
  const json::value* const kv = object == nullptr ? nullptr : find_member(*object, "KV");
  if (kv == nullptr || !kv->is_object())
    return fail(Code::invalid_argument, "only operations on KV are supported: {\"KV\":{\"Verb\":…,\"Key\":…}}");
  const json::object& fields = kv->get_object();
  for (const std::string_view name : {"Namespace", "Partition"}) {
    TRY(const std::string text, get_string(fields, name));
    TRYV(require_default_namespace(name, text));
  }
  TxnOperation operation;
  TRY(operation.verb, get_string(fields, "Verb"));
  TRY(operation.key, get_string(fields, "Key"));
  TRY(std::string value_text, get_string(fields, "Value"));
  std::erase_if(value_text, [](char c) { return c == '\n' || c == '\r'; });  // the command base64 wraps its lines
  auto bytes = from_base64(value_text);
  if (!bytes) return fail(Code::invalid_argument, "Value is not Base64");
  operation.value = *std::move(bytes);
  TRY(operation.flags, get_uint(fields, "Flags"));
  TRY(operation.index, get_uint(fields, "Index"));
  return operation;
}

// The published configs, with the changes of the previous operations.
class Planner {
 public:
  Planner(const view::ConfigView& view, const service::RequestContext& ctx, std::uint64_t max_bytes)
      : view_(view), ctx_(ctx), caller_(*ctx.caller), max_bytes_(max_bytes) {}

  Result<> run(const TxnOperation& operation);
  TxnPlan take();

  TxnPlan plan;

 private:
  // The current value of a key; nullopt when there is no such config.
  using Entry = std::optional<TxnResult>;

  Entry find(const std::string& key) const;
  // A compare-and-swap must not be based on what only this instance sees.
  bool sees_candidate(const std::string& key) const;
  Result<std::vector<view::PackedReleasePtr>> list_tree(const std::string& prefix, view::TombstonePolicy tombstones);
  void track_read(const std::string& text, bool prefix);
  // Notes that the client has named the index of the published config, so that its write is a compare-and-set.
  void track_comparison(const std::string& key, const Entry& entry);
  Result<> require(Permission permission, const std::string& key_or_prefix);
  Result<> require_for_key(Permission permission, const std::string& key);

  Result<> get(const TxnOperation& operation);
  Result<> get_tree(const TxnOperation& operation);
  Result<> check(const TxnOperation& operation);
  Result<> set(const TxnOperation& operation);
  Result<> remove(const TxnOperation& operation);
  Result<> remove_tree(const TxnOperation& operation);
  Result<> add_result(TxnResult result, bool with_value);

  const view::ConfigView& view_;
  const service::RequestContext& ctx_;
  const identity::Caller& caller_;
  const std::uint64_t max_bytes_;
  std::size_t tree_config_count_ = 0;  // number of configs that get-tree and delete-tree have covered
  std::map<std::string, Entry, std::less<>> changed_;
  std::map<std::string, Revision> compared_;
};

TxnResult make_result(const ReleasePtr& release, const identity::Caller& caller) {
  const ReleasePtr visible = service::decrypt_values_if_permitted(caller, release);
  return {.key = release->address_text,
          .value = nullptr,
          .flags = release->consul_flags,
          .create_index = release->create_revision,
          .modify_index = release->revision,
          .is_candidate = release->is_candidate,
          .release = visible,
          .etag = visible->etag};
}

Planner::Entry Planner::find(const std::string& key) const {
  if (const auto changed = changed_.find(key); changed != changed_.end()) return changed->second;
  const ReleasePtr release = view_.find(key, ctx_.instance);
  if (!release || release->deleted) return std::nullopt;
  return make_result(release, caller_);
}

bool Planner::sees_candidate(const std::string& key) const {
  const ReleasePtr release = changed_.contains(key) ? nullptr : view_.find(key, ctx_.instance);
  return release && release->is_candidate;
}

// Without the changes of the previous operations.
Result<std::vector<view::PackedReleasePtr>> Planner::list_tree(const std::string& prefix,
                                                               view::TombstonePolicy tombstones) {
  if (tree_config_count_ >= kMaxTreeKeysPerTxn) {
    return fail(Code::exhausted,
                fmt::format("the previous operations cover {} keys, and the limit is {}: use several transactions",
                            tree_config_count_, kMaxTreeKeysPerTxn));
  }
  track_read(prefix, true);
  std::vector<view::PackedReleasePtr> releases = service::list_readable_configs(view_, caller_, prefix, tombstones);
  tree_config_count_ += releases.size();
  return releases;
}

void Planner::track_read(const std::string& text, bool prefix) {
  const auto known = [&](const view::WatchKey& item) { return item.is_prefix == prefix && item.address == text; };
  if (std::ranges::any_of(plan.read_set, known) || (!prefix && !ConfigAddress::parse(text))) return;
  plan.read_set.push_back({.address = text, .is_prefix = prefix, .after_revision = view_.revision()});
}

void Planner::track_comparison(const std::string& key, const Entry& entry) {
  if (!changed_.contains(key) && !sees_candidate(key)) compared_.emplace(key, entry ? entry->modify_index : 0);
}

// A prefix requires the permission for all keys that could begin with it.
Result<> Planner::require(Permission permission, const std::string& key_or_prefix) {
  const ConfigAddressParts scope = split_config_address(key_or_prefix);
  auto permitted = caller_.require_permission(permission, scope.environment, scope.application);
  if (!permitted && !plan.denial) plan.denial = TxnPlan::Denial{.permission = permission, .target = key_or_prefix};
  return permitted;
}

// Accepts a key that no config can have: it does not exist.
Result<> Planner::require_for_key(Permission permission, const std::string& key) {
  if (key.empty()) return fail(Code::invalid_argument, "Must provide key");
  if (caller_.has_permission(permission, ConfigAddress::from_parts(split_config_address(key)))) return {};
  return require(permission, key);
}

Result<> Planner::add_result(TxnResult result, bool with_value) {
  if (!with_value) {
    result.value.reset();
  } else if (result.release) {
    if (auto served = service::release_for_recipient(caller_, result.release, service::Recipient::program); !served) {
      TRYV(require(Permission::reveal, result.key));  // so that a denial is audited
      return fail(std::move(served).error());
    }
    result.value = {result.release, &service::reveal_content(ctx_, *result.release)};
    plan.has_secrets = plan.has_secrets || result.release->requires_reveal_permission();
  }
  if (result.value) plan.value_bytes += result.value->size();
  if (result.packed_release) plan.value_bytes += result.packed_release->content_size();
  if (plan.value_bytes > max_bytes_) {
    return fail(Code::exhausted,
                fmt::format("the operations read more than {}, the limit of a response: use fewer operations",
                            format_byte_size(max_bytes_)));
  }
  plan.results.push_back(std::move(result));
  return {};
}

Result<> Planner::get(const TxnOperation& operation) {
  TRYV(require_for_key(Permission::read, operation.key));
  track_read(operation.key, false);
  auto entry = find(operation.key);
  if (!entry && operation.verb == "get")
    return fail(Code::not_found, fmt::format("key \"{}\" doesn't exist", operation.key));
  return add_result(entry ? *std::move(entry) : TxnResult{.key = operation.key}, true);
}

// Configs that the caller may not read are omitted, which does not count as a denial.
Result<> Planner::get_tree(const TxnOperation& operation) {
  TRY(std::vector<view::PackedReleasePtr> releases, list_tree(operation.key, view::TombstonePolicy::with_overlay));
  const auto first = static_cast<std::ptrdiff_t>(plan.results.size());
  for (view::PackedReleasePtr& release : releases) {
    if (changed_.contains(release->address())) continue;
    if (!release->is_restricted() && release->overlay() == nullptr) {
      const Revision modified = release->revision();
      TRYV(add_result({.modify_index = modified, .packed_release = std::move(release)}, true));
      continue;
    }
    Entry result = find(std::string(release->address()));
    if (!result) continue;
    // What is withheld only from the site fails the read, as it does there, because the program needs it.
    const ConfigAddress& address = result->release->address;
    if (!service::is_hidden_from_caller(ctx_, *result->release) ||
        caller_.has_permission_anywhere(Permission::reveal, address.environment, address.application))
      TRYV(add_result(*std::move(result), true));
  }
  const std::size_t sorted = plan.results.size();
  for (auto it = changed_.lower_bound(operation.key); it != changed_.end() && it->first.starts_with(operation.key);
       ++it) {
    if (it->second) TRYV(add_result(*it->second, true));
  }
  if (plan.results.size() > sorted)
    std::ranges::sort(plan.results.begin() + first, plan.results.end(), {}, &TxnResult::address);
  return {};
}

Result<> Planner::check(const TxnOperation& operation) {
  TRYV(require_for_key(Permission::read, operation.key));
  track_read(operation.key, false);
  auto entry = find(operation.key);
  track_comparison(operation.key, entry);
  if (operation.verb == "check-not-exists") {
    if (entry) return fail(Code::conflict, fmt::format("key \"{}\" exists", operation.key));
    return {};
  }
  if (!entry)
    return fail(Code::conflict, fmt::format("failed to check index, key \"{}\" doesn't exist", operation.key));
  if (entry->modify_index != operation.index || operation.index == 0) {
    return fail(Code::conflict, fmt::format("failed index check for key \"{}\", current modify index {} != {}",
                                            operation.key, entry->modify_index, operation.index));
  }
  return add_result(*std::move(entry), false);
}

Result<> Planner::set(const TxnOperation& operation) {
  TRYV(require_for_key(Permission::publish, operation.key));
  TRYV(ConfigAddress::parse(operation.key));
  const auto before = find(operation.key);
  if (operation.verb == "cas") {
    track_read(operation.key, false);
    track_comparison(operation.key, before);
    if (sees_candidate(operation.key) ||
        (before ? before->modify_index != operation.index || operation.index == 0 : operation.index != 0))
      return fail(Code::conflict, fmt::format("failed to set key \"{}\", index is stale", operation.key));
  }
  TxnResult updated{.key = operation.key,
                    .value = std::make_shared<const std::string>(operation.value),
                    .flags = operation.flags,
                    .is_written_by_txn = true};
  changed_[operation.key] = updated;
  return add_result(std::move(updated), false);
}

Result<> Planner::remove(const TxnOperation& operation) {
  TRYV(require_for_key(Permission::remove, operation.key));
  if (!ConfigAddress::parse(operation.key)) return {};
  const auto before = find(operation.key);
  if (operation.verb == "delete-cas") {
    track_read(operation.key, false);
    track_comparison(operation.key, before);
    if (sees_candidate(operation.key) || (before && (before->modify_index != operation.index || operation.index == 0)))
      return fail(Code::conflict, fmt::format("failed to delete key \"{}\", index is stale", operation.key));
  }
  changed_[operation.key] = std::nullopt;
  return {};
}

Result<> Planner::remove_tree(const TxnOperation& operation) {
  TRYV(require(Permission::remove, operation.key));
  TRY(const std::vector<view::PackedReleasePtr> releases, list_tree(operation.key, view::TombstonePolicy::omit));
  for (auto it = changed_.lower_bound(operation.key); it != changed_.end() && it->first.starts_with(operation.key);
       ++it)
    it->second = std::nullopt;
  for (const view::PackedReleasePtr& release : releases)
    changed_[std::string(release->address())] = std::nullopt;
  return {};
}

Result<> Planner::run(const TxnOperation& operation) {
  using Handler = Result<> (Planner::*)(const TxnOperation&);
  static const std::map<std::string_view, Handler> kHandlers{{"get", &Planner::get},
                                                             {"get-or-empty", &Planner::get},
                                                             {"get-tree", &Planner::get_tree},
                                                             {"check-index", &Planner::check},
                                                             {"check-not-exists", &Planner::check},
                                                             {"set", &Planner::set},
                                                             {"cas", &Planner::set},
                                                             {"delete", &Planner::remove},
                                                             {"delete-cas", &Planner::remove},
                                                             {"delete-tree", &Planner::remove_tree}};
  if (const auto it = kHandlers.find(operation.verb); it != kHandlers.end()) return (this->*it->second)(operation);
  if (operation.verb == "lock" || operation.verb == "unlock" || operation.verb == "check-session")
    return fail(Code::invalid_argument, fmt::format("sessions and locks are not supported: {}", operation.verb));
  return fail(Code::invalid_argument, fmt::format("unknown KV verb \"{}\"", operation.verb));
}

TxnPlan Planner::take() {
  for (auto& [text, entry] : changed_) {
    service::ProposedEdit& write = plan.writes.emplace_back();
    write.address = ConfigAddress::from_parts(split_config_address(text));
    write.source = service::Removal{};
    if (const auto compared = compared_.find(text); compared != compared_.end())
      write.expected_revision = service::ExpectedRevision(compared->second);
    if (!entry) continue;
    write.source = service::NewContent{.text = entry->value ? std::string(*entry->value) : ""};
    write.consul_flags = entry->flags;
  }
  return std::move(plan);
}

}  // namespace

Result<std::vector<TxnOperation>> parse_operations(std::string_view body) {
  TRY(const json::value value, parse_json(body, kLimits));
  if (!value.is_array()) return fail(Code::invalid_argument, "the body must be a JSON array of operations");
  const json::array& items = value.get_array();
  if (items.size() > kMaxOperations) {
    return fail(Code::exhausted,
                fmt::format("Transaction contains too many operations ({} > {})", items.size(), kMaxOperations),
                R"({"limit_bytes":0})");
  }
  std::vector<TxnOperation> operations;
  operations.reserve(items.size());
  for (const json::value& item : items) {
    TRY(TxnOperation operation, parse_operation(item));
    operations.push_back(std::move(operation));
  }
  return operations;
}

TxnPlan plan_transaction(const std::vector<TxnOperation>& operations, const view::ConfigView& view,
                         const service::RequestContext& ctx, std::uint64_t max_value_bytes) {
  Planner planner(view, ctx, max_value_bytes);
  for (std::size_t i = 0; i < operations.size(); ++i) {
    if (auto done = planner.run(operations[i]); !done)
      planner.plan.failures.push_back({.operation_index = i, .message = std::move(done).error().message});
  }
  return planner.take();
}

std::string render_results_json(const std::vector<TxnResult>& results) {
  std::string out = R"({"Results":[)";
  for (const TxnResult& result : results) {
    if (out.back() != '[') out += ',';
    out += R"({"KV":)";
    if (result.packed_release) {
      const ReleasePtr release = result.packed_release->unpack();
      append_kv_pair(out, make_kv_pair({}, *release));
    } else {
      append_kv_pair(out, {.key = result.key,
                           .value = result.value ? std::string_view(*result.value) : std::string_view(),
                           .flags = result.flags,
                           .create_index = result.create_index,
                           .modify_index = result.modify_index});
    }
    out += '}';
  }
  return out += R"(],"Errors":null})";
}

service::ResponseCacheKey txn_response_cache_key(const std::vector<TxnOperation>& operations, const TxnPlan& plan,
                                                 const view::ConfigView& view) {
  service::ResponseCacheKey key("consul transaction");
  for (const TxnOperation& operation : operations)
    key.add_parameter(operation.verb).add_parameter(operation.key);
  if (plan.has_secrets) key.mark_secret();
  key.add_version(view.load_generation());
  for (const TxnResult& result : plan.results) {
    if (result.is_candidate) key.add_parameter(result.etag);
    key.add_version(result.address()).add_version(result.modify_index);
    key.add_version(result.etag).add_version(result.value ? "value" : "");
  }
  return key;
}

std::string render_failures_json(const std::vector<TxnPlan::Failure>& failures) {
  std::string out = R"({"Results":null,"Errors":[)";
  for (const TxnPlan::Failure& failure : failures) {
    if (out.back() != '[') out += ',';
    out += fmt::format(R"({{"OpIndex":{},"What":)", failure.operation_index);
    append_json_string(out, failure.message);
    out += '}';
  }
  return out += "]}";
}

}  // namespace cc::api::consul
