// flagd's library with its own HTTP sync and evaluator, but without the servers of the flagd program.
//
//	flagd start --sources JSON   prints `value JSON` with the values of all flags after each change
//	flagd verdicts FILE          prints what it does with each document of tests/data/flagd.toml
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/open-feature/flagd/core/pkg/evaluator"
	"github.com/open-feature/flagd/core/pkg/logger"
	"github.com/open-feature/flagd/core/pkg/store"
	"github.com/open-feature/flagd/core/pkg/sync"
	httpsync "github.com/open-feature/flagd/core/pkg/sync/http"
	"github.com/open-feature/flagd/core/pkg/utils"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func printValue(value any) { fmt.Printf("value %s\n", must(json.Marshal(value))) }

// The timer of flagd is internal, and its shortest interval is a second.
type poller struct{}

func (poller) Offset() uint32 { return 0 }

func (poller) Start(_ context.Context, poll func()) {
	for range time.Tick(100 * time.Millisecond) {
		poll()
	}
}

// The value of each flag for a user with this plan, and whether one of them has failed.
func evaluate(flags *evaluator.JSON, plan string) (values map[string]any, failed bool) {
	user := map[string]any{"targetingKey": "user-1", "plan": plan, "version": "1.2.3", "email": "a@example.com"}
	all, _, err := flags.ResolveAllValues(context.Background(), "", user)
	values, failed = map[string]any{}, err != nil
	for _, flag := range all {
		values[flag.FlagKey] = flag.Value
		failed = failed || flag.Error != nil
	}
	return values, failed
}

func start(text string) {
	var sources []sync.SourceConfig
	must(0, json.Unmarshal([]byte(text), &sources))
	if len(sources) != 1 || sources[0].Provider != "http" {
		log.Fatal("expected one source with the provider http")
	}
	logs := logger.NewLogger(must(zap.NewProduction()), false)
	flags := evaluator.NewJSON(logs, must(store.NewStore(logs, []string{sources[0].URI})))
	changes := make(chan sync.DataSync)
	go func() { log.Fatal(httpsync.NewHTTP(sources[0], logs, poller{}, 1).Sync(context.Background(), changes)) }()
	for change := range changes {
		must(0, flags.SetState(change))
		free, _ := evaluate(flags, "free")
		gold, _ := evaluate(flags, "gold")
		printValue(map[string]any{"free": free, "gold": gold})
	}
}

func verdict(format, content string) string {
	core, logged := observer.New(zap.DebugLevel)
	logs := logger.NewLogger(zap.New(core), false)
	flags := evaluator.NewJSON(logs, must(store.NewStore(logs, []string{"test"})))
	text, err := utils.ConvertToJSON([]byte(content), format, "")
	if err != nil || flags.SetState(sync.DataSync{FlagData: text, Source: "test"}) != nil {
		return "rejects"
	}
	for _, plan := range []string{"free", "gold"} {
		if _, failed := evaluate(flags, plan); failed {
			return "fails"
		}
	}
	for _, entry := range logged.All() {
		if strings.Contains(entry.Message, "does not conform to the schema") || entry.Level >= zap.ErrorLevel {
			return "logs"
		}
	}
	return "ok"
}

func main() {
	if os.Args[1] == "start" && os.Args[2] == "--sources" {
		start(os.Args[3])
	}
	var cases []struct{ Name, Format, Content string }
	must(0, json.Unmarshal(must(os.ReadFile(os.Args[2])), &cases))
	verdicts := map[string]string{}
	for _, testCase := range cases {
		verdicts[testCase.Name] = verdict(testCase.Format, testCase.Content)
	}
	printValue(verdicts)
}
