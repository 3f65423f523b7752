variable "app_name" {
  description = "Name of the application. A change destroys the application and creates it anew."
  type        = string
  default     = "redis-k8s"
  nullable    = false
}

variable "base" {
  description = "Base of the charm: ubuntu@26.04. Null leaves the choice to Juju."
  type        = string
  default     = null
}

variable "channel" {
  description = "Channel of the charm on Charmhub."
  type        = string
  default     = "latest/edge"
  nullable    = false
}

variable "charm_name" {
  description = "Name of the charm on Charmhub. A change destroys the application and creates it anew."
  type        = string
  default     = "redis-k8s"
  nullable    = false
}

variable "config" {
  description = "Options of the charm, by their names in config.yaml, such as memory and cpu."
  type        = map(string)
  default     = {}
}

variable "constraints" {
  description = "Constraints of Juju, at creation. A later change is ignored with a warning, since it would destroy the application."
  type        = string
  default     = null
}

variable "model_uuid" {
  description = "UUID of a model on Kubernetes. A change destroys the application and creates it anew."
  type        = string
  nullable    = false
}

variable "offered_endpoints" {
  description = "Endpoints to offer to other models, each under the name APP-ENDPOINT."
  type        = list(string)
  default     = []
  nullable    = false
}

variable "resources" {
  description = "Resources by name: an image or a revision for redis-image, a revision for a file."
  type        = map(string)
  default     = {}
}

variable "revision" {
  description = "Revision of the charm. Null takes the newest of the channel."
  type        = number
  default     = null
}

variable "storage_directives" {
  description = "Size or pool of the storage database, at creation. The default is 1 GiB, and the option volume-size grows it. A later change is ignored with a warning, since it would destroy the application."
  type        = map(string)
  default     = {}
}

variable "trust" {
  description = "Whether the charm may manage the Kubernetes cluster, as with juju trust."
  type        = bool
  default     = false
}

variable "units" {
  description = "Number of units. Failover needs three or more; use an odd number."
  type        = number
  default     = 1
}
