// Delays IP packets, also on kernels without netem: each packet that is routed to a TUN device comes out of it again after
// a fixed time. TCP sees the real round trip, with its effects on windows and retransmissions.
//
//	delay_line DEVICE DELAY
//
// Creates the device, prints "ready", and runs until its standard input is closed.
package main

import (
	"bytes"
	"fmt"
	"io"
	"log"
	"os"
	"runtime"
	"syscall"
	"time"
	"unsafe"
)

type packet struct {
	due  time.Time
	data []byte
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func ioctl(fd int, request, argument uintptr) {
	if _, _, errno := syscall.Syscall(syscall.SYS_IOCTL, uintptr(fd), request, argument); errno != 0 {
		log.Fatal(errno)
	}
}

var request struct { // struct ifreq
	name  [16]byte
	flags uint16
	_     [22]byte
}

// With offloads, the kernel passes up to 64 KiB of a TCP stream at once. That saves most of the processor time.
func openTUN(name string) *os.File {
	const checksums, segmentation = 1, 2 // TUN_F_CSUM, TUN_F_TSO4
	fd, err := syscall.Open("/dev/net/tun", syscall.O_RDWR|syscall.O_NONBLOCK, 0)
	check(err)
	copy(request.name[:], name)
	request.flags = syscall.IFF_TUN | syscall.IFF_NO_PI | syscall.IFF_VNET_HDR
	ioctl(fd, syscall.TUNSETIFF, uintptr(unsafe.Pointer(&request)))
	ioctl(fd, syscall.TUNSETOFFLOAD, checksums|segmentation)
	return os.NewFile(uintptr(fd), name)
}

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: delay_line DEVICE DELAY")
	}
	runtime.GOMAXPROCS(1)
	delay, err := time.ParseDuration(os.Args[2])
	check(err)
	device, packets := openTUN(os.Args[1]), make(chan packet, 1<<16)
	go func() {
		buffer := make([]byte, 1<<17)
		for {
			size, err := device.Read(buffer)
			check(err)
			packets <- packet{time.Now().Add(delay), bytes.Clone(buffer[:size])}
		}
	}()
	go func() {
		for p := range packets {
			time.Sleep(time.Until(p.due))
			_, err := device.Write(p.data)
			check(err)
		}
	}()
	fmt.Println("ready")
	io.Copy(io.Discard, os.Stdin)
}
