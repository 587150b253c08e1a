# want: only one of 'record' and 'alert' must be set (group "g", rule 1 "a", line 18, column 12)
# want: one of 'record' or 'alert' must be set (group "g", rule 2, line 20, column 5)
# want: field 'expr' must be set in rule (group "g", rule 3 "r", line 21, column 5)
# want: invalid field 'annotations' in recording rule (group "g", rule 4 "r", line 24, column 18)
# want: invalid field 'for' in recording rule (group "g", rule 4 "r", line 25, column 10)
# want: invalid field 'keep_firing_for' in recording rule (group "g", rule 4 "r", line 26, column 22)
# want: invalid recording rule name: bad name (group "g", rule 5 "bad name", line 27, column 13)
# want: could not parse expression for record 'bad name' in group 'g': parse error at line 1
# want: invalid label name: bad-label (group "g", rule 6 "r", line 31, column 13)
# want: invalid annotation name: bad-name (group "h", rule 1 "a", line 36, column 18)
# want: annotation "text": template: __alert_a:1: unclosed action (group "h"
# want: could not parse expression for alert 'a' in group 'h': parse error at line 1, col 2
# want: groupname: "g" is repeated in the same file (group "g", line 37, column 3)
groups:
- name: g
  rules:
  - record: r
    alert: a
    expr: vector(1)
  - expr: vector(1)
  - record: r
  - record: r
    expr: vector(1)
    annotations: {a: b}
    for: 5m
    keep_firing_for: 5m
  - record: bad name
    expr: sum(
  - record: r
    expr: vector(1)
    labels: {bad-label: x}
- name: h
  rules:
  - alert: a
    expr: "{"
    annotations: {bad-name: x, text: "{{ $value "}
- name: g
  rules: []
