package configcenter

import (
	"encoding/json"
	"log/slog"
	"net"
	"net/netip"
	"reflect"
	"testing"
	"time"
)

type base struct{ Region string }

type backend struct {
	Host string
	Port uint16
}

type panicky struct{}

func (*panicky) UnmarshalText(text []byte) error { panic(string(text)) }

type allTypes struct {
	base
	Name     string `json:"app-name,omitempty"`
	MaxIdle  int8   `yaml:"max_idle"`
	ID       int64  `mapstructure:"node_id"`
	Ratio    float32
	Debug    bool
	Timeout  time.Duration
	Idle     *time.Duration
	Level    slog.Level
	IP       net.IP
	Since    time.Time
	Weights  map[netip.Addr]int
	Limits   map[string]int
	Backends []backend
	Primary  *backend
	Texts    []string
	Extra    any
	Panicky  panicky
}

func TestDecode(t *testing.T) {
	minute := time.Minute
	for name, c := range map[string]struct {
		values         string
		defaults, want allTypes
	}{
		"tags, field names and embedded structs": {
			values: `{"app-name":"a","max_idle":3,"node_id":9007199254740993,"DEBUG":true,"region":"eu","unknown":1}`,
			want:   allTypes{base: base{"eu"}, Name: "a", MaxIdle: 3, ID: 9007199254740993, Debug: true},
		},
		"durations": {
			values: `{"timeout":"5s","idle":"1m"}`,
			want:   allTypes{Timeout: 5 * time.Second, Idle: &minute},
		},
		"text unmarshalers": {
			values: `{"level":"warn","ip":"10.0.0.1","since":"2026-01-02T00:00:00Z","weights":{"::1":2}}`,
			want: allTypes{
				Level:   slog.LevelWarn,
				IP:      net.ParseIP("10.0.0.1"),
				Since:   time.Date(2026, 1, 2, 0, 0, 0, 0, time.UTC),
				Weights: map[netip.Addr]int{netip.IPv6Loopback(): 2},
			},
		},
		"text keeps the spelling of numbers and booleans": {
			values: `{"texts":[1234,1.10,1e3,123456789012345678901234567890,true]}`,
			want:   allTypes{Texts: []string{"1234", "1.10", "1e3", "123456789012345678901234567890", "true"}},
		},
		"missing and null keys keep their defaults": {
			values:   `{"ratio":null,"primary":{"port":81}}`,
			defaults: allTypes{Name: "a", Ratio: 0.5, Primary: &backend{"a", 80}},
			want:     allTypes{Name: "a", Ratio: 0.5, Primary: &backend{"a", 81}},
		},
		"a list replaces its default, and a map is merged": {
			values:   `{"backends":[{"host":"c"}],"limits":{"b":2}}`,
			defaults: allTypes{Backends: []backend{{"a", 80}, {"b", 80}}, Limits: map[string]int{"a": 1}},
			want:     allTypes{Backends: []backend{{Host: "c"}}, Limits: map[string]int{"a": 1, "b": 2}},
		},
		"any takes another type than its default": {
			values:   `{"extra":[1]}`,
			defaults: allTypes{Extra: "a"},
			want:     allTypes{Extra: []any{json.Number("1")}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			got := c.defaults
			if err := decode([]byte(c.values), &got); err != nil || !reflect.DeepEqual(got, c.want) {
				t.Errorf("got %+v, %v\nwant %+v", got, err, c.want)
			}
		})
	}
}

func TestDecodeErrorsNameTheKeyButNotTheValue(t *testing.T) {
	for values, want := range map[string]string{
		`{"max_idle":300}`:           "max_idle: expected an integer that fits int8",
		`{"max_idle":1.5}`:           "max_idle: expected an integer that fits int8",
		`{"max_idle":"secret"}`:      "max_idle: expected an integer that fits int8",
		`{"backends":[{"port":-1}]}`: "Backends[0].Port: expected an integer that fits uint16",
		`{"ratio":1e99}`:             "Ratio: expected a number that fits float32",
		`{"debug":"secret"}`:         "Debug: expected true or false",
		`{"app-name":["secret"]}`:    "app-name: expected text",
		`{"timeout":5}`:              "Timeout: expected a duration with a unit, such as 5s",
		`{"ip":"secret"}`:            "IP: expected a valid net.IP",
		`{"since":{}}`:               "Since: expected a valid time.Time",
		`{"panicky":"secret"}`:       "Panicky: expected a valid configcenter.panicky",
		`{"texts":"secret"}`:         "Texts: expected a list",
		`{"primary":"secret"}`:       "Primary: expected a map",
	} {
		if err := decode([]byte(values), new(allTypes)); err == nil || err.Error() != want {
			t.Errorf("%s: got %v, want %s", values, err, want)
		}
	}
}

func TestDecodeIntoMap(t *testing.T) {
	var got map[string]any
	if err := decode([]byte(`{"a":{"b":"c"}}`), &got); err != nil || got["a"].(map[string]any)["b"] != "c" {
		t.Errorf("got %v, %v", got, err)
	}
}
