package main

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"math"
	"sort"
	"strings"

	"github.com/anishathalye/porcupine"
)

// verdict is the result of checking a history.
type verdict struct {
	violations []violation
	unknown    int // writes without a known outcome,
	done       int // and how many of them were done
	checked    int
	undecided  int // configs for which porcupine ran out of time
}

func (v *verdict) add(from, to int64, format string, a ...any) {
	v.violations = append(v.violations, violation{fmt.Sprintf(format, a...), from, to})
}

func sha256Of(text string) string {
	h := sha256.Sum256([]byte(text))
	return hex.EncodeToString(h[:])
}

type revisionOf struct {
	key      string
	revision int64
}

// check holds the recorded history against `releases`: all releases of each config, from one node when the round was over.
// They decide whether a write without a response was done. What was acknowledged must be among them.
func (h *history) check(releases map[string][]release) verdict {
	v := verdict{}
	byID := map[int]*operation{}
	for _, o := range h.operations {
		byID[o.ID] = o
	}
	done, byRevision := v.checkReleases(releases, byID)
	operations := map[string][]*operation{}
	for _, o := range h.operations {
		revision, was := done[o.ID]
		switch {
		case !o.writes():
			if o.Outcome == "unknown" {
				continue
			}
		case o.Outcome == "ok" && !was:
			v.add(o.Start, o.End, "%s: an acknowledged write is lost: %s", o.Key, o)
		case o.Outcome == "ok" && revision != o.Revision:
			v.add(o.Start, o.End, "%s: a write was acknowledged with another revision than it has, %d: %s", o.Key, revision, o)
		case o.Outcome == "refused" && was:
			v.add(o.Start, o.End, "%s: a write was refused, but done at revision %d: %s", o.Key, revision, o)
		case o.Outcome == "unknown":
			v.unknown++
			if !was {
				continue
			}
			v.done++
			o.Outcome, o.Revision, o.End = "ok", revision, math.MaxInt64
		}
		operations[o.Key] = append(operations[o.Key], o)
	}
	for _, o := range h.observations {
		one, exists := byRevision[revisionOf{o.key, o.revision}]
		hash := strings.TrimPrefix(o.value, "sha256:")
		if hash == o.value {
			hash = sha256Of(o.value)
		}
		if !exists {
			v.add(o.at, o.at, "%s: %s was told of revision %d, which does not exist in the end", o.key, o.by, o.revision)
		} else if one.Deleted != o.deleted || (!o.deleted && one.Sha256 != hash) {
			v.add(o.at, o.at, "%s: %s was told another content of revision %d than it has in the end", o.key, o.by, o.revision)
		}
	}
	h.checkClaims(&v, releases, byID)
	h.checkOrder(&v)
	for _, key := range sortedKeys(operations) {
		v.checked += len(operations[key])
		switch isLinearizable(operations[key]) {
		case porcupine.Unknown:
			v.undecided++
		case porcupine.Illegal:
			v.addContradiction(key, operations[key])
		}
	}
	return v
}

// acknowledgedIn returns how many acknowledged writes a node has.
func (h *history) acknowledgedIn(releases map[string][]release) (count int) {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	acknowledged := map[string]bool{}
	for _, o := range h.operations {
		if o.writes() && o.Outcome == "ok" {
			acknowledged[fmt.Sprintf("op-%d", o.ID)] = true
		}
	}
	for _, all := range releases {
		for _, one := range all {
			if acknowledged[one.Comment] {
				count++
			}
		}
	}
	return count
}

