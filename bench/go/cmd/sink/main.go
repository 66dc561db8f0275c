// Sink is a lightweight fake S3 server for benchmarks. It responds after a configurable latency and counts requests by
// kind. It stores small objects but only the size of large ones. It checks neither signatures nor parts.
// Its argument is the file to which it writes its certificate.
package main

import (
	"crypto/tls"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"time"
)

func main() {
	made, err := newCertificate(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	s, b := newStore(), newBehaviour()
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/_sink":
			b.serve(w, r, s)
			return
		case "/_sink/uploads":
			openUploads(w, r, s)
			return
		case "/_sink/trace":
			b.trace.serve(w)
			return
		case "/_sink/objects":
			listObjects(w, r, s)
			return
		case "/_sink/create":
			s.create(r.Body)
			return
		case "/_sink/lookup":
			network.lookUp(b)
			return
		case "/_sink/disconnect":
			network.disconnect()
			return
		}
		started := time.Now()
		call := newCall(w, r, s, b.settings.Load())
		b.begin(call.kind)
		defer b.end(call.kind)
		if !b.admits(call.kind, call.path) {
			call.drain()
			call.delay()
			call.fail(http.StatusServiceUnavailable, "SlowDown")
			return
		}
		answer := call.run()
		applied := time.Now()
		b.listed.Add(int64(call.listed))
		call.delay()
		if b.settings.Load().Trace {
			b.trace.add(call, started, applied)
		}
		answer()
	})}
	server.ConnState = network.track
	plain, secure := listen(), listen()
	fmt.Printf("http://%s https://%s\n", plain.Addr(), secure.Addr())
	go func() { log.Fatal(server.Serve(tls.NewListener(secure, network.tlsConfig(made, b)))) }()
	log.Fatal(server.Serve(plain))
}

func listen() net.Listener {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		log.Fatal(err)
	}
	return listener
}
