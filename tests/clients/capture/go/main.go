// An uninstrumented Go program for the capture tests: `serve`, `http URL COUNT`, `grpc COUNT`, or
// `sql DRIVER SOURCE STATEMENT ARGUMENT...`, which prepares the statement and executes it once per argument.
package main

import (
	"context"
	"database/sql"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"strconv"
	"sync"
	"time"

	_ "github.com/go-sql-driver/mysql"
	_ "github.com/jackc/pgx/v5/stdlib"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	pb "google.golang.org/grpc/health/grpc_health_v1"
)

const grpcAddress = "127.0.0.1:50051"

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// Responds with the path, after the delay and with the status that the query names.
func echo(w http.ResponseWriter, r *http.Request) {
	delay, _ := strconv.Atoi(r.URL.Query().Get("delay_ms"))
	time.Sleep(time.Duration(delay) * time.Millisecond)
	if status, err := strconv.Atoi(r.URL.Query().Get("status")); err == nil {
		w.WriteHeader(status)
	}
	w.(http.Flusher).Flush()
	io.WriteString(w, r.URL.RequestURI())
}

func delayChecks(ctx context.Context, request any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
	time.Sleep(100 * time.Millisecond)
	return next(ctx, request)
}

func serve() {
	server, checks := grpc.NewServer(grpc.UnaryInterceptor(delayChecks)), health.NewServer()
	checks.SetServingStatus("shop", pb.HealthCheckResponse_SERVING)
	pb.RegisterHealthServer(server, checks)
	go server.Serve(must(net.Listen("tcp", grpcAddress)))
	log.Fatal(http.ListenAndServe(":8080", http.HandlerFunc(echo)))
}

func concurrently(count string, call func(number int)) {
	var group sync.WaitGroup
	for number := range must(strconv.Atoi(count)) {
		group.Go(func() { call(number) })
	}
	group.Wait()
}

func main() {
	switch os.Args[1] {
	case "serve":
		serve()
	case "http":
		client := http.Client{Transport: &http.Transport{MaxConnsPerHost: 8, MaxIdleConnsPerHost: 8}}
		concurrently(os.Args[3], func(number int) {
			response := must(client.Get(fmt.Sprintf("%s/%d", os.Args[2], number)))
			must(io.ReadAll(response.Body))
			response.Body.Close()
		})
	case "sql":
		statement := must(must(sql.Open(os.Args[2], os.Args[3])).Prepare(os.Args[4]))
		for _, argument := range os.Args[5:] {
			must(statement.Exec(argument))
		}
	case "grpc":
		credentials := grpc.WithTransportCredentials(insecure.NewCredentials())
		client := pb.NewHealthClient(must(grpc.NewClient(grpcAddress, credentials)))
		concurrently(os.Args[2], func(int) {
			must(client.Check(context.Background(), &pb.HealthCheckRequest{Service: "shop"}))
		})
		_, err := client.Check(context.Background(), &pb.HealthCheckRequest{Service: "missing"})
		fmt.Println(err)
	}
}
