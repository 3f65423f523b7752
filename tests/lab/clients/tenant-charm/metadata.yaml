name: tenant
summary: A test application that requests a user for its key prefix.
description: |
  Requires valkey_client, and restarts its workload when the response changes.
  helpers/tenants.py adds the requirer version under test and the shop charm's workload.
containers:
  app:
    resource: app-image
resources:
  app-image:
    type: oci-image
    description: Any image with python3.
requires:
  valkey:
    interface: valkey_client
