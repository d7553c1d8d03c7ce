// Clients of all protocols connect over TLS at the same moment, and fetch the configs of an application. Prints one JSON
// object. See ../reconnect.py for what they do.
package main

import (
	"bufio"
	"crypto/tls"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"math/rand"
	"net"
	"net/http"
	"net/url"
	"os"
	"runtime/debug"
	"strings"
	"sync"
	"time"
)

var (
	httpTarget = flag.String("http", "", "host:port")
	grpcTarget = flag.String("grpc", "", "host:port of Nacos' gRPC")
	clients    = flag.Int("clients", 2000, "number of clients")
	key        = flag.String("key", "", "access key of the application")
	user       = flag.String("user", "", "user of the Nacos clients; without one they send the access key as their token")
	password   = flag.String("password", "", "of the user")
	limit      = flag.Duration("limit", 2*time.Minute, "clients give up after this time")
)

const attemptTimeout = 30 * time.Second

var nacosConfigs = []string{"application.yml", "large.properties"}

var protocols = []struct {
	name       string
	fetch      func(*client) error
	retryDelay time.Duration // on average
}{
	{"/v1", func(c *client) error {
		return c.get("Authorization: Bearer "+*key, "/v1/configs/prod/shop/default/application.yml",
			"/v1/configs/prod/shop/default/large.properties")
	}, time.Second},
	{"Apollo", func(c *client) error {
		return c.get("Authorization: Bearer "+*key, "/apollo/prod/configs/shop/default/application.yml",
			"/apollo/prod/configs/shop/default/large")
	}, time.Second},
	{"Spring", func(c *client) error {
		defer c.close()
		return c.get("X-Config-Token: "+*key, "/spring/prod/shop/docker")
	}, time.Second},
	{"Consul", func(c *client) error {
		return c.get("X-Consul-Token: "+*key+"\r\nAccept-Encoding: gzip", "/v1/kv/prod/shop/default/application.yml",
			"/v1/kv/prod/shop/default/large.properties")
	}, time.Second},
	{"Nacos, HTTP", (*client).fetchFromNacos, 5 * time.Second},
	{"Nacos, gRPC", (*client).fetchOverGRPC, 5 * time.Second},
}

type client struct {
	address    net.IP
	connection *tls.Conn
	reader     *bufio.Reader
	token      string
}

func (c *client) connect(target, protocol string) error {
	dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: c.address}, Timeout: attemptTimeout, KeepAlive: -1}
	connection, err := tls.DialWithDialer(dialer, "tcp", target, &tls.Config{
		InsecureSkipVerify: true, // real clients do this work on machines of their own
		NextProtos:         []string{protocol},
		CurvePreferences:   []tls.CurveID{tls.X25519},
	})
	if err == nil {
		c.connection, c.reader = connection, bufio.NewReaderSize(connection, 1024)
	}
	return err
}

func (c *client) close() {
	if c.connection != nil {
		c.connection.Close()
		c.connection = nil
	}
}

// Sends one request, and copies the body of the response to `dst`. Any status but 200 is an error.
func (c *client) request(method, path, header, body string, dst io.Writer) error {
	if c.connection == nil {
		if err := c.connect(*httpTarget, "http/1.1"); err != nil {
			return err
		}
	}
	c.connection.SetDeadline(time.Now().Add(attemptTimeout))
	fmt.Fprintf(c.connection, "%s %s HTTP/1.1\r\nHost: %s\r\n%s\r\nContent-Length: %d\r\n\r\n%s", method, path, *httpTarget,
		header, len(body), body)
	response, err := http.ReadResponse(c.reader, nil)
	if err == nil {
		_, err = io.Copy(dst, response.Body)
	}
	if err != nil || response.Close {
		c.close()
	}
	if err == nil && response.StatusCode != http.StatusOK {
		return fmt.Errorf("status %d", response.StatusCode)
	}
	return err
}

func (c *client) get(header string, paths ...string) error {
	for _, path := range paths {
		if err := c.request("GET", path, header, "", io.Discard); err != nil {
			return err
		}
	}
	return nil
}

func (c *client) logIn() error {
	if c.token != "" {
		return nil
	}
	var body strings.Builder
	form := url.Values{"username": {*user}, "password": {*password}}.Encode()
	err := c.request("POST", "/nacos/v1/auth/users/login", "Content-Type: application/x-www-form-urlencoded", form, &body)
	if err != nil {
		return err
	}
	var login struct{ AccessToken string }
	err = json.Unmarshal([]byte(body.String()), &login)
	c.token = login.AccessToken
	return err
}

func (c *client) fetchFromNacos() error {
	err := c.logIn()
	for i := 0; err == nil && i < len(nacosConfigs); i++ {
		err = c.get("Accept: */*", "/nacos/v1/cs/configs?tenant=prod&group=shop&dataId="+nacosConfigs[i]+"&accessToken="+c.token)
	}
	return err
}

type report struct {
	Seconds    float64        `json:"seconds"`    // until the last client had its configs, or gave up
	Refused    int            `json:"refused"`    // clients of which at least one attempt failed
	Unfinished int            `json:"unfinished"` // clients that gave up
	Errors     map[string]int `json:"errors"`     // failed attempts, by protocol and cause
}

func main() {
	flag.Parse()
	debug.SetGCPercent(400)
	result := report{Errors: map[string]int{}}
	all := make([]client, *clients) // keeps the connections open until the end
	var mutex sync.Mutex
	var running sync.WaitGroup
	start := time.Now()
	for number := range all {
		c, protocol := &all[number], protocols[number%len(protocols)]
		c.address = net.IPv4(127, 1, byte(number/250), byte(number%250+1))
		if *user == "" {
			c.token = *key
		}
		running.Add(1)
		go func() {
			defer running.Done()
			for attempt := 0; ; attempt++ {
				err := protocol.fetch(c)
				if err == nil {
					return
				}
				cause := err.Error()
				timedOut := time.Since(start) > *limit
				mutex.Lock()
				result.Errors[protocol.name+": "+strings.TrimSpace(cause[strings.LastIndex(cause, ":")+1:])]++
				if attempt == 0 {
					result.Refused++
				}
				if timedOut {
					result.Unfinished++
				}
				mutex.Unlock()
				if timedOut {
					return
				}
				time.Sleep(time.Duration((0.5 + rand.Float64()) * float64(protocol.retryDelay)))
			}
		}()
	}
	running.Wait()
	result.Seconds = time.Since(start).Seconds()
	json.NewEncoder(os.Stdout).Encode(result)
}
