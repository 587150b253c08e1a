package distributor

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/ingestrules"
	"logstore/pkg/limits"
	"logstore/pkg/model"
	"logstore/pkg/push/discards"
)

// object is a JSON object of OTLP, or a map of attributes.
type object = map[string]any

func anyValue(v any) object {
	switch v := v.(type) {
	case object:
		return object{"kvlistValue": object{"values": keyValues(v)}}
	case []any:
		var values []object
		for _, element := range v {
			values = append(values, anyValue(element))
		}
		return object{"arrayValue": object{"values": values}}
	case int:
		return object{"intValue": v}
	}
	return object{"stringValue": v}
}

func keyValues(attributes object) []object {
	list := []object{}
	for _, key := range slices.Sorted(maps.Keys(attributes)) {
		list = append(list, object{"key": key, "value": anyValue(attributes[key])})
	}
	return list
}

func logRecord(ts int64, body any, attributes object) object {
	return object{"timeUnixNano": ts, "body": anyValue(body), "attributes": keyValues(attributes)}
}

func scopeLogs(attributes object, records ...object) object {
	return object{"scope": object{"attributes": keyValues(attributes)}, "logRecords": records}
}

const webStream = `{service_name="web"}`

// resourceLogs returns a resource of the service web.
func resourceLogs(attributes object, scopes ...object) object {
	all := append(keyValues(object{"service.name": "web"}), keyValues(attributes)...)
	return object{"resource": object{"attributes": all}, "scopeLogs": scopes}
}

func oneScope(records ...object) object { return resourceLogs(nil, scopeLogs(nil, records...)) }

func export(t *testing.T, d *Distributor, wantStatus int, resources ...object) (answer string) {
	t.Helper()
	body, err := json.Marshal(object{"resourceLogs": resources})
	require.NoError(t, err)
	headers := map[string]string{"Content-Type": "application/json"}
	status, answer := serve(d, pushCase{Tenant: "u", Path: "/otlp/v1/logs", Headers: headers, BodyB64: body})
	require.Equal(t, wantStatus, status, answer)
	return answer
}

func everyTenant(string) bool { return true }

func TestMasksKnowEachNameOfAnAttribute(t *testing.T) {
	f := func(regex string, attributes object, want string) {
		t.Helper()
		d, m := withRules(t, conformanceLimits(), maskRule(webStream, regex))
		export(t, d, 204,
			oneScope(logRecord(1, "", attributes)),
			resourceLogs(nil, scopeLogs(attributes, logRecord(2, "", nil))),
			resourceLogs(attributes, scopeLogs(nil, logRecord(3, "", nil))))
		require.Equal(t, []string{want, want, want}, storedLines(m), regex)
	}
	for _, name := range []string{`x-key`, `x_key`, `^h\.x-key`, `^h_x_key`} {
		regex := name + `=(\w+)`
		f(regex, object{"h.x-key": "two words", "z": "1"}, "h_x_key=[masked],z=1")
		f(regex, object{"h": object{"x-key": 7, "z": "1"}}, "h_x_key=[masked],h_z=1")
		f(regex, object{"h.x-key": []any{"a", []any{7}}}, `h_x_key=["[masked]",["[masked]"]]`)
		f(regex, object{"h": []any{object{"a": object{}, "x-key": "s", "z": "1"}, "b"}},
			`h=[{"a":{},"x-key":"[masked]","z":"1"},"b"]`)
		f(regex, object{"h.x-key": "same", "h_x_key": "same"}, "h_x_key=[masked]")
	}
	f(`^pin=(\S+)`, object{"card": object{"pin": "1", "spin": "2"}}, "card_pin=[masked],card_spin=2")
	f(`cookies=(\S+)`, object{"r": object{"cookies": object{"id": "1"}, "z": "2"}}, "r_cookies_id=[masked],r_z=2")
	f(`key=(\S+)`, object{"key": []any{`a "b"`, "c"}}, `key=["[masked]","[masked]"]`)
	colliding := object{"peer.port": "1", "peer_port": "2"}
	f(`peer\.port=(\S+)`, colliding, "peer_port=2,peer_port_70b084d2=[masked]")
	f(`port_70b084d2=(\S+)`, colliding, "peer_port=2,peer_port_70b084d2=[masked]")
	f(`peer_port=(\S+)`, colliding, "peer_port=[masked],peer_port_70b084d2=[masked]")

	d, m := withRules(t, conformanceLimits(), maskRule(webStream, `(?:пароль|user_pin)=(\S+)`))
	export(t, d, 204, oneScope(
		logRecord(1, "a", object{"заказ": "7"}),
		logRecord(2, "b", object{"пароль": "7"}),
		logRecord(3, "c", object{"заказ": "7"}),
		logRecord(4, object{"user": object{"id": 1, "pin": 2}}, nil)))
	pushTo(d, "u", stream(webStream, at(5, "pushed", model.Pair{Name: "user.pin", Value: "7"})))
	require.Equal(t, []string{
		"a _=7", "b _=[masked]", "c _=7", "pushed user_pin=[masked]", `{"user":{"id":1,"pin":"[masked]"}}`,
	}, storedLines(m))
}

