package main

import (
	"errors"
	"fmt"
	"math"
	"syscall"
	"time"
)

// cmdPair compares two builds on a machine whose speed drifts. Both servers run, and answer each query in turns, so that
// the two requests of a pair meet the same machine.
func cmdPair(args []string) error {
	var o runOpts
	fs := newFlags("pair")
	o.register(fs)
	budget := fs.Duration("time", 5*time.Second, "time for the pairs of each query, beyond the first -reps pairs")
	if err := fs.Parse(args); err != nil {
		return err
	}
	m, ts, err := o.load()
	if err != nil {
		return err
	}
	if len(ts) != 2 {
		return errors.New("pair needs two -targets with different ports")
	}
	for _, t := range ts {
		defer t.stop(syscall.SIGTERM)
		if err := t.resume(30 * time.Second); err != nil {
			return err
		}
	}
	fmt.Printf("Median of %s / %s over the pairs, with its 95 %% confidence interval.\n\n", ts[0].Name, ts[1].Name)
	fmt.Printf("| query | pairs | %s ms | %s ms | time | CPU time |\n|---|---|---|---|---|---|\n", ts[0].Name, ts[1].Name)
	for i := range queries {
		if q := &queries[i]; !q.again && o.wants(q, m) {
			if err := pairQuery(ts, m, q, o.reps, *budget); err != nil {
				return fmt.Errorf("%s: %w", q.name, err)
			}
		}
	}
	return nil
}

// pairWarmups is the number of pairs that are not timed: they fill caches, and make the servers build columns.
const pairWarmups = 3

// pairQuery prints the row of one query.
func pairQuery(ts []*target, m *manifest, q *query, reps int, budget time.Duration) error {
	var ms [2][]float64
	var wall, cpu []float64
	var begin time.Time
	for n := 0; n <= pairWarmups || len(wall) < reps || time.Since(begin) < budget; n++ {
		if n == pairWarmups {
			ts[0].settle(30 * time.Second)
			ts[1].settle(30 * time.Second)
			begin = time.Now()
		}
		var answers [2]*answer
		var samples [2]*sample
		for _, k := range []int{n % 2, 1 - n%2} {
			var err error
			if answers[k], samples[k], err = runQuery(ts[k], m, q, n); err != nil || answers[k] == nil {
				return err
			}
		}
		if !agree(answers[0], answers[1], q.tol) {
			return errors.New("the answers differ")
		}
		if n >= pairWarmups {
			ms[0], ms[1] = append(ms[0], 1000*samples[0].Wall), append(ms[1], 1000*samples[1].Wall)
			wall, cpu = append(wall, samples[0].Wall/samples[1].Wall), append(cpu, max(samples[0].CPU, 1e-6)/max(samples[1].CPU, 1e-6))
		}
	}
	fmt.Printf("| %s | %d | %.1f | %.1f | %s | %s |\n", q.name, len(wall), med(ms[0]), med(ms[1]), medianWithInterval(wall), medianWithInterval(cpu))
	return nil
}

// medianWithInterval formats the median and the order statistics that enclose it with a confidence of 95 %.
func medianWithInterval(v []float64) string {
	median := med(v) // sorts v
	n := len(v)
	low := max(0, int((float64(n)-1.96*math.Sqrt(float64(n)))/2))
	return fmt.Sprintf("%.2f (%.2f to %.2f)", median, v[low], v[n-1-low])
}
