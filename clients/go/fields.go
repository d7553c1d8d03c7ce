package configcenter

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
)

// tagNames are the struct tags that name keys, in the order in which they count if the config's format has none.
var tagNames = []string{"json", "yaml", "mapstructure", "toml", "env"}

// A field is a field of a struct, or of a struct that is embedded or inlined in it.
type field struct {
	index    []int
	id       string   // the index as a map key
	names    []string // the name for the struct's own decoder, and then those in other tags
	isTagged bool
	isQuoted bool // it has the option "string" of encoding/json
	isInline bool // its fields are also listed
}

// structFields describes how a struct reads the keys of one format.
type structFields struct {
	named        []field
	remainder    []int   // the index of the map that takes all other keys, if there is one
	unmarshalers [][]int // the indexes of the inlined fields that decode the whole map themselves
}

// primaryTag returns the tag of the decoder that a struct was written for, or "" if it has no tags.
func primaryTag(t reflect.Type, format string) string {
	for _, tag := range append([]string{format}, tagNames...) {
		for i := 0; i < t.NumField(); i++ {
			if _, ok := t.Field(i).Tag.Lookup(tag); ok {
				return tag
			}
		}
	}
	return ""
}

var fieldCache sync.Map

func fieldsOf(t reflect.Type, format string) *structFields {
	key := [2]any{t, format}
	if cached, ok := fieldCache.Load(key); ok {
		return cached.(*structFields)
	}
	fields := &structFields{}
	fields.add(t, format, nil, nil)
	// As in encoding/json, a field hides deeper ones of the same name, and then those without a tag.
	depth := func(f field) int {
		if f.isTagged {
			return 2 * len(f.index)
		}
		return 2*len(f.index) + 1
	}
	slices.SortStableFunc(fields.named, func(a, b field) int { return depth(a) - depth(b) })
	fieldCache.Store(key, fields)
	return fields
}

// add lists the fields of t, which is inlined at index in the structs outer.
func (s *structFields) add(t reflect.Type, format string, index []int, outer []reflect.Type) {
	if slices.Contains(outer, t) {
		return
	}
	primary := primaryTag(t, format)
	for i := 0; i < t.NumField(); i++ {
		declared := t.Field(i)
		target := declared.Type
		if target.Kind() == reflect.Pointer {
			target = target.Elem()
		}
		isEmbedded := declared.Anonymous && target.Kind() == reflect.Struct
		tag := declared.Tag.Get(primary)
		if tag == "-" || !(declared.IsExported() || isEmbedded) {
			continue
		}

		name, _, _ := strings.Cut(tag, ",")
		f := field{index: append(slices.Clone(index), i), names: []string{name}, isTagged: name != ""}
		f.id = fmt.Sprint(f.index)
		if !f.isTagged {
			f.names = []string{declared.Name, strings.ToLower(declared.Name)}
		}
		var options []string
		for _, other := range tagNames {
			parts := strings.Split(declared.Tag.Get(other), ",")
			if parts[0] != "" && parts[0] != "-" {
				f.names = append(f.names, parts[0])
			}
			if other == primary || tag == "" {
				options = append(options, parts[1:]...)
			}
		}
		f.isQuoted = slices.Contains(options, "string")
		inline := slices.Contains(options, "inline") || slices.Contains(options, "squash")
		_, hasUnmarshalYAML := reflect.PointerTo(target).MethodByName("UnmarshalYAML")

		switch {
		case declared.Type.Kind() == reflect.Map && (inline || slices.Contains(options, "remain")):
			s.remainder = f.index
			continue
		case inline && declared.IsExported() && hasUnmarshalYAML && primary == "yaml":
			s.unmarshalers = append(s.unmarshalers, f.index)
			continue
		case target.Kind() == reflect.Struct && (inline || isEmbedded && !f.isTagged):
			// encoding/json flattens an embedded struct and go-yaml gives it a key, so both are accepted.
			f.isInline = true
			s.add(target, format, f.index, append(outer, t))
		}
		s.named = append(s.named, f)
	}
}

var separatorRemover = strings.NewReplacer("_", "", "-", "")

// match returns the field that takes a member of a map, or nil. Of two keys for one field, the lower rank wins.
func (s *structFields) match(member *value) (best *field, bestRank int) {
	const ignoringCase, ignoringSeparators, inlined = 100, 200, 300
	for i := range s.named {
		f := &s.named[i]
		for rank, name := range f.names {
			switch {
			case name == member.key:
			case strings.EqualFold(name, member.key):
				rank += ignoringCase
			case member.isUntyped() &&
				strings.EqualFold(separatorRemover.Replace(name), separatorRemover.Replace(member.key)):
				rank += ignoringSeparators
			default:
				continue
			}
			if f.isInline {
				rank += inlined
			}
			if (best == nil || rank < bestRank) && (!f.isInline || member.kind == mapValue) {
				best, bestRank = f, rank
			}
		}
	}
	return best, bestRank
}
