package main

import (
	"context"
	"strings"
	"time"

	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// The table of commands cannot name runHelpers, which refers to that table.
func init() {
	commands = append(commands, command{"run-helpers", "COMMAND...", `Runs services in one process, until each has ended
after SIGTERM. A COMMAND includes its arguments. One that fails is started again, and the others keep running.`,
		withSmallRuntime(untilStopped(runHelpers))})
}

func runHelpers(ctx context.Context, helpers []string) error {
	var failures errlog.Log
	poll.Each(helpers, func(helper string) {
		for {
			failures.Record(run(ctx, strings.Fields(helper)), "helpers: one has failed", "command", helper)
			if !poll.Wait(ctx.Done(), time.Second) {
				return
			}
		}
	})
	return nil
}
