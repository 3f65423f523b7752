package backup

import "filippo.io/age"

// Keys returns the keys of backups, with which continuous backup is encrypted too.
func Keys() ([]age.Identity, error) { return backupKeys() }
