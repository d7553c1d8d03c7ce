package configcenter

import (
	"encoding/base64"
	"encoding/json"
	"math/big"
	"reflect"
	"strconv"
	"strings"
	"time"
)

// decode decodes a snapshot over the defaults in target, and returns which keys the fields took. Its error names a
// key, and never quotes a value.
//
// Neither encoding/json nor go-yaml can do this alone: one snapshot merges configs of several formats, each reads only
// its own tags and methods, and their errors quote values. The differential test compares this code with both.
func decode(snapshot *rawSnapshot, target any) (keyUsage, error) {
	root, err := parseValues(snapshot, "")
	if err == nil {
		err = decodeValue(root, reflect.ValueOf(target))
	}
	if err != nil {
		return keyUsage{}, err
	}
	return newKeyUsage(root), nil
}

type decodeError struct {
	value    *value
	expected string
}

func (e *decodeError) Error() string {
	return strings.TrimPrefix(e.value.path()+": ", ": ") + "expected " + e.expected
}

func expect(ok bool, v *value, expected string) error {
	if ok {
		return nil
	}
	return &decodeError{v, expected}
}

// decodeValue stores v in target, which is addressable or a pointer.
func decodeValue(v *value, target reflect.Value) error {
	kind := target.Kind()
	switch {
	case v.kind == nullValue && (kind == reflect.Pointer || kind == reflect.Interface) && target.CanSet():
		target.SetZero()
		return nil
	case kind == reflect.Pointer:
		if target.IsNil() {
			if !target.CanSet() {
				return expect(false, v, "a default for the embedded pointer to the unexported "+target.Type().Elem().String())
			}
			target.Set(reflect.New(target.Type().Elem()))
		}
		return decodeValue(v, target.Elem())
	case kind == reflect.Interface && target.Elem().Kind() == reflect.Pointer && !target.Elem().IsNil():
		return decodeValue(v, target.Elem())
	case isYAMLNode(target.Type()):
		setYAMLNode(v, target)
		return nil
	case v.kind == nullValue:
		// encoding/json tells an unmarshaler of a null. One that refuses it keeps its default, like any other field.
		if target.CanInterface() && (v.isJSON() || target.Type() == reflect.TypeOf(json.RawMessage{})) {
			if unmarshal := unmarshalerFor("json", v, target); unmarshal != nil {
				_ = callUnmarshaler(unmarshal, v, target)
			}
		}
		return nil
	}

	switch target.Type() {
	case reflect.TypeOf(time.Time{}):
		t, ok := v.asTime()
		target.Set(reflect.ValueOf(t))
		return expect(ok, v, "a valid time.Time")
	case reflect.TypeOf(time.Duration(0)):
		if v.format != "json" || v.kind != numberValue { // encoding/json reads a number as nanoseconds.
			duration, err := time.ParseDuration(v.text)
			target.SetInt(int64(duration))
			return expect(err == nil, v, "a duration with a unit, such as 5s")
		}
	case reflect.TypeOf(json.Number("")):
		number := v.text
		if v.kind == numberValue {
			number = string(v.appendJSON(nil))
		}
		target.SetString(number)
		return expect(decimalPattern.MatchString(number), v, "a number")
	}
	if unmarshal := findUnmarshaler(v, target); unmarshal != nil {
		return callUnmarshaler(unmarshal, v, target)
	}

	switch {
	case kind == reflect.String:
		target.SetString(v.text)
		return expect(v.isScalar(), v, "text")
	case kind == reflect.Bool:
		b, ok := v.asBool()
		target.SetBool(b)
		return expect(ok, v, "true or false")
	case target.CanInt():
		n, ok := parseInteger(v.asDecimal())
		ok = ok && n.IsInt64() && !target.OverflowInt(n.Int64())
		target.SetInt(n.Int64())
		return expect(ok, v, "an integer that fits "+kind.String())
	case target.CanUint():
		n, ok := parseInteger(v.asDecimal())
		ok = ok && n.IsUint64() && !target.OverflowUint(n.Uint64())
		target.SetUint(n.Uint64())
		return expect(ok, v, "an integer that fits "+kind.String())
	case target.CanFloat():
		f, ok := v.asNonFinite()
		if !ok {
			var err error
			f, err = strconv.ParseFloat(v.asDecimal(), target.Type().Bits())
			ok = err == nil
		}
		target.SetFloat(f)
		return expect(ok, v, "a number that fits "+kind.String())
	case kind == reflect.Slice && target.Type().Elem().Kind() == reflect.Uint8 && v.kind == stringValue &&
		target.Type().Elem().PkgPath() == "":
		data, err := base64.StdEncoding.DecodeString(v.text)
		target.SetBytes(data)
		return expect(err == nil, v, "base64 text")
	case kind == reflect.Slice, kind == reflect.Array:
		if list := v.asCollection(listValue); list != nil {
			return decodeList(list, target)
		}
		return expect(false, v, "a list")
	case kind == reflect.Struct, kind == reflect.Map:
		members := v.asCollection(mapValue)
		if members == nil {
			return expect(false, v, "a map")
		}
		if kind == reflect.Struct {
			return decodeStruct(members, target)
		}
		return decodeMembers(members.children, target)
	case kind == reflect.Interface && target.NumMethod() == 0:
		v.takeAll()
		target.Set(reflect.ValueOf(v.asAny()))
		return nil
	}
	return expect(false, v, "no value, because "+target.Type().String()+" cannot be decoded")
}

