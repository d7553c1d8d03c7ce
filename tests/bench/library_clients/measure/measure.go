// Package measure prints what ../../libraries.py reads from a program.
package measure

import (
	"bufio"
	"fmt"
	"os"
	"time"
)

var sink string // keeps the compiler from removing the reads

// PrintValue prints a value with the current time in seconds.
func PrintValue(value string) { fmt.Println(value, float64(time.Now().UnixMicro())/1e6) }

// TimeReads prints the seconds that one read takes, for each line of standard input.
func TimeReads(read func() string) {
	const count = 5_000_000
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		start := time.Now()
		for range count {
			sink = read()
		}
		fmt.Println("read", time.Since(start).Seconds()/count)
	}
}
