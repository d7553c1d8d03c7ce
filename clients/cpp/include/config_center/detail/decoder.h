// Not part of the API.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <type_traits>
#include <vector>

#include <nlohmann/json.hpp>

#include "config_center/detail/key_usage.h"
#include "config_center/detail/untyped_text.h"

namespace config_center::detail {

// Tells whether T has members whose names to_json reveals. A map and nlohmann::json take any key.
template <class T, class = void>
inline constexpr bool kRevealsMembers =
    std::is_constructible_v<nlohmann::json, const T&> && !std::is_same_v<T, nlohmann::json> &&
    !std::is_same_v<T, nlohmann::ordered_json>;
template <class T>
inline constexpr bool kRevealsMembers<T, std::void_t<typename T::mapped_type>> = false;

// Decodes the values of one snapshot by T's from_json, and adds what nlohmann/json lacks for configs: the type of the
// member decides how a scalar is read, null counts as a missing key, integers are not cut to fit, and errors name the
// key. C++ cannot list a type's members, so the errors of from_json and the output of to_json reveal them.
template <class T>
class Decoder {
 public:
  explicit Decoder(const std::string& body) {
    Json snapshot = Json::parse(body);
    values_ = std::move(snapshot.at("values"));
    literals_ = snapshot.value("literals", TextByPointer());
    formats_ = snapshot.value("formats", TextByPointer());
  }

  // Call it once. Throws an exception that quotes no value, or one that T's own from_json has thrown.
  T decode() {
    for (;;) {
      try {
        T value = values_.template get<T>();
        if constexpr (std::is_constructible_v<Json, const T&>) {
          const Json decoded(value);
          if (match_names(decoded)) continue;
          check_numbers(values_, decoded, Pointer());
        }
        return value;
      } catch (const Json::exception& error) {
        coerce_or_throw(error);
      }
    }
  }

  // Returns which keys decode() gave to which members. It is empty if T lacks to_json.
  const KeyUsage& key_usage() const { return key_usage_; }

 private:
  using Json = nlohmann::json;
  using Pointer = Json::json_pointer;
  using TextByPointer = std::map<std::string, std::string>;

  // Changes one value or key so that T takes it, or throws.
  void coerce_or_throw(const Json::exception& error) {
    const std::string message = error.what();
    const std::size_t id_end = message.find("] ");
    const std::string reason = message.substr(id_end + 2);
    if (error.id == 403 && supply_required_key(message)) return;
    // Only these messages are known to contain no value: wrong types (302 to 306), a missing element or key.
    const bool is_type_error = error.id >= 302 && error.id <= 306;
    if (error.id == 401 || error.id == 403) throw std::runtime_error(reason);
    if (!is_type_error) throw std::runtime_error("from_json failed with " + message.substr(1, id_end - 1));

    const std::optional<Pointer> path = find_error_path(message);
    if (!path) throw std::runtime_error(reason);
    Json& value = values_.at(*path);
    Json& parent = values_.at(path->parent_pointer());
    if (value.is_null() && parent.is_object()) {
      parent.erase(path->back());
      return;
    }
    const std::string type = value.type_name();
    const auto expects = [&](const std::string& name) { return reason.find("must be " + name) != std::string::npos; };
    // A value is converted only once, in case from_json reads it as two types.
    if (value.is_primitive() && !value.is_null() && converted_.insert(path->to_string()).second) {
      const std::string text = text_as_written(*path), format = format_of(*path);
      const bool untyped = is_untyped(*path);
      Json converted(Json::value_t::discarded);
      if (expects("string")) {
        converted = text;
      } else if (expects("boolean")) {
        if (const auto b = parse_boolean(text, untyped); b && (untyped || format == "yaml")) converted = *b;
      } else if (expects("number")) {
        if (const auto number = parse_non_finite(text, format)) converted = *number;
        if (untyped) converted = Json::parse(decimal_to_json(text), nullptr, /*allow_exceptions=*/false);
      } else if (untyped && !split_lists_.count(path->parent_pointer().to_string())) {
        converted = parse_collection(*path, text, expects("array"));
      }
      if (!converted.is_discarded()) {
        value = std::move(converted);
        if (value.is_structured()) paths_.clear();
        return;
      }
    }
    throw key_error(*path, error.id == 306 ? "type must be object, but is " + type : reason);
  }

  std::string text_as_written(const Pointer& path) const {
    if (const auto literal = literals_.find(path.to_string()); literal != literals_.end()) return literal->second;
    const Json& value = values_.at(path);
    return value.is_string() ? value.get<std::string>() : value.dump();
  }

  // Returns where the snapshot has a value, whose key or parents may have been renamed since.
  Pointer path_as_written(const Pointer& path) const {
    if (path.empty()) return path;
    const auto renamed = written_names_.find(path.to_string());
    return path_as_written(path.parent_pointer()) / (renamed == written_names_.end() ? path.back() : renamed->second);
  }

  std::string format_of(Pointer path) const {
    for (;; path.pop_back()) {
      if (const auto format = formats_.find(path.to_string()); format != formats_.end()) return format->second;
      if (path.empty()) return "json";
    }
  }

