package main

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"
)

// ledgerBytes is the size of the ledger's file, which is mostly a hole.
const ledgerBytes = 16 << 20

// ledger appends a line to a file for each request with the parameter "key", and answers other requests with all lines. It is as hard to
// copy as a program can be: it writes through mmap, never flushes, and goes on for three seconds after it is asked to end.
func ledger(path string) error {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	if err := file.Truncate(ledgerBytes); err != nil {
		return err
	}
	memory, err := syscall.Mmap(int(file.Fd()), 0, ledgerBytes, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
	if err != nil {
		return err
	}
	var lock sync.Mutex
	used := bytes.IndexByte(memory, 0)
	answer := func(w http.ResponseWriter, r *http.Request) {
		lock.Lock()
		defer lock.Unlock()
		if key := r.URL.Query().Get("key"); key != "" {
			used += copy(memory[used:], key+"\n")
			return
		}
		fmt.Fprintf(w, "%s", memory[:used])
	}
	end := make(chan os.Signal, 1)
	signal.Notify(end, syscall.SIGTERM)
	go func() {
		<-end
		time.Sleep(3 * time.Second)
		os.Exit(0)
	}()
	server := &http.Server{Addr: ":8080", Handler: http.HandlerFunc(answer), ReadHeaderTimeout: 5 * time.Second}
	return server.ListenAndServe()
}
