resource "juju_application" "redis" {
  name       = var.app_name
  model_uuid = var.model_uuid

  charm {
    name     = "redis-k8s"
    base     = var.base
    channel  = var.channel
    revision = var.revision
  }

  config             = var.config
  constraints        = var.constraints
  resources          = var.resources
  storage_directives = var.storage_directives
  trust              = var.trust
  units              = var.units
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
