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

func (f fields) number(name string) int { return number(f[name]) }

// number returns the integer part of a value, or 0 if it is not numeric.
func number(value string) int {
	if value == "" {
		return 0 // A parse error would allocate.
	}
	whole, _, _ := strings.Cut(value, ".")
	found, _ := strconv.Atoi(whole) // It is 0 after a syntax error.
	return found
}

// part returns one value of a list of the form a=1,b=2, or "".
func part(list, name string) string {
	for item := range strings.SplitSeq(list, ",") {
		if key, value, _ := strings.Cut(item, "="); key == name {
			return value
		}
	}
	return ""
}
