package main

import (
	"go/build"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// documentedPackages returns the packages in the table of README.md, from top to bottom.
func documentedPackages(t *testing.T) []string {
	t.Helper()
	text, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, row := range regexp.MustCompile("(?m)^\\| `([\\w/]+)` \\|").FindAllStringSubmatch(string(text), -1) {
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

func TestEveryPackageIsDocumented(t *testing.T) {
	names := documentedPackages(t)
	err := fs.WalkDir(os.DirFS("internal"), ".", func(path string, _ fs.DirEntry, err error) error {
		if name := filepath.Dir(path); filepath.Ext(path) == ".go" && !slices.Contains(names, name) {
			t.Errorf("README.md does not list %s", name)
			return fs.SkipDir
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestPackagesImportOnlyLowerOnes(t *testing.T) {
	names := documentedPackages(t)
	for row, name := range names {
		for _, path := range importsOf(t, name) {
			if imported, isInternal := strings.CutPrefix(path, "pod-agent/internal/"); isInternal && slices.Index(names, imported) < row {
				t.Errorf("%s imports %s, which is above it", name, imported)
			}
		}
	}
}

// Together with the order of the packages, this makes the top folders import each other in one direction.
func TestPackagesOfOneFolderAreAdjacent(t *testing.T) {
	var folders []string
	for _, name := range documentedPackages(t) {
		folder, _, _ := strings.Cut(name, "/")
		if at := slices.Index(folders, folder); at < 0 {
			folders = append(folders, folder)
		} else if at < len(folders)-1 {
			t.Errorf("%s is apart from the other packages of its folder", name)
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
