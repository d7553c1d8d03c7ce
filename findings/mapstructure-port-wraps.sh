#!/usr/bin/env bash
# mapstructure is the decoder below viper and koanf. In its strict mode it refuses a text for a number, and -1 for an
# unsigned one. But a number that is too large for its field loses its high bits, and a fraction is cut off, both without
# an error. encoding/json refuses all three for the same struct.
# For a configuration center: a wrong port is "applied", and a rate of 0.5 turns a limit off. Our library for Go has a hook
# that refuses these values (clients/go/decode.go).
# Seen:
#   github.com/go-viper/mapstructure/v2 v2.6.0
#   {"port": 70000}: mapstructure {Port:4464 Rate:0}, refused false; encoding/json refused true
#   {"port": -1}: mapstructure {Port:0 Rate:0}, refused true; encoding/json refused true
#   {"rate": 0.5}: mapstructure {Port:0 Rate:0}, refused false; encoding/json refused true
set -euo pipefail
script=$(realpath "$0")
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"

cat > main.go <<'GO'
package main

import (
	"encoding/json"
	"fmt"

	"github.com/go-viper/mapstructure/v2"
)

type Config struct {
	Port uint16
	Rate int
}

func main() {
	for _, text := range []string{`{"port": 70000}`, `{"port": -1}`, `{"rate": 0.5}`} {
		var values map[string]any
		if err := json.Unmarshal([]byte(text), &values); err != nil {
			panic(err)
		}
		var decoded, standard Config
		refused := mapstructure.Decode(values, &decoded) != nil
		fmt.Printf("%s: mapstructure %+v, refused %t; encoding/json refused %t\n",
			text, decoded, refused, json.Unmarshal([]byte(text), &standard) != nil)
	}
}
GO
go mod init surprise
go get github.com/go-viper/mapstructure/v2@v2.6.0
{ go list -m github.com/go-viper/mapstructure/v2; go run .; } | tee seen
diff <(sed -n 's/^#   //p' "$script") seen
