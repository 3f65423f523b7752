"""Command-line interface of the lab, modelled on the Juju CLI."""

import argparse
import json
import os
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any, Protocol

import yaml

from lab import refresh_command
from lab.client import LabError, Model
from lab.client.kubectl import DRAIN_S
from lab.images import ImageError
from lab.packing import PackingError
from lab.programs import MissingProgram
from lab.sandbox import SandboxError
from lab.values import action_params, config_arguments, config_flags, pairs

LOG_POLL_S = 5.0
_REFUSALS = (
    LabError,
    ImageError,
    PackingError,
    MissingProgram,
    SandboxError,
    FileNotFoundError,
)


class Columns(Protocol):
    """Provider of extra, workload-specific columns for the ``status`` table."""

    def of(self, status: Mapping[str, Any]) -> dict[str, dict[str, str]]:
        """Return the extra columns, keyed by unit name."""
        ...

    def close(self) -> None:
        """Stop any helper processes."""
        ...


class NoColumns:
    """Default provider, which adds no columns."""

    def __init__(self, model: Model) -> None: ...

    def of(self, status: Mapping[str, Any]) -> dict[str, dict[str, str]]:
        return {}

    def close(self) -> None:
        """There are no helper processes to stop."""


def main(
    argv: Sequence[str] | None = None,
    program: str = "python -m lab",
    columns: Callable[[Model], Columns] = NoColumns,
) -> int:
    """Run one command and return its exit code. Expected errors are printed to stderr.

    Args:
        argv: command-line arguments; defaults to ``sys.argv[1:]``.
        program: program name shown in the help.
        columns: factory for the extra columns of ``status``.
    """
    arguments = _parser(program).parse_args(argv, argparse.Namespace(columns=columns))
    model = Model(arguments.model)
    try:
        return arguments.command(model, arguments) or 0
    except _REFUSALS as e:
        print(f"ERROR {e}", file=sys.stderr)
        return 1
    except BrokenPipeError:
        # The reader closed the pipe. Redirect stdout so that the flush at exit does not fail.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return 0
    except KeyboardInterrupt:
        return 130


