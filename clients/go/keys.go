package configcenter

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
)

const (
	maxUnusedKeys = 200
	maxNamedKeys  = 3 // The reason of a refusal is short, and must have room for both kinds of keys.
)

// A fieldID names a field of the struct that the map at a key has filled.
type fieldID struct {
	parent string
	owner  reflect.Type
	id     string
}

// keyUsage says which keys of a snapshot the fields of the program's type have taken.
type keyUsage struct {
	unused         []string           // sorted
	unusedPointers map[string]bool    // the JSON Pointers of the same keys, because different keys can have one name
	fields         map[fieldID]string // the key that has filled each field, or ""
}

func newKeyUsage(root *value) keyUsage {
	usage := keyUsage{unusedPointers: map[string]bool{}, fields: map[fieldID]string{}}
	usage.add(root)
	slices.Sort(usage.unused)
	return usage
}

func (u *keyUsage) add(v *value) {
	if v.parsed != nil {
		v = v.parsed
	}
	for id, key := range v.fields {
		u.fields[id] = key
	}
	for _, child := range v.children {
		if v.fields != nil && !child.isTaken {
			u.unused = append(u.unused, child.path())
			u.unusedPointers[child.pointer()] = true
		} else {
			u.add(child)
		}
	}
}

// report returns nil for a type without fields, which takes every key.
func (u keyUsage) report() *[]string {
	if len(u.fields) == 0 && len(u.unused) == 0 {
		return nil
	}
	keys := append([]string{}, u.unused[:min(len(u.unused), maxUnusedKeys)]...)
	return &keys
}

// checkSpelling fails if a field has lost its key, and a new key is unused.
func (u keyUsage) checkSpelling(applied keyUsage) error {
	var lost, added []string
	for id, key := range u.fields {
		if old := applied.fields[id]; key == "" && old != "" {
			lost = append(lost, old)
		}
	}
	known := map[string]bool{}
	for _, key := range applied.unused {
		known[withoutIndexes(key)] = true // An unused key that moves with its item is not new.
	}
	for _, key := range u.unused {
		if !known[withoutIndexes(key)] {
			added = append(added, key)
		}
	}
	if len(lost) == 0 || len(added) == 0 {
		return nil
	}
	slices.Sort(lost)
	lost = slices.Compact(lost)
	verb, noun := "is", "key"
	if len(lost) > 1 {
		verb = "are"
	}
	if len(added) > 1 {
		noun = "keys"
	}
	return fmt.Errorf("%s %s gone, and no field takes the new %s %s", nameKeys(lost), verb, noun, nameKeys(added))
}

func nameKeys(keys []string) string { return strings.Join(keys[:min(len(keys), maxNamedKeys)], ", ") }

var indexPattern = regexp.MustCompile(`\[\d+\]`)

func withoutIndexes(key string) string { return indexPattern.ReplaceAllString(key, "[]") }
