# want: line 1: did not find expected
groups: [unclosed