  bool is_untyped(const Pointer& path) const {
    const std::string format = format_of(path);
    return format == "env" || format == "properties";
  }

  // Reads untyped text as JSON, or as a comma-separated list. Returns a discarded value if it is neither.
  Json parse_collection(const Pointer& path, const std::string& text, bool is_list) {
    if (is_list && trim(text).rfind('[', 0) != 0) {
      split_lists_.insert(path.to_string());
      return split_at_commas(text);
    }
    Json parsed = Json::parse(text, nullptr, /*allow_exceptions=*/false);
    if (!parsed.is_structured()) return Json(Json::value_t::discarded);
    const Json texts = Json::parse(quote_numbers(text)).flatten();
    for (const auto& item : texts.items()) {
      if (item.value().is_string()) literals_[path.to_string() + item.key()] = item.value().get<std::string>();
    }
    return parsed;
  }

  // Renames an untyped key such as PORT, if the message is "key 'port' not found" and is about its map.
  bool supply_required_key(const std::string& message) {
    const std::size_t begin = message.find('\'') + 1;
    const std::string name = message.substr(begin, message.rfind('\'') - begin);
    if (paths_.empty()) collect_paths(values_, Pointer());
    for (const Pointer& path : paths_) {
      if (!is_same_name(path.back(), name) || !values_.contains(path) || !is_untyped(path)) continue;
      Json& parent = values_.at(path.parent_pointer());
      if (!parent.is_object() || parent.contains(name)) continue;
      // A map takes any key, so only a struct that requires this one changes the error.
      const bool is_required = probe_with_binary({&parent[name]}) != message;
      parent.erase(name);
      if (is_required) {
        rename(path, name);
        return true;
      }
    }
    return false;
  }

  // Finds the unused keys. Returns true if it has renamed an untyped one to the name of a member that has no key.
  bool match_names(const Json& decoded) {
    std::vector<UnusedKey> keys;
    key_usage_ = {};
    compare_keys(values_, decoded, Pointer(), "", keys);
    // to_json can omit a member that from_json reads. That one does not accept binary data.
    std::vector<Json*> values;
    for (const UnusedKey& key : keys) {
      values.push_back(&values_.at(key.path));
    }
    const bool are_all_unused = keys.empty() || probe_with_binary(values).empty();

    bool has_renamed = false;
    for (const UnusedKey& key : keys) {
      if (!are_all_unused && !probe_with_binary({&values_.at(key.path)}).empty()) continue;
      key_usage_.unused.insert(key.name);
      key_usage_.unused_pointers.insert(path_as_written(key.path).to_string());
      if (!is_untyped(key.path)) continue;
      for (const auto& member : key.members->items()) {
        if (is_same_name(member.key(), key.path.back()) &&
            !values_.contains(key.path.parent_pointer() / member.key())) {
          rename(key.path, member.key());
          has_renamed = true;
          break;
        }
      }
    }
    return has_renamed;
  }

  struct UnusedKey {
    Pointer path;
    std::string name;
    const Json* members;  // The struct that lacks the key, as to_json writes it.
  };

  // Notes the members with and without a key, and adds the keys that `decoded` lacks to `keys`.
  void compare_keys(const Json& input, const Json& decoded, const Pointer& path, const std::string& name,
                    std::vector<UnusedKey>& keys) {
    if (input.is_object() && decoded.is_object()) {
      for (const auto& item : input.items()) {
        const Pointer item_path = path / item.key();
        const auto renamed = written_names_.find(item_path.to_string());
        const std::string item_name =
            (path.empty() ? "" : name + ".") + (renamed == written_names_.end() ? item.key() : renamed->second);
        if (!decoded.contains(item.key())) {
          keys.push_back({item_path, item_name, &decoded});
        } else if (!item.value().is_null()) {
          key_usage_.taken[item_path.to_string()] = item_name;
          compare_keys(item.value(), decoded.at(item.key()), item_path, item_name, keys);
        }
      }
      for (const auto& member : decoded.items()) {
        if (!input.contains(member.key()) || input.at(member.key()).is_null())
          key_usage_.missing.insert((path / member.key()).to_string());
      }
    } else if (input.is_array() && decoded.is_array()) {
      for (std::size_t i = 0; i < std::min(input.size(), decoded.size()); ++i) {
        if (input[i].is_structured())
          compare_keys(input[i], decoded[i], path / i, name + "[" + std::to_string(i) + "]", keys);
      }
    }
  }

  void rename(const Pointer& path, const std::string& name) {
    const std::string from = path.to_string(), to = (path.parent_pointer() / name).to_string();
    for (TextByPointer* texts : {&literals_, &formats_}) {
      TextByPointer moved;
      for (auto entry = texts->lower_bound(from); entry != texts->end() && entry->first.rfind(from, 0) == 0; ++entry) {
        const std::string rest = entry->first.substr(from.size());
        if (rest.empty() || rest[0] == '/') moved[to + rest] = entry->second;
      }
      for (const auto& [pointer, text] : moved) {
        (*texts)[pointer] = text;
      }
    }
    formats_[to] = format_of(path);
    written_names_[to] = path.back();
    Json& parent = values_.at(path.parent_pointer());
    parent[name] = std::move(parent.at(path.back()));
    parent.erase(path.back());
    paths_.clear();  // This comes last, because `path` can be one of them.
  }

