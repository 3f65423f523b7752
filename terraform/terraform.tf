terraform {
  required_version = ">= 1.6"

  required_providers {
    juju = {
      source = "juju/juju"
      # No upper bound: Juju 4 needs the provider 2.0.
      version = ">= 1.0.0"
    }
  }
}
