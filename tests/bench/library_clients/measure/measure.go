// Package measure prints what ../../libraries.py reads from a program.
package measure

import (
	"bufio"
	"fmt"
	"os"
	"time"
)

var sink string // keeps the compiler from removing the reads

// Got prints a value with the current time in seconds.
func Got(value string) { fmt.Println(value, float64(time.Now().UnixMicro())/1e6) }

// Reads prints the seconds that one read takes, for each line of standard input.
func Reads(read func() string) {
	const count = 5_000_000
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		began := time.Now()
		for range count {
			sink = read()
		}
		fmt.Println("read", time.Since(began).Seconds()/count)
	}
}
