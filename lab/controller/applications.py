"""Request handlers for the application lifecycle."""

from dataclasses import replace
from pathlib import Path
from typing import Any

from lab.controller.requests import Requests
from lab.images import Image
from lab.model import ModelError, Settings
from lab.packing import read_meta


class Applications(Requests):
    """Handlers for settings, applications, relations, actions and user secrets."""

    def op_settings(self, values: dict[str, Any]) -> None:
        with self.model.lock:
            settings = self.model.settings
            wanted = replace(settings)
            wanted.update(values)
            if self.model.apps:
                _check_change(settings, wanted)
            settings.update(values)
            network = self.controller.network
            network.namespace = settings.namespace or self.model.name
            network.cluster_domain = settings.cluster_domain
            network.node_domain = settings.node_domain
            network.upstream = settings.upstream
            network.dns_appear_s = settings.dns_appear_s
            network.dns_vanish_s = settings.dns_vanish_s
            network.dns_cache_s = settings.dns_cache_s
            network.dns_mode = settings.dns_mode
            network.reuse_addresses = settings.reuse_addresses
            network.set_families(settings.families)
            network.configure_resolver()
            self.controller.cluster.apply_settings()

    def op_deploy(
        self,
        charm_dir: str,
        app: str,
        units: int,
        config: dict,
        resources: dict,
        base: str,
        python: str,
        images: dict[str, dict[str, Any]],
        trust: bool,
    ) -> None:
        """Create an application and start its units."""
        meta = read_meta(Path(charm_dir))
        with self.model.lock:
            name = app or meta.name
            found = self.model.add_app(name, charm_dir, meta, config, resources)
            found.base, found.python = base, python
            found.images = {key: Image.from_json(image) for key, image in images.items()}
            found.trusted = trust
            self.controller.cluster.add_app(found)
            self.controller.start_agents(self.model.add_units(name, units))

    def op_add_unit(self, app: str, count: int) -> list[str]:
        with self.model.lock:
            units = self.model.add_units(app, count)
            self.controller.start_agents(units)
            return [unit.name for unit in units]

    def op_remove_unit(self, app: str, count: int) -> list[str]:
        """Scale down and return the departing units: the highest, or from Juju 4.1 the lowest."""
        return [unit.name for unit in self.model.scale_down(app, count)]

    def op_remove_application(self, app: str) -> None:
        """Mark all relations and units as dying. The application is deleted after them.

        Juju 3.6 marks the units in a later job, ``cleanupUnitsForDyingApplication``.
        """
        model = self.model
        with model.lock:
            model.remove_app(app)
            units = list(model.app(app).units.values())

            def clean_up() -> None:
                with model.lock:
                    for unit in units:
                        model.set_dying(unit)

            if model.settings.cleanup_delay_s:
                self.controller.call_later(model.settings.cleanup_delay_s, clean_up)
            else:
                clean_up()

    def op_config(self, app: str, values: dict[str, Any] | None) -> dict[str, Any]:
        """Apply any given options and return the full configuration."""
        if values:
            self.model.set_config(app, values)
        with self.model.lock:
            found = self.model.app(app)
            return {**dict.fromkeys(found.meta.config), **found.settings()}

    def op_trust(self, app: str, trusted: bool) -> None:
        with self.model.lock:
            found = self.model.app(app)
            if found.trusted != trusted:
                self.model.trust(app, trusted)
                self.controller.cluster.rewrite_statefulset(found)

    def op_recreate_statefulset(self, app: str) -> None:
        """Replace the StatefulSet of an application, and keep its pods."""
        with self.model.lock:
            self.controller.cluster.recreate_statefulset(self.model.app(app))

    def op_refresh(
        self,
        app: str,
        charm_dir: str,
        resources: dict,
        images: dict[str, dict[str, Any]],
        base: str,
        python: str,
        config: dict,
        force_base: bool,
    ) -> None:
        """Roll all pods of an application onto another charm, and attach ``resources``.

        No version of Juju compares the base with the manifest of a local Kubernetes charm.
        Source: Juju 3.6, ``validateSetCharmConfig`` in state/application.go; Juju 4.0 and 4.1,
        ``validateCharmBaseCompatibility`` in domain/application/service/application.go.
        """
        meta = read_meta(Path(charm_dir))
        with self.model.lock:
            found = self.model.app(app)
            changes_base = base and found.base and base != found.base
            if changes_base and not (force_base or self.model.settings.is_juju_3):
                raise ModelError(
                    f'cannot set charm "local:{meta.name}": refreshing application from base '
                    f'"{found.base}" to "{base}" (incompatible base)'
                )
            self.model.refresh(app, charm_dir, meta, config)
            found.base, found.python = base, python
            found.resources.update(resources)
            found.images.update({name: Image.from_json(each) for name, each in images.items()})
            self.controller.cluster.rewrite_statefulset(found)

    def op_resources(self, app: str) -> dict[str, Any]:
        """Return the declared resource ``types`` and the attached resources (``given``)."""
        with self.model.lock:
            found = self.model.app(app)
            types = {name: spec.get("type") for name, spec in found.meta.resources.items()}
            return {"types": types, "given": sorted(found.resources)}

    def op_attach_resource(
        self, app: str, name: str, value: str, image: dict[str, Any] | None
    ) -> None:
        """Attach a resource and roll the application's pods."""
        with self.model.lock:
            found = self.model.app(app)
            found.resources[name] = value
            if image is not None:
                found.images[name] = Image.from_json(image)
            found.charm_version += 1
            self.controller.cluster.rewrite_statefulset(found)

    def op_run(
        self, unit: str, action: str, params: dict[str, Any], timeout_s: float
    ) -> dict[str, Any]:
        """Run an action and wait for its result."""
        model = self.model
        with model.lock:
            queued = model.add_action(unit, action, params)
            done = model.seen.wait_for(lambda: queued.status != "pending", timeout_s)
            if not done:
                raise ModelError(f"action {action} on {unit} still runs after {timeout_s:g} s")
            return {
                "status": queued.status,
                "results": queued.results,
                "message": queued.message,
                "log": queued.log,
            }

    def op_integrate(self, first: str, second: str) -> str:
        relation = self.model.relations.integrate(first, second)
        return " ".join(f"{app}:{end.name}" for app, end in relation.ends.items())

    def op_remove_relation(self, first: str, second: str) -> None:
        self.model.relations.end(first, second)

    def op_add_secret(self, content: dict[str, str], name: str) -> str:
        return f"secret:{self.model.secrets.add_user_secret(content, name)}"

    def op_change_secret(
        self, secret: str, content: dict[str, str] | None, app: str, granted: bool
    ) -> None:
        """Update the content or the grants of a user secret."""
        self.model.secrets.update_user_secret(secret, content, app, granted)

    def op_remove_secret(self, secret: str) -> None:
        self.model.secrets.remove_user_secret(secret)


def _check_change(settings: Settings, wanted: Settings) -> None:
    """Reject settings that would invalidate the addresses or nodes of existing pods."""
    if wanted.ip_families != settings.ip_families:
        raise ModelError("setting 'ip_families' cannot change in a model with applications")
    if wanted.nodes < settings.nodes:
        raise ModelError("setting 'nodes' cannot be lowered in a model with applications")
