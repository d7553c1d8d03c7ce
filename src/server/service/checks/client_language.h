// Guesses a client's programming language from its User-Agent, and the parsers that such programs usually read configs
// with.
#pragma once

#include <span>
#include <string_view>

namespace cc::service {

enum class ClientLanguage { unknown, java, go, python, node, rust };

// `protocol` and `user_agent` are those of Instance.
ClientLanguage detect_client_language(std::string_view protocol, std::string_view user_agent) noexcept;

// Returns parser names as in documents/lint/parser.h, or none if the language is unknown.
std::span<const std::string_view> default_parsers(ClientLanguage language) noexcept;

}  // namespace cc::service
