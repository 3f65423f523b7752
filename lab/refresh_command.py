"""The flags of ``juju refresh``, for the lab's CLI and for its ``juju``.

Source: Juju 3.6 and 4.0, cmd/juju/application/refresh.go.
"""

import argparse

from lab.client import LabError, Model
from lab.values import config_flags, pairs

_EXCLUSIVE = (("switch", "revision"), ("path", "revision"), ("switch", "path"))


def add_flags(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--path", help="path of the new charm")
    parser.add_argument("--switch", help="like --path; the lab has no Charmhub")
    parser.add_argument("--revision", help="refused, as for any local charm")
    parser.add_argument("--base", help="new base (default: keep the current one)")
    parser.add_argument("--force-base", action="store_true", help="allow a new base on Juju 4")
    parser.add_argument("--config", action="append", default=[], metavar="K=V", help="an option")
    parser.add_argument(
        "--resource", action="append", default=[], metavar="K=V", help="a file or an image"
    )


def run(model: Model, args: argparse.Namespace) -> None:
    for first, second in _EXCLUSIVE:
        if getattr(args, first) and getattr(args, second):
            raise LabError(f"--{first} and --{second} are mutually exclusive")
    charm = args.path or args.switch
    if not charm:
        raise LabError("refreshing a local charm requires either --path or --switch")
    config, resources = config_flags(args.config), pairs(args.resource)
    model.refresh(
        args.app, charm, args.base, config=config, resources=resources, force_base=args.force_base
    )
