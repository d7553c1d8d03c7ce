package configcenter

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"unicode"
)

// Options configures a client. A zero field takes its default. The CONFIG_CENTER_* names are environment variables,
// which [Open] reads once.
type Options[T any] struct {
	// Defaults returns the value that each snapshot is decoded over. It must return new maps, slices and pointers
	// each time, because decoding writes to them. By default it is the zero value.
	Defaults func() T
	// Check refuses a value by returning an error. It runs after the method Validate() error, if T or *T has one,
	// and before any reader sees the value. A panic is a refusal. The error is sent to the server and logged,
	// without the secrets of the configs.
	Check func(*T) error

	// Configs lists the configs to merge; later ones override earlier ones. By default, all configs that have keys are
	// merged.
	Configs []string
	// Profiles lists the active profiles. With "eu", order-eu.yaml overrides order.yaml.
	Profiles []string
	// Resolve makes the server replace placeholders such as ${server.port}. It is off by default.
	Resolve bool

	// Servers lists the server URLs. It defaults to CONFIG_CENTER_SERVER, then to http://127.0.0.1:8848.
	Servers []string
	// Token is the access key. It defaults to CONFIG_CENTER_TOKEN, unless the token file option is set.
	Token string
	// TokenFile names a file that holds an access key or token, and is reread for every request. It defaults to
	// CONFIG_CENTER_TOKEN_FILE.
	TokenFile string
	// CAFile names a PEM file of trusted certificate authorities. It defaults to CONFIG_CENTER_CA_FILE, then to the
	// system's trust store.
	CAFile string
	// CertFile names a PEM client certificate, reread for each connection. It defaults to CONFIG_CENTER_CERT_FILE.
	CertFile string
	// CertKeyFile names the certificate's unencrypted PEM key. It defaults to CONFIG_CENTER_CERT_KEY_FILE.
	CertKeyFile string
	// Instance identifies this instance in gray releases. It defaults to CONFIG_CENTER_INSTANCE, then to the host name.
	Instance string
	// Labels lists labels that gray releases can select, such as "zone=a". It defaults to CONFIG_CENTER_LABELS.
	Labels []string
	// Copies names the directory that caches the last accepted snapshot, or is "none" to disable the cache. It defaults
	// to CONFIG_CENTER_COPIES, then to config-center in $XDG_CACHE_HOME or ~/.cache.
	Copies string
	// CopyKey is a long random text that encrypts the copy on disk. It defaults to CONFIG_CENTER_COPY_KEY, then to the
	// access key. With neither, as with a workload token, the copy lacks the secrets.
	CopyKey string

	// RestartKeys lists the keys that the program only reads at its start. "server" also covers "server.port". A change
	// of one is logged and reported as needing a restart.
	RestartKeys []string
	// MetricsURL names a page with the program's HTTP metrics in the Prometheus text format. Its counts are reported
	// unless the program calls [Client.RecordRequest]. It defaults to CONFIG_CENTER_METRICS_URL.
	MetricsURL string
	// HealthURL names a page that responds with 2xx or 3xx within a second while the program is healthy. It defaults to
	// CONFIG_CENTER_HEALTH_URL.
	HealthURL string
	// ClosesOnSIGTERM promises that the program calls [Client.Close] at each planned exit, including one by SIGTERM. The
	// server then counts any other end as a crash. The library itself handles no signal.
	ClosesOnSIGTERM bool

	// StartTimeout limits how long [Open] waits for a server before it falls back to the copy on disk. It defaults to
	// 10 seconds.
	StartTimeout time.Duration
	// Logger receives the client's log messages. It defaults to [slog.Default].
	Logger *slog.Logger
}

// settings are the options after variables and defaults have been applied.
type settings struct {
	servers          []string // sorted URLs without a final slash
	path             string
	selection        selection
	token, tokenFile string
	tls              *tls.Config
	instance, labels string
	copiesDir        string
	copyKey          string
	startTimeout     time.Duration

	restartKeys           []string
	metricsURL, healthURL string
	probePaths            []string // the paths of these two URLs
	closesOnSIGTERM       bool
}

func resolveSettings[T any](application string, o Options[T]) (*settings, error) {
	s := &settings{
		selection:    selection{slices.Clone(o.Configs), slices.Clone(o.Profiles), o.Resolve},
		token:        o.Token,
		tokenFile:    o.TokenFile,
		instance:     optionOrEnv(o.Instance, "INSTANCE"),
		labels:       optionOrEnv(strings.Join(o.Labels, ","), "LABELS"),
		copiesDir:    optionOrEnv(o.Copies, "COPIES"),
		copyKey:      optionOrEnv(o.CopyKey, "COPY_KEY"),
		startTimeout: o.StartTimeout,

		restartKeys:     slices.Clone(o.RestartKeys),
		metricsURL:      optionOrEnv(o.MetricsURL, "METRICS_URL"),
		healthURL:       optionOrEnv(o.HealthURL, "HEALTH_URL"),
		closesOnSIGTERM: o.ClosesOnSIGTERM,
	}
	for _, page := range []string{s.metricsURL, s.healthURL} {
		if page == "" {
			continue
		}
		u, err := url.Parse(page)
		if err != nil || !isHTTP(u) {
			return nil, errors.New("the metrics URL or the health URL is invalid; write http[s]://host[:port][/path]")
		}
		s.probePaths = append(s.probePaths, "/"+strings.TrimPrefix(u.Path, "/"))
	}
	if s.token == "" && s.tokenFile == "" { // either option has priority over both variables
		s.token, s.tokenFile = optionOrEnv("", "TOKEN"), optionOrEnv("", "TOKEN_FILE")
	}
	s.tokenFile = absPath(s.tokenFile)
	if s.instance == "" {
		s.instance, _ = os.Hostname() // without a name, the server uses the address
	}
	if strings.ContainsFunc(s.instance+s.labels, unicode.IsControl) {
		return nil, errors.New("the name or the labels of the instance contain a control character; remove it")
	}
	if s.startTimeout < 0 {
		return nil, errors.New("the start timeout is negative; use a positive one, or 0 for the default")
	} else if s.startTimeout == 0 {
		s.startTimeout = 10 * time.Second
	}

	var err error
	if s.path, err = requestPath(application); err != nil {
		return nil, err
	}
	if s.servers, err = parseServers(optionOrEnv(strings.Join(o.Servers, ","), "SERVER")); err != nil {
		return nil, err
	}
	if _, err = s.readToken(); err != nil {
		return nil, err
	}
	s.tls, err = loadTLS(optionOrEnv(o.CAFile, "CA_FILE"),
		absPath(optionOrEnv(o.CertFile, "CERT_FILE")), absPath(optionOrEnv(o.CertKeyFile, "CERT_KEY_FILE")))
	return s, err
}

