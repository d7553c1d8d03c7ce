#!/bin/bash
# HTTP requests without curl, which a host may not have. Both succeed on status 200 and print the body.

# http_get ADDRESS PORT PATH
http_get() {
  { exec 9<>"/dev/tcp/$1/$2"; } 2>/dev/null || return 1
  printf 'GET %s HTTP/1.0\r\nHost: %s\r\n\r\n' "$3" "$1" >&9
  local response
  response=$(timeout 10 cat <&9)
  exec 9>&-
  body_if_ok "$response"
}

# https_get ADDRESS:PORT PATH [USER:PASSWORD]
# Presents the certificate of the host, and trusts the CA of the installation. Every host has the package openssl.
https_get() {
  local response header='Accept: */*' own=()
  [[ -z "${3:-}" ]] || header="Authorization: Basic $(printf %s "$3" | base64 -w0)"
  [[ ! -e /etc/prometheus/tls/host.key ]] || own=(-cert /etc/prometheus/tls/host.pem -key /etc/prometheus/tls/host.key)
  response=$(printf 'GET %s HTTP/1.0\r\nHost: %s\r\n%s\r\n\r\n' "$2" "$1" "$header" |
    timeout 10 openssl s_client -quiet -verify_return_error -CAfile /etc/ssl/config-center/ca.pem "${own[@]}" -connect "$1" 2>/dev/null || true)
  body_if_ok "$response"
}

body_if_ok() {
  [[ "${1%%$'\n'*}" == HTTP/*" 200 "* ]] || return 1
  printf '%s\n' "$1" | sed '1,/^\r*$/d'
}
