package ruler

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/protoadapt"
	"google.golang.org/protobuf/types/known/durationpb"

	"logstore/pkg/ruler/rules"
)

// The messages in FORMAT.md. Their tags are what generated code would have.
type (
	message struct{}

	groupDesc struct {
		message
		Name        string               `protobuf:"bytes,1,opt,name=name,proto3"`
		Namespace   string               `protobuf:"bytes,2,opt,name=namespace,proto3"`
		Interval    *durationpb.Duration `protobuf:"bytes,3,opt,name=interval,proto3"`
		Rules       []*ruleDesc          `protobuf:"bytes,4,rep,name=rules,proto3"`
		Tenant      string               `protobuf:"bytes,6,opt,name=user,proto3"`
		Limit       int64                `protobuf:"varint,10,opt,name=limit,proto3"`
		QueryOffset *durationpb.Duration `protobuf:"bytes,11,opt,name=query_offset,proto3"`
		Labels      []*labelDesc         `protobuf:"bytes,12,rep,name=labels,proto3"`
	}
	ruleDesc struct {
		message
		Expr          string               `protobuf:"bytes,1,opt,name=expr,proto3"`
		Record        string               `protobuf:"bytes,2,opt,name=record,proto3"`
		Alert         string               `protobuf:"bytes,3,opt,name=alert,proto3"`
		For           *durationpb.Duration `protobuf:"bytes,4,opt,name=for,proto3"`
		Labels        []*labelDesc         `protobuf:"bytes,5,rep,name=labels,proto3"`
		Annotations   []*labelDesc         `protobuf:"bytes,6,rep,name=annotations,proto3"`
		KeepFiringFor *durationpb.Duration `protobuf:"bytes,13,opt,name=keep_firing_for,proto3"`
	}
	labelDesc struct {
		message
		Name  string `protobuf:"bytes,1,opt,name=name,proto3"`
		Value string `protobuf:"bytes,2,opt,name=value,proto3"`
	}
)

func (message) Reset()         {}
func (message) String() string { return "" }
func (message) ProtoMessage()  {}

var errNoGroup = errors.New("not a rule group")

// encodeGroup encodes a group for the bucket.
func encodeGroup(tenant, namespace string, g *rules.Group) ([]byte, error) {
	out := &groupDesc{
		Name: g.Name, Namespace: namespace, Interval: durationpb.New(time.Duration(g.Interval)), Tenant: tenant, Limit: int64(g.Limit), Labels: pairsOf(g.Labels),
	}
	if g.QueryOffset != nil {
		out.QueryOffset = durationpb.New(time.Duration(*g.QueryOffset))
	}
	for _, r := range g.Rules {
		d := &ruleDesc{
			Expr: r.Expr, Record: r.Record, Alert: r.Alert, For: durationpb.New(time.Duration(r.For)), Labels: pairsOf(r.Labels), Annotations: pairsOf(r.Annotations),
		}
		if r.KeepFiringFor != 0 {
			d.KeepFiringFor = durationpb.New(time.Duration(r.KeepFiringFor))
		}
		out.Rules = append(out.Rules, d)
	}
	return proto.Marshal(protoadapt.MessageV2Of(out))
}

// decodeGroup decodes a group from the bucket. It does not validate the rules.
func decodeGroup(b []byte) (rules.Group, error) {
	var in groupDesc
	if err := proto.Unmarshal(b, protoadapt.MessageV2Of(&in)); err != nil {
		return rules.Group{}, fmt.Errorf("%w: %w", errNoGroup, err)
	}
	if in.Name == "" {
		return rules.Group{}, errNoGroup
	}
	g := rules.Group{Name: in.Name, Interval: rules.Duration(in.Interval.AsDuration()), Limit: int(in.Limit), Labels: mapOf(in.Labels)}
	if in.QueryOffset != nil {
		offset := rules.Duration(in.QueryOffset.AsDuration())
		g.QueryOffset = &offset
	}
	for _, r := range in.Rules {
		g.Rules = append(g.Rules, rules.Rule{
			Expr: r.Expr, Record: r.Record, Alert: r.Alert, For: rules.Duration(r.For.AsDuration()), KeepFiringFor: rules.Duration(r.KeepFiringFor.AsDuration()),
			Labels: mapOf(r.Labels), Annotations: mapOf(r.Annotations),
		})
	}
	return g, nil
}

func pairsOf(set map[string]string) (out []*labelDesc) {
	for _, name := range slices.Sorted(maps.Keys(set)) {
		out = append(out, &labelDesc{Name: name, Value: set[name]})
	}
	return out
}

func mapOf(pairs []*labelDesc) map[string]string {
	if len(pairs) == 0 {
		return nil
	}
	set := map[string]string{}
	for _, p := range pairs {
		set[p.Name] = p.Value
	}
	return set
}
