package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"maps"
	"slices"
	"strings"
	"time"

	"logstore/integration/shop"
)

func main() {
	log.SetFlags(0)
	addr := flag.String("addr", "http://localhost:3100", "URL of the store")
	calm := flag.Uint("calm", 5, "how many copies of the calm recording come first")
	flag.Parse()
	if flag.NArg() == 0 {
		log.Fatal("name one or more recordings: ", strings.Join(shop.Names(), ", "))
	}

	names := append(slices.Repeat([]string{shop.Calm}, int(*calm)), flag.Args()...)
	exports, err := shop.Load(time.Now(), names...)
	if err == nil {
		err = exports.Send(context.Background(), strings.TrimSuffix(*addr, "/"))
	}
	if err != nil {
		log.Fatal(err)
	}
	counts := exports.Counts()
	for _, service := range slices.Sorted(maps.Keys(counts)) {
		fmt.Printf("%s: %d records sent\n", service, counts[service])
	}
}
