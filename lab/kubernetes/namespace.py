"""A model's Kubernetes namespace: the objects Juju creates, evictions and Service routing."""

import itertools
import secrets
import threading
import time
from collections.abc import Callable, Collection, Mapping, Set
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from lab import sandbox
from lab.families import in_family
from lab.kubernetes import budgets
from lab.kubernetes.api import PORT, Api
from lab.kubernetes.ca import make_ca, write_account
from lab.kubernetes.claims import Claims
from lab.kubernetes.kinds import Object
from lab.kubernetes.netfilter import Endpoint
from lab.kubernetes.nodes import Nodes
from lab.kubernetes.objects import NAME_LABEL, PLACEHOLDER, Objects, grace_of, is_expired
from lab.kubernetes.proxy import DQLITE_POLL_S, Proxy, Routes, Slice
from lab.kubernetes.quantities import requested_mb
from lab.kubernetes.runner import Runner
from lab.kubernetes.statefulsets import REVISION_LABEL, Revision, StatefulSets
from lab.kubernetes.webhook import Webhook
from lab.model import Application, Model, Storage, Unit
from lab.network import LOAD_BALANCERS, Network, NetworkError

_PROBE_INTERVAL_S = 1.0
_SCHEDULING_INTERVAL_S = 0.5
_PROBE_THREADS = 16


