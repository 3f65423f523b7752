package main

import (
	"go/build"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// documentedLayers returns the layer of each package in the table of README.md.
func documentedLayers(t *testing.T) map[string]int {
	t.Helper()
	text, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	layers := map[string]int{}
	for _, row := range regexp.MustCompile("(?m)^\\| `([\\w/]+)` \\| (\\d+) \\|").FindAllStringSubmatch(string(text), -1) {
		if layers[row[1]], err = strconv.Atoi(row[2]); err != nil {
			t.Fatal(err)
		}
	}
	return layers
}

func importsOf(t *testing.T, name string) []string {
	t.Helper()
	found, err := build.ImportDir("internal/"+name, 0)
	if err != nil {
		t.Fatal(err)
	}
	return found.Imports
}

func TestEveryPackageHasLayer(t *testing.T) {
	layers := documentedLayers(t)
	err := fs.WalkDir(os.DirFS("internal"), ".", func(path string, _ fs.DirEntry, err error) error {
		if name := filepath.Dir(path); filepath.Ext(path) == ".go" && layers[name] == 0 {
			t.Errorf("README.md does not list %s", name)
			return fs.SkipDir
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestPackagesImportOnlyLowerLayers(t *testing.T) {
	layers := documentedLayers(t)
	for name, layer := range layers {
		for _, path := range importsOf(t, name) {
			if imported, isInternal := strings.CutPrefix(path, "pod-agent/internal/"); isInternal && layers[imported] >= layer {
				t.Errorf("%s (layer %d) imports %s (layer %d)", name, layer, imported, layers[imported])
			}
		}
	}
}

func TestTopologyImportsNoClientAndNoLog(t *testing.T) {
	allowed := []string{"cmp", "errors", "fmt", "maps", "net", "slices", "strconv", "strings", "time", "pod-agent/internal/config"}
	for _, path := range importsOf(t, "failover/topology") {
		if !slices.Contains(allowed, path) {
			t.Errorf("topology imports %s", path)
		}
	}
}
