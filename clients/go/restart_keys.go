package configcenter

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"reflect"
	"slices"
	"strings"
)

const maxReportedRestartKeys = 20

// restartKeys finds the keys that have changed since the start, among those that the program only reads then. Only one
// goroutine at a time may use it.
type restartKeys struct {
	prefixes []string
	log      *slog.Logger
	first    map[string]any // nil until the first update
	changed  []string       // sorted
}

// update takes each applied snapshot. It returns the keys to report, and logs those that are new among them.
func (r *restartKeys) update(snapshot *rawSnapshot) []string {
	if len(r.prefixes) == 0 {
		return nil
	}
	var values map[string]any
	decoder := json.NewDecoder(bytes.NewReader(snapshot.Values))
	decoder.UseNumber()
	decoder.Decode(&values) // An applied snapshot is valid.
	leaves := map[string]any{}
	r.addLeaves(leaves, values, "")
	if r.first == nil {
		r.first = leaves
	}

	var changed []string
	for _, side := range []map[string]any{r.first, leaves} {
		for key := range side {
			if !reflect.DeepEqual(r.first[key], leaves[key]) {
				changed = append(changed, key)
			}
		}
	}
	slices.Sort(changed)
	changed = slices.Compact(changed)
	added := slices.DeleteFunc(slices.Clone(changed), func(key string) bool { return slices.Contains(r.changed, key) })
	if len(added) > 0 {
		r.log.Warn("config-center: these keys have changed, and need a restart", "keys", strings.Join(added, ", "))
	}
	r.changed = changed
	return changed[:min(len(changed), maxReportedRestartKeys)]
}

func (r *restartKeys) addLeaves(leaves, values map[string]any, parent string) {
	for name, value := range values {
		key := parent + name
		if members, ok := value.(map[string]any); ok {
			r.addLeaves(leaves, members, key+".")
		} else if slices.ContainsFunc(r.prefixes, func(p string) bool { return strings.HasPrefix(key+".", p+".") }) {
			leaves[key] = value
		}
	}
}
