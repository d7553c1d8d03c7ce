// Tests a running server with Consul's own Go client: consul_clients ADDRESS TOKEN PREFIX. Prints errors, and nothing
// if there are none.
package main

import (
	"fmt"
	"os"
	"time"

	"github.com/hashicorp/consul/api"
	"github.com/hashicorp/consul/api/watch"
)

var (
	kv     *api.KV
	prefix string
)

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func assertEqual[T comparable](got, want T) {
	if got != want {
		panic(fmt.Sprintf("%v, not %v", got, want))
	}
}

func put(key, value string) {
	_, err := kv.Put(&api.KVPair{Key: prefix + key, Value: []byte(value)}, nil)
	must(err)
}

func get(key string, options *api.QueryOptions) (*api.KVPair, *api.QueryMeta) {
	pair, meta, err := kv.Get(prefix+key, options)
	must(err)
	return pair, meta
}

func testValues() {
	missing, meta := get("none", nil)
	assertEqual(missing, nil)
	assertEqual(meta.LastIndex > 0 && meta.KnownLeader, true)
	_, err := kv.Put(&api.KVPair{Key: prefix + "键 1", Value: []byte("值"), Flags: 1 << 63}, nil)
	must(err)
	pair, _ := get("键 1", &api.QueryOptions{RequireConsistent: true})
	assertEqual(string(pair.Value), "值")
	assertEqual(pair.Flags, 1<<63)
	keys, _, err := kv.Keys(prefix, "", nil)
	must(err)
	assertEqual(fmt.Sprint(keys), fmt.Sprint([]string{prefix + "键 1"}))
}

func testCompareAndSet() {
	pair := &api.KVPair{Key: prefix + "cas", Value: []byte("1")}
	for _, want := range []bool{true, false} {
		ok, _, err := kv.CAS(pair, nil)
		must(err)
		assertEqual(ok, want)
	}
	pair, _ = get("cas", nil)
	deleted, _, err := kv.DeleteCAS(pair, nil)
	must(err)
	assertEqual(deleted, true)
}

func testTransactions() {
	put("a", "1")
	ok, response, _, err := kv.Txn(api.KVTxnOps{
		{Verb: api.KVSet, Key: prefix + "b", Value: []byte("2")},
		{Verb: api.KVDelete, Key: prefix + "a"},
		{Verb: api.KVGetTree, Key: prefix},
	}, nil)
	must(err)
	assertEqual(ok, true)
	assertEqual(response.Results[1].Key+"="+string(response.Results[1].Value), prefix+"b=2")
	ok, response, _, err = kv.Txn(api.KVTxnOps{
		{Verb: api.KVSet, Key: prefix + "c"},
		{Verb: api.KVCheckIndex, Key: prefix + "b", Index: 1},
	}, nil)
	must(err)
	assertEqual(ok, false)
	assertEqual(response.Errors[0].OpIndex, 1)
	pair, _ := get("c", nil)
	assertEqual(pair, nil)
}

// The watches that programs are built on: each reports its own change and no other.
func testWatches() {
	put("w/a", "1")
	for _, parameters := range []map[string]any{
		{"type": "key", "key": prefix + "w/a"},
		{"type": "keyprefix", "prefix": prefix + "w/"},
	} {
		plan, err := watch.Parse(parameters)
		must(err)
		events := make(chan struct{}, 100)
		plan.Handler = func(uint64, any) { events <- struct{}{} }
		client, err := api.NewClient(api.DefaultConfig())
		must(err)
		go plan.RunWithClientAndHclog(client, nil)
		for change := 0; change < 3; change++ {
			select {
			case <-events:
			case <-time.After(60 * time.Second):
				panic("a watch hears nothing")
			}
			put("w/a", fmt.Sprint(parameters["type"], change))
		}
		plan.Stop()
	}
}

func testLocks() {
	client, err := api.NewClient(api.DefaultConfig())
	must(err)
	_, _, err = client.Session().Create(nil, nil)
	assertEqual(err != nil, true)
}

func main() {
	os.Setenv("CONSUL_HTTP_ADDR", os.Args[1])
	os.Setenv("CONSUL_HTTP_TOKEN", os.Args[2])
	client, err := api.NewClient(api.DefaultConfig())
	must(err)
	kv = client.KV()
	for i, scenario := range []func(){testValues, testCompareAndSet, testTransactions, testWatches, testLocks} {
		prefix = fmt.Sprintf("%s%d/", os.Args[3], i)
		scenario()
		_, err := kv.DeleteTree(prefix, nil)
		must(err)
		rest, _, err := kv.List(prefix, nil)
		must(err)
		assertEqual(len(rest), 0)
	}
}
