package main

import (
	"strings"
	"syscall"
	"time"
)

func (f *faultInjector) kill() {
	for _, n := range f.reserve(1) {
		f.count("kill -9")
		f.cluster.log("kill node %d", n.id)
		n.kill()
		f.wait(f.randomDuration(0, 4000))
		f.cluster.log("start node %d", n.id)
		f.cluster.start(n)
		f.release(n)
	}
}

func (f *faultInjector) killAll() {
	nodes := f.reserveAll()
	if nodes == nil {
		return
	}
	f.count("kill -9 of all nodes")
	f.cluster.log("kill all nodes")
	for _, n := range nodes {
		n.signal(syscall.SIGKILL)
	}
	for _, n := range nodes {
		<-n.exited
		f.wait(f.randomDuration(0, 1000))
		f.cluster.start(n)
	}
	f.cluster.log("all nodes started")
	f.release(nodes...)
}

func (f *faultInjector) restart() {
	for _, n := range f.reserve(1) {
		f.count("stop and start")
		f.cluster.log("stop node %d", n.id)
		n.signal(syscall.SIGTERM)
		select {
		case <-n.exited:
		case <-time.After(60 * time.Second):
			f.cluster.log("node %d does not stop within 60 s: killed", n.id)
			f.count("did not stop within 60 s")
			n.kill()
		}
		f.cluster.log("start node %d", n.id)
		f.cluster.start(n)
		f.release(n)
	}
}

func (f *faultInjector) pause() {
	for _, n := range f.reserve(1) {
		f.count("pause (SIGSTOP)")
		f.cluster.log("pause node %d", n.id)
		n.signal(syscall.SIGSTOP)
		f.wait(f.randomDuration(600, 3500))
		n.signal(syscall.SIGCONT)
		f.cluster.log("continue node %d", n.id)
		f.release(n)
	}
}

// lag stops a node while the log grows by more than the others keep: it needs a snapshot afterwards.
func (f *faultInjector) lag() {
	for _, n := range f.reserve(1) {
		f.count("down for longer than the log is kept")
		f.cluster.log("kill node %d, for long", n.id)
		n.kill()
		f.cluster.log("start node %d after %d large entries", n.id, f.fillLog(60))
		f.cluster.start(n)
		f.release(n)
	}
}

// fillLog writes entries of 250 KB. It returns how many were acknowledged.
func (f *faultInjector) fillLog(maxCount int) (acked int) {
	text := []byte(strings.Repeat("a line that makes the log longer ..\n", 7000))
	for deadline := time.Now().Add(6 * time.Second); acked < maxCount && time.Now().Before(deadline); {
		if nodes := f.cluster.availableNodes(); len(nodes) > 0 {
			resp, err := f.cluster.request(f.http, time.Second, nodes[f.randomInt(len(nodes))], "PUT", "/v1/drafts/dev/filler/default/filler.txt", text)
			if err == nil && resp.status == 200 {
				acked++
			}
		}
	}
	return acked
}
