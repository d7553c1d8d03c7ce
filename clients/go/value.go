package configcenter

import (
	"bytes"
	"encoding/json"
	"errors"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
)

type valueKind int

const (
	nullValue valueKind = iota
	boolValue
	numberValue
	stringValue
	listValue
	mapValue
)

// A value is one node of a snapshot's values, with the format of the config that it came from.
type value struct {
	kind     valueKind
	format   string // "yaml", "json", "toml", "properties" or "env"; empty in a fake and in an old copy on disk
	text     string // a scalar as it was written
	token    string // a number or a boolean in JSON
	children []*value
	parent   *value
	key      string // the name in a map, or the index in a list

	parsed  *value // the list or map that was read from this untyped scalar
	isSplit bool   // it is an item of a comma-separated list

	// Unmarshalers can decode a value several times, so what is unused is known only at the end.
	isTaken bool
	fields  map[fieldID]string // the key of each field, or ""; nil unless this map has filled a struct
}

var pointerEscaper = strings.NewReplacer("~", "~0", "/", "~1")

// parseValues returns the tree of a snapshot's values. Values without an entry in Formats inherit format.
func parseValues(snapshot *rawSnapshot, format string) (*value, error) {
	if !json.Valid(snapshot.Values) {
		return nil, errors.New("the values are not valid JSON")
	}
	tokens := json.NewDecoder(bytes.NewReader(snapshot.Values))
	tokens.UseNumber()
	var parse func(v *value, pointer string) *value
	parse = func(v *value, pointer string) *value {
		if format, ok := snapshot.Formats[pointer]; ok {
			v.format = format
		}
		token, _ := tokens.Token() // Valid JSON has no errors.
		switch token := token.(type) {
		case string:
			v.kind, v.text = stringValue, token
		case bool:
			v.kind, v.token = boolValue, strconv.FormatBool(token)
		case json.Number:
			v.kind, v.token = numberValue, string(token)
		case json.Delim:
			v.kind = listValue
			if token == '{' {
				v.kind = mapValue
			}
			for tokens.More() {
				key := strconv.Itoa(len(v.children))
				if v.kind == mapValue {
					name, _ := tokens.Token()
					key = name.(string)
				}
				child := &value{format: v.format, parent: v, key: key}
				v.children = append(v.children, parse(child, pointer+"/"+pointerEscaper.Replace(key)))
			}
			_, _ = tokens.Token()
		}
		if literal, ok := snapshot.Literals[pointer]; ok {
			v.text = literal
		} else if v.token != "" {
			v.text = v.token
		}
		return v
	}
	return parse(&value{format: format}, ""), nil
}

func (v *value) isScalar() bool  { return v.kind != nullValue && v.kind < listValue }
func (v *value) isUntyped() bool { return v.format == "env" || v.format == "properties" }
func (v *value) isJSON() bool    { return v.format == "json" || v.format == "" }

// path returns a key such as "backends[0].port".
func (v *value) path() string {
	switch {
	case v.parent == nil:
		return ""
	case v.parent.kind == listValue:
		return v.parent.path() + "[" + v.key + "]"
	case v.parent.parent == nil:
		return v.key
	}
	return v.parent.path() + "." + v.key
}

// pointer returns a JSON Pointer such as "/backends/0/port".
func (v *value) pointer() string {
	if v.parent == nil {
		return ""
	}
	return v.parent.pointer() + "/" + pointerEscaper.Replace(v.key)
}

// takeAll records that a target has taken everything below v.
func (v *value) takeAll() {
	for _, child := range v.children {
		child.isTaken = true
		child.takeAll()
	}
}

// asBool returns the boolean that v means to a field of that type.
func (v *value) asBool() (b, ok bool) {
	text := v.token
	if v.kind != boolValue {
		text = strings.ToLower(v.text)
	}
	if v.isUntyped() {
		text = strings.TrimSpace(text)
	}
	switch text {
	case "true", "false":
		return text == "true", v.kind == boolValue || v.isUntyped()
	case "y", "yes", "on":
		return true, v.format == "yaml" || v.isUntyped()
	case "n", "no", "off":
		return false, v.format == "yaml" || v.isUntyped()
	case "1", "t":
		return true, v.isUntyped()
	case "0", "f":
		return false, v.isUntyped()
	}
	return false, false
}

var decimalPattern = regexp.MustCompile(`^[+-]?(\d+\.?\d*|\.\d+)([eE][+-]?\d+)?$`)