def _parser(program: str) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog=program, description=__doc__)
    default = os.environ.get("LAB_MODEL", "lab")
    parser.add_argument(
        "-m", "--model", default=default, help="model name (default: $LAB_MODEL, or lab)"
    )
    commands = parser.add_subparsers(required=True, metavar="COMMAND")

    def add(name: str, command: Any, text: str, *words: str) -> argparse.ArgumentParser:
        sub = commands.add_parser(name, help=text, description=text)
        sub.set_defaults(command=command)
        for word in words:
            sub.add_argument(word)
        return sub

    deploy = add("deploy", _deploy, "deploy a charm, creating the model if needed", "charm_dir")
    deploy.add_argument("app", nargs="?", help="application name (default: the charm's name)")
    deploy.add_argument("-n", "--num-units", type=int, default=1)
    for option, text in (
        ("config", "an option, k=v or k=@file"),
        ("resource", "name=file, name=image or name=directory, see lab/README.md"),
        ("set", "a lab setting, k=v, such as departed=late"),
    ):
        deploy.add_argument(f"--{option}", action="append", default=[], metavar="K=V", help=text)
    deploy.add_argument("--base", help="selects the charm's Python, such as ubuntu@24.04")
    deploy.add_argument("--trust", action="store_true", help="grant full Kubernetes API access")

    status = add("status", _status, "show applications and units")
    status.add_argument("apps", nargs="*", help="only these applications")
    text = "refresh at this interval, such as 2s (default: 1s)"
    status.add_argument("--watch", nargs="?", const="1s", metavar="TIME", help=text)
    status.add_argument("--format", choices=("tabular", "json", "yaml"), default="tabular")

    for name, command, text in (
        ("add-unit", _add_unit, "add units"),
        ("remove-unit", _remove_unit, "remove the highest units; from Juju 4.1 the lowest"),
    ):
        sub = add(name, command, text, "app")
        sub.add_argument("-n", "--num-units", type=int, default=1)
    scale = add("scale-application", _scale, "set the number of units", "app")
    scale.add_argument("units", type=int)
    add("remove-application", _remove_application, "remove an application", "app")

    run = add("run", _run, "run an action", "unit", "action")
    run.add_argument("params", nargs="*", metavar="k=v")
    run.add_argument("--wait", type=float, default=60, metavar="SECONDS")

    config = add("config", _config, "get or set application options", "app")
    config.add_argument("values", nargs="*", metavar="k | k=v")
    config.add_argument("--reset", action="append", default=[], metavar="K,K")

    secret = add("add-secret", _add_secret, "create a user secret and print its URI", "name")
    secret.add_argument("values", nargs="+", metavar="k=v")
    secret = add("update-secret", _update_secret, "update a secret's content", "secret")
    secret.add_argument("values", nargs="+", metavar="k=v")
    add("grant-secret", _grant_secret, "grant an application access to a secret", "secret", "app")

    text = "upgrade the charm with a rolling restart"
    refresh = add("refresh", _refresh, text, "app")
    refresh.add_argument("charm_dir", nargs="?", help="short for --path")
    refresh_command.add_flags(refresh)
    add(
        "attach-resource", _attach, "attach a resource, name=file or name=image", "app", "resource"
    )
    trust = add("trust", _trust, "grant an application full Kubernetes API access", "app")
    trust.add_argument("--remove", action="store_true", help="revoke the access")
    add("integrate", _integrate, "relate two applications", "first", "second")
    add("remove-relation", _remove_relation, "remove a relation", "first", "second")

    log = add("debug-log", _debug_log, "show agent and charm logs")
    log.add_argument("--replay", action="store_true", help="start at the first line")
    log.add_argument("--no-tail", action="store_true", help="exit instead of following the log")
    log.add_argument("-n", "--lines", type=int, default=10, help="number of recent lines to show")

    execute = add("exec", _exec, "run a command in a container", "unit", "container")
    execute.add_argument("-i", "--stdin", action="store_true", help="forward standard input")
    execute.add_argument("words", nargs=argparse.REMAINDER, metavar="CMD")

    kill = add("kill", _kill, "kill a pod, or with --process a process", "unit")
    kill.add_argument("--container", help="container of the process")
    kill.add_argument("--process", metavar="TEXT", help="substring of the command line")
    kill.add_argument("--graceful", action="store_true", help="terminate like kubectl delete pod")
    text = "with --graceful, the time between SIGTERM and SIGKILL"
    kill.add_argument("--grace", type=float, default=30.0, metavar="SECONDS", help=text)
    kill.add_argument(
        "--hold", type=float, default=0.0, metavar="SECONDS", help="delay the new pod"
    )

    oom = add("oom", _oom, "simulate an OOM kill of a container", "unit")
    oom.add_argument("container")

    for name, command, text in (
        ("freeze", _freeze, "SIGSTOP a pod, a container or matching processes"),
        ("thaw", _thaw, "undo freeze"),
    ):
        sub = add(name, command, text, "unit")
        sub.add_argument("--container")
        sub.add_argument("--process", metavar="TEXT")

    cut = add("cut", _cut, "partition a pod from the network", "unit")
    cut.add_argument("--from", dest="others", action="append", default=[], metavar="UNIT")
    cut.add_argument("--only", choices=("in", "out"), help="drop packets in one direction only")
    add("heal", _heal, "undo cut", "unit")
    add("elect", _elect, "make a unit the leader", "unit")
    add("resolved", _resolved, "retry a failed hook now", "unit")
    add("update-status", _update_status, "trigger update-status", "unit")
    add("fill-disk", _fill_disk, "fill a volume", "unit", "storage")
    add("free-disk", _free_disk, "undo fill-disk", "unit", "storage")
    add("empty-disk", _empty_disk, "wipe a volume", "unit", "storage")
    power = add("cut-power", _cut_power, "simulate a power failure of the units' nodes")
    power.add_argument("units", nargs="+", metavar="unit")
    add("nodes", _nodes, "list the nodes with their pods")
    drain = add("drain", _drain, "cordon nodes and evict their pods")
    drain.add_argument("--timeout", type=float, default=DRAIN_S, metavar="SECONDS")
    cordon = add("cordon", _cordon, "mark nodes as unschedulable")
    uncordon = add("uncordon", _uncordon, "mark nodes as schedulable")
    for sub in (drain, cordon, uncordon):
        sub.add_argument("nodes", nargs="+", metavar="node")
    settings = add("settings", _settings, "change lab settings")
    settings.add_argument("values", nargs="+", metavar="k=v")
    add("models", _models, "list the models")
    add("destroy", _destroy, "stop a model and delete its files")
    return parser


