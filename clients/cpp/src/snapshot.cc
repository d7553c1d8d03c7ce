#include "snapshot.h"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "config_center/detail/watcher.h"

namespace config_center::detail {
namespace {

using Pointer = nlohmann::json::json_pointer;

void add_secret_leaves(const nlohmann::json& value, const Pointer& pointer, const std::set<std::string>& listed,
                       bool is_below_secret, std::vector<Pointer>& leaves) {
  const bool is_secret = is_below_secret || listed.count(pointer.to_string()) > 0;
  if (value.is_structured()) {
    for (const auto& member : value.items()) {
      add_secret_leaves(member.value(), pointer / member.key(), listed, is_secret, leaves);
    }
  } else if (is_secret && !value.is_null()) {
    leaves.push_back(pointer);
  }
}

std::vector<Pointer> secret_leaves(const nlohmann::json& snapshot) {
  std::vector<Pointer> leaves;
  add_secret_leaves(snapshot.at("values"), Pointer(), snapshot.value("secrets", std::set<std::string>{""}), false,
                    leaves);
  return leaves;
}

}  // namespace

std::optional<RawSnapshot> parse_snapshot(const std::string& body) {
  try {
    const auto json = nlohmann::json::parse(body);
    RawSnapshot snapshot;
    snapshot.cursor = json.at("cursor").get<std::string>();
    if (snapshot.cursor.empty() || !json.at("values").is_object()) return std::nullopt;
    snapshot.body = body;
    snapshot.revision = json.value("revision", std::uint64_t{0});
    snapshot.secret = json.value("secret", false);
    snapshot.sources = json.value("sources", std::vector<std::string>());
    snapshot.in_progress = json.value("in_progress", false);
    snapshot.rollback = json.value("rollback", false);
    (void)json.value("secrets", std::set<std::string>());  // It throws now instead of when the secrets are needed.
    return snapshot;
  } catch (const nlohmann::json::exception&) {
    return std::nullopt;  // The message is not used, because it quotes the body.
  }
}

std::vector<std::string> secret_texts(const RawSnapshot& snapshot) {
  if (!snapshot.secret) return {};
  const auto json = nlohmann::json::parse(snapshot.body);
  const auto literals = json.value("literals", nlohmann::json::object());
  std::vector<std::string> texts;
  const auto add = [&](const nlohmann::json& value) {
    texts.push_back(value.is_string() ? value.get<std::string>() : value.dump());
  };
  for (const Pointer& leaf : secret_leaves(json)) {
    add(json.at("values").at(leaf));
    if (literals.contains(leaf.to_string())) add(literals.at(leaf.to_string()));
  }
  return texts;
}

std::optional<std::string> omit_secrets(const RawSnapshot& snapshot) {
  if (!snapshot.secret) return std::nullopt;
  auto json = nlohmann::json::parse(snapshot.body);
  std::vector<std::string> omitted;
  for (const Pointer& leaf : secret_leaves(json)) {
    omitted.push_back(leaf.to_string());
    json.at("values").at(leaf) = "***";
    if (json.contains("literals") && json.at("literals").is_object()) json.at("literals").erase(omitted.back());
  }
  if (omitted.empty()) return std::nullopt;
  return nlohmann::json{{"omitted", omitted}, {"snapshot", json}}.dump();
}

std::optional<RawSnapshot> parse_copy_without_secrets(const std::string& content) {
  try {
    const auto json = nlohmann::json::parse(content);
    auto snapshot = parse_snapshot(json.at("snapshot").dump());
    if (snapshot) snapshot->omitted = json.at("omitted").get<std::vector<std::string>>();
    return snapshot;
  } catch (const nlohmann::json::exception&) {
    return std::nullopt;
  }
}

}  // namespace config_center::detail
