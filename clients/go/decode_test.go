package configcenter

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
)

// tests/conformance has the rules that all libraries share, and compares this decoder with go-yaml and encoding/json.

func snapshotOf(format, values string) *rawSnapshot {
	return &rawSnapshot{Values: []byte(values), Formats: map[string]string{"": format}}
}

// expectDecoded decodes values over the zero value of want's type.
func expectDecoded[T any](t *testing.T, format, values string, want T, wantUnused ...string) {
	t.Helper()
	var got T
	keys, err := decode(snapshotOf(format, values), &got)
	unused := keys.unused
	if err != nil || !reflect.DeepEqual(got, want) || !slices.Equal(unused, wantUnused) {
		t.Errorf("%s %s:\ngot  %+v, unused %q, %v\nwant %+v, unused %q", format, values, got, unused, err, want, wantUnused)
	}
}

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
			want:     allTypes{Extra: []any{1}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			got := c.defaults
			if _, err := decode(snapshotOf("yaml", c.values), &got); err != nil || !reflect.DeepEqual(got, c.want) {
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
		`{"backends":[{"port":-1}]}`: "backends[0].port: expected an integer that fits uint16",
		`{"ratio":1e99}`:             "ratio: expected a number that fits float32",
		`{"debug":"secret"}`:         "debug: expected true or false",
		`{"app-name":["secret"]}`:    "app-name: expected text",
		`{"timeout":5}`:              "timeout: expected a duration with a unit, such as 5s",
		`{"ip":"secret"}`:            "ip: expected a valid net.IP",
		`{"since":{}}`:               "since: expected a valid time.Time",
		`{"panicky":"secret"}`:       "panicky: expected a valid configcenter.panicky",
		`{"texts":"secret"}`:         "texts: expected a list",
		`{"primary":"secret"}`:       "primary: expected a map",
	} {
		if _, err := decode(snapshotOf("yaml", values), new(allTypes)); err == nil || err.Error() != want {
			t.Errorf("%s: got %v, want %s", values, err, want)
		}
	}
}

