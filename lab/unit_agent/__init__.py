"""The unit agent, which runs a unit's hooks and manages its pod.

Each unit has one thread. It waits until the resolver returns a hook, runs dispatch in the charm
container, and serves hook tool calls until dispatch exits.
"""

from lab.unit_agent.agent import Agent
from lab.unit_agent.environment import SYSTEM_PATH

__all__ = ["SYSTEM_PATH", "Agent"]
