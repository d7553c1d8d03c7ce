// Our Go library as a program of ../../libraries.py.
package main

import (
	"context"
	"log"
	"os"

	configcenter "config-center.example/go/v2"

	"library_clients/measure"
)

type config struct{ Greeting string }

func main() {
	options := &configcenter.Options[config]{Servers: os.Args[1:2], Token: os.Args[2]}
	client, err := configcenter.Open(context.Background(), "prod/shop", options)
	if err != nil {
		log.Fatal(err)
	}
	client.OnChange(func(c *config) { measure.PrintValue(c.Greeting) })
	measure.TimeReads(func() string { return client.Get().Greeting })
}
