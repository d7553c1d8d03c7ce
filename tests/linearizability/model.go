package main

import (
	"fmt"
	"sort"
	"time"

	"github.com/anishathalye/porcupine"
)

// register is the model of one config: a register with revisions.
type register struct {
	Exists   bool
	Revision int64 // of its content, or of its deletion
	Value    string
}

func step(state, input, _ any) (bool, any) {
	s, o := state.(register), input.(*operation)
	if o.Outcome == "refused" || o.Kind == "read" {
		if o.Exists != s.Exists || (o.Exists && o.Revision != s.Revision) {
			return false, s
		}
		switch o.Kind {
		case "read":
			return o.Revision == s.Revision && o.Value == s.Value, s
		case "replace", "delete-if":
			return !s.Exists || s.Revision != o.Expect, s
		case "create":
			return s.Exists, s
		case "delete":
			return !s.Exists, s
		}
		return false, s // a publish without a condition is never refused
	}
	// The revision of every write is known, and so is the write before it.
	if s.Revision != o.previous || o.Revision <= s.Revision {
		return false, s
	}
	allowed := true
	switch o.Kind {
	case "replace", "delete-if":
		allowed = s.Exists && s.Revision == o.Expect
	case "create":
		allowed = !s.Exists
	case "delete":
		allowed = s.Exists
	}
	if !allowed && !o.unconditional {
		return false, s
	}
	if o.isDelete() {
		return true, register{Revision: o.Revision}
	}
	return true, register{Exists: true, Revision: o.Revision, Value: fmt.Sprintf("op-%d", o.ID)}
}

var model = porcupine.Model{
	Init: func() any { return register{} },
	Step: step,
	DescribeOperation: func(input, _ any) string {
		return input.(*operation).String()
	},
	DescribeState: func(state any) string {
		s := state.(register)
		if !s.Exists {
			return fmt.Sprintf("no config (%d)", s.Revision)
		}
		return fmt.Sprintf("%s (%d)", s.Value, s.Revision)
	},
}

// isLinearizable asks porcupine about the operations of one config.
func isLinearizable(operations []*operation) porcupine.CheckResult {
	var writes []*operation
	for _, o := range operations {
		if o.isWrite() && o.Outcome == "ok" {
			writes = append(writes, o)
		}
	}
	sort.Slice(writes, func(i, j int) bool { return writes[i].Revision < writes[j].Revision })
	previous := int64(0)
	for _, o := range writes {
		o.previous, previous = previous, o.Revision
	}
	var all []porcupine.Operation
	for _, o := range operations {
		all = append(all, porcupine.Operation{ClientId: o.Client, Input: o, Call: o.Start, Return: o.End})
	}
	result, _ := porcupine.CheckOperationsVerbose(model, all, 60*time.Second)
	return result
}
