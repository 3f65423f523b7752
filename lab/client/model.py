"""The public ``Model`` class."""

import builtins
import itertools
import os
import re
import shutil
import sys
import tempfile
import time
from collections.abc import Collection, Mapping
from pathlib import Path
from typing import Any

from lab import images, sandbox, server_image
from lab.bases import BaseError, base_of, is_own, python_home
from lab.client.errors import ActionResult, LabError
from lab.client.faults import Faults
from lab.client.kubectl import Kubectl
from lab.client.paths import ROOT, cache, home
from lab.client.status import StatusQueries
from lab.packing import PackingError, add_compiled, pack, read_meta
from lab.programs import tools_dir

START_TIMEOUT_S = 60.0
APP_NAME = re.compile(r"[a-z][a-z0-9]*(-[a-z0-9]*[a-z][a-z0-9]*)*")
"""Source: https://github.com/juju/names, ``ApplicationSnippet``."""


def _python(base: str) -> str:
    """Return the base's Python environment, or raise ``PackingError``."""
    try:
        return str(python_home(base, cache()))
    except BaseError as e:
        raise PackingError(str(e)) from e


class Model(Kubectl, StatusQueries, Faults):
    """A handle on a model, which need not exist yet."""

    def __init__(self, name: str = "lab") -> None:
        super().__init__(name)

    @staticmethod
    def list() -> builtins.list[str]:
        """Return the names of all models, including dead ones that were not destroyed."""
        return sorted(path.name for path in home().iterdir()) if home().exists() else []

    # Applications.

    def deploy(
        self,
        charm_dir: Path | str,
        app: str | None = None,
        units: int = 1,
        config: Mapping[str, Any] | None = None,
        resources: Mapping[str, str] | None = None,
        settings: Mapping[str, Any] | None = None,
        base: str | None = None,
        trust: bool = False,
    ) -> None:
        """Deploy a charm, starting the model's controller if necessary.

        Args:
            charm_dir: the charm's source directory, a packed charm, or an unpacked one.
            app: application name; defaults to the charm's name.
            resources: by resource name, a file path or an image. An image is a recipe name (see
                ``lab.images``), a real image, a root file system directory, or ``/`` for the
                host's root. It defaults to the recipe matching ``upstream-source``, else the
                host's root. ``$IMAGE`` replaces the default image (see ``lab.server_image``).
            settings: model-wide settings, see ``lab.model.Settings``.
            base: such as ``ubuntu@24.04``; selects the Python for packing and for the charm
                container. Defaults to a packed charm's base, or to the lab's own interpreter.
            trust: grant full access to the Kubernetes API.

        Raises:
            LabError: the controller rejected the deployment.
            lab.images.ImageError: an image is unknown or could not be built.
            lab.packing.PackingError: the charm is invalid, or the base's Python is missing.
        """
        if app is not None and not APP_NAME.fullmatch(app):
            raise LabError(f'invalid application name "{app}"')
        packed = self._pack(Path(charm_dir), base or "")
        base = base_of(packed) if base is None else base
        python = _python(base)
        kept, made = self._resources(packed, resources or {})
        self.start(settings)
        self._request(
            "deploy",
            charm_dir=str(packed),
            app=app or "",
            units=units,
            config=dict(config or {}),
            resources=kept,
            images=made,
            base=base,
            python=python,
            trust=trust,
        )

    def start(self, settings: Mapping[str, Any] | None = None) -> None:
        """Start the controller unless it is running, and apply ``settings``."""
        if not self._is_reachable():
            tools_dir()
            self.dir.mkdir(parents=True, exist_ok=True)
            program = (
                f"import sys; sys.path.insert(0, {str(ROOT)!r}); from pathlib import Path; "
                f"from lab.controller import main; main(Path({str(self.dir)!r}))"
            )
            sandbox.start_controller(self.dir, [sys.executable, "-c", program])
            deadline = time.monotonic() + START_TIMEOUT_S
            while not self._is_reachable():
                log = self.dir / "controller.log"
                if time.monotonic() > deadline or not sandbox.is_running(self.dir):
                    text = log.read_text(errors="replace")[-2000:] if log.exists() else ""
                    raise LabError(f"the controller of {self.name} does not start:\n{text}")
                time.sleep(0.01)
        if settings:
            self.settings(settings)

    def settings(self, values: Mapping[str, Any]) -> None:
        """Change settings of the model, see ``lab.model.Settings``."""
        self._request("settings", values=dict(values))

    def _pack(self, source: Path, base: str) -> Path:
        charms = self.dir / "charms"
        for number in itertools.count():
            target = charms / str(number)
            if not target.exists():
                pack(source.absolute(), target, cache(), base)
                if os.environ.get("LAB_COMPILED") and is_own(base):
                    add_compiled(target, cache())
                return target
        raise AssertionError("unreachable")

    def _resources(
        self, charm_dir: Path, resources: Mapping[str, str], given: Collection[str] = ()
    ) -> tuple[dict[str, str], dict[str, Any]]:
        """Resolve a charm's resources; return their values and their images, both by name.

        Resources in ``given`` are already attached and get no default.
        """
        declared = read_meta(charm_dir).resources
        kept: dict[str, str] = {}
        made: dict[str, Any] = {}
        for name, value in resources.items():
            kept[name] = value
            kind = declared.get(name, {}).get("type")
            if kind == "file":
                kept[name] = self._store_file(name, value)
            elif kind == "oci-image":
                made[name] = server_image.for_resource(value).as_json()
        for name, spec in declared.items():
            source = str(spec.get("upstream-source") or "")
            if name not in (*kept, *given) and source and spec.get("type") == "oci-image":
                kept[name] = source
                if images.standing_for(source):
                    made[name] = server_image.for_resource(source).as_json()
        return kept, made

    def _store_file(self, name: str, path: str) -> str:
        """Copy a file resource into the model's directory and return its path."""
        folder = self.dir / "resources"
        folder.mkdir(parents=True, exist_ok=True)
        handle, kept = tempfile.mkstemp(prefix=f"{name}-", dir=folder)
        os.close(handle)
        shutil.copyfile(path, kept)
        return kept

    def add_unit(self, app: str, n: int = 1) -> builtins.list[str]:
        """Add units and return their names."""
        return self._request("add_unit", app=app, count=n)

    def remove_unit(self, app: str, n: int = 1) -> builtins.list[str]:
        """Scale down and return the departing units: the highest, or from Juju 4.1 the lowest."""
        return self._request("remove_unit", app=app, count=n)

    def scale_application(self, app: str, units: int) -> None:
        """Scale an application to the given number of units.

        Raises:
            LabError: there is no such application, or the number is negative.
        """
        found = self.status()["applications"].get(app)
        if found is None:
            raise LabError(f'application "{app}" not found')
        if units < 0:
            raise LabError("scale must be a positive integer")
        if units > found["scale"]:
            self.add_unit(app, units - found["scale"])
        elif units < found["scale"]:
            self.remove_unit(app, found["scale"] - units)

    def remove_application(self, app: str) -> None:
        """Remove an application, including its units and storage."""
        self._request("remove_application", app=app)

    def config(self, app: str, values: Mapping[str, Any] | None = None) -> dict[str, Any]:
        """Set options (``None`` resets one) and return the full configuration."""
        return self._request("config", app=app, values=dict(values) if values else None)

    def refresh(
        self,
        app: str,
        charm_dir: Path | str,
        base: str | None = None,
        config: Mapping[str, Any] | None = None,
        resources: Mapping[str, str] | None = None,
        force_base: bool = False,
    ) -> None:
        """Roll the pods of an application onto another revision of its charm.

        Args:
            charm_dir: see ``deploy``. A source directory is packed for the application's base.
            base: new base. By default the current base is kept, regardless of the charm's.
            config: options to set in the same step.
            resources: resources to attach in the same step; see ``deploy``.
            force_base: Juju 4 refuses a new base without it.
        """
        found = self.status()["applications"].get(app, {})
        kept_base = found.get("base", "") if base is None else base
        packed = self._pack(Path(charm_dir), kept_base)
        if unknown := sorted(set(resources or ()) - read_meta(packed).resources.keys()):
            raise LabError(f'unrecognized resource "{unknown[0]}"')
        attached = self._request("resources", app=app)["given"]
        kept, made = self._resources(packed, resources or {}, attached)
        self._request(
            "refresh",
            app=app,
            charm_dir=str(packed),
            resources=kept,
            images=made,
            base=kept_base,
            python=_python(kept_base),
            config=dict(config or {}),
            force_base=force_base,
        )

    def attach_resource(self, app: str, name: str, value: str) -> None:
        """Attach a resource (see ``deploy`` for the values) and roll the pods."""
        declared = self._request("resources", app=app)["types"]
        if name not in declared:
            raise LabError(f'application "{app}" has no resource "{name}"')
        if declared[name] == "oci-image":
            made = server_image.for_resource(value).as_json()
            self._request("attach_resource", app=app, name=name, value=value, image=made)
        else:
            kept = self._store_file(name, value)
            self._request("attach_resource", app=app, name=name, value=kept, image=None)

    def trust(self, app: str, trusted: bool = True) -> None:
        """Grant or revoke an application's full access to the Kubernetes API."""
        self._request("trust", app=app, trusted=trusted)

    def recreate_statefulset(self, app: str) -> None:
        """Recreate the StatefulSet like ``juju application-storage``, keeping the volumes."""
        self._request("recreate_statefulset", app=app)

    def run(
        self,
        unit: str,
        action: str,
        params: Mapping[str, Any] | None = None,
        timeout_s: float = 120,
    ) -> ActionResult:
        """Run an action and wait for its result.

        Raises:
            LabError: the action is unknown, has invalid parameters, or timed out.
        """
        found = self._request(
            "run",
            unit=unit,
            action=action,
            params=dict(params or {}),
            timeout_s=timeout_s,
            wait_s=timeout_s,
        )
        return ActionResult(**found)

    def integrate(self, first: str, second: str) -> str:
        """Relate two applications, each given as ``app`` or ``app:endpoint``."""
        return self._request("integrate", first=first, second=second)

    def remove_relation(self, first: str, second: str) -> None:
        """Remove the relation between two applications."""
        self._request("remove_relation", first=first, second=second)

    # User secrets.

    def add_secret(self, content: Mapping[str, str], name: str = "") -> str:
        """Create a user secret without grants and return its URI.

        The other secret methods accept either the URI or the name.
        """
        return self._request("add_secret", content=dict(content), name=name)

    def update_secret(self, secret: str, content: Mapping[str, str]) -> None:
        """Create a new revision of a user secret."""
        self._request("change_secret", secret=secret, content=dict(content), app="", granted=False)

    def grant_secret(self, secret: str, app: str) -> None:
        """Grant an application access to a user secret."""
        self._request("change_secret", secret=secret, content=None, app=app, granted=True)

    def remove_secret(self, secret: str) -> None:
        self._request("remove_secret", secret=secret)

    def destroy(self) -> None:
        """Kill the model's processes and delete its files."""
        self._kill_spawned()
        sandbox.destroy(self.dir)
        try:
            home().rmdir()
        except OSError:
            # The directory contains other models, or does not exist.
            return
