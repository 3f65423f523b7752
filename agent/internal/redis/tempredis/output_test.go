package tempredis

import (
	"strings"
	"testing"
)

func TestFindCauseOmitsUserData(t *testing.T) {
	const (
		prefix   = "7:S 20 Jul 2026 12:30:00.000 # "
		start    = prefix + "Server initialized\n" + prefix + "WARNING Memory overcommit must be enabled!\n"
		critical = prefix + "== CRITICAL == This replica is sending an error to its master: "
	)
	for output, want := range map[string]string{
		"": "",
		prefix + "<search> no stop words\n" + prefix + "Module 'ft' loaded from /x\n":                                           "",
		prefix + "Module /x failed to load: no file\n" + prefix + "Can't load module\n":                                         "Module /x failed to load: no file",
		"*** FATAL CONFIG FILE ERROR ***\n>>> 'masterauth secret more'\nwrong number of arguments\n":                            "masterauth: wrong number of arguments",
		prefix + "Short read or OOM loading DB\n" + prefix + "Exiting\n":                                                        "Short read or OOM loading DB",
		critical + "'DB index is out of range' after processing the command 'select'\n":                                         "select: DB index is out of range",
		critical + "'unknown command 'BF.ADD', with args beginning with: 'secret' ' after processing the command '<unknown>'\n": "unknown command 'BF.ADD'",
	} {
		if got := findCause(strings.NewReader(start + output)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