def _seconds(text: str) -> float:
    number, unit = text[:-1], text[-1:]
    if unit not in ("s", "m") or not number.replace(".", "", 1).isdigit():
        raise LabError(f'invalid duration "{text}": such as 2s')
    return float(number) * (60 if unit == "m" else 1)


def _deploy(model: Model, args: argparse.Namespace) -> None:
    model.deploy(
        args.charm_dir,
        app=args.app,
        units=args.num_units,
        config=config_flags(args.config),
        resources=pairs(args.resource),
        settings=pairs(args.set),
        base=args.base,
        trust=args.trust,
    )


def _trust(model: Model, args: argparse.Namespace) -> None:
    model.trust(args.app, not args.remove)


def _status(model: Model, args: argparse.Namespace) -> None:
    pause_s = _seconds(args.watch or "1s")
    columns: Columns = args.columns(model)
    try:
        while True:
            status = model.status()
            if unknown := set(args.apps) - status["applications"].keys():
                raise LabError(f'application "{min(unknown)}" not found')
            if args.apps:
                apps = {name: status["applications"][name] for name in args.apps}
                status = {**status, "applications": apps}
            if args.format == "json":
                text = json.dumps(status, indent=2)
            elif args.format == "yaml":
                text = yaml.safe_dump(status, sort_keys=False).rstrip()
            else:
                text = table(status, columns.of(status))
            if not args.watch:
                print(text)
                return
            # Redraw in place: move the cursor home, then clear after each line and below.
            screen = text.replace("\n", "\x1b[K\n")
            print(f"\x1b[H{screen}\x1b[K\n\x1b[J", end="", flush=True)
            time.sleep(pause_s)
    finally:
        columns.close()


def _shortened(message: str) -> str:
    """Shorten a status message like ``juju status``."""
    return message if len(message) <= 120 else f"{message[:117]}..."


def table(status: Mapping[str, Any], extra: Mapping[str, Mapping[str, str]]) -> str:
    """Format ``Model.status()`` like ``juju status``, with ``extra`` columns per unit."""
    blocks = [[["Model", "Applications"], [status["model"], str(len(status["applications"]))]]]
    apps = [["App", "Version", "Status", "Scale", "Charm", "Message"]]
    names = list(dict.fromkeys(name for columns in extra.values() for name in columns))
    titles = [name.capitalize() for name in names]
    units = [["Unit", "Workload", "Agent", "Address", *titles, "Message"]]
    for app, found in status["applications"].items():
        scale = f"{len(found['units'])}/{found['scale']}"
        scale = str(found["scale"]) if len(found["units"]) == found["scale"] else scale
        message = found["status"]["message"]
        # Like Juju, show one unit's workload version for the whole application.
        version = next((u["version"] for u in found["units"].values() if u["version"]), "")
        status_now = found["status"]["current"]
        apps.append([app, version, status_now, scale, found["charm"], _shortened(message)])
        for name, unit in found["units"].items():
            workload, agent = unit["workload"], unit["agent"]
            shown, message = workload["current"], workload["message"]
            state = agent["current"]
            if state == "error":
                shown, state, message = "error", "idle", agent["message"]
            elif state == "executing":
                message = f"({agent['message'].split()[1]}) {message}".strip()
            elif state == "lost":
                message = agent["message"]
            if unit["life"] != "alive":
                state = unit["life"]
            columns = [extra.get(name, {}).get(column, "-") for column in names]
            label = f"{name}*" if unit["leader"] else name
            units.append(
                [label, shown, state, unit["address"] or "-", *columns, _shortened(message)]
            )
    blocks += [apps, units]
    relations = [r for r in status["relations"] if len(r["endpoints"]) == 2]
    if relations:
        rows = [["Integration provider", "Requirer", "Interface", "Type", "Message"]]
        for relation in sorted(relations, key=lambda each: (each["provider"], each["requirer"])):
            ends = [relation["provider"], relation["requirer"]]
            message = "" if relation["life"] == "alive" else relation["life"]
            rows.append([*ends, relation["interface"], "regular", message])
        blocks.append(rows)
    return "\n\n".join(_aligned(rows) for rows in blocks)


