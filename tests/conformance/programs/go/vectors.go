package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"strings"

	configcenter "config-center.example/go/v2"
)

type Item struct {
	Name     string `json:"name"`
	MaxItems int    `json:"maxItems"`
}

type holder[T any] struct {
	Value T `json:"value"`
}

func read[T any](application string, configs []string, initial T) (any, error) {
	client, err := configcenter.Open(context.Background(), application, &configcenter.Options[holder[T]]{
		Configs:  configs,
		Defaults: func() holder[T] { return holder[T]{initial} },
	})
	if err != nil {
		return nil, err
	}
	defer client.Close()
	return client.Get().Value, nil
}

func readAs(fieldType, application string, configs []string) (any, error) {
	switch fieldType {
	case "string":
		return read(application, configs, "default")
	case "bool":
		return read(application, configs, false)
	case "int":
		return read(application, configs, int64(-1))
	case "uint8":
		return read(application, configs, uint8(1))
	case "float":
		value, err := read(application, configs, -1.0)
		return fmt.Sprint(value), err
	case "list<string>":
		return read(application, configs, []string{})
	case "list<int>":
		return read(application, configs, []int64{})
	case "list<bool>":
		return read(application, configs, []bool{})
	case "map<string>":
		return read(application, configs, map[string]string{})
	case "map<int>":
		return read(application, configs, map[string]int64{})
	case "struct":
		return read(application, configs, Item{"default", -1})
	case "list<struct>":
		return read(application, configs, []Item{})
	case "any":
		return read[any](application, configs, nil)
	}
	return nil, errors.New("unknown type " + fieldType)
}

func runVectors(application string) {
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		words := strings.Fields(input.Text())
		value, err := readAs(words[0], application, words[1:])
		result := map[string]any{"value": value}
		if errors.Is(err, configcenter.ErrRefused) {
			result = map[string]any{"refused": err.Error()}
		} else if err != nil {
			log.Fatal(err)
		}
		if err := json.NewEncoder(os.Stdout).Encode(result); err != nil {
			log.Fatal(err)
		}
	}
}
