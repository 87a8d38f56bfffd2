package grey

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"sync"
)

// absolute leaves symbolic links unresolved: Kubernetes and certbot renew by replacing them.
func absolute(path string) string {
	if result, err := filepath.Abs(path); err == nil && path != "" {
		return result
	}
	return path
}

// tlsFiles is a TLS configuration that follows its files when certificates are renewed.
type tlsFiles struct {
	ca, cert, key string

	mu     sync.Mutex
	loaded [3]os.FileInfo
	config *tls.Config
}

func newTLSFiles(ca, cert, key string) (*tlsFiles, error) {
	f := &tlsFiles{ca: absolute(ca), cert: absolute(cert), key: absolute(orDefault(key, cert))}
	if err := f.reload(); err != nil {
		return nil, fmt.Errorf("grey: cannot load the TLS files: %w", err)
	}
	return f, nil
}

// current keeps the last configuration while a file is incomplete, or the key does not match.
func (f *tlsFiles) current() *tls.Config {
	f.mu.Lock()
	defer f.mu.Unlock()
	_ = f.reload()
	return f.config
}

func (f *tlsFiles) reload() (err error) {
	var found [3]os.FileInfo
	hasChanged := f.config == nil
	for i, path := range []string{f.ca, f.cert, f.key} {
		if path == "" {
			continue
		}
		if found[i], err = os.Stat(path); err != nil {
			return err
		}
		hasChanged = hasChanged || found[i].Mode().IsRegular() && differ(f.loaded[i], found[i])
	}
	if !hasChanged {
		return nil
	}
	config, err := f.load()
	if err == nil {
		f.loaded, f.config = found, config
	}
	return err
}

func differ(a, b os.FileInfo) bool {
	return !os.SameFile(a, b) || a.Size() != b.Size() || !a.ModTime().Equal(b.ModTime())
}

func (f *tlsFiles) load() (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if f.ca != "" {
		bundle, err := os.ReadFile(f.ca)
		if err != nil {
			return nil, err
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(bundle) {
			return nil, fmt.Errorf("%s has no PEM certificate", f.ca)
		}
	}
	if f.cert != "" {
		pair, err := tls.LoadX509KeyPair(f.cert, f.key)
		if err != nil {
			return nil, err
		}
		// With Certificates, one from a CA that the node does not name would silently be left out.
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return &pair, nil
		}
	}
	return config, nil
}
