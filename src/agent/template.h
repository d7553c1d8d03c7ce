// Renders templates of Mustache (mustache.5): {{server.port}}, {{#hosts}}…{{/hosts}}.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/result.h"
#include "documents/keys/flat_keys.h"

namespace cc::agent {

// `config_contents` maps addresses to whole configs, for {{dev/shop/default/motd.txt}}. Values are not HTML-escaped. An
// unknown variable or section name is an error. Mustache is extended as follows:
// * {{#name?}} … {{/name?}} is skipped if the name is unknown.
// * {{#*}} repeats for every key, and {{#logging.level.*}} for every key under that prefix. Such a section can use
//   {{key}}, {{value}} and {{variable}}, which is the key as an environment variable name.
//
// Fails with invalid_argument, giving the line of the error or all unknown names.
Result<std::string> render_template(std::string_view text, const FlatKeyValues& key_values,
                                    const std::map<std::string, std::string_view>& config_contents);

}  // namespace cc::agent
