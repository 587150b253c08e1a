package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"logstore/pkg/cluster/rpc"
	"logstore/pkg/push/writeapi"
	"logstore/pkg/ring"
)

// Codec encodes and decodes the questions or the answers of a Call.
type Codec[T any] struct {
	Encode func(T) ([]byte, error)
	Decode func([]byte) (T, error)
}

// JSON returns a codec that encodes values as JSON.
func JSON[T any]() Codec[T] {
	return Codec[T]{
		Encode: func(v T) ([]byte, error) { return json.Marshal(v) },
		Decode: func(b []byte) (T, error) {
			var v T
			err := json.Unmarshal(b, &v)
			return v, err
		},
	}
}

// Bytes is the codec of values that are bytes already.
var Bytes = Codec[[]byte]{
	Encode: func(b []byte) ([]byte, error) { return b, nil },
	Decode: func(b []byte) ([]byte, error) { return b, nil },
}

// None is an empty question or answer.
type None struct{}

// Nothing is its codec.
var Nothing = Codec[None]{
	Encode: func(None) ([]byte, error) { return nil, nil },
	Decode: func([]byte) (None, error) { return None{}, nil },
}

// Call is a remote procedure call between members. Name and codecs are the same on all members, also on those of other
// versions.
type Call[Q, A any] struct {
	Name     string
	Question Codec[Q]
	Answer   Codec[A]
	// Timeout bounds the wait for one member; 0: the context alone does.
	Timeout time.Duration
}

// Serve registers fn as the handler of the call. Its context carries the caller's tenant.
func (c Call[Q, A]) Serve(s *rpc.Server, fn func(ctx context.Context, question Q) (A, error)) {
	s.Handle(c.Name, func(ctx context.Context, req []byte) ([]byte, error) {
		question, err := c.Question.Decode(req)
		if err != nil {
			return nil, fmt.Errorf("cannot decode the %s request from a member: %w", c.Name, err)
		}
		answer, err := fn(ctx, question)
		if err != nil {
			return nil, err
		}
		return c.Answer.Encode(answer)
	})
}

// Answer is the response of one member, or its error.
type Answer[A any] struct {
	Member ring.Member
	Value  A
	Err    error
}

// Ask calls the selected members concurrently (fan-out), and returns their answers in the order of their IDs.
func (c Call[Q, A]) Ask(ctx context.Context, m *Members, who Selector, question Q) []Answer[A] {
	return c.AskEach(ctx, m, m.List(who), question)
}

// AskEach is Ask for a list of members. It skips the own member.
func (c Call[Q, A]) AskEach(ctx context.Context, m *Members, members []ring.Member, question Q) []Answer[A] {
	members = slices.DeleteFunc(slices.Clone(members), func(other ring.Member) bool { return other.Self })
	answers := make([]Answer[A], len(members))
	req, err := c.Question.Encode(question)
	if err != nil {
		err = fmt.Errorf("cannot send the %s request: %w", c.Name, err)
	}
	index := make(map[string]int, len(members))
	for i, other := range members {
		answers[i], index[other.ID] = Answer[A]{Member: other, Err: err}, i
	}
	if err != nil {
		return answers
	}
	Each(ctx, members, func(ctx context.Context, other ring.Member) error {
		a := &answers[index[other.ID]]
		a.Value, a.Err = c.one(ctx, m, other, req)
		return a.Err
	})
	return answers
}

// To calls one member.
func (c Call[Q, A]) To(ctx context.Context, m *Members, other ring.Member, question Q) (answer A, err error) {
	req, err := c.Question.Encode(question)
	if err != nil {
		return answer, fmt.Errorf("cannot send the %s request: %w", c.Name, err)
	}
	return c.one(ctx, m, other, req)
}

// one is To with the encoded question.
func (c Call[Q, A]) one(ctx context.Context, m *Members, other ring.Member, req []byte) (answer A, err error) {
	if c.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.Timeout)
		defer cancel()
	}
	b, err := m.pool.Call(ctx, other.Addr, c.Name, req)
	if err != nil {
		return answer, err
	}
	if answer, err = c.Answer.Decode(b); err != nil {
		return answer, fmt.Errorf("cannot decode the response of %s to the %s request: %w", other.ID, c.Name, err)
	}
	return answer, nil
}

// First calls one member after the other, in the order given, until one answers without an error. It skips the own
// member.
func (c Call[Q, A]) First(ctx context.Context, m *Members, members iter.Seq[ring.Member], question Q) Answer[A] {
	req, err := c.Question.Encode(question)
	if err != nil {
		return Answer[A]{Err: fmt.Errorf("cannot send the %s request: %w", c.Name, err)}
	}
	last := Answer[A]{Err: fmt.Errorf("%w: there is no other member", writeapi.ErrUnavailable)}
	for other := range members {
		if other.Self {
			continue
		}
		last.Member = other
		if last.Value, last.Err = c.one(ctx, m, other, req); last.Err == nil || ctx.Err() != nil {
			break
		}
	}
	return last
}

// Failed returns the joined errors of answers, nil if all members have answered.
func Failed[A any](answers []Answer[A]) error {
	var errs []error
	for i := range answers {
		if err := answers[i].Err; err != nil {
			errs = append(errs, fmt.Errorf("member %s: %w", answers[i].Member.ID, err))
		}
	}
	return errors.Join(errs...)
}
