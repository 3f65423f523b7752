// Package simulation runs the agent's decisions against a model of Redis, Sentinel, volumes and the network, on a simulated clock.
// It has only tests; see docs/contribute/design/simulation.md. A name in brackets, such as [guard], is a rule on that page.
//
//	simulation, faults, checks             the histories, and what must hold in them
//	world, task, survey                    the clock, the pods and the network
//	redis, replication, sentinel, failover the model of the servers
//	agent                                  the control loop around the real control.Decide
//	handover, shutdown, voter, election    the agent's imperative code, modelled
//	charm                                  scaling and the charm's repairs, modelled
package simulation
