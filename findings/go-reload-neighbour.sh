#!/usr/bin/env bash
# A Go service reads its configuration again when it changes, into the variable that it already has. The list of servers was
# replaced, and the new ones set no weight, so that their weight should be 0.
# They get the weights of the servers that stood in their places before: viper 1.21.0, koanf 2.4.1, BurntSushi/toml 1.6.0 and
# encoding/json (Go 1.26) fill the items of the old list. gopkg.in/yaml.v3 3.0.1 and pelletier/go-toml 2.4.3 start with empty ones.
# A new variable for each reading helps.
# For a configuration center: a service that follows changes has other values than the same service after a restart.
# Seen:
#   before: a 5, b 7
#   github.com/spf13/viper v1.21.0: c 5, d 7
#   github.com/knadh/koanf/v2 v2.4.1: c 5, d 7
#   github.com/BurntSushi/toml v1.6.0: c 5, d 7
#   encoding/json: c 5, d 7
#   gopkg.in/yaml.v3 v3.0.1: c 0, d 0
#   github.com/pelletier/go-toml/v2 v2.4.3: c 0, d 0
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
	"strings"

	burntsushi "github.com/BurntSushi/toml"
	parser "github.com/knadh/koanf/parsers/yaml"
	"github.com/knadh/koanf/providers/rawbytes"
	"github.com/knadh/koanf/v2"
	pelletier "github.com/pelletier/go-toml/v2"
	"github.com/spf13/viper"
	"gopkg.in/yaml.v3"
)

type Server struct {
	Name   string
	Weight int
}

type Config struct{ Servers []Server }

func (c Config) String() string {
	var servers []string
	for _, server := range c.Servers {
		servers = append(servers, fmt.Sprintf("%s %d", server.Name, server.Weight))
	}
	return strings.Join(servers, ", ")
}

const (
	asJSON = `{"servers": [{"name": "c"}, {"name": "d"}]}`
	asYAML = "servers:\n- name: c\n- name: d\n"
	asTOML = "[[servers]]\nname = 'c'\n[[servers]]\nname = 'd'\n"
)

func reload(library string, read func(*Config) error) {
	config := Config{[]Server{{"a", 5}, {"b", 7}}}
	if err := read(&config); err != nil {
		panic(err)
	}
	fmt.Printf("%s: %v\n", library, config)
}

func main() {
	reload("before", func(*Config) error { return nil })
	reload("github.com/spf13/viper", func(config *Config) error {
		v := viper.New()
		v.SetConfigType("yaml")
		if err := v.ReadConfig(strings.NewReader(asYAML)); err != nil {
			return err
		}
		return v.Unmarshal(config)
	})
	reload("github.com/knadh/koanf/v2", func(config *Config) error {
		k := koanf.New(".")
		if err := k.Load(rawbytes.Provider([]byte(asYAML)), parser.Parser()); err != nil {
			return err
		}
		return k.Unmarshal("", config)
	})
	reload("github.com/BurntSushi/toml", func(config *Config) error { return burntsushi.Unmarshal([]byte(asTOML), config) })
	reload("encoding/json", func(config *Config) error { return json.Unmarshal([]byte(asJSON), config) })
	reload("gopkg.in/yaml.v3", func(config *Config) error { return yaml.Unmarshal([]byte(asYAML), config) })
	reload("github.com/pelletier/go-toml/v2", func(config *Config) error { return pelletier.Unmarshal([]byte(asTOML), config) })
}
GO
go mod init surprise
go get github.com/spf13/viper@v1.21.0 github.com/knadh/koanf/v2@v2.4.1 github.com/knadh/koanf/parsers/yaml@v1.1.1 \
  github.com/knadh/koanf/providers/rawbytes@v1.0.1 github.com/BurntSushi/toml@v1.6.0 gopkg.in/yaml.v3@v3.0.1 github.com/pelletier/go-toml/v2@v2.4.3
go run . > output
while IFS=: read -r library servers; do
  version=$(go list -m "$library" 2> /dev/null) || version=$library # encoding/json is a part of Go
  echo "$version:$servers"
done < output | tee seen
diff <(sed -n 's/^#   //p' "$script") seen
