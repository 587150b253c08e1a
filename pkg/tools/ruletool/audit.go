package ruletool

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"golang.org/x/sync/errgroup"

	"logstore/internal/english"
	"logstore/pkg/analysis/audit"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/ruler"
	"logstore/pkg/ruler/rules"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

// concurrentAudits is the number of rules that the store checks at a time.
const concurrentAudits = 2

// AuditResult is the result of audit for a rule.
type AuditResult struct {
	// File is the rule's file, or its namespace in the store.
	File  string `json:"file"`
	Group string `json:"group"`
	Rule  string `json:"rule"`
	Expr  string `json:"expr"`
	// Exempt is set if the rule asks not to be checked.
	Exempt bool `json:"exempt,omitempty"`
	audit.Report

	// lastError is why the ruler's last evaluation has failed.
	lastError string
	// settings is the group with only this rule, and without what the audit does not need.
	settings rules.Group
}

func newAuditResult(file string, g rules.Group, r *rules.Rule) AuditResult {
	bare := rules.Rule{Alert: r.Alert, Record: r.Record, For: r.For, KeepFiringFor: r.KeepFiringFor, Labels: r.Labels}
	g.Rules = []rules.Rule{bare}
	return AuditResult{
		File:     file,
		Group:    g.Name,
		Rule:     r.Name(),
		Expr:     r.Expr,
		Exempt:   isExempt(r.Annotations, r.Labels),
		settings: g,
	}
}

// isExempt reports whether a rule has "audit: skip". A recording rule can only have it as a label.
func isExempt(annotations, labels map[string]string) bool {
	return annotations["audit"] == "skip" || labels["audit"] == "skip"
}

func auditCommand() *cli.Command {
	s := &remoteFlags{}
	return &cli.Command{
		Name:    "audit",
		Args:    "[FILE...]",
		Summary: "find the rules that cannot fire on the logs of a running store",
		Help: "Checks the store's rules, or those in the given files, against the logs of the last week.\n" +
			"It prints how often each rule would have fired in the last day, what it selects, and how near\n" +
			"it came to its threshold. It warns if a selector, a field or a level matches nothing or has\n" +
			"stopped, if the rule has failed or can never fire, and if it compares in a guessed unit.\n" +
			"The annotation `audit: skip` exempts a rule.\n\n" +
			"Exit code 3 means that a rule has a warning, 1 that a rule could not be checked.\n\n" + remoteHelp,
		Flags: s.register,
		Run:   s.audit,
	}
}

func (s *remoteFlags) audit(ctx context.Context, io *cli.IO, args []string) error {
	c, err := s.client(io)
	if err != nil {
		return err
	}
	var results []AuditResult
	if len(args) > 0 {
		results, err = rulesInFiles(args)
	} else {
		results, err = rulesInStore(ctx, c)
	}
	if err == nil {
		err = auditAll(ctx, io, c, results)
	}
	if err != nil {
		return client.Advise(err)
	}

	warned, unchecked := 0, 0
	for i := range results {
		warned += min(1, len(results[i].Warnings))
		unchecked += min(1, len(results[i].Unchecked))
	}
	err = io.Result(s.json, append([]AuditResult{}, results...), func(io *cli.IO) error {
		for i := range results {
			results[i].write(io)
		}
		_, err := fmt.Fprintf(io.Stdout, "%s, %d with warnings\n", english.Plural(len(results), "rule"), warned)
		return err
	})
	if err == nil && warned == 0 && unchecked > 0 {
		return fmt.Errorf("%s could not be checked", english.Plural(unchecked, "rule"))
	}
	return cli.Findings(err, warned, "%s with warnings", english.Plural(warned, "rule"))
}

