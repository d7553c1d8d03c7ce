package configcenter

import (
	"fmt"
	"testing"
)

func TestOnlyAnItemOrEntryThatRemainsCanLoseAKey(t *testing.T) {
	type backend struct {
		Host string `json:"host"`
		Port int    `json:"port"`
	}
	type shop struct {
		Backends []backend          `json:"backends"`
		Zones    map[string]backend `json:"zones"`
	}
	keysOf := func(backends, zones string) keyUsage {
		return must(decode(snapshotOf("yaml", `{"backends":[`+backends+`],"zones":{`+zones+`}}`), new(shop)))
	}
	const a, b = `{"host":"a","port":1}`, `{"host":"b","note":"unused"}`
	applied := keysOf(a+","+b, `"eu":`+a)
	for _, c := range []struct{ backends, zones, want string }{
		{`{"host":"a","prot":1},` + b, ``, "backends[0].port is gone, and no field takes the new key backends[0].prot"},
		{a, `"eu":{"hots":"a","prot":1}`,
			"zones.eu.host, zones.eu.port are gone, and no field takes the new keys zones.eu.hots, zones.eu.prot"},
		{b + "," + a, `"eu":` + a, "<nil>"},
		{`{"HOST":"a","port":1,"new":1}`, `"us":` + b, "<nil>"},
	} {
		if got := fmt.Sprint(keysOf(c.backends, c.zones).checkSpelling(applied)); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestOnlyARollbackCanBringBackAMisspelledKey(t *testing.T) {
	type pool struct {
		Size int `json:"size"`
	}
	client := newClient(&Options[pool]{})
	for _, step := range []struct {
		members   string
		isApplied bool
	}{
		{`"values":{"size":8}`, true},
		{`"values":{"size":"many"},"rollback":true`, false},
		{`"values":{"szie":8},"rollback":true`, true},
		{`"values":{"size":8}`, true},
		{`"values":{"szie":8}`, false},
	} {
		if err := client.apply(parseSnapshot([]byte(`{"cursor":"c",` + step.members + `}`))); (err == nil) != step.isApplied {
			t.Errorf("%s: %v", step.members, err)
		}
	}
}

func TestAMapReportsNoUnusedKeys(t *testing.T) {
	if got := must(decode(snapshotOf("yaml", `{"a":1}`), new(map[string]any))).report(); got != nil {
		t.Error(*got)
	}
}
