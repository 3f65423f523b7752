resource "juju_application" "redis" {
  name       = var.app_name
  model_uuid = var.model_uuid

  charm {
    name     = var.charm_name
    base     = var.base
    channel  = var.channel
    revision = var.revision
  }

  config             = var.config
  constraints        = var.constraints
  storage_directives = var.storage_directives
  trust              = var.trust
  units              = var.units

  # The provider crashes on an image name without a slash. library/redis is the same image as redis.
  resources = var.resources == null ? null : {
    for name, value in var.resources : name => value == null ? null : replace(value, "/^[a-z][^/]*$/", "library/$0")
  }

  lifecycle {
    # The provider would destroy the application and its volumes, also after a `juju set-constraints`.
    ignore_changes = [constraints, storage_directives]
  }
}

check "constraints" {
  assert {
    condition     = var.constraints == null || var.constraints == juju_application.redis.constraints
    error_message = "A change of constraints is not applied, since it would destroy the application and its volumes. Use juju set-constraints, and set the variable to what the application has: ${jsonencode(juju_application.redis.constraints)}."
  }
}

check "storage_directives" {
  assert {
    condition     = jsonencode(coalesce(var.storage_directives, {})) == jsonencode(coalesce(juju_application.redis.storage_directives, {}))
    error_message = "A change of storage_directives is not applied, since it would destroy the application and its volumes. Grow the volumes with the option volume-size, and set the variable back to ${jsonencode(juju_application.redis.storage_directives)}."
  }
}

resource "juju_offer" "endpoint" {
  for_each = toset(var.offered_endpoints)

  name             = "${var.app_name}-${each.value}"
  model_uuid       = var.model_uuid
  application_name = juju_application.redis.name
  endpoints        = [each.value]

  lifecycle {
    precondition {
      condition     = contains(concat(local.provides, local.requires), each.value)
      error_message = "offered_endpoints: the charm has no endpoint ${each.value}."
    }
  }
}
