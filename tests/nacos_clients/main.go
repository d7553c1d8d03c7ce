// nacos-sdk-go: nacos_clients HOST PORT GROUP USER PASSWORD. After "ready" it waits for a change of app.yaml, then for its
// removal.
package main

import (
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"
)

func assertEqual(got, want any) {
	if got != want {
		panic(fmt.Sprintf("%v, not %v", got, want))
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	host, port, group := os.Args[1], must(strconv.ParseUint(os.Args[2], 10, 16)), os.Args[3]
	client := must(clients.NewConfigClient(vo.NacosClientParam{
		ClientConfig: constant.NewClientConfig(constant.WithNamespaceId("dev"), constant.WithUsername(os.Args[4]),
			constant.WithPassword(os.Args[5]), constant.WithNotLoadCacheAtStart(true), constant.WithLogDir("."),
			constant.WithCacheDir("."), constant.WithLogLevel("warn")),
		ServerConfigs: []constant.ServerConfig{*constant.NewServerConfig(host, port)},
	}))
	config := func(name, content string) vo.ConfigParam {
		return vo.ConfigParam{DataId: name, Group: group, Content: content}
	}
	assertEqual(must(client.GetConfig(config("app.yaml", ""))), "greeting: 你好\r\n")
	assertEqual(must(client.PublishConfig(config("written", "1"))), true)
	assertEqual(must(client.GetConfig(config("written", ""))), "1")
	assertEqual(must(client.DeleteConfig(config("written", ""))), true)
	events := make(chan string, 10)
	listenParam := config("app.yaml", "")
	listenParam.OnChange = func(_, _, _, content string) {
		if content != "greeting: 你好\r\n" { // the first event is the current content
			events <- content
		}
	}
	if err := client.ListenConfig(listenParam); err != nil {
		panic(err)
	}
	fmt.Println("ready")
	fmt.Scanln()
	next := func() string {
		select {
		case content := <-events:
			return content
		case <-time.After(60 * time.Second):
			panic("no change is heard")
		}
	}
	assertEqual(next(), "greeting: bye\n")
	assertEqual(must(client.DeleteConfig(config("app.yaml", ""))), true)
	assertEqual(next(), "")
	fmt.Println("done")
}
