package main

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

var names = []string{"deb.example.org", "pkgs.k8s.io", "registry.k8s.io", "ghcr.io"}

// folder has a file in the mirror, and one on the internet.
func folder(t *testing.T) string {
	t.Helper()
	root := t.TempDir()
	for _, name := range []string{"mirror/apt/InRelease", "mirror/ubuntu-like/apt/InRelease", "internet/deb.example.org/debian/README"} {
		file := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(name), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return root
}

func get(t *testing.T, handler http.Handler, url string) *http.Response {
	t.Helper()
	recorder := httptest.NewRecorder()
	handler.ServeHTTP(recorder, httptest.NewRequest(http.MethodGet, url, nil))
	return recorder.Result()
}

func body(t *testing.T, response *http.Response) string {
	t.Helper()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestFilesByNameAndByAddress(t *testing.T) {
	world := newWorld(folder(t), names)
	for url, file := range map[string]string{
		"https://deb.example.org/debian/README": "internet/deb.example.org/debian/README",
		"http://198.18.255.2/apt/InRelease":     "mirror/apt/InRelease",
		"http://198.18.255.2:80/apt/InRelease":  "mirror/apt/InRelease",
	} {
		if got := body(t, get(t, world, url)); got != file {
			t.Errorf("%s: %q", url, got)
		}
	}
	for _, url := range []string{"http://deb.example.org/apt/InRelease", "http://198.18.255.2/debian/README"} {
		if response := get(t, world, url); response.StatusCode != http.StatusNotFound {
			t.Errorf("%s: %s", url, response.Status)
		}
	}
}

func TestPackagesBySystem(t *testing.T) {
	world := newWorld(folder(t), names)
	for agent, file := range map[string]string{
		"Debian APT-HTTP/1.3 (2.6.1)": "mirror/apt/InRelease",
		"APT (ubuntu-like)":           "mirror/ubuntu-like/apt/InRelease",
	} {
		request := httptest.NewRequest(http.MethodGet, "http://198.18.255.2/apt/InRelease", nil)
		request.Header.Set("User-Agent", agent)
		recorder := httptest.NewRecorder()
		world.ServeHTTP(recorder, request)
		if got := body(t, recorder.Result()); got != file {
			t.Errorf("%s: %q", agent, got)
		}
	}
}

func TestRedirect(t *testing.T) {
	response := get(t, newWorld(folder(t), names), "https://pkgs.k8s.io/core:/stable:/v1.37/deb/Release.key")
	wanted := "https://prod-cdn.packages.k8s.io/repositories/isv:/kubernetes:/core:/stable:/v1.37/deb/Release.key"
	if got := response.Header.Get("Location"); response.StatusCode != http.StatusFound || got != wanted {
		t.Errorf("%s, %q", response.Status, got)
	}
}

func TestImagesAreWhereUpstreamHasThem(t *testing.T) {
	registry := http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})
	for path, owner := range map[string]string{
		"/v2/pause/manifests/3.10.2":                         "registry.k8s.io",
		"/v2/flannel-io/flannel/manifests/v0.28.10":          "ghcr.io",
		"/v2/cloudnative-pg/cloudnative-pg/manifests/1.30.2": "ghcr.io",
		"/v2/cilium/cilium/manifests/v1.20.5":                "quay.io",
		"/v2/metallb/speaker/manifests/v0.16.2":              "quay.io",
	} {
		for _, name := range []string{"registry.k8s.io", "ghcr.io", "quay.io"} {
			found := get(t, imagesAt(name, registry), "https://"+name+path).StatusCode == http.StatusOK
			if found != (name == owner) {
				t.Errorf("%s at %s: found is %t", path, name, found)
			}
		}
	}
	if response := get(t, imagesAt("ghcr.io", registry), "https://ghcr.io/v2/"); response.StatusCode != http.StatusOK {
		t.Errorf("/v2/: %s", response.Status)
	}
}

func TestNames(t *testing.T) {
	socket, err := net.ListenPacket("udp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { socket.Close() })
	go func() { _ = serveNames(socket, names, [4]byte{198, 18, 255, 2}) }()

	resolver := &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "udp4", socket.LocalAddr().String())
	}}
	addresses, err := resolver.LookupHost(t.Context(), "GHCR.io")
	if err != nil || strings.Join(addresses, " ") != "198.18.255.2" {
		t.Errorf("ghcr.io: %v, %v", addresses, err)
	}
	if _, err := resolver.LookupHost(t.Context(), "example.com"); !isNotFound(err) {
		t.Errorf("example.com: %v", err)
	}
}

func isNotFound(err error) bool {
	var failure *net.DNSError
	return errors.As(err, &failure) && failure.IsNotFound
}