  // Finds the value that caused a message such as "type must be string, but is number": if that value is replaced by
  // binary data, the message becomes "type must be string, but is binary". JSON_DIAGNOSTICS would name the value, but
  // it changes the layout of nlohmann::json in the whole program.
  std::optional<Pointer> find_error_path(const std::string& message) {
    if (paths_.empty()) collect_paths(values_, Pointer());
    const std::size_t type_begin = message.rfind(' ') + 1, count = paths_.size();
    const std::string type = message.substr(type_begin), expected = message.substr(0, type_begin) + "binary";
    // The search spreads from the last result in both directions, so that a long list is not searched many times.
    for (std::size_t step = 1; step <= count; ++step) {
      const std::size_t i = (last_found_ + (step % 2 ? count - step / 2 : step / 2)) % count;
      if (values_.contains(paths_[i]) && values_.at(paths_[i]).type_name() == type &&
          probe_with_binary({&values_.at(paths_[i])}) == expected) {
        last_found_ = i;
        return paths_[i];
      }
    }
    return std::nullopt;
  }

  // Returns the error of from_json while binary data replaces these values, or "" if there is none.
  std::string probe_with_binary(const std::vector<Json*>& values) {
    std::vector<Json> others(values.size(), Json::binary({}));
    const auto swap_all = [&] {
      for (std::size_t i = 0; i < values.size(); ++i) {
        values[i]->swap(others[i]);
      }
    };
    std::string message;
    swap_all();
    try {
      static_cast<void>(values_.template get<T>());
    } catch (const std::exception& error) {
      message = error.what();
    }
    swap_all();
    return message;
  }

  void collect_paths(const Json& parent, const Pointer& path) {
    for (const auto& item : parent.items()) {
      paths_.push_back(path / item.key());
      if (item.value().is_structured()) collect_paths(item.value(), path / item.key());
    }
  }

  // nlohmann/json converts numbers by static_cast. The loss shows when the decoded value is encoded again.
  static void check_numbers(const Json& input, const Json& decoded, const Pointer& path) {
    if (input.is_object() && decoded.is_object()) {
      for (const auto& item : input.items()) {
        if (decoded.contains(item.key())) check_numbers(item.value(), decoded.at(item.key()), path / item.key());
      }
    } else if (input.is_array() && decoded.is_array()) {
      for (std::size_t i = 0; i < input.size() && !decoded.empty(); ++i) {
        const Json& counterpart = decoded[std::min(i, decoded.size() - 1)];
        const auto matches_input = [&](const Json& element) { return is_same_number(input[i], element); };
        if (!input[i].is_number() || !counterpart.is_number_integer()) {
          check_numbers(input[i], counterpart, path / i);
        } else if (!matches_input(counterpart) && std::none_of(decoded.begin(), decoded.end(), matches_input)) {
          for (const Json& element : decoded) {  // A set has its elements in another order.
            check_numbers(input[i], element, path / i);
          }
        }
      }
    } else if (input.is_boolean() && decoded.is_number()) {
      throw key_error(path, "type must be number, but is boolean");
    } else if (input.is_number() && decoded.is_number() && is_narrowed(input, decoded)) {
      throw key_error(path, decoded.is_number_float() ? "number is too large for its type"
                                                      : "must be an integer in the range of its type");
    }
  }

  // For operator== alone, -1 equals 2^64 - 1.
  static bool is_same_number(const Json& a, const Json& b) {
    return a == b && (a.get<double>() < 0) == (b.get<double>() < 0);
  }

  static bool is_narrowed(const Json& input, const Json& decoded) {
    if (decoded.is_number_float()) return std::isfinite(input.get<double>()) && !std::isfinite(decoded.get<double>());
    if (is_same_number(input, decoded)) return false;
    if (input.is_number_float()) return true;
    // A difference that no cast explains comes from T's own from_json.
    const auto is_cast = [&](auto... types) {
      return ((static_cast<std::uint64_t>(input.get<decltype(types)>()) == decoded.get<std::uint64_t>()) || ...);
    };
    return is_cast(std::int8_t(), std::uint8_t(), std::int16_t(), std::uint16_t(), std::int32_t(), std::uint32_t(),
                   std::uint64_t());
  }

  static std::runtime_error key_error(Pointer path, const std::string& message) {
    std::string text = ": " + message;
    for (; !path.empty(); path.pop_back()) {
      text.insert(0, "." + path.back());
    }
    return std::runtime_error(text.substr(1));
  }

  Json values_;
  TextByPointer literals_, formats_;
  TextByPointer written_names_;                    // of the keys that were renamed
  std::set<std::string> converted_, split_lists_;  // JSON Pointers
  KeyUsage key_usage_;
  std::vector<Pointer> paths_;
  std::size_t last_found_ = 0;
};

}  // namespace config_center::detail
