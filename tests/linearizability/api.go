package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"time"
)

const password = "Linearizable-1-password"

type response struct {
	status int
	body   []byte
	header http.Header
}

func newHTTPClient() *http.Client {
	return &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 4, IdleConnTimeout: 20 * time.Second}}
}

func (n *node) url(path string) string { return fmt.Sprintf("http://127.0.0.1:%d%s", n.http, path) }

func (c *cluster) request(httpClient *http.Client, timeout time.Duration, n *node, method, path string, body []byte, header ...string) (response, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	r, _ := http.NewRequestWithContext(ctx, method, n.url(path), bytes.NewReader(body))
	r.Header.Set("Authorization", "Bearer "+c.token)
	for i := 0; i+1 < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	resp, err := httpClient.Do(r)
	if err != nil {
		return response{}, err
	}
	defer resp.Body.Close()
	data, err := io.ReadAll(resp.Body)
	return response{resp.StatusCode, data, resp.Header}, err
}

func (c *cluster) login(httpClient *http.Client) bool {
	body, _ := json.Marshal(map[string]string{"username": "admin", "password": password})
	for _, n := range c.availableNodes() {
		resp, err := c.request(httpClient, 5*time.Second, n, "POST", "/v1/login", body, "Content-Type", "application/json")
		if err == nil && resp.status == 200 {
			var parsed struct{ Token string }
			json.Unmarshal(resp.body, &parsed)
			c.token = parsed.Token
			return true
		}
	}
	return false
}

type member struct {
	Node       int
	Address    string
	Membership string
}

type status struct {
	Role     string
	Leader   int `json:"leader_id"`
	Term     int64
	Applied  int64
	Revision int64
	Members  []member
	Checksum struct {
		Revision, Applied int64
		Sha256            string
	}
}

func (s status) isVoter(id int) bool {
	for _, m := range s.Members {
		if m.Node == id && m.Membership == "voter" {
			return true
		}
	}
	return false
}

func (c *cluster) status(httpClient *http.Client, n *node, checksum bool) (s status, ok bool) {
	path := "/v1/cluster"
	if checksum {
		path += "?checksum=true"
	}
	resp, err := c.request(httpClient, 2*time.Second, n, "GET", path, nil)
	return s, err == nil && resp.status == 200 && json.Unmarshal(resp.body, &s) == nil
}

// A release of a config, as the server lists it in the end.
type release struct {
	Release, Revision int64
	Deleted           bool
	Sha256, Comment   string
}

// listReleases returns all releases of a config that a node has, once it has everything up to `minRevision`.
func (c *cluster) listReleases(httpClient *http.Client, timeout time.Duration, n *node, address string, minRevision int64) ([]release, error) {
	var releases []release
	cursor := ""
	for {
		path := fmt.Sprintf("/v1/releases/%s?limit=1000&min_revision=%d%s", address, minRevision, cursor)
		resp, err := c.request(httpClient, timeout, n, "GET", path, nil)
		if err != nil {
			return nil, err
		}
		if resp.status == 404 {
			return nil, nil
		}
		if resp.status != 200 {
			return nil, fmt.Errorf("%d %s", resp.status, resp.body)
		}
		var page struct {
			Items []release
			Next  string
		}
		if err := json.Unmarshal(resp.body, &page); err != nil {
			return nil, err
		}
		releases = append(releases, page.Items...)
		if page.Next == "" {
			return releases, nil
		}
		cursor = "&cursor=" + page.Next
	}
}