// asDecimal returns the decimal number that v means to a numeric field, or "".
func (v *value) asDecimal() string {
	if v.kind == numberValue {
		return v.token
	}
	if v.isUntyped() {
		return decimalPattern.FindString(strings.TrimSpace(v.text))
	}
	return ""
}

// asNonFinite returns an infinity or NaN of YAML or TOML. JSON lacks them, so they arrive as strings.
func (v *value) asNonFinite() (f float64, ok bool) {
	switch v.format + " " + strings.ToLower(strings.TrimPrefix(v.text, "+")) {
	case "yaml .inf", "toml inf":
		return math.Inf(1), true
	case "yaml -.inf", "toml -inf":
		return math.Inf(-1), true
	case "yaml .nan", "toml nan", "toml -nan":
		return math.NaN(), true
	}
	return 0, false
}

// asTime accepts the timestamps of YAML and TOML. One without a zone is in UTC.
func (v *value) asTime() (t time.Time, ok bool) {
	text := strings.Replace(strings.ToUpper(v.text), " ", "T", 1)
	for _, layout := range []string{"2006-1-2T15:4:5Z07:00", "2006-1-2T15:4:5", "2006-1-2"} {
		if t, err := time.Parse(layout, text); err == nil {
			return t, true
		}
	}
	return time.Time{}, false
}

// asCollection returns v as a list or a map, or nil. An untyped scalar can be JSON, or a comma-separated list.
func (v *value) asCollection(kind valueKind) *value {
	if v.kind == kind {
		return v
	}
	if !v.isScalar() || !v.isUntyped() || v.isSplit {
		return nil
	}
	if v.parsed != nil && v.parsed.kind == kind {
		return v.parsed
	}
	text := strings.TrimSpace(v.text)
	parsed := &value{kind: listValue, format: v.format}
	if kind == mapValue || strings.HasPrefix(text, "[") {
		if parsed, _ = parseValues(&rawSnapshot{Values: []byte(text)}, v.format); parsed == nil || parsed.kind != kind {
			return nil
		}
	} else if text != "" {
		for i, item := range strings.Split(text, ",") {
			parsed.children = append(parsed.children, &value{kind: stringValue, format: v.format,
				text: strings.TrimSpace(item), parent: parsed, key: strconv.Itoa(i), isSplit: true})
		}
	}
	parsed.parent, parsed.key, v.parsed = v.parent, v.key, parsed
	return parsed
}

// asAny returns what encoding/json or go-yaml stores in an interface, except that no integer of 64 bits loses digits.
func (v *value) asAny() any {
	switch v.kind {
	case boolValue:
		return v.token == "true"
	case stringValue:
		return v.text
	case numberValue:
		if n, err := strconv.ParseInt(v.token, 10, 64); err == nil {
			switch {
			case v.format == "json" && -1<<53 <= n && n <= 1<<53:
				return float64(n)
			case int64(int(n)) == n:
				return int(n)
			}
			return n
		}
		if n, err := strconv.ParseUint(v.token, 10, 64); err == nil {
			return n
		}
		f, _ := strconv.ParseFloat(v.token, 64)
		return f
	case listValue:
		items := make([]any, len(v.children))
		for i, child := range v.children {
			items[i] = child.asAny()
		}
		return items
	case mapValue:
		members := make(map[string]any, len(v.children))
		for _, child := range v.children {
			members[child.key] = child.asAny()
		}
		return members
	}
	return nil
}

// appendJSON appends v as compact JSON, with its keys in their order.
func (v *value) appendJSON(out []byte) []byte {
	switch v.kind {
	case nullValue:
		return append(out, "null"...)
	case stringValue:
		return appendQuoted(out, v.text)
	case numberValue, boolValue:
		if json.Valid([]byte(v.text)) {
			return append(out, v.text...)
		}
		return append(out, v.token...)
	}
	brackets := "[]"
	if v.kind == mapValue {
		brackets = "{}"
	}
	out = append(out, brackets[0])
	for i, child := range v.children {
		if i > 0 {
			out = append(out, ',')
		}
		if v.kind == mapValue {
			out = append(appendQuoted(out, child.key), ':')
		}
		out = child.appendJSON(out)
	}
	return append(out, brackets[1])
}

// appendQuoted does not escape <, > and &, because many unmarshalers only strip the quotes.
func appendQuoted(out []byte, text string) []byte {
	buffer := bytes.NewBuffer(out)
	encoder := json.NewEncoder(buffer)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(text) // A string cannot fail.
	return bytes.TrimSuffix(buffer.Bytes(), []byte("\n"))
}