def _aligned(rows: Sequence[Sequence[str]]) -> str:
    widths = [max(len(row[i]) for row in rows) for i in range(len(rows[0]))]
    lines = (
        "  ".join(cell.ljust(width) for cell, width in zip(row, widths, strict=True))
        for row in rows
    )
    return "\n".join(line.rstrip() for line in lines)


def _add_unit(model: Model, args: argparse.Namespace) -> None:
    print(" ".join(model.add_unit(args.app, args.num_units)))


def _remove_unit(model: Model, args: argparse.Namespace) -> None:
    print("removing " + " ".join(model.remove_unit(args.app, args.num_units)))


def _scale(model: Model, args: argparse.Namespace) -> None:
    model.scale_application(args.app, args.units)
    print(f"{args.app} scaled to {args.units} units")


def _remove_application(model: Model, args: argparse.Namespace) -> None:
    model.remove_application(args.app)


class _Dumper(yaml.SafeDumper):
    """Dumps multi-line strings as literal blocks."""


def _text(dumper: yaml.SafeDumper, text: str) -> yaml.Node:
    style = "|" if "\n" in text else None
    return dumper.represent_scalar("tag:yaml.org,2002:str", text, style=style)


_Dumper.add_representer(str, _text)


def _run(model: Model, args: argparse.Namespace) -> int:
    params = action_params(args.params)
    result = model.run(args.unit, args.action, params, timeout_s=args.wait)
    for line in result.log:
        print(line, file=sys.stderr)
    print(yaml.dump(result.results, Dumper=_Dumper, default_flow_style=False), end="")
    if result.status != "completed":
        print(f"ERROR action failed: {result.message}", file=sys.stderr)
        return 1
    return 0


def _config(model: Model, args: argparse.Namespace) -> None:
    reset = [name for names in args.reset for name in names.split(",")]
    if len(args.values) == 1 and "=" not in args.values[0] and not reset:
        (name,) = args.values
        settings = model.config(args.app)
        if name not in settings:
            raise LabError(f'key "{name}" not found in "{args.app}" application config')
        value = settings[name]
        print(json.dumps(value) if isinstance(value, bool) else "" if value is None else value)
        return
    values: dict[str, Any] = {**config_arguments(args.values), **dict.fromkeys(reset)}
    settings = model.config(args.app, values)
    if not values:
        print(yaml.safe_dump(settings, default_flow_style=False), end="")


def _add_secret(model: Model, args: argparse.Namespace) -> None:
    print(model.add_secret(pairs(args.values), args.name))


def _update_secret(model: Model, args: argparse.Namespace) -> None:
    model.update_secret(args.secret, pairs(args.values))


def _grant_secret(model: Model, args: argparse.Namespace) -> None:
    model.grant_secret(args.secret, args.app)


def _refresh(model: Model, args: argparse.Namespace) -> None:
    args.path = args.path or args.charm_dir
    refresh_command.run(model, args)


def _attach(model: Model, args: argparse.Namespace) -> None:
    for name, path in pairs([args.resource]).items():
        model.attach_resource(args.app, name, path)


