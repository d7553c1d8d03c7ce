// Renders templates of Mustache (mustache.5): {{server.port}}, {{#hosts}}…{{/hosts}}.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/result.h"
#include "documents/keys/flat_keys.h"

namespace cc::agent {

// `config_contents`: whole configs by their key, for {{dev/shop/default/motd.txt}}. Values are inserted without HTML
// escapes. An unknown name is an error, also that of a section. Extensions of Mustache: {{#name?}} … {{/name?}} is
// skipped if the name is unknown. {{#*}} repeats a section for each key, and {{#logging.level.*}} for each key below
// that one. Such a section can use {{key}}, {{value}} and {{variable}}, the key as the name of an environment variable.
//
// Returns invalid_argument with the line of an error, or with all unknown names.
Result<std::string> render_template(std::string_view text, const FlatKeyValues& keys,
                                    const std::map<std::string, std::string_view>& config_contents);

}  // namespace cc::agent
