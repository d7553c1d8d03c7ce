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

func TestOnlyTheLatestFormerKeysAreRemembered(t *testing.T) {
	var applied keyUsage
	for i := 0; i <= maxFormerKeys+1; i++ {
		next := keyUsage{unused: []string{"always", fmt.Sprint("key", i)}}
		next.inherit(applied)
		applied = next
	}
	if got := applied.former; len(got) != maxFormerKeys || got[len(got)-1] != "key1" {
		t.Error(got)
	}
}

func TestAMapReportsNoUnusedKeys(t *testing.T) {
	if got := must(decode(snapshotOf("yaml", `{"a":1}`), new(map[string]any))).report(); got != nil {
		t.Error(*got)
	}
}
