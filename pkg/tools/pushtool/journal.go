package pushtool

import (
	"cmp"
	"context"
	"strings"
	"sync"
	"unicode/utf8"

	"logstore/pkg/model"
	"logstore/pkg/tools/client"
	"logstore/pkg/tools/logfile"
)

// startJournal follows the journal until stop is called.
func (s *shipper) startJournal(ctx context.Context) (stop func(), err error) {
	from := s.saved.journal
	if from.Directory != s.flags.journalDirectory {
		from = logfile.JournalPosition{Directory: s.flags.journalDirectory}
	}
	if s.journal, err = logfile.NewJournalFollower(from, s.tellProblem); err != nil {
		return nil, err
	}

	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { s.journal.Run(ctx) })
	return func() {
		cancel()
		running.Wait()
	}, nil
}

const (
	// maxIdentifiers bounds the services that are named by an identifier, which each program can choose freely.
	maxIdentifiers = 100
	// maxIdentifierSize is the size of the longest identifier that names a service.
	maxIdentifierSize = 64
)

// journalLabels gives the entries of the journal their streams.
type journalLabels struct {
	flags       *pushFlags
	identifiers map[string]bool
}

// split returns the labels for the fields of an entry, and the fields that stay metadata. A unit is a label if it is a
// lasting service. Sessions, instances and transient units have a new name each time.
func (j *journalLabels) split(fields []model.Pair) (labels string, metadata []model.Pair) {
	set := map[string]string{}
	var service, identifier string
	for _, field := range fields {
		switch field.Name {
		case "hostname":
			set[hostLabel] = field.Value
			continue
		case "identifier":
			identifier = field.Value
		case "unit":
			name, isService := strings.CutSuffix(field.Value, ".service")
			if isService && !strings.HasPrefix(name, "run-") {
				service, _, _ = strings.Cut(name, "@")
			}
			if service == name {
				set["unit"] = field.Value
				continue
			}
		}
		metadata = append(metadata, field)
	}

	if service == "" && j.admits(identifier) {
		service = identifier
	}
	set[serviceLabel] = cmp.Or(service, logfile.JournalLog)
	return client.FormatLabels(j.flags.withGivenLabels(set)), metadata
}

func (j *journalLabels) admits(identifier string) bool {
	if len(j.identifiers) < maxIdentifiers && len(identifier) <= maxIdentifierSize && utf8.ValidString(identifier) {
		j.identifiers[identifier] = true
	}
	return j.identifiers[identifier]
}
