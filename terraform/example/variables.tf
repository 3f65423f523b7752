variable "application" {
  description = "The charm on Charmhub that uses Redis, and its endpoint of the interface valkey_client."
  type        = object({ charm = string, channel = string, endpoint = string })
}

variable "model_uuid" {
  description = "UUID of a model on a Kubernetes cluster with three nodes or more."
  type        = string
}

variable "s3" {
  description = "Where backups go. The bucket must exist."
  type        = object({ endpoint = string, bucket = string })
}

variable "s3_keys" {
  description = "The keys of the bucket. Terraform keeps them in its state."
  type        = object({ access_key = string, secret_key = string })
  sensitive   = true
}

variable "applications_without_tls" {
  description = "Client applications whose charms cannot use TLS, such as the 12-factor charms."
  type        = list(string)
  default     = []
}
