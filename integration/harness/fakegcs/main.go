package main

import (
	"flag"
	"log"

	"github.com/fsouza/fake-gcs-server/fakestorage"
)

func main() {
	host := flag.String("host", "127.0.0.1", "address to listen on")
	port := flag.Uint("port", 4443, "port to listen on")
	flag.Parse()
	if _, err := fakestorage.NewServerWithOptions(fakestorage.Options{Scheme: "http", Host: *host, Port: uint16(*port)}); err != nil {
		log.Fatal(err)
	}
	select {}
}
