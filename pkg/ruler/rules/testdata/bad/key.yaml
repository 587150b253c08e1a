# want: field grups not found
grups: []
