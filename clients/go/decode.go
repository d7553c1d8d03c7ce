package configcenter

import (
	"bytes"
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"time"

	"github.com/go-viper/mapstructure/v2"
)

// decode decodes a JSON object over the defaults in target. Its error names a key, and never quotes a value.
func decode(values []byte, target any) error {
	var tree any
	parser := json.NewDecoder(bytes.NewReader(values))
	parser.UseNumber() // keeps the spelling, and all digits of large integers
	if err := parser.Decode(&tree); err != nil {
		return errors.New("the values are not valid JSON")
	}
	decoder, err := mapstructure.NewDecoder(&mapstructure.DecoderConfig{
		Result:     target,
		TagName:    "json,yaml,mapstructure",
		Squash:     true,
		DecodeHook: decodeHook,
	})
	if err != nil {
		return err
	}
	err = decoder.Decode(tree)
	var first *mapstructure.DecodeError
	if !errors.As(err, &first) {
		return err
	}
	if first.Name() == "" {
		return first.Unwrap()
	}
	return fmt.Errorf("%s: %w", first.Name(), first.Unwrap())
}

// decodeHook is called for each value. It returns maps and lists to mapstructure, which walks them. It stores scalars
// itself and returns nil, because mapstructure lets integers overflow and quotes numbers in its errors.
func decodeHook(from, to reflect.Value) (any, error) {
	value := from.Interface()
	unmarshaler, isText := to.Addr().Interface().(encoding.TextUnmarshaler)
	switch {
	case isText:
		to.SetZero()
		text, ok := scalarText(value)
		return nil, expect(ok && tryUnmarshalText(unmarshaler, text), "a valid "+to.Type().String())
	case to.Type() == reflect.TypeOf(time.Duration(0)):
		text, _ := scalarText(value)
		duration, err := time.ParseDuration(text)
		to.SetInt(int64(duration))
		return nil, expect(err == nil, "a duration with a unit, such as 5s")
	}

	number, _ := value.(json.Number)
	switch kind := to.Kind(); {
	case kind == reflect.String:
		text, ok := scalarText(value)
		to.SetString(text)
		return nil, expect(ok, "text")
	case kind == reflect.Bool:
		b, ok := value.(bool)
		to.SetBool(b)
		return nil, expect(ok, "true or false")
	case to.CanInt():
		n, err := strconv.ParseInt(string(number), 10, to.Type().Bits())
		to.SetInt(n)
		return nil, expect(err == nil, "an integer that fits "+kind.String())
	case to.CanUint():
		n, err := strconv.ParseUint(string(number), 10, to.Type().Bits())
		to.SetUint(n)
		return nil, expect(err == nil, "an integer that fits "+kind.String())
	case to.CanFloat():
		n, err := strconv.ParseFloat(string(number), to.Type().Bits())
		to.SetFloat(n)
		return nil, expect(err == nil, "a number that fits "+kind.String())
	case kind == reflect.Struct, kind == reflect.Map:
		return value, expect(from.Kind() == reflect.Map, "a map")
	case kind == reflect.Slice, kind == reflect.Array:
		to.SetZero() // otherwise each element is merged into that of the default
		return value, expect(from.Kind() == reflect.Slice, "a list")
	case kind == reflect.Interface:
		to.SetZero() // otherwise the value must have the type of the default
	}
	return value, nil
}

// scalarText returns a scalar as text.
func scalarText(value any) (text string, ok bool) {
	switch value.(type) {
	case string, json.Number, bool:
		return fmt.Sprint(value), true
	}
	return "", false
}

// tryUnmarshalText drops the error or panic of UnmarshalText, because most of them quote the text.
func tryUnmarshalText(u encoding.TextUnmarshaler, text string) (ok bool) {
	defer func() { _ = recover() }()
	return u.UnmarshalText([]byte(text)) == nil
}

func expect(ok bool, expected string) error {
	if ok {
		return nil
	}
	return errors.New("expected " + expected)
}
