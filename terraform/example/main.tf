# Three units on three nodes, with an application, TLS and a backup each night.

module "redis" {
  source = "./.."

  app_name           = "redis-k8s"
  model_uuid         = var.model_uuid
  units              = 3
  trust              = true
  constraints        = "arch=amd64 tags=anti-pod.app.kubernetes.io/name=redis-k8s,anti-pod.topology-key=kubernetes.io/hostname"
  resources          = { redis-image = "redis:7.2.17" }
  storage_directives = { database = "16G" }

  config = {
    applications-without-tls = join(",", var.applications_without_tls)

    backup-retention = "7, 30d"
    backup-schedule  = "0 2 * * *"
    cpu              = "1"
    enable-tls       = "true"
    memory           = "4G"
    volume-size      = "16G"
  }
}

# The application

resource "juju_application" "client" {
  model_uuid = var.model_uuid

  charm {
    name    = var.application.charm
    channel = var.application.channel
  }
}

resource "juju_integration" "client" {
  model_uuid = var.model_uuid

  application {
    name     = module.redis.provides["valkey-client"].name
    endpoint = module.redis.provides["valkey-client"].endpoint
  }

  application {
    name     = juju_application.client.name
    endpoint = var.application.endpoint
  }
}

# Certificates

resource "juju_application" "certificates" {
  model_uuid = var.model_uuid

  charm {
    name    = "self-signed-certificates"
    channel = "1/stable"
  }
}

resource "juju_integration" "certificates" {
  model_uuid = var.model_uuid

  application {
    name     = module.redis.requires["certificates"].name
    endpoint = module.redis.requires["certificates"].endpoint
  }

  application {
    name     = juju_application.certificates.name
    endpoint = "certificates"
  }
}

# Backups

resource "juju_secret" "s3_keys" {
  name       = "s3-keys"
  model_uuid = var.model_uuid

  value = {
    access-key = var.s3_keys.access_key
    secret-key = var.s3_keys.secret_key
  }
}

resource "juju_application" "s3" {
  model_uuid = var.model_uuid

  charm {
    name    = "s3-integrator"
    channel = "2/stable"
  }

  config = {
    bucket      = var.s3.bucket
    credentials = "secret:${juju_secret.s3_keys.secret_id}"
    endpoint    = var.s3.endpoint
    path        = "redis"
  }
}

resource "juju_access_secret" "s3_keys" {
  model_uuid   = var.model_uuid
  secret_id    = juju_secret.s3_keys.secret_id
  applications = [juju_application.s3.name]
}

resource "juju_integration" "s3" {
  model_uuid = var.model_uuid

  application {
    name     = module.redis.requires["s3-credentials"].name
    endpoint = module.redis.requires["s3-credentials"].endpoint
  }

  application {
    name     = juju_application.s3.name
    endpoint = "s3-credentials"
  }
}
