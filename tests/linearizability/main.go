// Command linearizability injects faults into a cluster of three config-center nodes while clients read, write and watch,
// and checks whether the recorded history is linearizable. See docs/developers/reliability.md.
package main

import (
	"flag"
	"fmt"
	"os"
	"strconv"
	"time"
)

const maxFailedRounds = 3 // each keeps its directory, a few hundred MB

func main() {
	options := options{}
	rounds := flag.Int("rounds", 1, "number of rounds; each uses the next seed")
	seed, err := strconv.ParseInt(os.Getenv("CC_SEED"), 10, 64)
	if err != nil {
		seed = 1
	}
	flag.Int64Var(&options.seed, "seed", seed, "seed of the first round; the default is that of CC_SEED, or 1")
	seconds := flag.Int("seconds", 45, "how long faults are injected in a round")
	flag.StringVar(&options.binary, "binary", "build/release/config-center", "the server to test")
	flag.StringVar(&options.preload, "disk-faults", "", "the library built from disk_faults.cc; without it there are no disk faults")
	flag.BoolVar(&options.keep, "keep", false, "keep the directory of successful rounds, too")
	flag.StringVar(&options.only, "only", "", "inject only faults whose name contains this")
	sites := flag.Bool("sites", true, "first check that a client reads its changes at all nodes of its site")
	flag.Parse()
	options.duration = time.Duration(*seconds) * time.Second
	if _, err := os.Stat(options.binary); err != nil {
		fmt.Fprintln(os.Stderr, "no server to test:", err)
		os.Exit(2)
	}
	if options.preload == "" {
		fmt.Println("no disk faults: -disk-faults is not set")
	}
	sitesOK := !*sites || checkSites(options)
	total, failed, first := result{}, 0, options.seed
	for i := 0; i < *rounds && failed < maxFailedRounds; i++ {
		res := runRound(options)
		res.print(options)
		total.add(res)
		if len(res.violations) > 0 {
			failed++
		}
		options.seed++
	}
	fmt.Printf("%d rounds (seeds %d to %d), %d faults injected, %d operations checked, %d violations in %d rounds\n",
		options.seed-first, first, options.seed-1, total.faultCount(), total.operations, len(total.violations), failed)
	if failed > 0 || !sitesOK {
		os.Exit(1)
	}
}
