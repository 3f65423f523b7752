"""Minimal ``juju`` and ``kubectl`` replacements, to run integration tests against the lab.

``python -m lab.juju ARGS`` accepts the arguments that Jubilant passes to ``juju``. ``python -m
lab.juju kubectl ARGS`` supports only pod deletion. Start the model first with ``Model.start``;
tests that connect to pods must run under ``Model.spawn``.
"""

import argparse
import json
import sys
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any

import yaml

from lab import images, refresh_command
from lab.client import LabError, Model
from lab.packing import PackingError
from lab.values import config_arguments, config_flags, pairs

DELETE_TIMEOUT_S = 60.0


def main(argv: Sequence[str]) -> int:
    """Run one command and return its exit code. Errors go to stderr in Juju's format."""
    args = _parser().parse_args(argv)
    command: Callable[[Model, argparse.Namespace], int | None] = args.command
    try:
        return command(Model(args.model.rpartition(":")[2]), args) or 0
    except (LabError, PackingError, images.ImageError, OSError) as e:
        print(f"ERROR {e}", file=sys.stderr)
        return 1


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="juju", description=__doc__)
    commands = parser.add_subparsers(required=True)

    def add(name: str, command: Any, *words: str) -> argparse.ArgumentParser:
        sub = commands.add_parser(name)
        sub.set_defaults(command=command)
        sub.add_argument("-n" if name == "kubectl" else "--model", dest="model", required=True)
        for word in words:
            sub.add_argument(word)
        return sub

    deploy = add("deploy", _deploy, "charm", "app")
    deploy.add_argument("--num-units", type=int, default=1)
    deploy.add_argument("--trust", action="store_true")
    deploy.add_argument("--resource", action="append", default=[])
    deploy.add_argument("--config", action="append", default=[])
    deploy.add_argument("--base")
    refresh_command.add_flags(add("refresh", refresh_command.run, "app"))
    add("attach-resource", _attach, "app", "resource")
    add("scale-application", _scale, "app").add_argument("scale", type=int)
    remove = add("remove-application", _remove, "app")
    for flag in ("--no-prompt", "--destroy-storage"):
        remove.add_argument(flag, action="store_true")
    add("config", _config, "app").add_argument("values", nargs="*")
    add("status", _status).add_argument("--format", choices=["json"], required=True)
    run = add("run", _run, "unit", "action")
    run.add_argument("--format", choices=["json"], required=True)
    run.add_argument("--params")
    add("kubectl", _delete_pod, "verb", "kind", "pod")
    return parser


def _deploy(model: Model, args: argparse.Namespace) -> None:
    resources = pairs(args.resource)
    model.deploy(
        args.charm,
        args.app,
        args.num_units,
        config=config_flags(args.config),
        resources=resources,
        base=args.base,
        trust=args.trust,
    )


def _attach(model: Model, args: argparse.Namespace) -> None:
    for name, path in pairs([args.resource]).items():
        model.attach_resource(args.app, name, path)


def _scale(model: Model, args: argparse.Namespace) -> None:
    model.scale_application(args.app, args.scale)


def _remove(model: Model, args: argparse.Namespace) -> None:
    model.remove_application(args.app)


def _config(model: Model, args: argparse.Namespace) -> None:
    model.config(args.app, config_arguments(args.values))


def _run(model: Model, args: argparse.Namespace) -> int:
    params = yaml.safe_load(Path(args.params).read_text()) if args.params else {}
    done = model.run(args.unit, args.action, params)
    task = {"id": "1", "status": done.status, "results": done.results, "message": done.message}
    print(json.dumps({args.unit: {**task, "log": done.log}}))
    if done.status == "completed":
        return 0
    print("ERROR the following task failed:\n - id 1", file=sys.stderr)
    return 1


def _status(model: Model, args: argparse.Namespace) -> None:
    found = model.status()
    about = {"name": found["model"], "type": "caas", "controller": "lab", "cloud": "lab"}
    apps = {name: _application(app) for name, app in found["applications"].items()}
    print(json.dumps({"model": {**about, "version": ""}, "machines": {}, "applications": apps}))


def _application(app: Mapping[str, Any]) -> dict[str, Any]:
    return {
        "charm": app["charm"],
        "charm-name": app["charm"],
        "charm-origin": "local",
        "charm-rev": 0,
        "exposed": False,
        "scale": app["scale"],
        "application-status": app["status"],
        "units": {name: _unit(unit, app["ports"]) for name, unit in app["units"].items()},
    }


def _unit(unit: Mapping[str, Any], ports: Sequence[str]) -> dict[str, Any]:
    workload = unit["workload"]
    if unit["agent"]["current"] == "error":
        # Juju shows a hook error in place of the workload status.
        workload = unit["agent"]
    return {
        "workload-status": workload,
        "juju-status": unit["agent"],
        "leader": unit["leader"],
        "address": unit["address"],
        "open-ports": list(ports),
    }


def _delete_pod(model: Model, args: argparse.Namespace) -> None:
    if (args.verb, args.kind) != ("delete", "pod"):
        raise LabError(f"there is no kubectl {args.verb} {args.kind} here")
    app, _, number = args.pod.rpartition("-")
    unit = f"{app}/{number}"
    before = model.status()["applications"][app]["units"][unit]["address"]
    model.kill_pod(unit, graceful=True)

    def gone(status: Mapping[str, Any]) -> bool:
        return status["applications"][app]["units"][unit]["address"] != before

    model.wait(gone, DELETE_TIMEOUT_S, f"the end of the pod {args.pod}")


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
