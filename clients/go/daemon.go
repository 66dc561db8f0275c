package commitbridge

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
)

const endpointsVariable = "COMMITBRIDGE_ENDPOINTS"

// Daemon describes how to connect to one daemon, or to several with the same stores and roots. Any of them may serve
// any call.
//
// It is sent with each task to other processes and hosts, so it holds file paths instead of secrets.
type Daemon struct {
	// Endpoints is a comma-separated list of `host:port` or `unix:///path`.
	Endpoints string `json:"endpoints"`
	// TokenFile is a file with the client's bearer token. It is read again for each call.
	TokenFile string `json:"token_file,omitempty"`
	// TLS enables TLS for the `host:port` endpoints.
	TLS bool `json:"tls,omitempty"`
	// CAFile is a PEM file with the CA certificates for verifying the daemons. The default is the system's certificates.
	CAFile string `json:"ca_file,omitempty"`
	// CertFile and KeyFile are PEM files with the client's certificate and its key.
	CertFile string `json:"cert_file,omitempty"`
	KeyFile  string `json:"key_file,omitempty"`
}

// DaemonFromEnvironment reads the variables COMMITBRIDGE_ENDPOINTS, COMMITBRIDGE_AUTH_TOKEN_FILE and
// COMMITBRIDGE_TLS_ENABLED, _CA_FILE, _CERT_FILE and _KEY_FILE.
func DaemonFromEnvironment() Daemon {
	return Daemon{
		Endpoints: os.Getenv(endpointsVariable),
		TokenFile: os.Getenv("COMMITBRIDGE_AUTH_TOKEN_FILE"),
		TLS:       strings.EqualFold(os.Getenv("COMMITBRIDGE_TLS_ENABLED"), "true"),
		CAFile:    os.Getenv("COMMITBRIDGE_TLS_CA_FILE"),
		CertFile:  os.Getenv("COMMITBRIDGE_TLS_CERT_FILE"),
		KeyFile:   os.Getenv("COMMITBRIDGE_TLS_KEY_FILE"),
	}
}

var endpointPattern = regexp.MustCompile(`^(unix:///\S+|[^/\s]+:\d{1,5})$`)

var (
	connections      = map[Daemon]*connection{}
	connectionsMutex sync.Mutex
)

// connect returns the connection that all jobs and tasks of the process share. It is never closed, because an idle
// connection costs the daemon almost nothing.
func (d Daemon) connect() (*connection, error) {
	connectionsMutex.Lock()
	defer connectionsMutex.Unlock()
	if known := connections[d]; known != nil {
		return known, nil
	}
	opened, err := d.open()
	if err == nil {
		connections[d] = opened
	}
	return opened, err
}

// open makes a channel for each endpoint.
func (d Daemon) open() (*connection, error) {
	var channels []*grpc.ClientConn
	for endpoint := range strings.SplitSeq(d.Endpoints, ",") {
		endpoint = strings.TrimSpace(endpoint)
		if endpoint == "" {
			continue
		}
		if !endpointPattern.MatchString(endpoint) {
			if at := strings.LastIndex(endpoint, "@"); at >= 0 {
				endpoint = "…" + endpoint[at:] // A URL may have a password before its host.
			}
			return nil, fmt.Errorf("%q is not a valid daemon endpoint: write host:port or unix:///path", endpoint)
		}
		security := insecure.NewCredentials()
		if d.TLS && !strings.HasPrefix(endpoint, "unix:") {
			config, err := d.tlsConfig()
			if err != nil {
				return nil, err
			}
			security = credentials.NewTLS(config)
		}
		channel, err := grpc.NewClient(endpoint,
			grpc.WithTransportCredentials(security),
			grpc.WithNoProxy(), // The daemon is on the local network, so ignore any HTTP proxy.
			grpc.WithDisableRetry(),
			grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: time.Minute, Timeout: time.Minute}),
			grpc.WithConnectParams(grpc.ConnectParams{
				Backoff:           backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: 2 * time.Second},
				MinConnectTimeout: 10 * time.Second,
			}),
		)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", endpoint, err)
		}
		channels = append(channels, channel)
	}
	if len(channels) == 0 {
		return nil, errors.New("no daemon is configured: set " + endpointsVariable + " to its address, such as 127.0.0.1:7420")
	}
	return &connection{daemon: d, channels: channels}, nil
}

func (d Daemon) tlsConfig() (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if d.CAFile != "" {
		pem, err := readText(d.CAFile)
		if err != nil {
			return nil, err
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("the CA file %s contains no PEM certificate", d.CAFile)
		}
	}
	if d.CertFile != "" {
		chain, chainErr := readText(d.CertFile)
		key, keyErr := readText(d.KeyFile)
		certificate, err := tls.X509KeyPair(chain, key)
		if err := cmp.Or(chainErr, keyErr, err); err != nil {
			return nil, fmt.Errorf("cannot use the certificate %q with the key %q: %w", d.CertFile, d.KeyFile, err)
		}
		config.Certificates = []tls.Certificate{certificate}
	}
	return config, nil
}

// identify adds the client's bearer token to the call's metadata.
func (d Daemon) identify(ctx context.Context) (context.Context, error) {
	if d.TokenFile == "" {
		return ctx, nil
	}
	token, err := readText(d.TokenFile)
	if err != nil {
		return nil, err
	}
	text := strings.TrimSpace(string(token))
	// gRPC would report this with the status of a broken connection.
	if text == "" || strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' }) {
		return nil, fmt.Errorf("%s must hold one bearer token and nothing else", d.TokenFile)
	}
	return metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+text), nil
}

// readText drops the byte order mark with which some editors begin a file.
func readText(path string) ([]byte, error) {
	content, err := os.ReadFile(path)
	return bytes.TrimPrefix(content, []byte("\ufeff")), err
}
