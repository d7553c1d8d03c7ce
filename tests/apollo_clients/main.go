// agollo, Apollo's client for Go: apollo_clients META_SERVER APPLICATION SECRET. After "ready" it waits for a change of
// the key greeting.
package main

import (
	"fmt"
	"os"
	"time"

	agollo "github.com/apolloconfig/agollo/v4"
	"github.com/apolloconfig/agollo/v4/env/config"
	"github.com/apolloconfig/agollo/v4/storage"
)

type listener struct{ events chan *storage.ChangeEvent }

func (l listener) OnChange(event *storage.ChangeEvent)     { l.events <- event }
func (l listener) OnNewestChange(*storage.FullChangeEvent) {}

func assertEqual(got, want any) {
	if fmt.Sprint(got) != fmt.Sprint(want) {
		panic(fmt.Sprintf("%v, not %v", got, want))
	}
}

func main() {
	client, err := agollo.StartWithConfig(func() (*config.AppConfig, error) {
		return &config.AppConfig{AppID: os.Args[2], Cluster: "default", IP: os.Args[1], NamespaceName: "application,rules.yaml",
			Secret: os.Args[3], MustStart: true}, nil
	})
	if err != nil {
		panic(err)
	}
	assertEqual(client.GetStringValue("greeting", "?"), "你好, world")
	assertEqual(client.GetStringValue("nothing", "fallback"), "fallback")
	assertEqual(client.GetConfig("rules.yaml").GetIntValue("server.port", 0), 8080)
	changes := listener{make(chan *storage.ChangeEvent, 10)}
	client.AddChangeListener(changes)
	fmt.Println("ready")
	fmt.Scanln()
	select {
	case event := <-changes.events:
		assertEqual(event.Namespace+" "+fmt.Sprint(event.Changes["greeting"].NewValue), "application bye")
	case <-time.After(60 * time.Second):
		panic("no change is heard")
	}
	fmt.Println("done")
}
