package main

import (
	"sort"
	"time"

	"github.com/anishathalye/porcupine"
)

// shrink removes what a contradiction does not need: first conditions, then operations. A write is only removed together
// with all operations that mention its revision, and stays when the condition of the next write needs it.
func shrink(operations []*operation) []*operation {
	deadline := time.Now().Add(30 * time.Second)
	all := make([]*operation, len(operations))
	for i, o := range operations {
		copied := *o
		all[i] = &copied
	}
	contradicts := func(ops []*operation) bool { return isLinearizable(ops) == porcupine.Illegal }
	setUnconditional := func(ops []*operation, value bool) {
		for _, o := range ops {
			o.unconditional = value
		}
	}
	setUnconditional(all, true)
	if !contradicts(all) {
		setUnconditional(all, false)
		for size := len(all) / 2; size >= 1 && time.Now().Before(deadline); size /= 2 {
			for from := 0; from < len(all); from += size {
				part := all[from:minInt(from+size, len(all))]
				if part[0].unconditional {
					continue
				}
				setUnconditional(part, true)
				if !contradicts(all) {
					setUnconditional(part, false)
				}
			}
		}
	}
	needs := map[*operation]*operation{}
	var last *operation
	byRevision := append([]*operation{}, all...)
	sort.Slice(byRevision, func(i, j int) bool { return byRevision[i].Revision < byRevision[j].Revision })
	for _, o := range byRevision {
		if !o.isWrite() || o.Outcome != "ok" {
			continue
		}
		if last != nil && !o.unconditional && o.Kind != "publish" {
			needs[o] = last
		}
		last = o
	}
	for size := len(all) / 2; size >= 1; {
		shrunk := false
		for from := 0; from < len(all) && time.Now().Before(deadline); {
			removed, drop, deleted := map[int64]bool{}, map[*operation]bool{}, false
			for _, o := range all[from:minInt(from+size, len(all))] {
				drop[o] = true
				if o.isWrite() && o.Outcome == "ok" {
					removed[o.Revision] = true
					deleted = deleted || o.isDelete()
				}
			}
			var rest []*operation
			keepsDependencies := true
			for _, o := range all {
				readOnly := !o.isWrite() || o.Outcome == "refused"
				if drop[o] || (readOnly && (removed[o.Revision] || (deleted && o.Revision == 0))) {
					continue
				}
				keepsDependencies = keepsDependencies && (needs[o] == nil || !drop[needs[o]])
				rest = append(rest, o)
			}
			if keepsDependencies && len(rest) > 0 && contradicts(rest) {
				all, shrunk = rest, true
			} else {
				from += size
			}
		}
		if !shrunk || time.Now().After(deadline) {
			size /= 2
		}
	}
	return all
}

func minInt(a, b int) int {
	if a < b {
		return a
	}
	return b
}
