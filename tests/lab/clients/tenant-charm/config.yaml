options:
  reads-address:
    type: string
    default: always
    description: |
      When the workload gets the address: "always"; "with-secret", when the user is created or any
      secret changes, like the 12-factor charms; or "once", when the user is created.
