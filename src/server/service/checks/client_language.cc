#include "server/service/checks/client_language.h"

#include <algorithm>
#include <utility>

namespace cc::service {

ClientLanguage detect_client_language(std::string_view protocol, std::string_view user_agent) noexcept {
  static constexpr std::pair<std::string_view, ClientLanguage> kMarkers[] = {
      {"Java", ClientLanguage::java},     {"Apache-HttpClient", ClientLanguage::java},
      {"okhttp", ClientLanguage::java},   {"Go-http-client", ClientLanguage::go},
      {"Nacos-Go", ClientLanguage::go},   {"Python", ClientLanguage::python},
      {"python", ClientLanguage::python}, {"aiohttp", ClientLanguage::python},
      {"Nodejs", ClientLanguage::node},   {"node-fetch", ClientLanguage::node},
      {"undici", ClientLanguage::node},   {"axios", ClientLanguage::node},
      {"reqwest", ClientLanguage::rust},  {"hyper", ClientLanguage::rust},
  };
  if (protocol == "spring") return ClientLanguage::java;
  if (user_agent == "node") return ClientLanguage::node;
  const auto* const marker =
      std::ranges::find_if(kMarkers, [&](const auto& entry) { return user_agent.contains(entry.first); });
  return marker == std::end(kMarkers) ? ClientLanguage::unknown : marker->second;
}

std::span<const std::string_view> default_parsers(ClientLanguage language) noexcept {
  static constexpr std::string_view kJava[] = {"spring-boot", "java-properties", "jackson"};
  static constexpr std::string_view kGo[] = {"go-yaml", "go-json", "go-toml", "go-toml-burntsushi"};
  static constexpr std::string_view kPython[] = {"pyyaml", "python-json", "tomllib"};
  static constexpr std::string_view kNode[] = {"js-yaml@4", "js-yaml@5", "javascript-json", "smol-toml"};
  static constexpr std::string_view kRust[] = {"serde_yaml", "serde_json", "rust-toml"};
  switch (language) {
    case ClientLanguage::java:
      return kJava;
    case ClientLanguage::go:
      return kGo;
    case ClientLanguage::python:
      return kPython;
    case ClientLanguage::node:
      return kNode;
    case ClientLanguage::rust:
      return kRust;
    case ClientLanguage::unknown:
      break;
  }
  return {};
}

}  // namespace cc::service
