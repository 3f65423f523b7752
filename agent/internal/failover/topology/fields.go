package topology

import (
	"strconv"
	"strings"
)

// fields holds the raw name-value pairs of a reply.
type fields map[string]string

// splitFields splits each item into a name and a value at the first separator. It skips items without a separator.
func splitFields(items []string, separator string) fields {
	found := make(fields, len(items))
	for _, item := range items {
		if name, value, isField := strings.Cut(strings.TrimSpace(item), separator); isField {
			found[name] = value
		}
	}
	return found
}

// ParsePairs parses a reply in which names and values alternate.
func ParsePairs(reply any) map[string]string {
	words, _ := reply.([]any)
	pairs := make(map[string]string, len(words)/2)
	for i := 0; i+1 < len(words); i += 2 {
		name, _ := words[i].(string)
		pairs[name], _ = words[i+1].(string)
	}
	return pairs
}

// number returns the integer part of a field, or 0 if it is missing or not numeric.
func (f fields) number(name string) int {
	text, exists := f[name]
	if !exists {
		return 0 // Most fields are missing from a single INFO section, and each parse error would allocate.
	}
	number, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return 0
	}
	return int(number)
}

func (f fields) flag(name string) bool { return f[name] == "1" }

// nested parses a field of the form a=1,b=2.
func (f fields) nested(name string) fields { return splitFields(strings.Split(f[name], ","), "=") }