// auditAll fills in the results. It fails only for an error that all rules would get.
func auditAll(ctx context.Context, io *cli.IO, c *client.Client, results []AuditResult) error {
	progress := io.Progress("rules checked", int64(len(results)))
	defer progress.End()
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(concurrentAudits)
	for i := range results {
		group.Go(func() (err error) {
			defer progress.Add(1)
			r := &results[i]
			r.Report = audit.Report{Firings: []rules.FiredAlert{}, Facts: []string{}, Warnings: []string{}}
			if r.Exempt {
				return nil
			}
			settings, err := rules.Marshal(r.settings)
			if err != nil {
				return err
			}
			report, err := c.Audit(ctx, r.Expr, settings)
			refused, ok := errors.AsType[*client.StatusError](err)
			forAll := []int{http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound}
			switch {
			case err == nil:
				r.Report = report
			case !ok || slices.Contains(forAll, refused.Status):
				return err
			default:
				r.Unchecked = err.Error()
			}
			if r.lastError != "" && len(r.Warnings) == 0 {
				r.Warnings = append(r.Warnings, "Its last evaluation failed: "+r.lastError)
			}
			return nil
		})
	}
	return group.Wait()
}

func (r *AuditResult) write(io *cli.IO) {
	verdict := "ok"
	var lines []string
	for _, warning := range r.Warnings {
		lines = append(lines, "warning: "+warning)
	}
	if r.Unchecked != "" {
		verdict = "not checked"
		lines = append(lines, "could not be checked: "+r.Unchecked)
	}
	if r.Summary != "" {
		lines = append(lines, r.Summary)
	}
	if len(r.Warnings) > 0 {
		verdict = english.Plural(len(r.Warnings), "warning")
	} else if r.Exempt {
		verdict = "exempt"
	}
	fmt.Fprintf(io.Stdout, "%s (%s, group %s): %s\n", cli.OneLine(r.Rule), r.File, cli.OneLine(r.Group), verdict)
	for _, line := range append(lines, r.Facts...) {
		fmt.Fprintf(io.Stdout, "  %s\n", cli.OneLine(line))
	}
}

func rulesInFiles(args []string) (results []AuditResult, err error) {
	files, err := ruleFiles(args)
	if err != nil {
		return nil, err
	}
	for _, file := range files {
		groups, err := groupsOf(file)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		for _, g := range groups {
			for i := range g.Rules {
				results = append(results, newAuditResult(file, g, &g.Rules[i]))
			}
		}
	}
	return results, nil
}

// rulesInStore returns the rules as they are stored, since the ruler takes a moment to load a change. Their errors come
// from the ruler.
func rulesInStore(ctx context.Context, c *client.Client) (results []AuditResult, err error) {
	var answers struct {
		Rules []ruler.ListedRule
		Data  struct{ Groups []rules.GroupStatus }
	}
	for _, request := range []client.Request{
		{Method: http.MethodGet, Path: "/loki/api/v1/rules", Query: url.Values{"format": {"json"}}},
		{Method: http.MethodGet, Path: "/prometheus/api/v1/rules", Query: url.Values{"exclude_alerts": {"true"}}},
	} {
		body, _, err := c.Do(ctx, request)
		if err != nil {
			return nil, err
		}
		if err := json.Unmarshal(body, &answers); err != nil {
			return nil, fmt.Errorf("cannot read the rules at %s; upgrade the store: %w", request.Path, err)
		}
	}

	lastErrors := map[[3]string]string{}
	for _, g := range answers.Data.Groups {
		for i := range g.Rules {
			lastErrors[[3]string{g.File, g.Name, g.Rules[i].Query}] = g.Rules[i].LastError
		}
	}
	for i := range answers.Rules {
		r := &answers.Rules[i]
		g := rules.Group{Name: r.Group, Interval: r.Interval, Limit: r.Limit, Labels: r.Labels}
		g.QueryOffset = r.QueryOffset
		result := newAuditResult(r.Namespace, g, &r.Rule)
		if expr, err := syntax.Parse(r.Rule.Expr); err == nil {
			result.lastError = lastErrors[[3]string{r.Namespace, r.Group, expr.String()}]
		}
		results = append(results, result)
	}
	return results, nil
}

// hopeless returns a warning for each rule of a group that no lines could fire.
func hopeless(g *rules.Group) (texts []string) {
	for i := range g.Rules {
		r := &g.Rules[i]
		if warning := audit.NeverFires(r.Expr); warning != "" && !isExempt(r.Annotations, r.Labels) {
			placed := rules.Error{Group: g.Name, Rule: i + 1, RuleName: r.Name(), Message: warning}
			texts = append(texts, placed.Error())
		}
	}
	return texts
}
