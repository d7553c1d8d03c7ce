// Reads each case with a usual loader and with the library. See "The differential test" in ../../README.md.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"log/slog"
	"os"
	"reflect"
	"time"

	configcenter "config-center.example/go/v2"
	"gopkg.in/yaml.v3"
)

var loaders = map[string]func([]byte, any) error{"go-yaml": yaml.Unmarshal, "encoding/json": json.Unmarshal}

// makeType gives a struct only the tags of one loader, as a program would.
func makeType(description any, tag string) reflect.Type {
	if name, ok := description.(string); ok {
		return reflect.TypeOf(namedTypes[name]).Elem()
	}
	kinds := description.(map[string]any)
	if item, ok := kinds["list"]; ok {
		return reflect.SliceOf(makeType(item, tag))
	}
	if member, ok := kinds["map"]; ok {
		return reflect.MapOf(reflect.TypeOf(""), makeType(member, tag))
	}
	var fields []reflect.StructField
	for key, member := range kinds["struct"].(map[string]any) {
		fields = append(fields, reflect.StructField{
			Name: fmt.Sprintf("F%x", key),
			Type: makeType(member, tag),
			Tag:  reflect.StructTag(fmt.Sprintf("%s:%q", tag, key+",omitempty")),
		})
	}
	return reflect.StructOf(fields)
}

// describe keeps the differences that JSON would hide: types, nil, and fields that are not encoded.
func describe(v reflect.Value) any {
	if v.IsValid() && v.CanInterface() {
		switch value := v.Interface().(type) {
		case time.Time:
			return "time " + value.Format(time.RFC3339Nano)
		case json.RawMessage:
			return "raw " + string(value)
		case yaml.Node:
			var data any
			err := value.Decode(&data)
			return []any{value.ShortTag(), value.Value, describe(reflect.ValueOf(data)), fmt.Sprint(err)}
		}
	}
	switch v.Kind() {
	case reflect.Invalid:
		return nil
	case reflect.Pointer, reflect.Interface:
		return describe(v.Elem())
	case reflect.Slice, reflect.Array:
		if v.Kind() == reflect.Slice && v.IsNil() {
			return nil
		}
		items := []any{}
		for i := 0; i < v.Len(); i++ {
			items = append(items, describe(v.Index(i)))
		}
		return items
	case reflect.Map:
		if v.IsNil() {
			return nil
		}
		members := map[string]any{}
		for _, key := range v.MapKeys() {
			members[fmt.Sprint(describe(key))] = describe(v.MapIndex(key))
		}
		return members
	case reflect.Struct:
		fields := map[string]any{}
		for i := 0; i < v.NumField(); i++ {
			field := v.Type().Field(i)
			fields[string(field.Tag)+" "+field.Name] = describe(v.Field(i))
		}
		return fields
	}
	return fmt.Sprintf("%s %v", v.Type(), v)
}

func result(value any, err error) map[string]any {
	if err != nil {
		return map[string]any{"error": err.Error()}
	}
	return map[string]any{"value": describe(reflect.ValueOf(value))}
}

func readWithLibrary(config string, t reflect.Type) (any, error) {
	client, err := configcenter.Open(context.Background(), os.Args[1], &configcenter.Options[any]{
		Configs:  []string{config},
		Defaults: func() any { return reflect.New(t).Interface() },
		Logger:   slog.New(slog.NewTextHandler(io.Discard, nil)),
	})
	if err != nil {
		return nil, err
	}
	defer client.Close()
	return *client.Get(), nil
}

func main() {
	var cases []struct {
		Loader, File, Config, Format string
		Type                         any
	}
	if err := json.NewDecoder(os.Stdin).Decode(&cases); err != nil {
		log.Fatal(err)
	}
	for _, c := range cases {
		text, err := os.ReadFile(c.File)
		if err != nil {
			log.Fatal(err)
		}
		t := makeType(c.Type, c.Format)
		value := reflect.New(t).Interface()
		results := map[string]any{
			"loader":  result(value, loaders[c.Loader](text, value)),
			"library": result(readWithLibrary(c.Config, t)),
		}
		if err := json.NewEncoder(os.Stdout).Encode(results); err != nil {
			log.Fatal(err)
		}
	}
}
