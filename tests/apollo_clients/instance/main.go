// An instance with agollo: instance META_SERVER APPLICATION SECRET ADDRESS. It prints each value that it gets.
package main

import (
	"fmt"
	"os"
	_ "unsafe"

	agollo "github.com/apolloconfig/agollo/v4"
	"github.com/apolloconfig/agollo/v4/env/config"
	"github.com/apolloconfig/agollo/v4/storage"
	"github.com/apolloconfig/agollo/v4/utils"
)

// agollo sends the address of its machine, and has no setting for it.
//
//go:linkname address github.com/apolloconfig/agollo/v4/utils.internalIP
var address string

type listener struct{}

func (listener) OnChange(event *storage.ChangeEvent) {
	fmt.Printf("value=%v\n", event.Changes["value"].NewValue)
}
func (listener) OnNewestChange(*storage.FullChangeEvent) {}

func main() {
	utils.GetInternal()
	address = os.Args[4]
	client, err := agollo.StartWithConfig(func() (*config.AppConfig, error) {
		return &config.AppConfig{AppID: os.Args[2], Cluster: "default", IP: os.Args[1], NamespaceName: "application",
			Secret: os.Args[3], MustStart: true}, nil
	})
	if err != nil {
		panic(err)
	}
	client.AddChangeListener(listener{})
	fmt.Printf("value=%v\n", client.GetStringValue("value", "none"))
	select {}
}
