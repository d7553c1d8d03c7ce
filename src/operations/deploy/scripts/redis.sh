#!/bin/bash
# The client for Redis and its sentinels. `redis_shell_variables` (files/cache.h) has the variables.

# redis_cli ARGUMENTS
# The password is in the environment, because all users can read the arguments of a process.
redis_cli() {
  : "${redis_password?}" "${redis_port?}" "${redis_ca?}"
  local options=()
  [[ -z "$redis_ca" ]] || options=(--tls --cacert "$redis_ca")
  REDISCLI_AUTH=$redis_password timeout 10 redis-cli "${options[@]}" -p "$redis_port" "$@"
}
