// Command web is the lab's test workload: a pod that answers, and a client that asks.
//
//	web serve       answers every request on :8080 with the pod's name and the client's address
//	web get URL     asks once, within 5 s, and prints the answer; fails unless the status is 2xx
//	web admit       is an admission webhook on :8443, with the PEM texts in $CERTIFICATE and $KEY; only refuses the name "forbidden"
//	web ledger FILE keeps what its clients write on :8080 in a file
//	web wait        does nothing until it is ended: a pod to run "web get" in
package main

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "web:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	switch {
	case len(args) == 1 && args[0] == "serve":
		return serve()
	case len(args) == 1 && args[0] == "admit":
		return admit()
	case len(args) == 2 && args[0] == "get":
		return get(args[1])
	case len(args) == 2 && args[0] == "ledger":
		return ledger(args[1])
	case len(args) == 1 && args[0] == "wait":
		end := make(chan os.Signal, 1)
		signal.Notify(end, syscall.SIGINT, syscall.SIGTERM)
		<-end
		return nil
	default:
		return fmt.Errorf("usage: web serve | web admit | web get URL | web ledger FILE | web wait")
	}
}

func serve() error {
	name, err := os.Hostname()
	if err != nil {
		return err
	}
	answer := func(w http.ResponseWriter, r *http.Request) { fmt.Fprintln(w, name, r.RemoteAddr) }
	server := &http.Server{Addr: ":8080", Handler: http.HandlerFunc(answer), ReadHeaderTimeout: 5 * time.Second}
	return server.ListenAndServe()
}

func admit() error {
	pair, err := tls.X509KeyPair([]byte(os.Getenv("CERTIFICATE")), []byte(os.Getenv("KEY")))
	if err != nil {
		return err
	}
	server := &http.Server{
		Addr:              ":8443",
		Handler:           http.HandlerFunc(review),
		TLSConfig:         &tls.Config{Certificates: []tls.Certificate{pair}},
		ReadHeaderTimeout: 5 * time.Second,
	}
	return server.ListenAndServeTLS("", "")
}

// review answers an AdmissionReview. A GET is the kubelet's probe.
func review(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodGet {
		return
	}
	var asked struct{ Request struct{ UID, Name string } }
	if err := json.NewDecoder(r.Body).Decode(&asked); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	const answer = `{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview","response":{"uid":%q,"allowed":%t}}`
	fmt.Fprintf(w, answer, asked.Request.UID, asked.Request.Name != "forbidden")
}

func get(url string) error {
	// A connection of its own each time: Services are to be asked anew, not by a connection that is already placed.
	client := &http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Get(url)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if _, err := io.Copy(os.Stdout, response.Body); err != nil {
		return err
	}
	if response.StatusCode/100 != 2 {
		return fmt.Errorf("%s answered %s", url, response.Status)
	}
	return nil
}