// checkReleases returns the revision of each write that was done.
func (v *verdict) checkReleases(releases map[string][]release, byID map[int]*operation) (map[int]int64, map[revisionOf]release) {
	done, byRevision, keys := map[int]int64{}, map[revisionOf]release{}, map[int64]string{}
	for key, all := range releases {
		sort.Slice(all, func(i, j int) bool { return all[i].Revision < all[j].Revision })
		for i, one := range all {
			byRevision[revisionOf{key, one.Revision}] = one
			id := int(parseRevision(strings.TrimPrefix(one.Comment, "op-")))
			o := byID[id]
			if o == nil || o.Key != key {
				v.add(0, 0, "%s: no client has requested revision %d (%s)", key, one.Revision, one.Comment)
				continue
			}
			if other := keys[one.Revision]; other != "" {
				v.add(o.Start, o.End, "revision %d belongs to %s and to %s", one.Revision, other, key)
			}
			keys[one.Revision] = key
			if i > 0 && one.Release < all[i-1].Release {
				v.add(o.Start, o.End, "%s: version %d, at revision %d, follows version %d", key, one.Release, one.Revision, all[i-1].Release)
			}
			if before, twice := done[id]; twice {
				v.add(o.Start, o.End, "%s: a write was done twice, at revisions %d and %d: %s", key, before, one.Revision, o)
			}
			done[id] = one.Revision
			if !one.Deleted && one.Sha256 != sha256Of(fmt.Sprintf("op-%d", id)) {
				v.add(o.Start, o.End, "%s: revision %d has another content than was published: %s", key, one.Revision, o)
			}
		}
	}
	return done, byRevision
}

// checkClaims finds responses that left out a change although they claim to have everything up to a revision.
func (h *history) checkClaims(v *verdict, releases map[string][]release, byID map[int]*operation) {
	for _, c := range h.claims {
		newest := release{}
		deletedLater := false // after `UpTo`, perhaps before the response
		for _, one := range releases[c.Key] {
			if one.Revision > c.After && one.Revision <= c.UpTo {
				newest = one
			}
			if one.Revision > c.UpTo && one.Deleted {
				o := byID[int(parseRevision(strings.TrimPrefix(one.Comment, "op-")))]
				deletedLater = deletedLater || (o != nil && o.Start < c.End)
			}
		}
		if c.Revision >= newest.Revision || (c.What == listWithout && (newest.Deleted || deletedLater)) {
			continue
		}
		v.add(c.Start, c.End, "%s: a response lacks revision %d: %s at node %d, %.3f s to %.3f s, after revision %d; it has revision %d "+
			"and claims to be complete up to %d", c.Key, newest.Revision, c.What, c.Node, seconds(c.Start), seconds(c.End), c.After, c.Revision, c.UpTo)
	}
}

// checkOrder: revisions grow in real time, over all configs. A write that begins after another was acknowledged gets a
// larger revision.
func (h *history) checkOrder(v *verdict) {
	var starts, ends []*operation
	for _, o := range h.operations {
		if o.writes() && o.Outcome == "ok" {
			starts, ends = append(starts, o), append(ends, o)
		}
	}
	sort.Slice(starts, func(i, j int) bool { return starts[i].Start < starts[j].Start })
	sort.Slice(ends, func(i, j int) bool { return ends[i].End < ends[j].End })
	var highest *operation
	at := 0
	for _, o := range starts {
		for ; at < len(ends) && ends[at].End < o.Start; at++ {
			if highest == nil || ends[at].Revision > highest.Revision {
				highest = ends[at]
			}
		}
		if highest != nil && o.Revision <= highest.Revision {
			v.add(highest.Start, o.End, "a later write has a smaller revision:\n    %s %s\n    %s %s", highest.Key, highest, o.Key, o)
		}
	}
}

func (v *verdict) addContradiction(key string, operations []*operation) {
	small := shrink(operations)
	sort.Slice(small, func(i, j int) bool { return small[i].Start < small[j].Start })
	text := fmt.Sprintf("%s: not linearizable. These of its %d operations contradict each other:", key, len(operations))
	from, to := int64(math.MaxInt64), int64(0)
	for _, o := range small {
		text += "\n    " + o.String()
		if o.Start < from {
			from = o.Start
		}
		if o.End != math.MaxInt64 && o.End > to {
			to = o.End
		}
	}
	v.add(from, to, "%s", text)
}

func sortedKeys[V any](m map[string]V) []string {
	var keys []string
	for key := range m {
		keys = append(keys, key)
	}
	sort.Strings(keys)
	return keys
}