// parseInteger also accepts a float without a fraction, such as 5.0 or 1e3. The result is never nil.
func parseInteger(decimal string) (n *big.Int, ok bool) {
	f, _, err := big.ParseFloat(decimal, 10, 256, big.ToNearestEven)
	if err != nil || !f.IsInt() || f.MantExp(nil) > 64 {
		return new(big.Int), false
	}
	n, _ = f.Int(nil)
	return n, true
}

func decodeList(list *value, target reflect.Value) error {
	if target.Kind() == reflect.Slice {
		target.Set(reflect.MakeSlice(target.Type(), len(list.children), len(list.children)))
	} else if target.SetZero(); len(list.children) > target.Len() {
		return expect(false, list, "at most "+strconv.Itoa(target.Len())+" items")
	}
	for i, item := range list.children {
		if err := decodeValue(item, target.Index(i)); err != nil {
			return err
		}
	}
	return nil
}

// keyOf returns the key of a member as a value. Keys arrive as text, so they are untyped in every format.
func keyOf(member *value) *value {
	return &value{kind: stringValue, format: "properties", text: member.key, parent: member.parent, key: member.key}
}

// decodeMembers merges members into the map target.
func decodeMembers(members []*value, target reflect.Value) error {
	if target.IsNil() {
		target.Set(reflect.MakeMapWithSize(target.Type(), len(members)))
	}
	for _, member := range members {
		member.isTaken = true
		key, element := reflect.New(target.Type().Key()).Elem(), reflect.New(target.Type().Elem()).Elem()
		if err := decodeValue(keyOf(member), key); err != nil {
			return expect(false, member, "a key that is a valid "+key.Type().String())
		}
		if old := target.MapIndex(key); member.kind == nullValue && old.IsValid() {
			element.Set(old)
		}
		if err := decodeValue(member, element); err != nil {
			return err
		}
		target.SetMapIndex(key, element)
	}
	return nil
}

func decodeStruct(v *value, target reflect.Value) error {
	if v.fields == nil {
		v.fields = map[fieldID]string{}
	}
	own := fieldsOf(target.Type(), v.format)
	for _, index := range own.unmarshalers {
		if err := decodeValue(v, fieldAt(target, index)); err != nil {
			return err
		}
	}

	type match struct {
		member *value
		field  *field
		rank   int
	}
	matches := make([]match, len(v.children))
	best := map[string]match{}
	for i, member := range v.children {
		f, rank := fieldsOf(target.Type(), member.format).match(member)
		matches[i] = match{member, f, rank}
		if f != nil {
			if other, ok := best[f.id]; !ok || rank < other.rank {
				best[f.id] = matches[i]
			}
		}
	}

	parent := v.path()
	for _, f := range own.named {
		v.fields[fieldID{parent, target.Type(), f.id}] = ""
	}
	var others []*value
	for _, m := range matches {
		if m.field == nil || best[m.field.id].member != m.member {
			others = append(others, m.member)
			continue
		}
		m.member.isTaken = true
		if m.member.kind != nullValue {
			v.fields[fieldID{parent, target.Type(), m.field.id}] = m.member.path()
		}
		destination := fieldAt(target, m.field.index)
		if m.field.isQuoted {
			m.member = unquote(m.member, destination.Type())
		}
		if err := decodeValue(m.member, destination); err != nil {
			return err
		}
	}
	if own.remainder != nil && len(others) > 0 {
		if remainder := fieldAt(target, own.remainder); remainder.Kind() == reflect.Map {
			return decodeMembers(others, remainder)
		}
	}
	return nil
}

// fieldAt allocates the embedded pointers on the way to a field. It stops at one that cannot be set, and decodeValue
// then reports that.
func fieldAt(target reflect.Value, index []int) reflect.Value {
	for _, i := range index {
		if target.Kind() == reflect.Pointer {
			if target.IsNil() && !target.CanSet() {
				return target
			}
			if target.IsNil() {
				target.Set(reflect.New(target.Type().Elem()))
			}
			target = target.Elem()
		}
		target = target.Field(i)
	}
	return target
}

// unquote returns the JSON scalar inside a string, for a field with the option "string". Anything else is unchanged.
func unquote(v *value, t reflect.Type) *value {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	inner, err := parseValues(&rawSnapshot{Values: []byte(v.text)}, "json")
	if v.kind != stringValue || err != nil || inner.kind >= listValue ||
		(t.Kind() == reflect.String) != (inner.kind == stringValue) {
		return v
	}
	inner.parent, inner.key = v.parent, v.key
	return inner
}
