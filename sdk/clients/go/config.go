package grey

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"
)

// Config describes a cluster and the credentials for it. Empty fields come from the environment
// variables that greyctl reads. Files are read again when they change.
type Config struct {
	// Endpoints (GREY_ENDPOINTS) have the form [http[s]://]HOST[:PORT], and are tried in order.
	// Each is a node, a load balancer, or a name with several addresses. The default port is 8080.
	Endpoints []string

	// Timeout is how long a call retries if its context has no deadline. The default is 30 s.
	Timeout time.Duration

	// Token (GREY_TOKEN) or TokenFile (GREY_TOKEN_FILE) gives the access token. The file is reread
	// once a second at most, and after a denial, so that the token can be rotated.
	Token, TokenFile string

	// CAFile (GREY_CACERT), CertFile (GREY_CERT) and KeyFile (GREY_KEY) are PEM files with the CA
	// bundle and the client certificate. They make HTTPS the default scheme.
	CAFile, CertFile, KeyFile string

	// LookupHost returns the addresses of a name. The default is net.DefaultResolver.LookupHost.
	LookupHost func(ctx context.Context, host string) ([]string, error)

	// TLS replaces CAFile, CertFile, KeyFile and their variables, and makes HTTPS the default
	// scheme. New copies it. Its ServerName defaults to each endpoint's host.
	TLS *tls.Config

	// WrapTransport is called once, and its result sends every attempt, for example to trace it.
	// That must pass requests on with their context, or one derived from it, and must not buffer
	// responses. The client ignores HTTP_PROXY and HTTPS_PROXY.
	WrapTransport func(http.RoundTripper) http.RoundTripper

	// Logger receives a line for each failover, and when an outage begins or ends.
	// By default, nothing is logged.
	Logger Logger
}

// Logger is satisfied by *log.Logger. It must be safe for concurrent use, and should not block.
type Logger interface {
	Printf(format string, arguments ...any)
}

func orDefault[T comparable](value, fallback T) T {
	var zero T
	if value == zero {
		return fallback
	}
	return value
}

func (c Config) hasTLSFiles() bool {
	return c.CAFile != "" || c.CertFile != "" || c.KeyFile != ""
}

func (c Config) withDefaults() (Config, error) {
	c.Timeout = orDefault(c.Timeout, 30*time.Second)
	if c.TLS == nil {
		c.CAFile = orDefault(c.CAFile, os.Getenv("GREY_CACERT"))
	}
	if c.TLS == nil && c.CertFile == "" {
		c.CertFile, c.KeyFile = os.Getenv("GREY_CERT"), orDefault(c.KeyFile, os.Getenv("GREY_KEY"))
	}
	if c.Endpoints == nil {
		c.Endpoints = []string{orDefault(os.Getenv("GREY_ENDPOINTS"), "127.0.0.1")}
	}
	c.Endpoints = strings.Fields(strings.ReplaceAll(strings.Join(c.Endpoints, " "), ",", " "))
	if c.LookupHost == nil {
		c.LookupHost = net.DefaultResolver.LookupHost
	}
	switch {
	case len(c.Endpoints) == 0:
		return c, invalid("the list of endpoints is empty")
	case c.Timeout < 0:
		return c, invalid("Timeout must be positive")
	case c.TLS != nil && c.hasTLSFiles():
		return c, invalid("set either TLS, or CAFile, CertFile and KeyFile")
	case c.KeyFile != "" && c.CertFile == "":
		return c, invalid("KeyFile requires CertFile")
	case c.Token != "" && c.TokenFile != "":
		return c, invalid("set either Token or TokenFile")
	}
	if c.Token == "" && c.TokenFile == "" {
		c.Token, c.TokenFile = os.Getenv("GREY_TOKEN"), os.Getenv("GREY_TOKEN_FILE")
	}
	return c, nil
}

func (c Config) newPools(wantsTLS bool) ([]*pool, error) {
	var pools []*pool
	var currentTLS func() *tls.Config
	for _, text := range c.Endpoints {
		endpoint, err := parseEndpoint(text, c.TLS != nil || c.hasTLSFiles())
		if err != nil {
			return nil, err
		}
		p := &pool{endpoint: endpoint, lookupHost: c.LookupHost}
		if endpoint.scheme == "https" {
			if currentTLS == nil {
				if currentTLS, err = c.tlsSource(); err != nil {
					return nil, err
				}
			}
			p.currentTLS = currentTLS
		}
		pools = append(pools, p)
	}
	if wantsTLS && currentTLS == nil {
		return nil, invalid("TLS, CAFile, CertFile and KeyFile require HTTPS, " +
			"but every endpoint is http://; use https://")
	}
	return pools, nil
}

func (c Config) tlsSource() (func() *tls.Config, error) {
	if fixed := c.TLS.Clone(); fixed != nil {
		return func() *tls.Config { return fixed }, nil
	}
	files, err := newTLSFiles(c.CAFile, c.CertFile, c.KeyFile)
	return files.current, err
}

type endpoint struct{ scheme, host, port string }

func (e endpoint) String() string { return net.JoinHostPort(e.host, e.port) }

func parseEndpoint(text string, prefersTLS bool) (endpoint, error) {
	scheme := "http://"
	if strings.Contains(text, "://") {
		scheme = ""
	} else if prefersTLS {
		scheme = "https://"
	}
	if u, err := url.Parse(scheme + text); err == nil {
		e := endpoint{u.Scheme, u.Hostname(), orDefault(u.Port(), "8080")}
		port, err := strconv.ParseUint(e.port, 10, 16)
		hasHost := e.host != "" && strings.Contains(e.host, ":") == strings.HasPrefix(u.Host, "[")
		isBare := u.User == nil && strings.Trim(u.Path, "/")+u.RawQuery+u.Fragment == ""
		isHTTP := e.scheme == "http" || e.scheme == "https"
		if err == nil && port > 0 && hasHost && isBare && isHTTP {
			return e, nil
		}
	}
	return endpoint{}, invalid("endpoint %q must have the form [http[s]://]HOST[:PORT]", text)
}
