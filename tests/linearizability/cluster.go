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

// How the first start of a node with an empty data directory finds its cluster.
type startMode int

const (
	startWithPeers startMode = iota // raft.peers, the same on all
	startAlone                      // a new cluster of one
	startJoining                    // raft.join: a running cluster adds it
)

type node struct {
	id           int
	dir          string
	http, raft   int // ports
	metrics      int
	proxy        net.Listener // the other nodes connect to it instead of the node
	address      string       // of the proxy
	mode         startMode
	reserved     bool // a fault works on its process; guarded by cluster.mutex
	available    bool // clients may use it; guarded by cluster.mutex
	process      *exec.Cmd
	exited       chan struct{}
	starts       int
	disk         *disk // nil without disk faults
	blockedSyncs int   // in processes that have ended
}

type cluster struct {
	options         options
	dir             string
	network         *network
	ports           *portAllocator
	mutex           sync.Mutex
	nodes           []*node
	peers           string
	lastID          int // of the node that was added last
	snapshotEntries int // raft.snapshot_entries
	copiedState     int // raft.copied_state
	token           string
	extraEnv        []string // further variables for the nodes that start from now on
	log             func(format string, args ...any)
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

func (c *cluster) add(mode startMode) *node {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.lastID++
	n := &node{id: c.lastID, mode: mode, dir: filepath.Join(c.dir, fmt.Sprintf("node%d", c.lastID))}
	n.http, n.raft, n.metrics = c.ports.reserve(), c.ports.reserve(), c.ports.reserve()
	n.address = fmt.Sprintf("127.0.0.1:%d", c.ports.reserve())
	proxy, err := net.Listen("tcp", n.address)
	if err != nil {
		panic(err)
	}
	n.proxy = proxy
	go c.network.serve(proxy, n.id, fmt.Sprintf("127.0.0.1:%d", n.raft))
	os.MkdirAll(n.dir, 0o700)
	if c.options.preload != "" {
		if n.disk, err = newDisk(c.options.preload, n.dir); err != nil {
			panic(err)
		}
	}
	c.nodes = append(c.nodes, n)
	return n
}

func (c *cluster) start(n *node) {
	environment := append(os.Environ(), "DATA_DIR="+n.dir, "TEMP_DIR="+n.dir, "APP_ENV=development", "LOG_LEVEL=info",
		"CONFIG_CENTER_SERVER_HOST=127.0.0.1", fmt.Sprintf("CONFIG_CENTER_SERVER_PORT=%d", n.http), "CONFIG_CENTER_SERVER_WORKERS=2",
		"CONFIG_CENTER_SERVER_DRAIN=100ms", fmt.Sprintf("CONFIG_CENTER_MONITORING_PROMETHEUS_PORT=%d", n.metrics),
		fmt.Sprintf("CONFIG_CENTER_RAFT_NODE_ID=%d", n.id), "CONFIG_CENTER_RAFT_ADDRESS="+n.address,
		fmt.Sprintf("CONFIG_CENTER_RAFT_LISTEN=127.0.0.1:%d", n.raft), "CONFIG_CENTER_RAFT_SECRET="+strings.Repeat("5a", 32),
		"CONFIG_CENTER_RAFT_ELECTION_TIMEOUT="+electionTimeout.String(), "CONFIG_CENTER_RAFT_HEARTBEAT_INTERVAL=50ms",
		fmt.Sprintf("CONFIG_CENTER_RAFT_SNAPSHOT_ENTRIES=%d", c.snapshotEntries), fmt.Sprintf("CONFIG_CENTER_RAFT_COPIED_STATE=%d", c.copiedState),
		"CONFIG_CENTER_ADMIN_PASSWORD="+password)
	environment = append(environment, c.extraEnv...)
	switch n.mode {
	case startJoining:
		environment = append(environment, "CONFIG_CENTER_RAFT_JOIN=true")
	case startWithPeers:
		environment = append(environment, "CONFIG_CENTER_RAFT_PEERS="+c.peers)
	}
	if n.disk != nil {
		environment = append(environment, n.disk.environment()...)
	}
	log, _ := os.OpenFile(n.dir+".log", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	started := make(chan error)
	spawn <- func() {
		n.process = exec.Command(c.options.binary, "serve")
		n.process.Env, n.process.Stdout, n.process.Stderr = environment, log, log
		n.process.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
		started <- n.process.Start()
	}
	if err := <-started; err != nil {
		panic(err)
	}
	log.Close()
	pid := n.process.Process.Pid
	c.network.processStarted(pid, n.id)
	n.exited = make(chan struct{})
	n.starts++
	process, exited := n.process, n.exited
	go func() {
		process.Wait()
		c.network.processExited(pid)
		close(exited)
	}()
	c.mutex.Lock()
	n.available = true
	c.mutex.Unlock()
}

// bootstrap starts the nodes of a new cluster.
func (c *cluster) bootstrap() {
	var peers []string
	for i := 0; i < 3; i++ {
		n := c.add(startWithPeers)
		peers = append(peers, fmt.Sprintf("%d@%s", n.id, n.address))
	}
	c.peers = strings.Join(peers, ",")
	for _, n := range c.nodes {
		c.start(n)
	}
}

func (c *cluster) close() {
	for _, n := range c.nodes {
		if n.process != nil {
			n.signal(syscall.SIGKILL)
			<-n.exited
		}
		n.proxy.Close()
	}
	c.ports.release()
}

func (n *node) signal(s syscall.Signal) { n.process.Process.Signal(s) }

func (n *node) isRunning() bool {
	select {
	case <-n.exited:
		return false
	default:
		return true
	}
}

func (n *node) kill() {
	n.signal(syscall.SIGKILL)
	<-n.exited
}

func (c *cluster) availableNodes() []*node {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	var found []*node
	for _, n := range c.nodes {
		if n.available {
			found = append(found, n)
		}
	}
	return found
}

// setUnavailable is for a node that left the cluster for good.
func (c *cluster) setUnavailable(n *node) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	n.available = false
}
