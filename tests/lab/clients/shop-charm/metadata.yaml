name: shop
summary: An application that writes to Redis, for tests.
description: |
  Passes the URL from the redis library to its workload, and restarts the workload when the URL
  changes. helpers/shops.py adds the library version under test.
containers:
  app:
    resource: app-image
resources:
  app-image:
    type: oci-image
    description: Any image with python3.
requires:
  redis:
    interface: redis
