package main

import (
	"math"
	"sort"
	"strconv"
	"strings"

	"github.com/anishathalye/porcupine"
)

// The checker is checked, too: each round puts errors into copies of its own history, and every one must be found.
// `found` and `missed` are the names of those errors.

// mutateOperations works on the operations of one config.
func mutateOperations(operations []*operation) (found, missed []string) {
	cloneOps := func() []*operation {
		var all []*operation
		for _, o := range operations {
			copied := *o
			copied.Revision, copied.Expect = 2*o.Revision, 2*o.Expect // room for one more between any two
			all = append(all, &copied)
		}
		sort.Slice(all, func(i, j int) bool { return all[i].Start < all[j].Start })
		return all
	}
	report := func(name string, all []*operation) {
		switch isLinearizable(all) {
		case porcupine.Illegal:
			found = append(found, name)
		case porcupine.Ok:
			missed = append(missed, name)
		}
	}
	if isLinearizable(cloneOps()) != porcupine.Ok {
		return nil, nil // reported elsewhere
	}
	// A strong read returns what was there before the latest write, although that was acknowledged.
	all := cloneOps()
	writes := map[int64]*operation{}
	for _, o := range all {
		if o.isWrite() && o.Outcome == "ok" {
			writes[o.Revision] = o
		}
	}
	for _, o := range all[len(all)/2:] {
		current := writes[o.Revision]
		if o.Kind != "read" || !o.Exists || current == nil || current.End >= o.Start {
			continue
		}
		if old := writes[2*current.previous]; old != nil && !old.isDelete() {
			o.Revision, o.Value = old.Revision, "op-"+strconv.Itoa(old.ID)
			report("a stale read", all)
			break
		}
	}
	// A write is acknowledged just before a read that does not see it.
	all = cloneOps()
	for i, o := range all[len(all)/2:] {
		if o.Kind == "read" && o.Exists {
			lost := &operation{ID: 1 << 30, Client: o.Client, Kind: "publish", Outcome: "ok", Start: o.Start - 2, End: o.Start - 1, Revision: o.Revision + 1}
			at := len(all)/2 + i
			report("a lost write", append(all[:at:at], append([]*operation{lost}, all[at:]...)...))
			break
		}
	}
	// Two writes replace the same revision.
	all = cloneOps()
	for _, o := range all[len(all)/2:] {
		if o.Kind == "replace" && o.Outcome == "ok" {
			duplicate := *o
			duplicate.ID, duplicate.Revision = 1<<30, o.Revision+1
			report("two writes that replace the same revision", append(all, &duplicate))
			break
		}
	}
	return found, missed
}

// mutateReleases does the same for what is checked without porcupine: an acknowledged write that does not exist in the
// end, and a response that claims to be complete and is not.
func (h *history) mutateReleases(releases map[string][]release) (found, missed []string) {
	if len(releases) == 0 {
		return nil, nil
	}
	address := sortedKeys(releases)[0]
	all := releases[address]
	at := len(all) / 2
	for ; at < len(all) && !h.wasAcknowledged(all[at]); at++ {
	}
	if at >= len(all)-1 {
		return nil, nil
	}
	without := map[string][]release{address: append(append([]release{}, all[:at]...), all[at+1:]...)}
	copied := newHistory()
	copied.claims = []claim{{Source: "mutation", Address: address, After: all[at].Revision, UpTo: all[at+1].Revision}}
	for _, o := range h.operations {
		if o.Address == address {
			clone := *o
			copied.operations = append(copied.operations, &clone)
		}
	}
	text := ""
	for _, v := range copied.check(without).violations {
		text += v.text + "\n"
	}
	for name, message := range map[string]string{"a write missing in the end": "an acknowledged write is lost", "a change missing in a response": ": mutation at node"} {
		if strings.Contains(text, message) {
			found = append(found, name)
		} else {
			missed = append(missed, name)
		}
	}
	return found, missed
}

func (h *history) wasAcknowledged(rel release) bool {
	for _, o := range h.operations {
		if o.isWrite() && o.Outcome == "ok" && o.Revision == rel.Revision && o.End != math.MaxInt64 {
			return true
		}
	}
	return false
}
