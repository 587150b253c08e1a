// Package lint has only tests. They compare the tree with ARCHITECTURE.md: the layers of the directories, the
// dependency boundaries, and the rules that every package follows. They also test the scripts of make test.
package lint
