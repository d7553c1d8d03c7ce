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
    std::to_array<std::pair<Format, std::string_view>>({{Format::properties, "properties"},
                                                        {Format::yaml, "yaml"},
                                                        {Format::json, "json"},
                                                        {Format::toml, "toml"},
                                                        {Format::env, "env"},
                                                        {Format::xml, "xml"},
                                                        {Format::text, "text"}});

std::vector<std::string> supported_format_names();

// Like format_from_extension(), but treats .env files as text, because Nacos stores them without validation.
Format infer_enforced_format(std::string_view config_name) noexcept;

}  // namespace cc
