package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"
)

// disk controls the disk faults of a node's process through the memory that disk_faults.cc maps (struct Control).
type disk struct {
	preload, control, dir string
	memory                []byte
}

const (
	blockSyncs = iota
	fullDisk
	syncsInProgress
	syncsBlocked
)

// Values of fullDisk.
const (
	noFreeSpaceReported = 1 // writes still work: the server has to refuse changes by itself
	writesFail          = 2 // with ENOSPC
)

func newDisk(preload, dir string) (*disk, error) {
	d := &disk{preload: preload, control: dir + ".disk-faults", dir: dir}
	file, err := os.OpenFile(d.control, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	if err := file.Truncate(4096); err != nil {
		return nil, err
	}
	d.memory, err = syscall.Mmap(int(file.Fd()), 0, 4096, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
	return d, err
}

func (d *disk) field(index int) *int32 { return (*int32)(unsafe.Pointer(&d.memory[4*index])) }

func (d *disk) get(index int) int32 { return atomic.LoadInt32(d.field(index)) }

func (d *disk) set(index int, value int32) { atomic.StoreInt32(d.field(index), value) }

// environment is for a new process, which begins without faults.
func (d *disk) environment() []string {
	for index := blockSyncs; index <= syncsBlocked; index++ {
		d.set(index, 0)
	}
	return []string{"LD_PRELOAD=" + d.preload, "DISK_FAULTS_CONTROL=" + d.control, "DISK_FAULTS_DATA=" + d.dir,
		"DISK_FAULTS_LOG=" + filepath.Join(d.dir, "raft")}
}

func (d *disk) backupDir() string { return d.dir + ".synced" }

// stopPersisting makes the disk forget everything that is written from now on: no sync ends any more, and `restore` brings
// back the files of now. What was reported as synced before is in them.
func (d *disk) stopPersisting(pid int) error {
	d.set(blockSyncs, 1)
	if !waitFor(30*time.Second, func() bool { return d.get(syncsInProgress) <= 0 }) {
		return fmt.Errorf("%d syncs do not end", d.get(syncsInProgress))
	}
	syscall.Kill(pid, syscall.SIGSTOP)
	defer syscall.Kill(pid, syscall.SIGCONT)
	if !waitFor(30*time.Second, func() bool { return isStopped(pid) }) {
		return fmt.Errorf("process %d does not stop", pid)
	}
	os.RemoveAll(d.backupDir())
	return copyDir(d.dir, d.backupDir())
}

// restore is called when the process has ended.
func (d *disk) restore() error {
	if err := os.RemoveAll(d.dir); err != nil {
		return err
	}
	return os.Rename(d.backupDir(), d.dir)
}

func waitFor(timeout time.Duration, condition func() bool) bool {
	for deadline := time.Now().Add(timeout); !condition(); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			return false
		}
	}
	return true
}

func isStopped(pid int) bool {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", pid))
	for _, thread := range threads {
		text, err := os.ReadFile(thread)
		if at := strings.LastIndexByte(string(text), ')'); err == nil && at >= 0 && !strings.HasPrefix(string(text[at:]), ") T") {
			return false
		}
	}
	return true
}

func copyDir(from, to string) error {
	return filepath.Walk(from, func(path string, info os.FileInfo, err error) error {
		if err != nil {
			return err
		}
		target := filepath.Join(to, strings.TrimPrefix(path, from))
		switch {
		case info.IsDir():
			return os.MkdirAll(target, info.Mode().Perm())
		case !info.Mode().IsRegular() || strings.HasSuffix(path, "-shm"): // shared memory does not survive a power failure
			return nil
		}
		return copyFile(path, target, info.Mode().Perm())
	})
}

func copyFile(from, to string, mode os.FileMode) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_CREATE|os.O_WRONLY|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	if _, err := io.Copy(out, in); err != nil {
		out.Close()
		return err
	}
	return out.Close()
}
