// Not part of the API.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <type_traits>
#include <vector>

#include <nlohmann/json.hpp>

namespace config_center::detail {

// Decodes the values of one snapshot by T's from_json, and adds what nlohmann/json lacks for configs: errors name
// the key, a text takes a number or a boolean, null counts as a missing key, and integers are not cut to fit.
template <class T>
class Decoder {
 public:
  explicit Decoder(const std::string& body) : body_(body), values_(std::move(Json::parse(body).at("values"))) {}

  // Throws an exception that quotes no value, or one that T's own from_json has thrown.
  T decode() && {
    for (;;) {
      try {
        T value = values_.template get<T>();
        if constexpr (std::is_constructible_v<Json, const T&>) check_numbers(values_, Json(value), Pointer());
        return value;
      } catch (const Json::exception& error) {
        coerce_or_throw(error);
      }
    }
  }

 private:
  using Json = nlohmann::json;
  using Pointer = Json::json_pointer;

  // Changes one value so that T takes it, or throws.
  void coerce_or_throw(const Json::exception& error) {
    const std::string message = error.what();
    const std::size_t id_end = message.find("] ");
    // Only these messages are known to contain no value: wrong types (302 to 306), a missing element or key.
    const bool is_type_error = error.id >= 302 && error.id <= 306;
    if (error.id == 401 || error.id == 403) throw std::runtime_error(message.substr(id_end + 2));
    if (!is_type_error) throw std::runtime_error("from_json failed with " + message.substr(1, id_end - 1));

    const Pointer* path = find_error_path(message);
    if (!path) throw std::runtime_error(message.substr(id_end + 2));
    Json& value = values_.at(*path);
    Json& parent = values_.at(path->parent_pointer());
    if (value.is_null() && parent.is_object()) {
      parent.erase(path->back());
    } else if ((value.is_number() || value.is_boolean()) && message.find("must be string") != std::string::npos) {
      value = value.is_boolean() ? Json(value.dump()) : scalar_text(*path);
    } else if (error.id == 306) {
      throw key_error(*path, std::string("type must be object, but is ") + value.type_name());
    } else {
      throw key_error(*path, message.substr(id_end + 2));
    }
  }

  // Finds the value that caused a message such as "type must be string, but is number": if that value is replaced by
  // binary data, the message becomes "type must be string, but is binary". JSON_DIAGNOSTICS would name the value, but
  // it changes the layout of nlohmann::json in the whole program.
  const Pointer* find_error_path(const std::string& message) {
    if (paths_.empty()) collect_paths(values_, Pointer());
    const std::size_t type_begin = message.rfind(' ') + 1, count = paths_.size();
    const std::string type = message.substr(type_begin), expected = message.substr(0, type_begin) + "binary";
    // The search spreads from the last result in both directions, so that a long list is not searched many times.
    for (std::size_t step = 1; step <= count; ++step) {
      const std::size_t i = (last_found_ + (step % 2 ? count - step / 2 : step / 2)) % count;
      if (values_.contains(paths_[i]) && values_.at(paths_[i]).type_name() == type &&
          probe_with_binary(values_.at(paths_[i])) == expected) {
        last_found_ = i;
        return &paths_[i];
      }
    }
    return nullptr;
  }

  std::string probe_with_binary(Json& value) {
    std::string message;
    Json other = Json::binary({});
    value.swap(other);
    try {
      static_cast<void>(values_.template get<T>());
    } catch (const std::exception& error) {
      message = error.what();
    }
    value.swap(other);
    return message;
  }

  void collect_paths(const Json& parent, const Pointer& path) {
    for (const auto& item : parent.items()) {
      paths_.push_back(path / item.key());
      if (item.value().is_structured()) collect_paths(item.value(), path / item.key());
    }
  }

  // A parsed number has lost its spelling, such as 1.10. So the body is parsed again, with its numbers in quotes.
  const Json& scalar_text(const Pointer& path) {
    if (scalar_texts_.is_null()) {
      std::string quoted;
      for (std::size_t begin = 0, end = 1; begin < body_.size(); begin = end++) {
        const char first = body_[begin];
        const bool number = first == '-' || (first >= '0' && first <= '9');
        if (number) end = body_.find_first_not_of("0123456789+-.eE", begin);
        if (first == '"') {
          while (body_[end] != '"') {
            end += body_[end] == '\\' ? 2U : 1U;
          }
          ++end;
        }
        quoted.append(number, '"').append(body_, begin, end - begin).append(number, '"');
      }
      scalar_texts_ = std::move(Json::parse(quoted).at("values"));
    }
    return scalar_texts_.at(path);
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
    if (decoded.is_number_float()) return !std::isfinite(decoded.get<double>());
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

  const std::string& body_;
  Json values_;
  Json scalar_texts_;
  std::vector<Pointer> paths_;
  std::size_t last_found_ = 0;
};

}  // namespace config_center::detail
