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
	committed  int // and how many of them were done
	checked    int
	undecided  int // configs for which porcupine ran out of time
}

func (v *verdict) add(from, to int64, format string, args ...any) {
	v.violations = append(v.violations, violation{fmt.Sprintf(format, args...), from, to})
}

func sha256Hex(text string) string {
	h := sha256.Sum256([]byte(text))
	return hex.EncodeToString(h[:])
}

type configRevision struct {
	address  string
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
	committed, byRevision := v.checkReleases(releases, byID)
	operations := map[string][]*operation{}
	for _, o := range h.operations {
		revision, wasCommitted := committed[o.ID]
		switch {
		case !o.isWrite():
			if o.Outcome == "unknown" {
				continue
			}
		case o.Outcome == "ok" && !wasCommitted:
			v.add(o.Start, o.End, "%s: an acknowledged write is lost: %s", o.Address, o)
		case o.Outcome == "ok" && revision != o.Revision:
			v.add(o.Start, o.End, "%s: a write was acknowledged with another revision than it has, %d: %s", o.Address, revision, o)
		case o.Outcome == "refused" && wasCommitted:
			v.add(o.Start, o.End, "%s: a write was refused, but done at revision %d: %s", o.Address, revision, o)
		case o.Outcome == "unknown":
			v.unknown++
			if !wasCommitted {
				continue
			}
			v.committed++
			o.Outcome, o.Revision, o.End = "ok", revision, math.MaxInt64
		}
		operations[o.Address] = append(operations[o.Address], o)
	}
	for _, o := range h.observations {
		rel, exists := byRevision[configRevision{o.address, o.revision}]
		hash := strings.TrimPrefix(o.value, "sha256:")
		if hash == o.value {
			hash = sha256Hex(o.value)
		}
		if !exists {
			v.add(o.at, o.at, "%s: %s was told of revision %d, which does not exist in the end", o.address, o.source, o.revision)
		} else if rel.Deleted != o.deleted || (!o.deleted && rel.Sha256 != hash) {
			v.add(o.at, o.at, "%s: %s was told another content of revision %d than it has in the end", o.address, o.source, o.revision)
		}
	}
	h.checkClaims(&v, releases, byID)
	h.checkOrder(&v)
	for _, address := range sortedKeys(operations) {
		v.checked += len(operations[address])
		switch isLinearizable(operations[address]) {
		case porcupine.Unknown:
			v.undecided++
		case porcupine.Illegal:
			v.addContradiction(address, operations[address])
		}
	}
	return v
}

// countAcknowledged returns how many acknowledged writes a node has.
func (h *history) countAcknowledged(releases map[string][]release) (count int) {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	acknowledged := map[string]bool{}
	for _, o := range h.operations {
		if o.isWrite() && o.Outcome == "ok" {
			acknowledged[fmt.Sprintf("op-%d", o.ID)] = true
		}
	}
	for _, configReleases := range releases {
		for _, rel := range configReleases {
			if acknowledged[rel.Comment] {
				count++
			}
		}
	}
	return count
}

// checkReleases returns the revision of each write that was done.
func (v *verdict) checkReleases(releases map[string][]release, byID map[int]*operation) (map[int]int64, map[configRevision]release) {
	committed, byRevision, addresses := map[int]int64{}, map[configRevision]release{}, map[int64]string{}
	for address, configReleases := range releases {
		sort.Slice(configReleases, func(i, j int) bool { return configReleases[i].Revision < configReleases[j].Revision })
		for i, rel := range configReleases {
			byRevision[configRevision{address, rel.Revision}] = rel
			id := int(parseRevision(strings.TrimPrefix(rel.Comment, "op-")))
			o := byID[id]
			if o == nil || o.Address != address {
				v.add(0, 0, "%s: no client has requested revision %d (%s)", address, rel.Revision, rel.Comment)
				continue
			}
			if other := addresses[rel.Revision]; other != "" {
				v.add(o.Start, o.End, "revision %d belongs to %s and to %s", rel.Revision, other, address)
			}
			addresses[rel.Revision] = address
			if i > 0 && rel.Release < configReleases[i-1].Release {
				v.add(o.Start, o.End, "%s: version %d, at revision %d, follows version %d", address, rel.Release, rel.Revision, configReleases[i-1].Release)
			}
			if before, duplicate := committed[id]; duplicate {
				v.add(o.Start, o.End, "%s: a write was done twice, at revisions %d and %d: %s", address, before, rel.Revision, o)
			}
			committed[id] = rel.Revision
			if !rel.Deleted && rel.Sha256 != sha256Hex(fmt.Sprintf("op-%d", id)) {
				v.add(o.Start, o.End, "%s: revision %d has another content than was published: %s", address, rel.Revision, o)
			}
		}
	}
	return committed, byRevision
}

// checkClaims finds responses that left out a change although they claim to have everything up to a revision.
func (h *history) checkClaims(v *verdict, releases map[string][]release, byID map[int]*operation) {
	for _, c := range h.claims {
		latest := release{}
		deletedLater := false // after `UpTo`, perhaps before the response
		for _, rel := range releases[c.Address] {
			if rel.Revision > c.After && rel.Revision <= c.UpTo {
				latest = rel
			}
			if rel.Revision > c.UpTo && rel.Deleted {
				o := byID[int(parseRevision(strings.TrimPrefix(rel.Comment, "op-")))]
				deletedLater = deletedLater || (o != nil && o.Start < c.End)
			}
		}
		if c.Revision >= latest.Revision || (c.Source == sourceListMissingConfig && (latest.Deleted || deletedLater)) {
			continue
		}
		v.add(c.Start, c.End, "%s: a response lacks revision %d: %s at node %d, %.3f s to %.3f s, after revision %d; it has revision %d "+
			"and claims to be complete up to %d", c.Address, latest.Revision, c.Source, c.Node, seconds(c.Start), seconds(c.End), c.After, c.Revision, c.UpTo)
	}
}

// checkOrder: revisions grow in real time, over all configs. A write that begins after another was acknowledged gets a
// larger revision.
func (h *history) checkOrder(v *verdict) {
	var starts, ends []*operation
	for _, o := range h.operations {
		if o.isWrite() && o.Outcome == "ok" {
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
			v.add(highest.Start, o.End, "a later write has a smaller revision:\n    %s %s\n    %s %s", highest.Address, highest, o.Address, o)
		}
	}
}

func (v *verdict) addContradiction(address string, operations []*operation) {
	minimal := shrink(operations)
	sort.Slice(minimal, func(i, j int) bool { return minimal[i].Start < minimal[j].Start })
	text := fmt.Sprintf("%s: not linearizable. These of its %d operations contradict each other:", address, len(operations))
	from, to := int64(math.MaxInt64), int64(0)
	for _, o := range minimal {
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