func TestMasksOfAttributesThatBecomeLabels(t *testing.T) {
	named, dry := maskRule(webStream, `pod\.name=(\S+)|(eu)`), maskRule(`{cloud_region=~".+"}`, `region=(\S+)`)
	named.Detect, dry.DryRun = []string{"email"}, true
	d, m := withRules(t, conformanceLimits(), named, dry, dropRule(`{k8s_pod_name="secret-noise"}`))
	d.metrics.recent = &discards.Counter{}
	pod := func(name, region string, more ...object) object {
		attributes := object{"k8s.pod.name": name, "cloud.region": region}
		return resourceLogs(attributes, scopeLogs(nil, append(more, logRecord(1, "up", nil))...))
	}
	const region = "eu@example.org"
	for range 2 {
		export(t, d, 204, pod("secret-1", region), pod("secret-2", region), pod("secret-noise", region))
	}
	const stored = `u {cloud_region="eu@example.org", k8s_pod_name="[masked]", service_name="web"}`
	require.Equal(t, map[string][]entry{stored: {{ts: 1, line: "up"}, {ts: 2, line: "up"}}}, m.streams)
	require.Equal(t, []string{"6 lines, 56 bytes", "6 lines, 84 bytes", "2 lines, 4 bytes"}, effectsOf(d))

	export(t, d, 400, pod("secret-3", region, object{"timeUnixNano": "never"}))
	export(t, d, 400, pod("secret-4", strings.Repeat("x", 3000)))
	counts := d.metrics.recent.Counts(everyTenant)
	require.Len(t, counts, 3)
	require.NotContains(t, fmt.Sprint(counts), "secret")
}

func TestBroadMasksLeaveLabelsAlone(t *testing.T) {
	for _, regex := range []string{`(?s).+`, `\S{12,}`, `[A-Za-z0-9+/=]{8,}`, `\w+=(\S+)`, `(?i)(?:name|id)=(\S+)`} {
		d, m := withRules(t, conformanceLimits(), maskRule(webStream, regex))
		export(t, d, 204, resourceLogs(object{"service.instance.id": "7"}, scopeLogs(nil, logRecord(1, "", nil))))
		require.Contains(t, m.streams, `u {service_instance_id="7", service_name="web"}`, regex)
	}
}

