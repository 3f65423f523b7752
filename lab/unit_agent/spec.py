"""Builds the pod spec for a unit."""

from pathlib import Path

from lab.kubernetes.quantities import memory_mb
from lab.model import Unit
from lab.pods import JUJU_UID, ContainerSpec, Mount, PodSpec
from lab.tools import TOOLS
from lab.unit_agent.environment import kubernetes_env
from lab.unit_agent.state import Host


def pod_spec(host: Host, unit: Unit) -> PodSpec:
    """Schedule a unit's next pod and return its spec. Blocks until a node is available."""
    model = host.model
    revision = host.cluster.add_pod(unit)
    storages = [s for s in model.storages.values() if s.unit == unit.name]
    for storage in storages:
        host.volume(storage).attach()
    volumes = {s.id: host.volume(s).path for s in storages}
    containers = tuple(
        ContainerSpec(
            name,
            tuple(
                Mount(volumes[storage.id], mount.location)
                for mount in mounts
                for storage in storages
                if storage.name == mount.storage
            ),
            {
                **kubernetes_env(model),
                **(revision.images[resource].env if resource in revision.images else {}),
            },
            index,
            revision.images.get(resource),
            memory_mb(revision.container_resources.get(name, {}), "limits"),
        )
        for index, (name, mounts) in enumerate(revision.meta.containers.items())
        for resource in [revision.meta.images.get(name, "")]
    )
    return PodSpec(
        name=unit.pod,
        app=unit.app,
        model=model.name,
        hosts=(unit.host,),
        containers=containers,
        charm_dir=Path(revision.charm_dir),
        python_dir=Path(revision.python),
        tools=TOOLS,
        mounts=tuple(Mount(volumes[s.id], s.location) for s in storages),
        log_dir=host.model_dir / "logs" / unit.pod,
        account=host.cluster.account_files(unit),
        memory_mb=model.settings.memory_mb,
        charm_uid=JUJU_UID if revision.meta.is_non_root else 0,
        boot_id=host.cluster.nodes.boot_id(unit),
    )
