package sample

import (
	"context"
	"errors"
	"slices"

	"logstore/pkg/logql/engine"
	"logstore/pkg/model"
	"logstore/pkg/model/warn"
)

const (
	// maxLookups is the most lookups of the index from which a limited sample is drawn, and maxSurveys the most
	// queries that look for these lookups.
	maxLookups = 8
	maxSurveys = 100

	limitedWarning = "because of a query limit, only a sample of blocks was read, so counts are rough, and some " +
		"lines, services or times may not appear: %s"
)

// ExceedsLimit reports whether a query has failed because of a limit on the bytes or the chunks that it reads.
func ExceedsLimit(err error) bool {
	return errors.Is(err, engine.ErrMaxBytesRead) || errors.Is(err, engine.ErrMaxChunks)
}

// fallsBack reports whether a limited sample takes the place of a query that has failed.
func (p *Plan) fallsBack(err error) bool { return ExceedsLimit(err) && !p.req.NoGaps }

// drawLimited returns a sample of a part whose usual queries have exceeded a limit. It fails with their refusal if the
// limit leaves no line. counts is nil if the lines could not be counted.
func (p *Plan) drawLimited(ctx context.Context, part model.Interval, counts Counts, refusal error) ([]Line, error) {
	grouped := !slices.ContainsFunc(slices.Concat(p.req.Query.Stages, p.req.Then), regroups)
	blocks := newBlockSurvey(grouped)
	lookups, err := p.survey(ctx, part, blocks)
	if err != nil {
		return nil, err
	}

	// Skip indexes lead the query of a rare level to its blocks, which a draw among all blocks would miss.
	texts := []string{p.text()}
	if levels := counts.Levels(); grouped && len(levels) > 1 && len(levels) <= maxLevels {
		texts = nil
		for _, level := range levels {
			texts = append(texts, p.text(levelFilter(level)))
		}
	}

	var batch []Line
	for _, text := range texts {
		for i := range lookups {
			lookups[i].Text = text
		}
		lines, err := p.drawBlocks(ctx, lookups, blocks)
		if err != nil {
			return nil, err
		}
		batch = append(batch, lines...)
	}
	if len(batch) == 0 {
		return nil, refusal
	}

	if counts != nil {
		weigh(batch, counts)
	} else {
		for i := range batch {
			p.Lines += batch[i].Weight
		}
	}
	p.Sampled = true
	p.source.warn(warn.Remark, limitedWarning, refusal)
	return batch, nil
}

// survey finds the blocks of a part without decompressing them, and returns the queries that reach them. A query with
// too many chunks is halved, by time and by streams in turn. The newer half comes first.
func (p *Plan) survey(ctx context.Context, part model.Interval, blocks *blockSurvey) ([]engine.LogRequest, error) {
	var lookups []engine.LogRequest
	surveys := 0
	var visit func(query engine.LogRequest, byTime bool) error
	visit = func(query engine.LogRequest, byTime bool) error {
		if surveys++; surveys > maxSurveys || len(lookups) == maxLookups {
			return nil
		}
		before := blocks.total
		_, err := p.source.Query(ctx, query)
		if !errors.Is(err, engine.ErrMaxChunks) {
			if blocks.total > before {
				lookups = append(lookups, query)
			}
			return err
		}

		first, second := query, query
		if middle := query.Start + (query.End-query.Start)/2; byTime && middle > query.Start {
			first.Start, second.End = middle, middle
		} else if shards := max(1, query.ShardCount); shards < 1<<32 {
			first.ShardCount, second.ShardCount = 2*shards, 2*shards
			second.ShardIndex += shards
		} else {
			return nil // One stream has too many chunks at one instant.
		}
		if err := visit(first, !byTime); err != nil {
			return err
		}
		return visit(second, !byTime)
	}

	whole := p.params(part, MaxLines)
	whole.Thinning = blocks
	err := visit(whole, true)
	return lookups, err
}

// drawBlocks returns the lines of about as many blocks as the limits allow, with estimated weights.
//
// The size of a block is not known before it is read, so the quota of blocks starts at one and doubles. All rounds
// together then read a small multiple of the limit, however much the time range has.
func (p *Plan) drawBlocks(ctx context.Context, lookups []engine.LogRequest, blocks *blockSurvey) ([]Line, error) {
	var best []Line
	var oneIn map[string]int64
	lastRound := false
	for quota := int64(1); ; {
		draw := blocks.draw(quota, oneIn)
		for i := range lookups {
			lookups[i].Thinning = draw
		}
		before := p.source.bytesRead
		batch, full, err := p.source.lines(ctx, lookups...)

		switch {
		case ExceedsLimit(err) || full:
			if lastRound || quota <= 2 {
				return best, nil
			}
			quota, lastRound = quota*3/4, true // Half of the quota has fitted.
		case err != nil:
			return nil, err
		default:
			weigh(batch, draw.estimate(batch))
			if lastRound || draw.hasAllBlocks() || p.source.bytesRead-before > scanBytesPerLine*p.req.Size/2 {
				return batch, nil
			}
			best, oneIn = batch, draw.nextRates(batch, min(p.req.Size, partLines))
			quota *= 2
		}
	}
}
