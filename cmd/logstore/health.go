package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"strings"
	"time"

	"logstore/internal/imagehealth"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

// health checks whether a running store is ready, for health checks of containers without a shell.
func health() *cli.Command {
	var url, address string
	var certs client.TLSFlags
	var timeout time.Duration
	return &cli.Command{
		Name:    "health",
		Summary: "check whether a running store is ready",
		Help: "The exit code is 0 if the store reports that it is ready, else 1, with the reason. In the image, the\n" +
			"default address is that of the container's store, whose certificate is not verified.",
		Flags: func(set *flag.FlagSet) {
			set.StringVar(&address, "addr", "", "`URL` of the store (default: $LOKI_ADDR, or http://127.0.0.1:3100)")
			set.StringVar(&url, "url", "", "`URL` of the store's /ready, in place of -addr")
			set.DurationVar(&timeout, "timeout", 5*time.Second, "timeout of the request")
			certs.Register(set)
		},
		Run: func(ctx context.Context, in *cli.IO, _ []string) error {
			ctx, cancel := context.WithTimeout(ctx, timeout)
			defer cancel()
			if url != "" && address != "" {
				return cli.Usagef("-addr and -url cannot be used together")
			}
			isOwnStore := false
			if url == "" {
				url, isOwnStore = readyURL(in, address)
			}
			if url == "" {
				return errors.New("the store is not ready: it is starting or stopping")
			}
			conf, err := certs.Load(in.Env)
			if err != nil {
				return cli.Usagef("%w", err)
			}
			// The container's store is known to hold the port, and its certificate rarely names a local address.
			conf.InsecureSkipVerify = conf.InsecureSkipVerify || isOwnStore
			store, err := client.New(client.Config{Address: url, TLS: conf, Direct: isOwnStore})
			if err != nil {
				return cli.Usagef("%w", err)
			}
			text, _, err := store.Do(ctx, client.Request{Method: http.MethodGet})
			if refused := (*client.StatusError)(nil); errors.As(err, &refused) {
				return fmt.Errorf("the store is not ready: %s", refused.Message)
			}
			if err != nil {
				return fmt.Errorf("the store does not answer: %w", client.Advise(err))
			}
			_, err = fmt.Fprintln(in.Stdout, strings.TrimSpace(string(text)))
			return err
		},
	}
}

// readyURL returns the URL to ask, and whether the store of this container has named it. The URL is empty while that
// store does not listen.
func readyURL(in *cli.IO, address string) (url string, isOwnStore bool) {
	if address == "" {
		address, _ = in.Env("LOKI_ADDR")
	}
	if address == "" {
		if own, found := imagehealth.Find(); found {
			return own, true
		}
		address = "127.0.0.1:3100"
	}
	return strings.TrimSuffix(client.WithScheme(address), "/") + "/ready", false
}
