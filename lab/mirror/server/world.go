package main

import (
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
)

// redirects are the names that only send their visitors on to where the files are, as upstream does.
var redirects = map[string]string{
	"github.com":  "https://release-assets.githubusercontent.com",
	"pkgs.k8s.io": "https://prod-cdn.packages.k8s.io/repositories/isv:/kubernetes:",
}

// imagesOf says which of the images a registry has. One that is not named here has all others.
var imagesOf = map[string][]string{
	"ghcr.io":              {"/v2/cloudnative-pg/", "/v2/flannel-io/"},
	"quay.io":              {"/v2/cilium/", "/v2/jetstack/", "/v2/metallb/"},
	"registry-1.docker.io": {"/v2/library/", "/v2/rancher/", "/v2/traefik/", "/v2/velero/"},
	"registry.lab":         {"/v2/lab/"},
}

// world answers for every name, and as the mirror for whoever asks by address.
type world struct {
	mirror http.Handler
	sites  map[string]http.Handler
}

// newWorld knows a name's files by the folder internet/<name>. A name without one is an image registry.
func newWorld(folder string, names []string) *world {
	registry := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: "127.0.0.1:5000"})
	sites := make(map[string]http.Handler, len(names))
	for _, name := range names {
		files := filepath.Join(folder, "internet", name)
		if to, redirected := redirects[name]; redirected {
			sites[name] = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				http.Redirect(w, r, to+r.URL.EscapedPath(), http.StatusFound)
			})
		} else if _, err := os.Stat(files); err == nil {
			sites[name] = http.FileServer(http.Dir(files))
		} else {
			sites[name] = imagesAt(name, registry)
		}
	}
	return &world{mirror: http.FileServer(http.Dir(filepath.Join(folder, "mirror"))), sites: sites}
}

// ServeHTTP lets GET and HEAD through. Indexes change when the server is made anew, so nobody is to keep them.
func (all *world) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		w.Header().Set("Allow", "GET, HEAD")
		http.Error(w, "only GET and HEAD", http.StatusMethodNotAllowed)
		return
	}
	w.Header().Set("Cache-Control", "no-cache")
	name, _, _ := strings.Cut(r.Host, ":")
	if site, known := all.sites[name]; known {
		site.ServeHTTP(w, r)
		return
	}
	// A stack has one mirror for all its hosts, but each system needs its own containerd.
	if strings.HasPrefix(r.URL.Path, "/apt/") && strings.Contains(r.UserAgent(), "ubuntu-like") {
		r.URL.Path = "/ubuntu-like" + r.URL.Path
	}
	all.mirror.ServeHTTP(w, r)
}

// imagesAt keeps an image from being found at a registry that does not have it upstream.
func imagesAt(name string, registry http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		owner := "registry.k8s.io"
		for other, prefixes := range imagesOf {
			for _, prefix := range prefixes {
				if strings.HasPrefix(r.URL.Path, prefix) {
					owner = other
				}
			}
		}
		if r.URL.Path != "/v2/" && owner != name {
			http.NotFound(w, r)
			return
		}
		registry.ServeHTTP(w, r)
	})
}
