// The program that tests/conformance/README.md describes.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log"
	"log/slog"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	configcenter "config-center.example/go/v2"
)

type Config struct {
	Greeting string `json:"greeting"`
	Pool     struct {
		Size int `json:"size"`
	} `json:"pool"`
	Hosts []string `json:"hosts"`
}

func defaults() Config {
	config := Config{Hosts: []string{}}
	config.Pool.Size = 1
	return config
}

func (c *Config) Validate() error {
	if c.Greeting == "throw in check" {
		panic("the check has a bug")
	}
	if reason, ok := strings.CutPrefix(c.Greeting, "refuse: "); ok {
		return errors.New(reason)
	}
	if c.Pool.Size < 1 {
		return errors.New("pool.size must be positive")
	}
	return nil
}

func encode(config *Config) string {
	line, _ := json.Marshal(config)
	return string(line)
}

func appendTo(list *[]string) func(string) error {
	return func(name string) error {
		*list = append(*list, name)
		return nil
	}
}

func main() {
	slog.SetDefault(slog.New(configcenter.CountErrors(slog.NewTextHandler(os.Stderr, nil))))
	opts := configcenter.Options[Config]{Defaults: defaults}
	seconds := flag.Float64("start-timeout", 0, "in seconds")
	flag.Func("profile", "a profile", appendTo(&opts.Profiles))
	flag.Func("config", "a config", appendTo(&opts.Configs))
	flag.Func("restart-key", "a key that needs a restart", appendTo(&opts.RestartKeys))
	flag.BoolVar(&opts.Resolve, "resolve", false, "replace placeholders")
	vectors := flag.Bool("vectors", false, "read configs into the types of vectors.toml")
	flag.CommandLine.Parse(os.Args[2:])
	if *vectors {
		runVectors(os.Args[1])
		return
	}
	opts.StartTimeout = time.Duration(*seconds * float64(time.Second))

	client, err := configcenter.Open(context.Background(), os.Args[1], &opts)
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	releases := make(chan bool, 100)
	client.OnChange(func(config *Config) {
		fmt.Println(encode(config))
		if config.Greeting == "wait in listener" || config.Greeting == "wait and throw" {
			<-releases
		}
		if config.Greeting == "throw in listener" || config.Greeting == "wait and throw" {
			panic("the listener has a bug")
		}
	})

	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		switch command, argument, _ := strings.Cut(input.Text(), " "); command {
		case "request":
			seconds, result, _ := strings.Cut(argument, " ")
			duration, _ := time.ParseDuration(seconds + "s")
			client.RecordRequest(duration, result == "failed")
		case "healthy":
			client.SetHealthy(argument == "true")
		case "log":
			level := map[string]slog.Level{"error": slog.LevelError, "warning": slog.LevelWarn}[argument]
			slog.Log(context.Background(), level, "a job has failed")
		case "release":
			releases <- true
		case "exit":
			status, _ := strconv.Atoi(argument)
			os.Exit(status)
		}
		var lines [4]string
		var readers sync.WaitGroup
		for i := range lines {
			readers.Add(1)
			go func(line *string) {
				defer readers.Done()
				*line = encode(client.Get())
			}(&lines[i])
		}
		readers.Wait()
		fmt.Println(lines[0])
	}
}
