// TLS clients and their server in one process. Usage: tlsload DIRECTORY-WITH-CERTIFICATE
// Each input line is `MODE NAME COUNT`: COUNT concurrent clients request /NAME/CLIENT/0 to 4 and check the responses.
// The output line is the number of stack buffers that moved during a Read.
package main

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"unsafe"
)

const address = "127.0.0.1:8080"
const requestsPerClient = 5

var movedBuffers atomic.Int64

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

//go:noinline
func useStack(depth int) byte {
	var frame [1024]byte
	frame[depth%len(frame)] = byte(depth)
	if depth == 0 {
		return 0
	}
	return useStack(depth-1) + frame[depth%7]
}

// growingConn makes the runtime move the stack inside the calls of crypto/tls.
type growingConn struct{ net.Conn }

func (c growingConn) Read(b []byte) (int, error)  { useStack(128); return c.Conn.Read(b) }
func (c growingConn) Write(b []byte) (int, error) { useStack(128); return c.Conn.Write(b) }

// onNewStack runs a function on a new goroutine, whose stack is still small.
func onNewStack(f func()) {
	var done sync.WaitGroup
	done.Go(f)
	done.Wait()
}

// The first Write performs the handshake.
func getWithMovingStacks(prefix string) {
	conn := tls.Client(growingConn{must(net.Dial("tcp", address))}, &tls.Config{InsecureSkipVerify: true})
	defer conn.Close()
	for n := range requestsPerClient {
		path := fmt.Sprintf("%s/%d", prefix, n)
		onNewStack(func() { must(conn.Write([]byte("GET " + path + " HTTP/1.1\r\nHost: a\r\n\r\n"))) })
		for response := []byte{}; !bytes.HasSuffix(response, []byte(path)); {
			onNewStack(func() {
				var buffer [64]byte
				before := uintptr(unsafe.Pointer(&buffer))
				count := must(conn.Read(buffer[:]))
				if uintptr(unsafe.Pointer(&buffer)) != before {
					movedBuffers.Add(1)
				}
				response = append(response, buffer[:count]...)
			})
		}
	}
}

func get(client *http.Client, prefix string) {
	for n := range requestsPerClient {
		path := fmt.Sprintf("%s/%d", prefix, n)
		response := must(client.Get("https://" + address + path))
		if body := must(io.ReadAll(response.Body)); string(body) != path {
			panic("wrong response to " + path)
		}
		response.Body.Close()
	}
}

func run(mode, name string, count int) {
	transport := &http.Transport{
		TLSClientConfig:     &tls.Config{InsecureSkipVerify: true},
		ForceAttemptHTTP2:   mode == "http2",
		MaxIdleConnsPerHost: count,
	}
	if mode == "http2" {
		transport.MaxConnsPerHost = 1
	}
	defer transport.CloseIdleConnections()
	var clients sync.WaitGroup
	for client := range count {
		prefix := fmt.Sprintf("/%s/%d", name, client)
		if mode == "stacks" {
			clients.Go(func() { getWithMovingStacks(prefix) })
		} else {
			clients.Go(func() { get(&http.Client{Transport: transport}, prefix) })
		}
		if client%16 == 0 {
			clients.Go(runtime.GC) // shrinks stacks, and frees connections so that their addresses are reused
		}
	}
	clients.Wait()
}

func main() {
	listener := must(net.Listen("tcp", address))
	echo := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { io.WriteString(w, r.URL.Path) })
	go func() { panic(http.ServeTLS(listener, echo, os.Args[1]+"/cert.pem", os.Args[1]+"/key.pem")) }()
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var mode, name string
		var count int
		must(fmt.Sscan(lines.Text(), &mode, &name, &count))
		run(mode, name, count)
		fmt.Println(movedBuffers.Swap(0))
	}
}
