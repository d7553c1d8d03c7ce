package main

import (
	"fmt"
	"math/rand"
	"net"
	"strings"
	"time"
)

// portAllocator reserves TCP ports of 127.0.0.1, also while nothing listens on them. The reservation is an abstract Unix socket,
// as in tests/harness/ports.py; the system releases it when this process ends.
type portAllocator struct {
	random *rand.Rand
	locks  []net.Listener
}

func newPortAllocator() *portAllocator {
	return &portAllocator{random: rand.New(rand.NewSource(time.Now().UnixNano()))}
}

func (p *portAllocator) reserve() int {
	for {
		port := 15000 + p.random.Intn(32000-15000) // below the ports that the system gives to connections
		name := fmt.Sprintf("@config-center test, port %d", port)
		lock, err := net.Listen("unix", name+strings.Repeat("\x00", 108-len(name)))
		if err != nil {
			continue
		}
		p.locks = append(p.locks, lock)
		if probe, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port)); err == nil {
			probe.Close()
			return port
		}
	}
}

func (p *portAllocator) release() {
	for _, lock := range p.locks {
		lock.Close()
	}
}
