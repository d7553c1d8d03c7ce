// The commands of test_generated_clients.py, with the package that oapi-codegen has generated.
package main

import (
	"context"
	"fmt"
	"net/http"
	"os"

	"client/api"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	url, token, command, name := os.Args[1], os.Args[2], os.Args[3], os.Args[4]
	client := must(api.NewClientWithResponses(url, api.WithRequestEditorFn(func(_ context.Context, request *http.Request) error {
		request.Header.Set("Authorization", "Bearer "+token)
		return nil
	})))
	ctx := context.Background()
	const bytes = "application/octet-stream"

	switch command {
	case "publish":
		response := must(client.PublishConfigWithBodyWithResponse(ctx, "prod", "shop", "default", name, nil, bytes, os.Stdin))
		fmt.Print(response.JSON201.Sha256)
	case "read":
		response := must(client.ReadConfigWithResponse(ctx, "prod", "shop", "default", name, nil))
		if response.JSON404 != nil {
			fmt.Print(response.JSON404.Error.Code)
		} else {
			must(os.Stdout.Write(response.Body))
		}
	case "watch":
		var item api.WatchRequest_Items_Item
		must(0, item.FromWatchRequestItems0(api.WatchRequestItems0{Address: "prod/shop/default/" + name}))
		wait := "2m"
		request := api.WatchRequest{Wait: &wait, Items: []api.WatchRequest_Items_Item{item}}
		fmt.Print(must(client.WatchWithResponse(ctx, nil, request)).JSON200.Changes[0].Sha256)
	case "import":
		response := must(client.ImportApplicationWithBodyWithResponse(ctx, "prod", name, nil, bytes, os.Stdin))
		fmt.Print(len(response.JSON200.Published))
	case "export":
		must(os.Stdout.Write(must(client.ExportApplicationWithResponse(ctx, "prod", name, nil)).Body))
	}
}
