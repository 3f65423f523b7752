// Package simulation runs the agent's code against a model of Redis, Sentinel, volumes and the network, on a simulated clock.
// It has only tests; see docs/contribute/design/simulation.md. A name in brackets, such as [guard], is a rule on that page.
//
//	simulation, faults, last_resort        the random histories
//	scripts, handover, stopping,           the scripted ones
//	election, fence
//	checks, losses                         what must hold in all of them
//	world, task, network, survey           the clock, the pods and the network
//	redis, commands, replication, volume   the model of Redis
//	sentinel, failover                     the model of Sentinel
//	seam, agent                            what the agent's real code runs on, and what it observes
//	charm                                  scaling and the charm's repairs, modelled up to its calls of the agent
package simulation