func optionOrEnv(option, name string) string {
	if option != "" {
		return option
	}
	return os.Getenv("CONFIG_CENTER_" + name)
}

// absPath is for files that are read again, because the program may change its directory. "" stays "".
func absPath(path string) string {
	if full, err := filepath.Abs(path); err == nil && path != "" {
		return full
	}
	return path
}

// requestPath returns the path of the request.
func requestPath(application string) (string, error) {
	names := strings.Split(application, "/")
	if len(names) > 3 || slices.Contains(names, "") || slices.Contains(names, ".") ||
		slices.Contains(names, "..") {
		return "", fmt.Errorf("%q is not an application; write prod/shop or prod/shop/north", application)
	}
	if len(names) == 1 {
		names = []string{optionOrEnv("", "ENVIRONMENT"), application}
		if names[0] == "" {
			return "", fmt.Errorf("%q has no environment; write prod/%[1]s, or set CONFIG_CENTER_ENVIRONMENT",
				application)
		}
	}
	path := "/v1/merged"
	for _, name := range append(names, "default")[:3] {
		path += "/" + url.PathEscape(name)
	}
	return path, nil
}

func isHTTP(u *url.URL) bool {
	return (u.Scheme == "http" || u.Scheme == "https") && u.Hostname() != ""
}

func parseServers(list string) ([]string, error) {
	if list == "" {
		list = "http://127.0.0.1:8848"
	}
	var servers []string
	for i, server := range strings.Split(list, ",") {
		if server = strings.TrimSpace(server); server == "" {
			continue
		}
		hasScheme := strings.Contains(server, "://")
		if !hasScheme {
			server = "http://" + server
		}
		u, err := url.Parse(server)
		if err != nil || !isHTTP(u) || u.User != nil || strings.ContainsAny(server, "?#") {
			// The URL is not quoted, because it can contain a password.
			return nil, fmt.Errorf("the URL of server %d is invalid; write http[s]://host[:port][/path]", i+1)
		}
		if !hasScheme && u.Port() == "" { // as on the command line
			u.Host = net.JoinHostPort(u.Hostname(), "8848")
		}
		servers = append(servers, strings.TrimRight(u.String(), "/"))
	}
	if len(servers) == 0 {
		return nil, errors.New("the list of servers has no URL; write http[s]://host[:port][/path]")
	}
	slices.Sort(servers)
	return slices.Compact(servers), nil
}

// readToken returns the current token, or "" if there is none.
func (s *settings) readToken() (string, error) {
	token := strings.TrimSpace(s.token)
	if token == "" && s.tokenFile != "" {
		content, err := os.ReadFile(s.tokenFile)
		if err != nil {
			return "", fmt.Errorf("cannot read the token file: %w", err)
		}
		if token = strings.TrimSpace(string(content)); token == "" {
			return "", fmt.Errorf("the token file %s is empty; write an access key into it", s.tokenFile)
		}
	}
	if strings.ContainsFunc(token, unicode.IsControl) {
		return "", errors.New("the token contains a line break or another control character; copy it again")
	}
	return token, nil
}

// readCopyKey returns the key of the copy on disk, or "". A token other than an access key changes too often to be one.
func (s *settings) readCopyKey() (string, error) {
	if s.copyKey != "" {
		return s.copyKey, nil
	}
	token, err := s.readToken()
	if !strings.HasPrefix(token, "ck_") {
		return "", err
	}
	return token, nil
}

func loadTLS(caFile, certFile, keyFile string) (*tls.Config, error) {
	config := &tls.Config{}
	if caFile != "" {
		pem, err := os.ReadFile(caFile)
		if err != nil {
			return nil, fmt.Errorf("cannot read the CA file: %w", err)
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("the CA file %s has no certificate; use the format PEM", caFile)
		}
	}
	if certFile == "" && keyFile == "" {
		return config, nil
	}
	if certFile == "" || keyFile == "" {
		return nil, errors.New("a client certificate needs two files; set both the cert file and the cert key file")
	}
	// Certificates are renewed while a program runs, so each handshake reads the files.
	config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		certificate, err := tls.LoadX509KeyPair(certFile, keyFile)
		if err != nil {
			return nil, fmt.Errorf("cannot load the client certificate: %w", err)
		}
		return &certificate, nil
	}
	_, err := config.GetClientCertificate(nil)
	return config, err
}
