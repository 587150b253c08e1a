# want: groups must be a list (line 2, column 9)
groups: {name: g}
