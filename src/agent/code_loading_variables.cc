#include "agent/code_loading_variables.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "agent/errors.h"
#include "base/text/text.h"

namespace cc::agent {
namespace {

// docs/reference/agent-rules.md has the same lists.
constexpr auto kCodeLoadingNames = std::to_array<std::string_view>(
    {// Shells, and where programs look for other programs and their start-up files.
     "PATH", "HOME", "SHELL", "XDG_CONFIG_HOME", "BASH_ENV", "BASH_LOADABLES_PATH", "BASHOPTS", "SHELLOPTS", "PS0",
     "PS1", "PS2", "PS4", "PROMPT_COMMAND", "IFS", "CDPATH", "FPATH", "ZDOTDIR",
     // The C library and OpenSSL.
     "GCONV_PATH", "GLIBC_TUNABLES", "OPENSSL_CONF", "OPENSSL_CONF_INCLUDE", "OPENSSL_ENGINES", "OPENSSL_MODULES",
     // Java, and its start scripts.
     "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS", "OPENJ9_JAVA_OPTIONS", "IBM_JAVA_OPTIONS", "JAVA_OPTS",
     "JAVA_OPTIONS", "JVM_OPTS", "CATALINA_OPTS", "MAVEN_OPTS", "GRADLE_OPTS", "JAVA_HOME", "CLASSPATH", "LOADER_PATH",
     "LOADER_MAIN",
     // JavaScript.
     "NODE_OPTIONS", "NODE_PATH", "NODE_REPL_EXTERNAL_MODULE", "NODE_COMPILE_CACHE", "BUN_OPTIONS",
     // Python. A warning filter imports the module of its category.
     "PYTHONPATH", "PYTHONHOME", "PYTHONSTARTUP", "PYTHONUSERBASE", "PYTHONPLATLIBDIR", "PYTHONPYCACHEPREFIX",
     "PYTHONWARNINGS", "PYTHONBREAKPOINT", "PYTHONINSPECT", "PYTHON_PRESITE", "GUNICORN_CMD_ARGS",
     // Ruby, Perl and PHP.
     "RUBYOPT", "RUBYLIB", "RUBYPATH", "RUBYGEMS_GEMDEPS", "GEM_HOME", "GEM_PATH", "BUNDLE_GEMFILE", "PERL5OPT",
     "PERL5LIB", "PERLLIB", "PERL5DB", "PHPRC", "PHP_INI_SCAN_DIR",
     // Erlang, Go and R.
     "ERL_FLAGS", "ERL_AFLAGS", "ERL_ZFLAGS", "ERL_LIBS", "ELIXIR_ERL_OPTIONS", "GOFLAGS", "R_PROFILE",
     "R_PROFILE_USER",
     // Git and SSH.
     "GIT_ASKPASS", "GIT_EXEC_PATH", "GIT_EXTERNAL_DIFF", "GIT_PROXY_COMMAND", "GIT_SSH", "GIT_SSH_COMMAND",
     "SSH_ASKPASS"});

// The case of these does not matter, because npm and ASP.NET Core ignore it.
constexpr auto kCodeLoadingPrefixes = std::to_array<std::string_view>(
    {"LD_", "DYLD_", "BASH_FUNC_", "NPM_CONFIG_", "GIT_CONFIG", "LUA_INIT", "LUA_PATH", "LUA_CPATH",
     // .NET.
     "DOTNET_STARTUP_HOOKS", "DOTNET_ADDITIONAL_DEPS", "DOTNET_SHARED_STORE", "DOTNET_ROOT", "DOTNET_PROFILER",
     "DOTNET_DiagnosticPorts", "DOTNET_GCName", "DOTNET_GCPath", "DOTNET_HOSTINGSTARTUPASSEMBLIES",
     "ASPNETCORE_HOSTINGSTARTUPASSEMBLIES", "CORECLR_", "COMPlus_"});

bool can_load_code(std::string_view name, std::string_view value) {
  // An interactive shell expands ENV and runs that file. But most often it names a stage, such as "production".
  if (name == "ENV") return value.find_first_of("/$`~") != std::string_view::npos;
  return std::ranges::count(kCodeLoadingNames, name) != 0 ||
         std::ranges::any_of(kCodeLoadingPrefixes, [&](std::string_view prefix) {
           return equals_ignore_case(name.substr(0, prefix.size()), prefix);
         });
}

}  // namespace

Result<> check_variables_load_no_code(const RenderedEnvVariables& variables, std::span<const std::string> allowed) {
  for (const auto& [name, value] : variables.values) {
    if (can_load_code(name, value) && std::ranges::count(allowed, name) == 0)
      return fail(errors::AgentVariableLoadsCode{.name = name, .key = variables.key_by_name.at(name)});
  }
  return {};
}

}  // namespace cc::agent