func TestDecodeIntoMap(t *testing.T) {
	var got map[string]any
	if _, err := decode(snapshotOf("yaml", `{"a":{"b":"c"}}`), &got); err != nil || got["a"].(map[string]any)["b"] != "c" {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestLiteralsAndFormatsAreFoundByJSONPointer(t *testing.T) {
	var got struct {
		Texts map[string][]string
		Port  int
	}
	_, err := decode(parseSnapshot([]byte(`{"cursor":"c","values":{"texts":{"a/~":[7,1.1,true]},"PORT":"080"},
		"literals":{"/texts/a~1~0/1":"1.10","/texts/a~1~0/2":"True"},"formats":{"":"yaml","/PORT":"env"}}`)), &got)
	if err != nil || fmt.Sprint(got) != "{map[a/~:[7 1.10 True]] 80}" {
		t.Errorf("got %v, %v", got, err)
	}
}

type Server struct{ Port int }

func TestEmbeddedAndInlinedStructs(t *testing.T) {
	type named struct {
		Server `json:"http"`
	}
	expectDecoded(t, "yaml", `{"http":{"port":1},"port":2}`, named{Server{1}}, "port")

	type pointer struct{ *Server }
	expectDecoded(t, "json", `{"port":1}`, pointer{&Server{1}})
	expectDecoded(t, "yaml", `{"server":{"port":1}}`, pointer{&Server{1}})
	expectDecoded(t, "json", `{}`, pointer{})

	type shadowed struct {
		Server
		Port int
	}
	expectDecoded(t, "json", `{"port":1}`, shadowed{Port: 1})

	type inline struct {
		HTTP  Server         `yaml:",inline"`
		Other map[string]int `yaml:",inline"`
	}
	expectDecoded(t, "yaml", `{"port":1,"a":2}`, inline{Server{1}, map[string]int{"a": 2}})

	type squashed struct {
		HTTP  Server         `mapstructure:",squash"`
		Other map[string]int `mapstructure:",remain"`
	}
	expectDecoded(t, "toml", `{"port":1,"a":2}`, squashed{Server{1}, map[string]int{"a": 2}})

	var unexported struct{ *base }
	if _, err := decode(snapshotOf("json", `{"region":"eu"}`), &unexported); err == nil {
		t.Error("an embedded pointer that cannot be set is not reported")
	}
}

func TestTagOfTheConfigsFormatComesFirst(t *testing.T) {
	type config struct {
		Password string `json:"-" yaml:"password"`
		Limit    int64  `json:"max,string" yaml:"limit" toml:"most" env:"SHOP_LIMIT"`
	}
	expectDecoded(t, "yaml", `{"password":"a","max":1,"limit":2}`, config{"a", 2}, "max")
	expectDecoded(t, "json", `{"password":"a","max":"1","limit":2}`, config{"", 1}, "limit", "password")
	expectDecoded(t, "yaml", `{"max":1}`, config{"", 1})
	expectDecoded(t, "toml", `{"most":1}`, config{"", 1})
	expectDecoded(t, "env", `{"SHOP_LIMIT":"01"}`, config{"", 1})
}

// kubernetesDuration is like metav1.Duration.
type kubernetesDuration struct{ time.Duration }

func (d *kubernetesDuration) UnmarshalJSON(data []byte) (err error) {
	var text string
	if err = json.Unmarshal(data, &text); err == nil {
		d.Duration, err = time.ParseDuration(text)
	}
	return err
}

// endpoint is a host or a map, and has a default port.
type endpoint backend

func (e *endpoint) UnmarshalYAML(unmarshal func(any) error) error {
	e.Port = 80
	if unmarshal(&e.Host) == nil {
		return nil
	}
	return unmarshal((*backend)(e))
}

func TestUnmarshalers(t *testing.T) {
	type config struct {
		Timeout   kubernetesDuration
		Raw       json.RawMessage
		Endpoints []endpoint
	}
	expectDecoded(t, "yaml", `{"timeout":"5s"}`, config{Timeout: kubernetesDuration{5 * time.Second}})
	expectDecoded(t, "env", `{"TIMEOUT":0}`, config{})
	expectDecoded(t, "json", `{"timeout":null}`, config{})
	expectDecoded(t, "yaml", `{"raw":{"b":[1.10,null],"a":"<"}}`, config{Raw: []byte(`{"b":[1.10,null],"a":"<"}`)})
	expectDecoded(t, "yaml", `{"endpoints":["a",{"host":"b","prot":1}]}`,
		config{Endpoints: []endpoint{{"a", 80}, {"b", 80}}}, "endpoints[1].prot")

	_, err := decode(snapshotOf("yaml", `{"endpoints":[{"port":"secret"}]}`), new(config))
	if fmt.Sprint(err) != "endpoints[0].port: expected an integer that fits uint16" {
		t.Errorf("got %v", err)
	}
}

func TestTypesOfTheStandardLibrary(t *testing.T) {
	type config struct {
		Codes   map[int]string
		Key     []byte
		Timeout time.Duration
		Day     time.Time
		Number  json.Number
	}
	expectDecoded(t, "json", `{"codes":{"404":"a"},"key":"YQ==","timeout":5,"day":"2026-01-02","number":1.10}`,
		config{map[int]string{404: "a"}, []byte("a"), 5, time.Date(2026, 1, 2, 0, 0, 0, 0, time.UTC), "1.10"})
}

func TestAnyGetsTheNumbersOfTheFormatsUsualDecoder(t *testing.T) {
	expectDecoded(t, "yaml", `{"a":1,"b":1.0}`, map[string]any{"a": 1, "b": 1.0})
	expectDecoded(t, "json", `{"a":1,"b":18446744073709551615}`, map[string]any{"a": 1.0, "b": uint64(1<<64 - 1)})
}

func TestNullClearsAPointer(t *testing.T) {
	got := allTypes{Primary: &backend{}, Texts: []string{"a"}}
	if _, err := decode(snapshotOf("yaml", `{"primary":null,"texts":null}`), &got); err != nil ||
		!reflect.DeepEqual(got, allTypes{Texts: []string{"a"}}) {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestUnusedKeysAreLoggedOnceWithoutTheirValues(t *testing.T) {
	var log strings.Builder
	fake, err := NewFake(map[string]any{"prot": "secret"}, &Options[Server]{Logger: slog.New(slog.NewTextHandler(&log, nil))})
	if err != nil || fake.Set(map[string]any{"prot": 1, "hots": 2}) != nil {
		t.Fatal("refused", err)
	}
	if text := log.String(); strings.Count(text, "prot") != 1 || strings.Count(text, "hots") != 1 || strings.Contains(text, "secret") {
		t.Errorf("got %s", text)
	}
}
