// Command streams is a backend for the requests that are hard for an ingress controller: uploads, gRPC streams, server-sent events and
// WebSockets. It describes any other request in JSON. It speaks HTTP/1.1 and HTTP/2, at one address with a self-signed certificate.
package main

import (
	"crypto/sha1"
	"encoding/base64"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"time"
)

func main() {
	plain := flag.String("plain", ":8080", "the address for HTTP")
	secure := flag.String("secure", ":8443", "the address for HTTPS")
	flag.Parse()
	listener, err := net.Listen("tcp", *secure)
	if err != nil {
		log.Fatal(err)
	}
	withTLS := httptest.NewUnstartedServer(http.HandlerFunc(answer))
	withTLS.Listener, withTLS.EnableHTTP2 = listener, true
	withTLS.StartTLS()
	server := &http.Server{Addr: *plain, Handler: http.HandlerFunc(answer), Protocols: new(http.Protocols)}
	server.Protocols.SetHTTP1(true)
	server.Protocols.SetUnencryptedHTTP2(true)
	log.Fatal(server.ListenAndServe())
}

func answer(w http.ResponseWriter, r *http.Request) {
	wait, _ := time.ParseDuration(r.URL.Query().Get("wait"))
	switch {
	case r.Header.Get("Upgrade") == "websocket":
		echoSocket(w, r)
	case r.Header.Get("Content-Type") == "application/grpc":
		echoCall(w, r)
	case r.Header.Get("Accept") == "text/event-stream":
		w.Header().Set("Content-Type", "text/event-stream")
		fmt.Fprint(flushing{w}, "data: first\n\n")
		time.Sleep(wait)
		fmt.Fprint(w, "data: last\n\n")
	default:
		bytes, _ := io.Copy(io.Discard, r.Body)
		time.Sleep(wait)
		name, _ := os.Hostname()
		local := fmt.Sprint(r.Context().Value(http.LocalAddrContextKey))
		described := map[string]any{"pod": name + " " + local, "path": r.URL.Path, "bytes": bytes, "tls": r.TLS != nil, "headers": r.Header}
		_ = json.NewEncoder(w).Encode(described)
	}
}

// echoSocket makes the handshake of a WebSocket, and then returns every byte.
func echoSocket(w http.ResponseWriter, r *http.Request) {
	connection, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}
	defer connection.Close()
	accept := sha1.Sum([]byte(r.Header.Get("Sec-WebSocket-Key") + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"))
	const handshake = "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: %s\r\n\r\n"
	fmt.Fprintf(connection, handshake, base64.StdEncoding.EncodeToString(accept[:]))
	_, _ = io.Copy(connection, buffered)
}

// echoCall is a bidirectional call of gRPC that returns each message.
func echoCall(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/grpc")
	if _, err := io.Copy(flushing{w}, r.Body); err == nil && r.ProtoMajor == 2 {
		w.Header().Set(http.TrailerPrefix+"Grpc-Status", "0")
	}
}

type flushing struct{ w http.ResponseWriter }

func (f flushing) Write(data []byte) (int, error) {
	defer f.w.(http.Flusher).Flush()
	return f.w.Write(data)
}
