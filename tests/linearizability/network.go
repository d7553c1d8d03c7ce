package main

import (
	"fmt"
	"math/rand"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"
)

// rule says what happens to bytes that one node sends to another.
type rule struct {
	hold  bool // they are delayed until the rule is removed, as TCP does when packets are lost
	reset bool // connections are closed, new ones too
	delay time.Duration
}

// network has a proxy in front of each node's Raft port. The proxy finds out which node has connected.
type network struct {
	mutex    sync.Mutex
	rules    map[[2]int]rule
	pids     map[int]int   // process -> node
	received map[int]int64 // node -> bytes from other nodes
}

func newNetwork() *network {
	return &network{rules: map[[2]int]rule{}, pids: map[int]int{}, received: map[int]int64{}}
}

func (w *network) rule(from, to int) rule {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	return w.rules[[2]int{from, to}]
}

func (w *network) set(from, to int, r rule) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	w.rules[[2]int{from, to}] = r
}

func (w *network) clear() {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	w.rules = map[[2]int]rule{}
}

func (w *network) processStarted(pid, node int) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	w.pids[pid] = node
}

func (w *network) processExited(pid int) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	delete(w.pids, pid)
}

func (w *network) bytesReceived(node int) int64 {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	return w.received[node]
}

// sender returns the node whose process has the other end of a connection, or 0.
func (w *network) sender(c net.Conn) int {
	proxyPort, peerPort := c.LocalAddr().(*net.TCPAddr).Port, c.RemoteAddr().(*net.TCPAddr).Port
	table, _ := os.ReadFile("/proc/net/tcp")
	local, remote := fmt.Sprintf(":%04X", peerPort), fmt.Sprintf(":%04X", proxyPort)
	inode := ""
	for _, line := range strings.Split(string(table), "\n") {
		f := strings.Fields(line)
		if len(f) > 9 && strings.HasSuffix(f[1], local) && strings.HasSuffix(f[2], remote) {
			inode = f[9]
		}
	}
	w.mutex.Lock()
	defer w.mutex.Unlock()
	for pid, node := range w.pids {
		dir := "/proc/" + strconv.Itoa(pid) + "/fd"
		files, _ := os.ReadDir(dir)
		for _, file := range files {
			if to, _ := os.Readlink(dir + "/" + file.Name()); to == "socket:["+inode+"]" {
				return node
			}
		}
	}
	return 0
}

// serve forwards connections of `proxy` to the node behind it, until the proxy is closed.
func (w *network) serve(proxy net.Listener, node int, backend string) {
	for {
		c, err := proxy.Accept()
		if err != nil {
			return
		}
		go func() {
			from := w.sender(c)
			if from == 0 || w.rule(from, node).reset || w.rule(node, from).reset {
				c.Close()
				return
			}
			to, err := net.Dial("tcp", backend)
			if err != nil {
				c.Close()
				return
			}
			go w.forward(c, to, from, node)
			w.forward(to, c, node, from)
		}()
	}
}

type packet struct {
	bytes []byte
	due   time.Time
}

func (w *network) forward(in, out net.Conn, from, to int) {
	packets := make(chan packet, 256)
	go func() {
		defer close(packets)
		for {
			buffer := make([]byte, 32<<10)
			n, err := in.Read(buffer)
			if n > 0 {
				due := time.Now()
				if d := w.rule(from, to).delay; d > 0 {
					due = due.Add(d/2 + time.Duration(rand.Int63n(int64(d))))
				}
				packets <- packet{buffer[:n], due}
			}
			if err != nil {
				return
			}
		}
	}()
	defer func() {
		in.Close()
		out.Close()
		for range packets {
		}
	}()
	for p := range packets {
		time.Sleep(time.Until(p.due))
		for w.rule(from, to).hold {
			time.Sleep(5 * time.Millisecond)
		}
		if w.rule(from, to).reset || w.rule(to, from).reset {
			return
		}
		if _, err := out.Write(p.bytes); err != nil {
			return
		}
		w.mutex.Lock()
		w.received[to] += int64(len(p.bytes))
		w.mutex.Unlock()
	}
	if half, ok := out.(*net.TCPConn); ok {
		half.CloseWrite()
	}
}
