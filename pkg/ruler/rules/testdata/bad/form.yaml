# want: unknown key "exprr" in a rule (group "typo", line 9, column 5)
# want: not a valid duration string: "soon" (group "duration", line 14, column 10)
# want: group 0: Groupname must not be empty
# want: a rule must be a mapping of keys to values (group "list", line 19, column 5)
groups:
- name: typo
  rules:
  - record: r
    exprr: vector(1)
- name: duration
  rules:
  - alert: a
    expr: vector(1)
    for: soon
- rules:
  - {record: r, expr: vector(1)}
- name: list
  rules:
  - just a text
