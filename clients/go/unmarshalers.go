package configcenter

import (
	"encoding"
	"encoding/json"
	"errors"
	"reflect"
	"strings"
)

// findUnmarshaler returns a function that gives v to the method with which target decodes itself, or nil. It prefers
// the method that the usual decoder of v's format would call.
func findUnmarshaler(v *value, target reflect.Value) func() error {
	if !target.CanInterface() || target.Addr().NumMethod() == 0 {
		return nil
	}
	order := []string{"yaml", "text", "json", "toml"}
	if v.isJSON() {
		order = []string{"json", "text", "yaml", "toml"}
	} else if v.format == "toml" {
		order = []string{"toml", "text", "json", "yaml"}
	}
	// A struct with yaml tags in a YAML config can have an UnmarshalJSON for another purpose, and so on.
	primary := ""
	if target.Kind() == reflect.Struct && v.kind == mapValue {
		primary = primaryTag(target.Type(), v.format)
	}
	for _, decoder := range order {
		if primary == "" || decoder == primary || decoder == v.format || (decoder == "json" && v.isJSON()) {
			if unmarshal := unmarshalerFor(decoder, v, target); unmarshal != nil {
				return unmarshal
			}
		}
	}
	return nil
}

func unmarshalerFor(decoder string, v *value, target reflect.Value) func() error {
	receiver := target.Addr().Interface()
	switch decoder {
	case "text":
		if u, ok := receiver.(encoding.TextUnmarshaler); ok && v.isScalar() {
			return func() error { return u.UnmarshalText([]byte(v.text)) }
		}
	case "json":
		if u, ok := receiver.(json.Unmarshaler); ok {
			return func() error { return unmarshalJSON(v, u) }
		}
	case "toml":
		if u, ok := receiver.(interface{ UnmarshalTOML(any) error }); ok {
			return func() error { v.takeAll(); return u.UnmarshalTOML(withInt64(v.asAny())) }
		}
	case "yaml":
		return yamlUnmarshaler(v, target)
	}
	return nil
}

// unmarshalJSON offers a scalar a second time in its other form, because the method's own field decides the type.
func unmarshalJSON(v *value, u json.Unmarshaler) error {
	v.takeAll()
	err := u.UnmarshalJSON(v.appendJSON(nil))
	switch {
	case err == nil:
	case v.kind == numberValue, v.kind == boolValue:
		return u.UnmarshalJSON(appendQuoted(nil, v.text))
	case v.kind == stringValue && v.isUntyped() && json.Valid([]byte(v.text)):
		return u.UnmarshalJSON([]byte(v.text))
	}
	return err
}

// withInt64 changes each int to an int64, which is what TOML decoders pass.
func withInt64(data any) any {
	switch data := data.(type) {
	case int:
		return int64(data)
	case []any:
		for i := range data {
			data[i] = withInt64(data[i])
		}
	case map[string]any:
		for key := range data {
			data[key] = withInt64(data[key])
		}
	}
	return data
}

func yamlUnmarshaler(v *value, target reflect.Value) func() error {
	switch u := target.Addr().Interface().(type) {
	case interface{ UnmarshalYAML(func(any) error) error }:
		return func() error {
			return u.UnmarshalYAML(func(out any) error {
				// Such a method often tries one type after the other, and expects its defaults to survive a failure.
				target := reflect.ValueOf(out).Elem()
				before := reflect.New(target.Type()).Elem()
				before.Set(target)
				err := decodeValue(v, target)
				if err != nil {
					target.Set(before)
				}
				return err
			})
		}
	case interface{ UnmarshalYAML([]byte) error }: // goccy/go-yaml
		return func() error { v.takeAll(); return u.UnmarshalYAML(v.appendJSON(nil)) }
	}
	method := target.Addr().MethodByName("UnmarshalYAML")
	if !method.IsValid() || method.Type().NumIn() != 1 {
		return nil
	}
	parameter := method.Type().In(0)
	if parameter.Kind() != reflect.Pointer || !isYAMLNode(parameter.Elem()) {
		return nil
	}
	return func() error {
		node := reflect.New(parameter.Elem())
		setYAMLNode(v, node.Elem())
		err, _ := method.Call([]reflect.Value{node})[0].Interface().(error)
		return err
	}
}

// callUnmarshaler drops the error or panic of a type's own method, because most of them quote the value.
func callUnmarshaler(unmarshal func() error, v *value, target reflect.Value) (err error) {
	invalid := &decodeError{v, "a valid " + target.Type().String()}
	defer func() {
		if recover() != nil {
			err = invalid
		}
	}()
	var own *decodeError
	if err := unmarshal(); err == nil {
		return nil
	} else if errors.As(err, &own) {
		return own
	}
	return invalid
}

// isYAMLNode recognizes yaml.Node by its shape. go-yaml has several import paths, each with a type of its own, and the
// program must get the one that it imports.
func isYAMLNode(t reflect.Type) bool {
	if t.Kind() != reflect.Struct || t.Name() != "Node" {
		return false
	}
	_, hasComment := t.FieldByName("HeadComment")
	_, hasShortTag := reflect.PointerTo(t).MethodByName("ShortTag")
	return hasComment && hasShortTag
}

// setYAMLNode makes node the yaml.Node of v. It has no comments and no positions.
func setYAMLNode(v *value, node reflect.Value) {
	const sequenceNode, mappingNode, scalarNode = 2, 4, 8
	node.SetZero()
	kind, tag, text := scalarNode, "!!str", v.text
	switch v.kind {
	case listValue:
		kind, tag = sequenceNode, "!!seq"
	case mapValue:
		kind, tag = mappingNode, "!!map"
	case nullValue:
		tag, text = "!!null", "null"
	case boolValue:
		tag = "!!bool"
	case numberValue:
		tag = "!!float"
		if n, ok := parseInteger(v.token); ok && !strings.ContainsAny(v.token, ".eE") && (n.IsInt64() || n.IsUint64()) {
			tag = "!!int"
		}
		if v.format == "yaml" {
			tag = "" // go-yaml resolves it as it would in the file.
		}
	case stringValue:
		_, isNonFinite := v.asNonFinite()
		_, isTime := v.asTime()
		isBool := strings.EqualFold(text, "true") || strings.EqualFold(text, "false")
		if (v.format == "yaml" && isNonFinite) || (!v.isJSON() && isTime) ||
			(v.isUntyped() && (isBool || v.asDecimal() != "")) {
			tag = "" // go-yaml resolves it like an unquoted scalar.
		}
	}
	node.FieldByName("Kind").SetUint(uint64(kind))
	node.FieldByName("Tag").SetString(tag)
	node.FieldByName("Value").SetString(text)

	content := node.FieldByName("Content")
	add := func(child *value) {
		pointer := reflect.New(node.Type())
		setYAMLNode(child, pointer.Elem())
		content.Set(reflect.Append(content, pointer))
	}
	for _, child := range v.children {
		if v.kind == mapValue {
			add(keyOf(child))
		}
		child.isTaken = true
		add(child)
	}
}