class Cluster:
    """Simulates the Kubernetes control plane and kube-proxy for one model."""

    def __init__(
        self,
        model: Model,
        network: Network,
        agents: Mapping[str, Runner],
        grow: Callable[[Storage, int], None],
    ) -> None:
        """Start the API server and the routing and probing threads."""
        self._model = model
        self._network = network
        self._agents = agents
        self.objects = Objects(model.lock, model.next_service_address)
        self.nodes = Nodes(model, self.objects)
        self.claims = Claims(model, self.objects, grow)
        self._sets = StatefulSets(model, self.objects, agents, self.changed)
        self._budgets = budgets.Controller()
        self._load_balancers = itertools.count(1)
        address = model.kubernetes_address
        ipv6_address = in_family(address, "ipv6")
        self._ca = make_ca(address, ("kubernetes.default.svc",), ipv6_address)
        self._tokens: dict[str, str] = {}
        self._dns_records: dict[str, tuple[str, ...]] = {}
        # Latest readiness probe result, by pod name and address.
        self._probed: dict[tuple[str, str], bool] = {}
        self._wake = threading.Event()
        self._applied: tuple[Routes, dict[str, Routes], str, str] | None = None
        self._node_numbers: dict[str, int] = {}  # By pod address.
        self._proxy = Proxy(lambda: model.settings, self._apply_routes)
        certificate = sandbox.RUN / "kube-apiserver.pem"
        certificate.write_text(self._ca.api)
        network.add_controller_address(address)
        self.api = Api(
            self.objects,
            address,
            certificate,
            namespace=lambda: self.namespace,
            account=self._account,
            is_trusted=self._is_trusted,
            changed=self.changed,
            before_list=self._wait_for_watch_cache,
            webhook=Webhook(lambda: model.settings.model_operator),
        )
        for work, name in ((self._route_loop, "endpoints"), (self._probe_loop, "kubelet")):
            threading.Thread(target=work, name=name, daemon=True).start()

    @property
    def namespace(self) -> str:
        return self._model.settings.namespace or self._model.name

    def apply_settings(self) -> None:
        """Apply the model's settings to the API address, the nodes and the routes."""
        address = self._model.kubernetes_address
        if address not in self.api.addresses:
            self._network.add_controller_address(address)
            self.api.listen(address)
        self.nodes.apply_settings()
        self.schedule_routing()

    def changed(self) -> None:
        """Reconcile after a change to an object or to an application's pod template."""
        with self._model.lock:
            self._end_deleted_pods()
            self._sets.roll()
            # Not left to the routing thread, which could merge this change with the next one.
            self._update_endpoints()
        self.schedule_routing()

    def _end_deleted_pods(self) -> None:
        pods = self.objects.of_kind("pods")
        for agent in self._agents.values():
            pod = pods.get(agent.unit.pod, {"metadata": {}, "spec": {}})
            if ("deletionTimestamp" in pod["metadata"] or is_expired(pod)) and agent.is_up:
                agent.delete_pod(graceful=True, hold_s=0.0, grace_s=grace_of(pod))

    # Objects created by Juju and the StatefulSet controller.

    def add_app(self, app: Application) -> None:
        """Create the StatefulSet and Services of a new application."""
        labels = {NAME_LABEL: app.name, "app.kubernetes.io/managed-by": "juju"}
        selector = {NAME_LABEL: app.name}
        with self._model.lock:
            self._tokens[app.name] = secrets.token_urlsafe(32)
            self._sets.add(app, self.namespace, labels)
            spec: Object = {
                "type": "ClusterIP",
                "clusterIP": app.service_ip,
                "selector": selector,
                "ports": [PLACEHOLDER],
            }
            headless = {**spec, "clusterIP": "None", "publishNotReadyAddresses": True, "ports": []}
            for name, each in ((app.name, spec), (f"{app.name}-endpoints", headless)):
                status = {"loadBalancer": {}}
                self.objects.make(
                    "services", self.namespace, name, labels, spec=each, status=status
                )
        self.schedule_routing()

    def drop_app(self, name: str) -> None:
        """Delete an application's Services, its StatefulSet and the objects that it owns."""
        with self._model.lock:
            for service in (name, f"{name}-endpoints"):
                self.objects.drop("services", service)
            self._sets.drop(name)
            self._tokens.pop(name, None)
        self.schedule_routing()

    def recreate_statefulset(self, app: Application) -> None:
        """Recreate an application's StatefulSet, orphaning its dependents."""
        with self._model.lock:
            self._sets.recreate(app.name)
            self.changed()

    def rewrite_statefulset(self, app: Application) -> None:
        """Update an application's StatefulSet, as Juju does when its own inputs change."""
        with self._model.lock:
            self._sets.rewrite(app.name)
            self.changed()

    def add_pod(self, unit: Unit) -> Revision:
        """Create a unit's Pod object and return its revision.

        Blocks, with the pod Pending, while no node takes it.
        """
        with self._model.lock:
            revision, is_made = self._sets.revision_for(unit), False
            while not (node := self.nodes.choose(unit, requested_mb(revision.pod_spec))):
                if not is_made:
                    self._make_pod(unit, revision, None)
                    self.schedule_routing()
                    is_made = True
                self._model.work.wait(_SCHEDULING_INTERVAL_S)
                if "deletionTimestamp" in self.objects.of_kind("pods")[unit.pod]["metadata"]:
                    revision, is_made = self._sets.revision_for(unit), False
            self._make_pod(unit, revision, node)
            return revision

    def _make_pod(self, unit: Unit, revision: Revision, node: str | None) -> None:
        unit.charm_dir, unit.charm_version = revision.charm_dir, revision.charm_version
        labels = {
            NAME_LABEL: unit.app,
            REVISION_LABEL: revision.name,
            "apps.kubernetes.io/pod-index": str(unit.number),
            "statefulset.kubernetes.io/pod-name": unit.pod,
        }
        spec: Object = {**revision.pod_spec, "volumes": self.claims.mount(unit, self.namespace)}
        status: Object = {"phase": "Pending", "conditions": []}
        if node is not None:
            spec["nodeName"] = node
            status["hostIP"] = self.nodes.addresses[node]
        owner = self._sets.owner(unit.app)
        pod = self.objects.make(
            "pods", self.namespace, unit.pod, labels, owner, spec=spec, status=status
        )
        if revision.annotations:
            pod["metadata"]["annotations"] = dict(revision.annotations)
        self._update_counts(self._ready_pods())

    def account_files(self, unit: Unit) -> Path | None:
        """Write the service account files; return their directory, or None without an API."""
        with self._model.lock:
            if self._model.settings.kube_api == "absent":
                return None
            directory = sandbox.RUN / "service-accounts" / unit.app
            write_account(directory, self._tokens[unit.app], self.namespace, self._ca)
            return directory

    def drop_pod(self, unit: Unit) -> None:
        """Delete a unit's Pod object."""
        self.objects.drop("pods", unit.pod)
        self.schedule_routing()

    def _account(self, token: str) -> str | None:
        with self._model.lock:
            known = self._tokens.items()
            return next((app for app, each in known if secrets.compare_digest(each, token)), None)

    def _is_trusted(self, name: str) -> bool | None:
        with self._model.lock:
            app = self._model.apps.get(name)
            if app is None or self._model.settings.kube_api == "forbidden":
                return None
            return app.trusted

    # Evictions.

    def evict(self, nodes: Collection[str]) -> dict[str, str]:
        """Try once to evict the nodes' pods; return the reason why each one remains."""
        # Probe outside the lock, because a pod may respond slowly.
        probed = {agent.unit.pod for agent in list(self._agents.values()) if agent.is_pod_ready()}
        staying: dict[str, str] = {}
        with self._model.lock:
            pods = self.objects.of_kind("pods")
            for agent in self._agents.values():
                pod = pods.get(agent.unit.pod)
                if pod is not None and pod["spec"].get("nodeName") in nodes:
                    staying[agent.unit.pod] = self._evict(agent, pod, probed & self._ready_pods())
        return staying

    def _evict(self, agent: Runner, pod: Object, ready: Set[str]) -> str:
        if not agent.is_up or agent.unit.life == "dead":
            return "it is starting or ending"
        self._update_counts(ready)
        found = self.objects.of_kind("poddisruptionbudgets").values()
        covering = [budget for budget in found if budgets.covers(budget, pod)]
        if len(covering) > 1:
            return "it has more than one PodDisruptionBudget"
        if covering and not budgets.allows(covering[0], agent.unit.pod in ready):
            return "its eviction would violate the pod's disruption budget"
        agent.delete_pod(graceful=True, hold_s=0.0)
        return "it is ending"

    def _update_counts(self, ready: Set[str]) -> None:
        """Update the pod counts in the status of StatefulSets and PodDisruptionBudgets."""
        self._sets.update_status(ready)
        pods = self.objects.of_kind("pods").values()
        replicas = {name: len(self._sets.ordinals(app)) for name, app in self._model.apps.items()}
        for name, budget in self.objects.of_kind("poddisruptionbudgets").items():
            status = self._budgets.status(budget, pods, ready, replicas)
            self.objects.set_part("poddisruptionbudgets", name, "status", status)

    # Service routing.

    def schedule_routing(self) -> None:
        """Schedule a route update, subject to the configured kube-proxy delays."""
        self._wake.set()

    def _route_loop(self) -> None:
        while True:
            self._wake.wait()
            self._wake.clear()
            with self._model.lock:
                for name, service in self.objects.of_kind("services").items():
                    self._update_ports(name, service)
                    self._update_load_balancer(name, service)
                self._update_endpoints()

    def _apply_routes(self, nodes: list[Routes]) -> None:
        """Give each pod the routes of its node, and all other clients those of the first."""
        mode, api = self._model.settings.kube_api, self._model.kubernetes_address
        routes = nodes[0]
        by_source = {
            address: nodes[number]
            for address, number in self._node_numbers.items()
            if number < len(nodes) and nodes[number] != routes
        }
        before, self._applied = self._applied, (routes, by_source, mode, api)
        if self._applied == before:
            return
        try:
            self._network.route(routes, by_source)
            (self._network.block if mode == "silent" else self._unblock)(None, api)
        except NetworkError as e:
            if before is None or before[0] != routes:
                text = f"Services lead nowhere: {e}"
                self._model.log.write("controller", "WARNING", "lab.kubernetes", text)

    def _unblock(self, _: None, address: str) -> None:
        self._network.unblock(address)

    def _probe_loop(self) -> None:
        """Probe pod readiness forever, in parallel so that a hung pod delays no other probe."""

        def probe(agent: Runner) -> None:
            key = (agent.unit.pod, agent.unit.address)
            if not self._is_started(agent):
                return
            is_ready = agent.is_pod_ready()
            if self._probed.get(key, True) != is_ready:
                self.schedule_routing()
            self._probed[key] = is_ready

        with ThreadPoolExecutor(_PROBE_THREADS, "probe") as pool:
            while True:
                list(pool.map(probe, list(self._agents.values())))
                time.sleep(_PROBE_INTERVAL_S)

    def _is_started(self, agent: Runner) -> bool:
        return agent.ready or bool(self._model.settings.probe_s)

    def _is_ready(self, agent: Runner) -> bool:
        """Return whether a pod should receive Service traffic."""
        unit = agent.unit
        started = self._is_started(agent)
        healthy = self._probed.get((unit.pod, unit.address), True)
        return bool(unit.address) and started and healthy and agent.is_up

    def _ready_pods(self) -> set[str]:
        return {agent.unit.pod for agent in self._agents.values() if self._is_ready(agent)}

    def _update_endpoints(self) -> None:
        """Refresh object statuses and DNS records, and tell kube-proxy. Needs the model's lock."""
        ready = self._ready_pods()
        addresses = self._update_pod_statuses(ready)
        self._update_counts(ready)
        mode, api = self._model.settings.kube_api, self._model.kubernetes_address
        slices = {
            "default/kubernetes": Slice({(api, PORT): []} if mode == "off" else {}, (mode, api))
        }
        services = self.objects.of_kind("services")
        for name, service in services.items():
            spec = service["spec"]
            pods = self.objects.selected(spec.get("selector", {}))
            readiness = {addresses[pod]: pod in ready for pod in pods if addresses.get(pod)}
            found = [
                at for at in readiness if readiness[at] or spec.get("publishNotReadyAddresses")
            ]
            if spec["clusterIP"] != "None":
                slices[name] = Slice(self._routes(service, found), readiness)
            self._update_dns(name, spec, found)
        for host in self._dns_records.keys() - set(map(self._model.service, services)):
            self._network.drop_name(host)
            del self._dns_records[host]
        numbers = {name: number for number, name in enumerate(self.nodes.addresses)}
        self._node_numbers = {
            each["ip"]: numbers[pod["spec"]["nodeName"]]
            for pod in self.objects.of_kind("pods").values()
            for each in pod["status"].get("podIPs", [])
            if "nodeName" in pod["spec"]
        }
        self._proxy.update(slices)

    def _wait_for_watch_cache(self) -> None:
        """Delay a list. MicroK8s answers it once its next poll has updated the watch cache."""
        if self._model.settings.proxy == "microk8s":
            time.sleep(-time.monotonic() % DQLITE_POLL_S)

    def _routes(self, service: Object, addresses: list[str]) -> Routes:
        routes: Routes = {}
        for port in service["spec"].get("ports", []):
            if port.get("protocol", "TCP") == "TCP":
                target = port.get("targetPort", port["port"])
                # Named target ports never match: the containers declare none.
                ends = [(at, target) for at in addresses] if isinstance(target, int) else []
                routes.update(dict.fromkeys(self._frontends(service, port), ends))
        return routes

    def _frontends(self, service: Object, port: Object) -> list[Endpoint]:
        """Return the ClusterIP, node port and load balancer addresses of a Service port."""
        found = [(service["spec"]["clusterIP"], port["port"])]
        if "nodePort" in port:
            found += [(address, port["nodePort"]) for address in self.nodes.addresses.values()]
        ingress = service["status"]["loadBalancer"].get("ingress", [])
        return found + [(each["ip"], port["port"]) for each in ingress]

    def _update_load_balancer(self, name: str, service: Object) -> None:
        """Assign an address to a LoadBalancer Service, or release it if the type changed."""
        settings = self._model.settings
        balancer = service["status"]["loadBalancer"]
        if service["spec"]["type"] != "LoadBalancer":
            balancer = {}
        elif not balancer and settings.load_balancer == "ok":
            address = str(LOAD_BALANCERS[next(self._load_balancers)])
            balancer = {"ingress": [{"ip": in_family(address, settings.families[0])}]}
        self.objects.set_part("services", name, "status", {"loadBalancer": balancer})

    def _update_pod_statuses(self, ready: Set[str]) -> dict[str, str]:
        """Update the status of all Pod objects; return their addresses by name."""
        addresses = {unit.pod: unit.address for unit in self._model.units()}
        containers = {each.unit.pod: each.container_statuses() for each in self._agents.values()}
        for name, pod in self.objects.of_kind("pods").items():
            address = addresses.get(name, "")
            is_ready = "True" if address and name in ready else "False"
            status: Object = {
                "phase": "Running" if address else "Pending",
                "conditions": [{"type": "Ready", "status": is_ready}],
            }
            if node := pod["spec"].get("nodeName"):
                status["hostIP"] = self.nodes.addresses[node]
            else:
                why = {"reason": "Unschedulable", "message": self.nodes.why_unschedulable()}
                status["conditions"].append({"type": "PodScheduled", "status": "False", **why})
            if address:
                status["containerStatuses"] = containers.get(name, [])
                status["podIP"] = address
                status["podIPs"] = [{"ip": each} for each in self._network.addresses_of(address)]
            self.objects.set_part("pods", name, "status", status)
        return addresses

    def _update_ports(self, name: str, service: Object) -> None:
        """Copy the ports opened by an application's units to its Service."""
        app = self._model.apps.get(name)
        if app is None:
            return
        opened = {port for unit in app.units.values() for port in unit.ports if "/" in port}
        ports = [
            {"name": f"{number}-{kind}", "protocol": kind.upper(), "port": int(number)}
            for number, _, kind in (port.partition("/") for port in sorted(opened))
        ]
        full = [{**port, "targetPort": port["port"]} for port in ports]
        wanted = full or [PLACEHOLDER]
        if app.opened_ports != opened or service["spec"]["ports"] == []:
            app.opened_ports = opened
            self.objects.set_ports(name, wanted)

    def _update_dns(self, name: str, spec: Object, ready: list[str]) -> None:
        """Update a Service's DNS record. The unit agents maintain ``APP-endpoints``."""
        headless = spec["clusterIP"] == "None"
        if headless and spec.get("publishNotReadyAddresses"):
            return
        wanted = tuple(sorted(ready)) if headless else (spec["clusterIP"],)
        host = self._model.service(name)
        if self._dns_records.get(host) != wanted:
            self._network.set_name(host, *wanted)
            self._dns_records[host] = wanted