func TestMasksLeaveWhatTheyDoNotName(t *testing.T) {
	f := func(regex, want string) {
		t.Helper()
		d, m := withRules(t, conformanceLimits(), maskRule(webStream, regex))
		const sent = `{"user":{"content_type":"text/plain"}}`
		export(t, d, 204, oneScope(logRecord(1, object{"user": object{"content_type": "text/plain"}}, nil)))
		pushTo(d, "u", stream(webStream, at(2, "a", model.Pair{Name: "ctx", Value: sent})))
		stored := strings.Replace(sent, "text/plain", want, 1)
		require.Equal(t, []string{"a ctx=" + stored, stored}, storedLines(m), regex)
	}
	f(`[\w+/=-]{20,}`, "text/plain")
	f(`user=(\S+)`, "text/plain")
	f(`\w*type=\S+|[\w+/=-]{20,}`, "[masked]")
}

func TestEqualRecords(t *testing.T) {
	// In sent and want, a@1 is the line a at nanosecond 1. A slash begins the next scope.
	f := func(lim limits.Limits, sent, want string, rules ...ingestrules.Rule) {
		t.Helper()
		var scopes []object
		for scope := range strings.SplitSeq(sent, "/") {
			var records []object
			for record := range strings.FieldsSeq(scope) {
				line, ts, _ := strings.Cut(record, "@")
				records = append(records, object{"timeUnixNano": ts, "body": anyValue(line)})
			}
			scopes = append(scopes, scopeLogs(nil, records...))
		}
		d, m := withRules(t, lim, rules...)
		export(t, d, 204, resourceLogs(nil, scopes...))
		export(t, d, 204, resourceLogs(nil, scopes...), resourceLogs(nil, scopes...))
		var stored []string
		for _, e := range m.streams["u "+webStream] {
			stored = append(stored, fmt.Sprint(e.line, "@", e.ts))
		}
		require.Equal(t, want, strings.Join(stored, " "))
	}
	plain := conformanceLimits()
	f(plain, "a@1 b@1 a@9 a@1 b@1 a@1", "a@1 b@1 a@9 a@2 b@2 a@3")
	f(plain, "a@1 a@1 a@1 a@2 a@2 a@4", "a@1 a@3 a@5 a@2 a@6 a@4")
	f(plain, "a@1 a@1 / a@1 a@1", "a@1 a@2")
	f(plain, "a@1 a@1 b@1 [masked]@1", "[masked]@1 [masked]@2 [masked]@3 [masked]@4", maskRule(webStream, `^[ab]`))

	ordered, incrementing, truncating := plain, plain, plain
	ordered.UnorderedWrites = false
	f(ordered, "a@1 a@1 b@1 c@9 c@9", "a@1 b@1 a@2 c@9") // The next export may begin at 9.
	incrementing.IncrementDuplicateTimestamp = true
	f(incrementing, "a@1 b@1 b@1", "a@1 b@2 b@3")
	truncating.MaxLineSize, truncating.MaxLineSizeTruncate = 1, true
	f(truncating, "ab@1 ac@1 ab@1", "a@1 a@3 a@2")

	d, m := withRules(t, plain)
	mustPush(t, d, "u", at(1, "a"), at(1, "a"))
	require.Equal(t, []int64{1}, timestampsOf(m), "in Loki's push, equal entries are duplicates")
}

func TestEqualRecordsAtRandom(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 100 {
		var records []object
		var sent []entry
		for range 1 + rng.IntN(30) {
			ts, n := 1+rng.Int64N(12), rng.IntN(2)
			records = append(records, logRecord(ts, "a", object{"n": n, detectedLevel: rng.IntN(2)}))
			sent = append(sent, entry{ts: ts, line: "a", meta: fmt.Sprint("n=", n)})
		}
		d, m := withRules(t, conformanceLimits())
		export(t, d, 204, oneScope(records...))
		stored := m.streams["u "+webStream]
		require.Len(t, stored, len(sent))
		for i := range stored {
			_, stored[i].meta, _ = strings.Cut(stored[i].meta, ",") // The level does not tell entries apart.
			require.NotContains(t, stored[:i], stored[i])
			require.Equal(t, slices.Contains(sent[:i], sent[i]), stored[i] != sent[i], "only repetitions move")
		}
	}
}