def _integrate(model: Model, args: argparse.Namespace) -> None:
    print(model.integrate(args.first, args.second))


def _remove_relation(model: Model, args: argparse.Namespace) -> None:
    model.remove_relation(args.first, args.second)


def _debug_log(model: Model, args: argparse.Namespace) -> None:
    lines, end = model.follow_log(0, 0.0)
    shown = lines if args.replay else lines[max(0, len(lines) - args.lines) :]
    while True:
        for line in shown:
            print(line)
        sys.stdout.flush()
        if args.no_tail:
            return
        shown, end = model.follow_log(end, LOG_POLL_S)


def _exec(model: Model, args: argparse.Namespace) -> int:
    words = args.words[1:] if args.words[:1] == ["--"] else args.words
    if not words:
        raise LabError("exec needs a command")
    stdin = sys.stdin.read() if args.stdin else None
    done = model.exec(args.unit, args.container, words, stdin=stdin)
    sys.stdout.write(done.stdout)
    sys.stderr.write(done.stderr)
    return done.returncode if done.returncode >= 0 else 128 - done.returncode


def _kill(model: Model, args: argparse.Namespace) -> None:
    if args.process:
        if not args.container:
            raise LabError("kill --process needs --container")
        print(model.kill_process(args.unit, args.container, args.process))
    else:
        model.kill_pod(args.unit, graceful=args.graceful, hold_s=args.hold, grace_s=args.grace)


def _oom(model: Model, args: argparse.Namespace) -> None:
    model.oom(args.unit, args.container)


def _freeze(model: Model, args: argparse.Namespace) -> None:
    model.freeze(args.unit, args.container, args.process)


def _thaw(model: Model, args: argparse.Namespace) -> None:
    model.thaw(args.unit, args.container, args.process)


def _cut(model: Model, args: argparse.Namespace) -> None:
    model.cut(args.unit, args.others, args.only)


def _heal(model: Model, args: argparse.Namespace) -> None:
    model.heal(args.unit)


def _resolved(model: Model, args: argparse.Namespace) -> None:
    model.resolved(args.unit)


def _elect(model: Model, args: argparse.Namespace) -> None:
    model.elect(args.unit)


def _update_status(model: Model, args: argparse.Namespace) -> None:
    model.update_status(args.unit)


def _fill_disk(model: Model, args: argparse.Namespace) -> None:
    print(f"{model.fill_disk(args.unit, args.storage)} bytes")


def _empty_disk(model: Model, args: argparse.Namespace) -> None:
    model.empty_disk(args.unit, args.storage)


def _cut_power(model: Model, args: argparse.Namespace) -> None:
    model.cut_power(args.units)


def _free_disk(model: Model, args: argparse.Namespace) -> None:
    model.free_disk(args.unit, args.storage)


def _nodes(model: Model, args: argparse.Namespace) -> None:
    pods = model.objects("pods")
    rows = [["Node", "Status", "Address", "Pods"]]
    for name, node in model.objects("nodes").items():
        status = "cordoned" if node["spec"].get("unschedulable") else "ready"
        own = [pod for pod, found in pods.items() if found["spec"].get("nodeName") == name]
        rows.append([name, status, node["status"]["addresses"][0]["address"], " ".join(own)])
    print(_aligned(rows))


def _drain(model: Model, args: argparse.Namespace) -> None:
    model.drain(*args.nodes, timeout_s=args.timeout)


def _cordon(model: Model, args: argparse.Namespace) -> None:
    model.cordon(*args.nodes)


def _uncordon(model: Model, args: argparse.Namespace) -> None:
    model.uncordon(*args.nodes)


def _settings(model: Model, args: argparse.Namespace) -> None:
    model.settings(pairs(args.values))


def _models(model: Model, args: argparse.Namespace) -> None:
    for name in Model.list():
        print(name)


def _destroy(model: Model, args: argparse.Namespace) -> None:
    if not Path(model.dir).exists():
        print(f"there is no model {model.name}")
    model.destroy()
