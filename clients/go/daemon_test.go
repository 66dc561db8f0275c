package commitbridge

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const certificates = "../../test/e2e/daemon/tls/"

func saved(t *testing.T, name, text string) string {
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestTLSFilesMayBeginWithAByteOrderMark(t *testing.T) {
	marked := func(name string) string { return saved(t, name, "\ufeff"+string(must(os.ReadFile(certificates+name)))) }
	config, err := Daemon{CAFile: marked("ca.pem"), CertFile: marked("client.pem"), KeyFile: marked("client.key")}.tlsConfig()
	if err != nil || len(config.Certificates) != 1 {
		t.Fatalf("got %v", err)
	}
}

func TestAnEmptyFileIsNamed(t *testing.T) {
	empty := saved(t, "empty", "\n")
	_, ofCA := Daemon{CAFile: empty}.tlsConfig()
	_, ofCertificate := Daemon{CertFile: empty, KeyFile: certificates + "client.key"}.tlsConfig()
	_, ofKey := Daemon{CertFile: certificates + "client.pem", KeyFile: empty}.tlsConfig()
	_, ofToken := Daemon{TokenFile: empty}.identify(t.Context())
	for index, err := range []error{ofCA, ofCertificate, ofKey, ofToken} {
		if err == nil || !strings.Contains(err.Error(), empty) {
			t.Errorf("error %d is %v", index, err)
		}
	}
}
