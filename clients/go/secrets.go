package configcenter

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// A copyWithoutSecrets is the content of a copy on disk that could not be encrypted.
type copyWithoutSecrets struct {
	Omitted  []string        `json:"omitted"` // JSON Pointers into the values
	Snapshot json.RawMessage `json:"snapshot"`
}

// maskSecrets returns the values with *** for each secret scalar, and these scalars by their JSON Pointers. If the
// snapshot does not list its secrets, all values are secret.
func (s *rawSnapshot) maskSecrets() (values any, secrets map[string]any) {
	if !s.Secret {
		return s.Values, nil
	}
	secrets = map[string]any{}
	listed := map[string]bool{"": s.Secrets == nil}
	for _, pointer := range s.Secrets {
		listed[pointer] = true
	}
	var mask func(v any, pointer string, isSecret bool) any
	mask = func(v any, pointer string, isSecret bool) any {
		isSecret = isSecret || listed[pointer]
		switch v := v.(type) {
		case map[string]any:
			for name, member := range v {
				v[name] = mask(member, pointer+"/"+pointerEscaper.Replace(name), isSecret)
			}
		case []any:
			for i, item := range v {
				v[i] = mask(item, pointer+"/"+strconv.Itoa(i), isSecret)
			}
		case string, json.Number, bool:
			if isSecret {
				secrets[pointer] = v
				return "***"
			}
		}
		return v
	}
	decoder := json.NewDecoder(bytes.NewReader(s.Values))
	decoder.UseNumber()
	_ = decoder.Decode(&values) // parseSnapshot has validated them.
	return mask(values, "", false), secrets
}

// secretTexts returns each secret as the program gets it, and as it was written.
func (s *rawSnapshot) secretTexts() (texts []string) {
	_, secrets := s.maskSecrets()
	for pointer, secret := range secrets {
		texts = append(texts, fmt.Sprint(secret), s.Literals[pointer])
	}
	return texts
}

// omitSecrets returns the content of a copy that lacks the secrets, or nil if there are none.
func (s *rawSnapshot) omitSecrets() []byte {
	values, secrets := s.maskSecrets()
	if len(secrets) == 0 {
		return nil
	}
	var content copyWithoutSecrets
	masked := *s
	masked.Literals = maps.Clone(s.Literals)
	for pointer := range secrets {
		delete(masked.Literals, pointer)
		content.Omitted = append(content.Omitted, pointer)
	}
	slices.Sort(content.Omitted)
	// What was decoded from JSON can be encoded.
	masked.Values, _ = json.Marshal(values)
	content.Snapshot, _ = json.Marshal(masked)
	encoded, _ := json.Marshal(content)
	return encoded
}

// parseCopyWithoutSecrets returns nil if content is not a result of omitSecrets.
func parseCopyWithoutSecrets(content []byte) *rawSnapshot {
	var parsed copyWithoutSecrets
	if json.Unmarshal(content, &parsed) != nil {
		return nil
	}
	snapshot := parseSnapshot(parsed.Snapshot)
	if snapshot != nil {
		snapshot.omitted = parsed.Omitted
	}
	return snapshot
}

// takesAny reports whether one of the values at these JSON Pointers is neither an unused key nor below one.
func (u keyUsage) takesAny(pointers []string) bool {
	return slices.ContainsFunc(pointers, func(pointer string) bool {
		for end := len(pointer); end > 0; end = strings.LastIndexByte(pointer[:end], '/') {
			if u.unusedPointers[pointer[:end]] {
				return false
			}
		}
		return true
	})
}
