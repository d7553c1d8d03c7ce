package main

import (
	"encoding/json"
	"log/slog"
	"math/big"
	"net/netip"
	"strings"
	"time"

	"gopkg.in/yaml.v3"
)

// namedTypes has a pointer to each type that a case can name. GO_DOCUMENTS in loader_cases.py has their configs.
var namedTypes = map[string]any{
	"string": new(string), "bool": new(bool), "int": new(int64), "float": new(float64), "any": new(any),

	"embedding":     new(Embedding),
	"tags":          new(Tags),
	"inline":        new(Inline),
	"standard":      new(Standard),
	"json-methods":  new(JSONMethods),
	"yaml-methods":  new(YAMLMethods),
	"yaml.Node":     new(yaml.Node),
	"node-defaults": new(NodeDefaults),
}

type Server struct {
	Port int `json:"port" yaml:"port"`
}

type Database struct {
	URL string `json:"url" yaml:"url"`
}

type Cache struct{ Size, Port int }

type Zone string

type hidden struct{ Region string }

type Embedding struct {
	Server    `json:"server" yaml:"server"`
	*Database `yaml:",inline"`
	Cache
	hidden `yaml:",inline"`
	Zone
	Size int
}

type Tags struct {
	Both     string  `json:"jsonName" yaml:"yaml_name"`
	Password string  `json:"-" yaml:"password"`
	Computed string  `json:"computed" yaml:"-"`
	Dash     string  `json:"-," yaml:"dash"`
	MaxIdle  int     `json:",omitempty" yaml:",omitempty"`
	ID       int64   `json:"id,string" yaml:"id"`
	On       *bool   `json:"on,string" yaml:"on"`
	Quoted   string  `json:"quoted,string" yaml:"quoted"`
	A        float32 `json:"a" yaml:"b"`
	B        float32 `json:"b" yaml:"a"`
	private  string
}

type Inline struct {
	Server  Server         `yaml:",inline"`
	Options *Database      `yaml:",inline"`
	Keys    KeyList        `yaml:",inline"`
	Other   map[string]any `yaml:",inline"`
}

type Standard struct {
	Timeout time.Duration
	Since   time.Time
	Level   slog.Level
	Codes   map[int]string
	Weights map[netip.Addr]uint8
	Flags   map[bool]float64 `json:"-" yaml:"flags"`
	Pair    [2]int
	Key     []byte
	Big     *big.Int
	Number  json.Number
	Servers map[string]*Server
}

// Duration is like that of Kubernetes.
type Duration struct{ time.Duration }

func (d *Duration) UnmarshalJSON(data []byte) (err error) {
	var text string
	if err = json.Unmarshal(data, &text); err == nil {
		d.Duration, err = time.ParseDuration(text)
	}
	return err
}

// Optional tells a null from a missing key.
type Optional struct{ Text string }

func (o *Optional) UnmarshalJSON(data []byte) error {
	o.Text = string(data)
	return nil
}

// Retry has a different default in each of its methods.
type Retry struct {
	Count int    `json:"count" yaml:"count"`
	Mode  string `json:"mode" yaml:"mode"`
}

func (r *Retry) UnmarshalJSON(data []byte) error {
	type plain Retry
	r.Count = 3
	return json.Unmarshal(data, (*plain)(r))
}

func (r *Retry) UnmarshalYAML(unmarshal func(any) error) error {
	type plain Retry
	r.Count = 4
	if unmarshal(&r.Count) == nil {
		return nil
	}
	return unmarshal((*plain)(r))
}

type JSONMethods struct {
	Timeout  Duration
	Idle     *Duration
	Optional Optional
	Retries  []Retry
	Raw      map[string]json.RawMessage
}

// KeyList has the keys of a map in their order.
type KeyList struct{ Keys []string }

func (k *KeyList) UnmarshalYAML(node *yaml.Node) error {
	for i := 0; i < len(node.Content); i += 2 {
		k.Keys = append(k.Keys, node.Content[i].Value)
	}
	return nil
}

type Upper string

func (u *Upper) UnmarshalText(text []byte) error {
	*u = Upper(strings.ToUpper(string(text)))
	return nil
}

// Exported has an UnmarshalJSON that go-yaml does not call.
type Exported struct {
	Timeout time.Duration `json:"timeout" yaml:"timeout"`
}

func (*Exported) UnmarshalJSON([]byte) error { return nil }

type YAMLMethods struct {
	Retries  map[string]Retry
	Order    *KeyList
	Names    []Upper
	Exported Exported
}

type NodeDefaults struct {
	Version string
	Mode    uint32
	Debug   bool
	Limit   float64
	Day     time.Time
	Codes   map[int]any
	Workers int
}

func (n *NodeDefaults) UnmarshalYAML(node *yaml.Node) error {
	type plain NodeDefaults
	n.Workers = 4
	return node.Decode((*plain)(n))
}
