package main

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"time"
)

const electionTimeout = 500 * time.Millisecond

// How the first start of a node with an empty data folder finds its group.
type startMode int

const (
	startWithPeers startMode = iota // raft.peers, the same on all
	startAlone                      // a new group of one
	startJoining                    // raft.join: a running group adds it
)

type node struct {
	id          int
	folder      string
	http, raft  int // ports
	metrics     int
	proxy       net.Listener // the other nodes connect to it instead of the node
	address     string       // of the proxy
	mode        startMode
	reserved    bool // a fault works on its process; guarded by group.mutex
	available   bool // clients may use it; guarded by group.mutex
	process     *exec.Cmd
	ended       chan struct{}
	starts      int
	disk        *disk // nil without disk faults
	syncsHeldUp int   // in processes that have ended
}

type group struct {
	options  options
	folder   string
	network  *network
	ports    *ports
	mutex    sync.Mutex
	nodes    []*node
	peers    string
	next     int // number of the next node
	compact  int // raft.snapshot_entries
	copied   int // raft.copied_state
	token    string
	settings []string // further variables for the nodes that start from now on
	log      func(format string, a ...any)
}

// spawn is a queue of jobs that run on one thread for as long as this process runs. The kernel kills the nodes when the
// thread that started them ends (Pdeathsig).
var spawn = newSpawner()

func newSpawner() chan func() {
	jobs := make(chan func())
	go func() {
		runtime.LockOSThread()
		for job := range jobs {
			job()
		}
	}()
	return jobs
}

func (g *group) add(mode startMode) *node {
	g.mutex.Lock()
	defer g.mutex.Unlock()
	g.next++
	n := &node{id: g.next, mode: mode, folder: filepath.Join(g.folder, fmt.Sprintf("node%d", g.next))}
	n.http, n.raft, n.metrics = g.ports.reserve(), g.ports.reserve(), g.ports.reserve()
	n.address = fmt.Sprintf("127.0.0.1:%d", g.ports.reserve())
	proxy, err := net.Listen("tcp", n.address)
	if err != nil {
		panic(err)
	}
	n.proxy = proxy
	go g.network.serve(proxy, n.id, fmt.Sprintf("127.0.0.1:%d", n.raft))
	os.MkdirAll(n.folder, 0o700)
	if g.options.preload != "" {
		if n.disk, err = newDisk(g.options.preload, n.folder); err != nil {
			panic(err)
		}
	}
	g.nodes = append(g.nodes, n)
	return n
}

func (g *group) start(n *node) {
	environment := append(os.Environ(), "DATA_DIR="+n.folder, "TEMP_DIR="+n.folder, "APP_ENV=development", "LOG_LEVEL=info",
		"CONFIG_CENTER_SERVER_HOST=127.0.0.1", fmt.Sprintf("CONFIG_CENTER_SERVER_PORT=%d", n.http), "CONFIG_CENTER_SERVER_WORKERS=2",
		"CONFIG_CENTER_SERVER_DRAIN=100ms", fmt.Sprintf("CONFIG_CENTER_MONITORING_PROMETHEUS_PORT=%d", n.metrics),
		fmt.Sprintf("CONFIG_CENTER_RAFT_NODE_ID=%d", n.id), "CONFIG_CENTER_RAFT_ADDRESS="+n.address,
		fmt.Sprintf("CONFIG_CENTER_RAFT_LISTEN=127.0.0.1:%d", n.raft), "CONFIG_CENTER_RAFT_SECRET="+strings.Repeat("5a", 32),
		"CONFIG_CENTER_RAFT_ELECTION_TIMEOUT="+electionTimeout.String(), "CONFIG_CENTER_RAFT_HEARTBEAT_INTERVAL=50ms",
		fmt.Sprintf("CONFIG_CENTER_RAFT_SNAPSHOT_ENTRIES=%d", g.compact), fmt.Sprintf("CONFIG_CENTER_RAFT_COPIED_STATE=%d", g.copied),
		"CONFIG_CENTER_ADMIN_PASSWORD="+password)
	environment = append(environment, g.settings...)
	switch n.mode {
	case startJoining:
		environment = append(environment, "CONFIG_CENTER_RAFT_JOIN=true")
	case startWithPeers:
		environment = append(environment, "CONFIG_CENTER_RAFT_PEERS="+g.peers)
	}
	if n.disk != nil {
		environment = append(environment, n.disk.environment()...)
	}
	log, _ := os.OpenFile(n.folder+".log", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	started := make(chan error)
	spawn <- func() {
		n.process = exec.Command(g.options.binary, "serve")
		n.process.Env, n.process.Stdout, n.process.Stderr = environment, log, log
		n.process.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
		started <- n.process.Start()
	}
	if err := <-started; err != nil {
		panic(err)
	}
	log.Close()
	pid := n.process.Process.Pid
	g.network.processStarted(pid, n.id)
	n.ended = make(chan struct{})
	n.starts++
	process, ended := n.process, n.ended
	go func() {
		process.Wait()
		g.network.processEnded(pid)
		close(ended)
	}()
	g.mutex.Lock()
	n.available = true
	g.mutex.Unlock()
}

// startThree starts the nodes of a new group.
func (g *group) startThree() {
	var peers []string
	for i := 0; i < 3; i++ {
		n := g.add(startWithPeers)
		peers = append(peers, fmt.Sprintf("%d@%s", n.id, n.address))
	}
	g.peers = strings.Join(peers, ",")
	for _, n := range g.nodes {
		g.start(n)
	}
}

func (g *group) close() {
	for _, n := range g.nodes {
		if n.process != nil {
			n.signal(syscall.SIGKILL)
			<-n.ended
		}
		n.proxy.Close()
	}
	g.ports.release()
}

func (n *node) signal(s syscall.Signal) { n.process.Process.Signal(s) }

func (n *node) runs() bool {
	select {
	case <-n.ended:
		return false
	default:
		return true
	}
}

func (n *node) kill() {
	n.signal(syscall.SIGKILL)
	<-n.ended
}

func (g *group) available() []*node {
	g.mutex.Lock()
	defer g.mutex.Unlock()
	var found []*node
	for _, n := range g.nodes {
		if n.available {
			found = append(found, n)
		}
	}
	return found
}

// setUnavailable is for a node that left the group for good.
func (g *group) setUnavailable(n *node) {
	g.mutex.Lock()
	defer g.mutex.Unlock()
	n.available = false
}
