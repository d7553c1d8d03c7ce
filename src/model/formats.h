// The formats of configs.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "model/types.h"

namespace cc {

// With their names, in the order for lists.
inline constexpr auto kFormatNames =
    std::to_array<std::pair<Format, std::string_view>>({{Format::properties, "properties"},
                                                        {Format::yaml, "yaml"},
                                                        {Format::json, "json"},
                                                        {Format::toml, "toml"},
                                                        {Format::env, "env"},
                                                        {Format::xml, "xml"},
                                                        {Format::text, "text"}});

std::vector<std::string> supported_format_names();

// As format_from_extension(), but text for .env: Nacos stores such files as text, without any check.
Format infer_enforced_format(std::string_view config_name) noexcept;

}  // namespace cc
