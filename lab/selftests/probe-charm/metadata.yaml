name: probe
summary: A scriptable charm for testing the lab.
description: Every hook runs the shell command that the test has configured for it.
containers:
  one:
    resource: one-image
    mounts:
      - storage: data
        location: /srv/data
  two:
    resource: one-image
storage:
  data:
    type: filesystem
    location: /srv/data
  more:
    type: filesystem
    multiple:
      range: 0-
resources:
  one-image:
    type: oci-image
  text:
    type: file
    filename: text.txt
peers:
  peers:
    interface: probe-peers
provides:
  downstream:
    interface: probe
requires:
  upstream:
    interface: probe
