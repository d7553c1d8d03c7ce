// The names of the supported config formats.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "model/types.h"

namespace cc {

// The entries are in display order.
inline constexpr auto kFormatNames =
    std::to_array<std::pair<ConfigFormat, std::string_view>>({{ConfigFormat::properties, "properties"},
                                                              {ConfigFormat::yaml, "yaml"},
                                                              {ConfigFormat::json, "json"},
                                                              {ConfigFormat::toml, "toml"},
                                                              {ConfigFormat::env, "env"},
                                                              {ConfigFormat::xml, "xml"},
                                                              {ConfigFormat::text, "text"}});

std::vector<std::string> supported_format_names();

// Like format_from_extension(), but treats .env files as text, because Nacos stores them without validation.
ConfigFormat infer_validation_format(std::string_view config_name) noexcept;

}  // namespace cc
