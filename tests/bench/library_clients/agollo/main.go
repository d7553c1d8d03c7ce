// agollo as a program of ../../libraries.py.
package main

import (
	"fmt"
	"log"
	"os"

	"github.com/apolloconfig/agollo/v4"
	"github.com/apolloconfig/agollo/v4/env/config"
	"github.com/apolloconfig/agollo/v4/storage"

	"library_clients/measure"
)

type listener struct{}

func (listener) OnNewestChange(*storage.FullChangeEvent) {}

func (listener) OnChange(event *storage.ChangeEvent) {
	if change, ok := event.Changes["greeting"]; ok {
		measure.PrintValue(fmt.Sprint(change.NewValue))
	}
}

func main() {
	client, err := agollo.StartWithConfig(func() (*config.AppConfig, error) {
		return &config.AppConfig{IP: os.Args[1] + "/apollo/prod", AppID: "shop", Cluster: "default",
			NamespaceName: "application", Secret: os.Args[2], IsBackupConfig: true}, nil
	})
	if err != nil {
		log.Fatal(err)
	}
	client.AddChangeListener(listener{})
	namespace := client.GetConfig("application")
	read := func() string { return namespace.GetStringValue("greeting", "none") }
	measure.PrintValue(read())
	measure.TimeReads(read)
}
