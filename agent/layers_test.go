package main

import (
	"go/build"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// documentedPackages returns the rows of the table in README.md, from the top.
func documentedPackages(t *testing.T) (names []string) {
	t.Helper()
	text, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range regexp.MustCompile("(?m)^\\| `(\\w+)` \\|").FindAllStringSubmatch(string(text), -1) {
		names = append(names, row[1])
	}
	return names
}

func importsOf(t *testing.T, name string) []string {
	t.Helper()
	found, err := build.ImportDir("internal/"+name, 0)
	if err != nil {
		t.Fatal(err)
	}
	return found.Imports
}

func TestAPackageImportsOnlyPackagesAboveIt(t *testing.T) {
	rows := documentedPackages(t)
	entries, err := os.ReadDir("internal")
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		row := slices.Index(rows, entry.Name())
		if row < 0 {
			t.Errorf("README.md lacks %s", entry.Name())
			continue
		}
		for _, path := range importsOf(t, entry.Name()) {
			if name, isOwn := strings.CutPrefix(path, "pod-agent/internal/"); isOwn && !slices.Contains(rows[:row], name) {
				t.Errorf("%s imports %s, which is not above it", entry.Name(), name)
			}
		}
	}
}

func TestTopologyImportsNoClientAndNoLog(t *testing.T) {
	allowed := []string{"cmp", "errors", "fmt", "maps", "net", "slices", "strconv", "strings", "time", "pod-agent/internal/config"}
	for _, path := range importsOf(t, "topology") {
		if !slices.Contains(allowed, path) {
			t.Errorf("topology imports %s", path)
		}
	}
}
