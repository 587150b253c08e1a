package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

var (
	errOutsideBodies = errors.New("a patch may change only imports and the bodies of functions")
	errNoChange      = errors.New("the patch changes the body of no function")
)

// source is a Go file, and the text that the bugs insert into it.
type source struct {
	text       string
	syntax     *ast.File
	files      *token.FileSet
	insertions map[token.Pos]string
	imported   []string
}

func readSource(path string) (*source, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	files := token.NewFileSet()
	syntax, err := parser.ParseFile(files, path, text, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}

	s := &source{text: string(text), syntax: syntax, files: files, insertions: map[token.Pos]string{}}
	for _, spec := range syntax.Imports {
		s.imported = append(s.imported, s.between(spec.Pos(), spec.End()))
	}
	return s, nil
}

func (s *source) between(from, to token.Pos) string {
	return s.text[from-s.syntax.FileStart : to-s.syntax.FileStart]
}

// lineDirective tells the compiler that the next text is at a position of this file. Its errors add the suffix to the
// name of the file.
func (s *source) lineDirective(at token.Pos, suffix string) string {
	position := s.files.Position(at)
	return fmt.Sprintf("/*line %s%s:%d*/", filepath.Base(position.Filename), suffix, position.Line)
}

// functions returns the functions that have a body, and the text of all declarations without bodies and imports.
func (s *source) functions() (functions []*ast.FuncDecl, outline []string) {
	for _, declaration := range s.syntax.Decls {
		end := declaration.End()
		switch d := declaration.(type) {
		case *ast.GenDecl:
			if d.Tok == token.IMPORT {
				continue
			}
		case *ast.FuncDecl:
			if d.Body != nil {
				functions = append(functions, d)
				end = d.Body.Pos()
			}
		}
		outline = append(outline, s.between(declaration.Pos(), end))
	}
	return functions, outline
}

// addBug adds the bodies and imports in which the patched file differs.
func (s *source) addBug(name string, patched *source) error {
	functions, outline := s.functions()
	patchedFunctions, patchedOutline := patched.functions()
	if !slices.Equal(outline, patchedOutline) {
		return errOutsideBodies
	}

	changed := false
	for i, f := range functions {
		body := patched.between(patchedFunctions[i].Body.Pos(), patchedFunctions[i].End())
		if body == s.between(f.Body.Pos(), f.End()) {
			continue
		}
		body = patched.lineDirective(patchedFunctions[i].Body.Pos(), " with "+name+".patch") + body
		// A function literal keeps the labels and the named results of the two bodies apart.
		call := "func() " + body + "(); return"
		if f.Type.Results != nil {
			call = "return func() " + s.between(f.Type.Params.End(), f.Body.Pos()) + body + "()"
		}
		s.insertions[f.Body.Lbrace+1] += fmt.Sprintf("if plantedBug == %q { %s };", name, call) +
			s.lineDirective(f.Body.Lbrace, "")
		changed = true
	}
	if !changed {
		return errNoChange
	}

	for _, spec := range patched.imported {
		if !slices.Contains(s.imported, spec) {
			s.imported = append(s.imported, spec)
			s.insertions[s.syntax.Name.End()] += "; import " + spec
		}
	}
	return nil
}

// withBugs returns the text of the file with all insertions.
func (s *source) withBugs() string {
	var text strings.Builder
	from := s.syntax.FileStart
	for _, at := range slices.Sorted(maps.Keys(s.insertions)) {
		text.WriteString(s.between(from, at) + s.insertions[at])
		from = at
	}
	return text.String() + s.between(from, s.syntax.FileEnd)
}
