// How Go parsers read documents. Input and output: script/parsers.
package main

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	burntsushi "github.com/BurntSushi/toml"
	goccy "github.com/goccy/go-yaml"
	"github.com/magiconair/properties"
	pelletier "github.com/pelletier/go-toml/v2"
	"github.com/spf13/viper"
	yaml2 "gopkg.in/yaml.v2"
	yaml3 "gopkg.in/yaml.v3"
)

func tagTypes(value any) any {
	switch v := value.(type) {
	case nil, bool, string:
		return v
	case float64:
		return map[string]any{"$float": strconv.FormatFloat(v, 'g', -1, 64)}
	case int, int64, uint64:
		return map[string]any{"$int": fmt.Sprint(v)}
	case time.Time:
		return map[string]any{"$date": v.Format(time.RFC3339Nano)}
	case map[string]any:
		out := map[string]any{}
		for key, item := range v {
			out[key] = tagTypes(item)
		}
		return out
	case map[any]any:
		out := map[string]any{}
		for key, item := range v {
			name, isString := key.(string)
			if !isString {
				name = fmt.Sprintf("!%T %v", key, key)
			}
			out[name] = tagTypes(item)
		}
		return out
	case []any:
		out := []any{}
		for _, item := range v {
			out = append(out, tagTypes(item))
		}
		return out
	case oneOf:
		return map[string]any{"$one of": tagTypes([]any(v))}
	case []map[string]any:
		out := []any{}
		for _, item := range v {
			out = append(out, tagTypes(item))
		}
		return out
	}
	return map[string]any{fmt.Sprintf("$%T", value): fmt.Sprint(value)}
}

func mapParser(unmarshal func([]byte, any) error) func([]byte) (any, error) {
	return func(content []byte) (any, error) {
		var value map[string]any
		err := unmarshal(content, &value)
		return value, err
	}
}

// The settings of a service. Cases with keys that differ only in case use these names.
type settings struct {
	Port, Size, Größe any
	Pool              *settings
	Hosts             []settings
}

func (s *settings) values() map[string]any {
	out := map[string]any{"Port": s.Port, "Size": s.Size, "Größe": s.Größe}
	maps.DeleteFunc(out, func(_ string, value any) bool { return value == nil })
	if s.Pool != nil {
		out["Pool"] = s.Pool.values()
	}
	if s.Hosts != nil {
		hosts := []any{}
		for _, host := range s.Hosts {
			hosts = append(hosts, host.values())
		}
		out["Hosts"] = hosts
	}
	return out
}

var errNotSettings = errors.New("no key of settings")

func structParser(unmarshal func([]byte, any) error) func([]byte) (any, error) {
	return func(content []byte) (any, error) {
		var value settings
		if err := unmarshal(content, &value); err != nil {
			return nil, errNotSettings // recorded for the same parser without a struct
		}
		if values := value.values(); len(values) != 0 {
			return values, nil
		}
		return nil, errNotSettings
	}
}

func parseWithViper(content []byte) (any, error) {
	v := viper.New()
	v.SetConfigType("yaml")
	err := v.ReadConfig(bytes.NewReader(content))
	return v.AllSettings(), err
}

// Returns all results of many runs, because some depend on the random order of Go's maps: {"$one of": []}.
// The second of two keys comes first in one of eight runs.
func collectOutcomes(parse func([]byte) (any, error)) func([]byte) (any, error) {
	return func(content []byte) (any, error) {
		results := map[string]any{}
		for range 200 {
			value, err := parse(content)
			if err != nil {
				return nil, err
			}
			text, _ := json.Marshal(tagTypes(value))
			results[string(text)] = value
		}
		all := oneOf{}
		for _, text := range slices.Sorted(maps.Keys(results)) {
			all = append(all, results[text])
		}
		if len(all) == 1 {
			return all[0], nil
		}
		return all, nil
	}
}

type oneOf []any

type parser struct {
	format, name string
	parse        func([]byte) (any, error)
}

var parsers = []parser{
	{"yaml", "go-yaml v2", mapParser(yaml2.Unmarshal)},
	{"yaml", "go-yaml v3", mapParser(yaml3.Unmarshal)},
	{"yaml", "goccy/go-yaml", mapParser(func(content []byte, value any) error { return goccy.Unmarshal(content, value) })},
	{"yaml", "viper", collectOutcomes(parseWithViper)},
	{"toml", "BurntSushi/toml", mapParser(burntsushi.Unmarshal)},
	{"toml", "go-toml v2", mapParser(pelletier.Unmarshal)},
	{"toml", "BurntSushi/toml, struct", collectOutcomes(structParser(burntsushi.Unmarshal))},
	{"toml", "go-toml v2, struct", collectOutcomes(structParser(pelletier.Unmarshal))},
	{"json", "encoding/json, struct", collectOutcomes(structParser(json.Unmarshal))},
	{"json", "encoding/json", func(content []byte) (any, error) {
		var value any
		err := json.Unmarshal(content, &value)
		return value, err
	}},
	{"properties", "magiconair/properties", func(content []byte) (any, error) {
		loader := properties.Loader{Encoding: properties.UTF8, DisableExpansion: true}
		all, err := loader.LoadBytes(content)
		if err != nil {
			return nil, err
		}
		value := map[string]any{}
		for key, item := range all.Map() {
			value[key] = item
		}
		return value, nil
	}},
}

func parse(p parser, content []byte) (result any) {
	defer func() {
		if recovered := recover(); recovered != nil {
			result = map[string]any{"refuses": fmt.Sprint(recovered)}
		}
	}()
	value, err := p.parse(content)
	if err == errNotSettings {
		return err
	}
	if err != nil {
		return map[string]any{"refuses": err.Error()}
	}
	return tagTypes(value)
}

func main() {
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, 64<<20)
	out := json.NewEncoder(os.Stdout)
	out.SetEscapeHTML(false)
	for lines.Scan() {
		fields := strings.Split(lines.Text(), "\t")
		content, _ := base64.StdEncoding.DecodeString(fields[2])
		for _, p := range parsers {
			if p.format != fields[1] {
				continue
			}
			if result := parse(p, content); result != errNotSettings {
				out.Encode([]any{p.name, fields[0], result})
			}
		}
	}
}
