output "application" {
  description = "The whole juju_application."
  value       = juju_application.redis
}

output "offers" {
  description = "The offer of each of offered_endpoints, by endpoint."
  value = {
    for endpoint, offer in juju_offer.endpoint :
    endpoint => { kind = "offer", url = offer.url }
  }
}

output "provides" {
  description = "The endpoints that the charm provides, by name."
  value = {
    for endpoint in local.provides :
    endpoint => { kind = "endpoint", name = juju_application.redis.name, endpoint = endpoint }
  }
}

output "requires" {
  description = "The endpoints that the charm requires, by name."
  value = {
    for endpoint in local.requires :
    endpoint => { kind = "endpoint", name = juju_application.redis.name, endpoint = endpoint }
  }
}
