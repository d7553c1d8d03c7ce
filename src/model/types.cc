#include "model/types.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "base/text/utf8.h"
#include "model/errors.h"
#include "model/formats.h"
#include "model/noun.h"

namespace cc {
namespace {

constexpr std::size_t kMaxSegmentBytes = 255;  // limit of file systems for a file name

bool is_whitespace(char32_t c) {
  return c == 0x20 || c == 0xA0 || c == 0x1680 || (c >= 0x2000 && c <= 0x200A) || c == 0x202F || c == 0x205F ||
         c == 0x3000;
}

// Whether the character is invisible, so that two names could look the same. Excludes the joiners U+200C and U+200D:
// Persian and many emoji need them.
bool is_invisible(char32_t c) {
  return c == 0x00AD || c == 0x200B || c == 0x200E || c == 0x200F || (c >= 0x2028 && c <= 0x202E) ||
         (c >= 0x2060 && c <= 0x206F) || c == 0xFEFF || (c & 0xFFFE) == 0xFFFE;
}

}  // namespace

std::string_view to_string(ConfigFormat format) noexcept {
  for (const auto& [known, name] : kFormatNames) {
    if (known == format) return name;
  }
  return "text";
}

Result<ConfigFormat> parse_format(std::string_view text) {
  for (const auto& [format, name] : kFormatNames) {
    if (name == text) return format;
  }
  return fail(errors::UnknownConfigFormat{.format = text});
}

bool is_nacos_config_type(std::string_view type) noexcept {
  constexpr auto kTypes =
      std::to_array<std::string_view>({"properties", "xml", "json", "text", "html", "yaml", "toml", "unset"});
  return std::ranges::find(kTypes, type) != kTypes.end();
}

Result<> validate_nacos_metadata(std::string_view declared_type, std::string_view encrypted_data_key) {
  constexpr std::size_t kMaxTypeBytes = 64, kMaxKeyBytes = 1024;  // as in the tables of Nacos
  const auto validate_field = [](std::string_view name, std::string_view text, std::size_t max_bytes) -> Result<> {
    const auto is_plain = [](char c) { return c > ' ' && c <= '~' && c != '"' && c != '\\'; };
    if (text.size() <= max_bytes && std::ranges::all_of(text, is_plain)) return {};
    return fail(errors::InvalidDeclaredValue{.name = name, .limit = max_bytes});
  };
  TRYV(validate_field("type", declared_type, kMaxTypeBytes));
  return validate_field("encryptedDataKey", encrypted_data_key, kMaxKeyBytes);
}

ConfigFormat format_from_extension(std::string_view config_name) noexcept {
  const std::size_t dot = config_name.rfind('.');
  if (dot == std::string_view::npos) return ConfigFormat::text;
  const std::string_view extension = config_name.substr(dot + 1);
  if (equals_ignore_case(extension, "yml")) return ConfigFormat::yaml;
  for (const auto& [format, name] : kFormatNames) {
    if (equals_ignore_case(extension, name)) return format;
  }
  const std::string_view file_name = config_name.substr(config_name.rfind('/') + 1);  // npos + 1 is 0
  return file_name.starts_with(".env.") ? ConfigFormat::env : ConfigFormat::text;
}

ConfigFormat infer_validation_format(std::string_view config_name) noexcept {
  const ConfigFormat inferred = format_from_extension(config_name);
  return inferred == ConfigFormat::env ? ConfigFormat::text : inferred;
}

std::vector<std::string> supported_format_names() {
  std::vector<std::string> names;
  names.reserve(kFormatNames.size());
  for (const auto& [format, name] : kFormatNames)
    names.emplace_back(name);
  return names;
}

std::string_view media_type(ConfigFormat format) noexcept {
  switch (format) {
    case ConfigFormat::properties:
      return "text/x-java-properties; charset=utf-8";
    case ConfigFormat::yaml:
      return "application/yaml";
    case ConfigFormat::json:
      return "application/json";
    case ConfigFormat::toml:
      return "application/toml";
    case ConfigFormat::xml:
      return "application/xml";
    case ConfigFormat::text:
    case ConfigFormat::env:
      break;
  }
  return "text/plain; charset=utf-8";
}

Result<> validate_display_text(std::string_view text, std::string_view field_name) {
  if (const std::size_t pos = find_invalid_utf8(text); pos != std::string_view::npos) {
    return fail(errors::NameNotUtf8{.what = localize_noun(field_name), .name = text, .byte = pos + 1});
  }
  for (std::size_t pos = 0; pos < text.size();) {
    const auto [c, bytes] = decode_first_utf8_char(text.substr(pos));
    if (is_control_char(c) || is_invisible(c)) {
      const std::string character = fmt::format("U+{:04X}", static_cast<std::uint32_t>(c));
      if (is_control_char(c))
        return fail(errors::NameHasControlCharacter{
            .what = localize_noun(field_name), .name = text, .character = character, .byte = pos + 1});
      return fail(errors::NameHasInvisibleCharacter{
          .what = localize_noun(field_name), .name = text, .character = character, .byte = pos + 1});
    }
    pos += bytes;
  }
  return {};
}

Result<> validate_name(std::string_view name, std::string_view field_name, std::size_t max_bytes) {
  if (name.empty()) return fail(errors::NameEmpty{.what = localize_noun(field_name)});
  if (name.size() > max_bytes) {
    return fail(
        errors::NameTooLong{.what = localize_noun(field_name), .name = name, .size = name.size(), .limit = max_bytes});
  }
  if (name == "." || name == "..") {
    return fail(errors::NameOnlyDots{.what = localize_noun(field_name), .name = name});
  }
  // Fast path: every read validates names, and most are plain ASCII.
  if (std::ranges::all_of(name, [](char c) { return c > ' ' && c <= '~' && c != '/'; })) return {};
  TRYV(validate_display_text(name, field_name));
  char32_t last = 0;
  for (std::size_t pos = 0; pos < name.size();) {
    const auto [c, bytes] = decode_first_utf8_char(name.substr(pos));
    if (c == '/') return fail(errors::NameHasSlash{.what = localize_noun(field_name), .name = name});
    if (pos == 0 && is_whitespace(c)) {
      return fail(errors::NameBeginsWithBlank{.what = localize_noun(field_name), .name = name});
    }
    last = c;
    pos += bytes;
  }
  if (is_whitespace(last)) {
    return fail(errors::NameEndsWithBlank{.what = localize_noun(field_name), .name = name});
  }
  return {};
}

Result<> validate_config_name(std::string_view name) {
  if (name.empty()) return fail(errors::ConfigNameEmpty{});
  if (const std::size_t max_bytes = SizeLimits{}.max_config_name_bytes; name.size() > max_bytes) {
    return fail(errors::ConfigNameTooLong{.name = name, .size = name.size(), .limit = max_bytes});
  }
  for (std::size_t from = 0; from <= name.size();) {
    const std::size_t to = std::min(name.find('/', from), name.size());
    const std::string_view segment = name.substr(from, to - from);
    from = to + 1;
    if (segment.empty()) {
      return fail(errors::ConfigNameEmptySegment{.name = name});
    }
    TRYV(validate_name(segment, "segment of the config name", kMaxSegmentBytes));
  }
  return {};
}

Result<> validate(const ConfigAddress& address) {
  TRYV(validate_name(address.environment, "environment"));
  TRYV(validate_name(address.application, "application"));
  TRYV(validate_name(address.cluster, "cluster"));
  return validate_config_name(address.name);
}

ConfigAddressParts split_config_address(std::string_view address) noexcept {
  ConfigAddressParts parts;
  for (std::string_view* part : {&parts.environment, &parts.application, &parts.cluster}) {
    const std::size_t slash = address.find('/');
    if (slash == std::string_view::npos) break;
    *part = address.substr(0, slash);
    address.remove_prefix(slash + 1);
  }
  parts.name = address;
  return parts;
}

Result<ConfigAddress> ConfigAddress::parse(std::string_view text) {
  if (std::ranges::count(text, '/') < 3) {
    return fail(errors::InvalidConfigKey{.text = text});
  }
  ConfigAddress address = from_parts(split_config_address(text));
  TRYV(validate(address));
  return address;
}

ConfigAddress ConfigAddress::from_parts(const ConfigAddressParts& parts) {
  return {.environment = std::string(parts.environment),
          .application = std::string(parts.application),
          .cluster = std::string(parts.cluster),
          .name = std::string(parts.name)};
}

std::string ConfigAddress::to_string() const {
  std::string text;
  text.reserve(environment.size() + application.size() + cluster.size() + name.size() + 3);
  for (const std::string* part : {&environment, &application, &cluster})
    text.append(*part) += '/';
  text += name;
  return text;
}

void mark_unloadable(Release& release, std::string_view cause) {
  release.load_error =
      std::make_shared<const Error>(errors::ConfigUnloadable{.address = release.address_text, .cause = cause});
  release.content = "";
  release.size_bytes = 0;
  release.revealed_copy = nullptr;
  release.overlay = nullptr;
}

}  // namespace cc
