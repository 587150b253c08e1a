module example.com/app

go 1.26.8

require (
	github.com/go-chi/chi/v5 v5.5.0
	github.com/pkg/errors v0.9.1
	github.com/sirupsen/logrus v1.10.2
	go.uber.org/zap v1.28.0
)

require (
	go.uber.org/multierr v1.10.0 // indirect
	golang.org/x/sys v0.13.0 // indirect
)
