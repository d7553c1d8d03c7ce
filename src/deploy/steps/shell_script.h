// Makes scripts for a shell on a host.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace cc::deploy {

// Quotes the text as one word.
std::string shell_word(std::string_view text);

// Passes `content` to the command before it as standard input: "cat >file" + here_document(content). Adds a newline at
// the end if there is none.
std::string here_document(std::string_view content);

// Names and values of shell variables. A value can be any text without a NUL byte.
using ShellVariables = std::vector<std::pair<std::string_view, std::string>>;

// The variables of both. Of two with the same name, the later one counts.
ShellVariables operator+(ShellVariables first, const ShellVariables& second);

// The value of a variable that is a switch: "yes" or "no".
std::string yes_or_no(bool value);

// A script for bash that sets the variables and calls `function` of deploy/scripts/`file`.sh. A line "source NAME.sh"
// in that file is replaced by the other file. The variables are not exported, so secrets in them reach no process.
// A function begins with `: "${name?}"` for each variable that it needs. If there is no such file, the script fails.
std::string host_script(std::string_view file, std::string_view function, const ShellVariables& variables = {});

// Runs the script with bash as root. It ends at the first command that fails. Uses sudo without a password if the user
// is not root. In "postgresql/VERSION" and "postgresql@VERSION", VERSION is replaced by the version of the host's
// PostgreSQL cluster "main", if it has one.
std::string as_root(std::string_view script);

// Scripts that begin with this can call "http_get ADDRESS PORT PATH". It succeeds on status 200 and prints the body.
// Needs no curl.
inline constexpr std::string_view kHttpGet = R"sh(
http_get() {
  { exec 9<>"/dev/tcp/$1/$2"; } 2>/dev/null || return 1
  printf 'GET %s HTTP/1.0\r\nHost: %s\r\n\r\n' "$3" "$1" >&9
  local answer; answer=$(timeout 10 cat <&9); exec 9>&-
  case "$answer" in HTTP/*" 200 "*) printf '%s\n' "$answer" | sed '1,/^\r*$/d' ;; *) return 1 ;; esac
}
)sh";

// The same with TLS: "https_get ADDRESS:PORT PATH [USER:PASSWORD]". It uses the certificate of the host, and the
// server's certificate must be trusted there. The package openssl is installed on every host.
inline constexpr std::string_view kHttpsGet = R"sh(
https_get() {
  local answer login='' own=''
  if [ -n "${3:-}" ]; then login="Authorization: Basic $(printf %s "$3" | base64 -w0)"; fi
  if [ -e /etc/prometheus/tls/host.key ]; then own='-cert /etc/prometheus/tls/host.pem -key /etc/prometheus/tls/host.key'; fi
  answer=$(printf 'GET %s HTTP/1.0\r\nHost: %s\r\n%s\r\n\r\n' "$2" "$1" "${login:-Accept: */*}" |
    timeout 10 openssl s_client -quiet -verify_return_error -CAfile /etc/ssl/config-center/ca.pem $own -connect "$1" 2>/dev/null || true)
  case "$answer" in HTTP/*" 200 "*) printf '%s\n' "$answer" | sed '1,/^\r*$/d' ;; *) return 1 ;; esac
}
)sh";

}  // namespace cc::deploy
