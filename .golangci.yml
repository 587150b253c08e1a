# The linters that are enabled here check all files of the main module. scripts/lint.sh adds gocritic, lll and revive for
# new files.
version: "2"
linters:
  default: none
  enable:
    - bodyclose
    - errcheck
    - errorlint
    - forbidigo
    - godot
    - govet
    - ineffassign
    - misspell
    - nolintlint
    - staticcheck
    - unconvert
    - unused
    - whitespace
  settings:
    errcheck:
      exclude-functions:
        - (io.Closer).Close
        - (*os.File).Close
        - (io.ReadCloser).Close
        - (net.Conn).Close
        - (net.Listener).Close
        - os.Remove
        - os.RemoveAll
        - fmt.Fprintf
        - fmt.Fprintln
        - fmt.Fprint
    forbidigo:
      forbid:
        - pattern: ^fmt\.Print.*$
          msg: write to a logger or a writer that was handed in
        - pattern: ^prometheus\.DefaultRegisterer$
          msg: registerers are handed in
    gocritic:
      # These are added to gocritic's default checks.
      enabled-checks:
        - badLock
        - badRegexp
        - badSorting
        - boolExprSimplify
        - builtinShadowDecl
        - dupImport
        - evalOrder
        - externalErrorReassign
        - nilValReturn
        - sloppyReassign
        - syncMapLoadAndDelete
        - truncateCmp
        - uncheckedInlineErr
        - weakCond
    lll:
      line-length: 120
      tab-width: 4
    revive:
      rules:
        - name: atomic
        - name: blank-imports
        - name: context-as-argument
          arguments:
            - allow-types-before: "*testing.T,*testing.B,testing.TB"
        - name: context-keys-type
        - name: dot-imports
        - name: error-naming
        - name: error-return
        - name: errorf
        - name: exported
          arguments: [disable-stuttering-check]
        - name: increment-decrement
        - name: indent-error-flow
        - name: range
        - name: receiver-naming
        - name: redefines-builtin-id
        - name: superfluous-else
        - name: time-equal
        - name: time-naming
        - name: unconditional-recursion
        - name: unreachable-code
        - name: unused-parameter
        - name: var-declaration
        - name: var-naming
        - name: waitgroup-by-value
    staticcheck:
      checks: ["all", "-ST1000", "-ST1003", "-ST1005", "-QF*"]
  exclusions:
    generated: strict
    rules:
      - path: _test\.go
        linters: [errcheck, forbidigo, bodyclose, errorlint]
      - path: ^(bench|cmd|integration)/
        linters: [forbidigo, bodyclose, errcheck, errorlint]
issues:
  max-issues-per-linter: 0
  max-same-issues: 0
formatters:
  enable: [gofmt]
