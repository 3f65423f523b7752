check-service:
  description: |
    Show whether Redis is running on this unit: its role, its replication link, and what the unit's
    Sentinel reports. Changes nothing.
  additionalProperties: false

status:
  description: |
    Show all units of the application, as a table and as JSON: role, replication link, lag, memory,
    version, and the state of each Sentinel. If the primary refuses writes, show why. Also show the
    progress of each full sync, the statuses in full, advice from the production checklist, this
    unit's charm version, and with trust how to roll back a refresh. Runs on any unit and changes
    nothing.
  additionalProperties: false

get-initial-admin-password:
  description: |
    Return the username and password of the Redis administrator. The user is "default", or "admin" if
    Redis has ever admitted clients without a password. Everyone with read access to the model can
    read the result, so prefer the key redis-password of the application's secret "credentials".
  additionalProperties: false

get-sentinel-password:
  description: |
    Return the password of the user "default" on Sentinel. Everyone with read access to the model can
    read the result, so prefer the key sentinel-password of the application's secret "credentials".
  additionalProperties: false

get-follower-credentials:
  description: |
    Return the credentials that a standby (another application of this charm) needs to replicate from
    this one: the keys for its replicate-from secret. The first call creates the user
    charmed-follower, which can replicate all data and, during a promotion, fence this application.
    Run it on the leader. Everyone with read access to the model can read the result.
  params:
    rotate:
      type: boolean
      default: false
      description: |
        Rotate the password. A standby stays connected, and needs the new password to reconnect.
  additionalProperties: false

revoke-follower-credentials:
  description: |
    Remove the user charmed-follower, which disconnects all standbys. They keep their data. Run it on
    the leader.
  additionalProperties: false

switchover:
  description: |
    Make another unit the primary without losing an acknowledged write. Run it on the leader.
    Writes usually pause for less than three seconds.
  params:
    unit:
      type: string
      description: |
        The unit to become primary, such as redis-k8s/2. By default the charm chooses a replica
        that is in sync.
  additionalProperties: false

force-failover:
  description: |
    Promote a unit although another one may have writes that it lacks. Use it when the status says
    that the application waits for a unit that will not return. Without confirm=true it changes
    nothing, compares the units, and says what may be lost.
  params:
    unit:
      type: string
      description: |
        The unit to promote, such as redis-k8s/2. Its data replaces that of all other units. By
        default it is the unit that Sentinel has chosen, unless another unit that answers may have
        writes that it lacks: then you must choose. If Sentinel has chosen none, it is the unit with
        the newest data.
    confirm:
      type: boolean
      default: false
      description: Accept the loss.
  additionalProperties: false

follow:
  description: |
    Make this application a standby of the source in the replicate-from option. Run it on the leader.
    It is needed if the application has data, after a promotion, after a replicated command has
    failed, and to accept a source that may have lost writes.
  params:
    replace-data:
      type: boolean
      default: false
      description: |
        Confirm that the source's data replaces all data of this application. If an object store is
        related, the current data is backed up first.
    skip-backup:
      type: boolean
      default: false
      description: |
        Do not back up the current data first. The change cannot be undone.
  additionalProperties: false

promote-to-primary:
  description: |
    Promote this standby: stop replicating from the source, and accept writes. Run it on the leader.
    It fences the source, waits for its last write, and leaves it fenced. If the source cannot be
    fenced, its writers must have stopped. The result "lost" is "nothing" only if the fence and the
    last write were verified.
  params:
    force:
      type: boolean
      default: false
      description: |
        Promote even if the source is unreachable or cannot be fenced. Its last writes may be lost.
        This also makes an application writable again that was fenced when its standby was promoted.
  additionalProperties: false

pre-refresh-check:
  description: |
    Prepare a refresh. Fails unless all units are in sync and no other change is in progress. Switches
    the primary to the unit that is refreshed last, so that the refresh needs only one switchover, and
    returns which images can read the data and until when a rollback is possible. It also warns if
    the refresh does not wait for syncs (without trust), or erases the data (one unit without
    persistence). Run it on the leader.
  additionalProperties: false

resume-refresh:
  description: |
    Resume a refresh that pause-after-unit-refresh has paused: all remaining units with "first", the
    next unit with "all". Run it on the highest-numbered unit. It needs trust.
  params:
    check-health-of-refreshed-units:
      type: boolean
      default: true
      description: |
        If false, refresh the next pod even if a refreshed unit is not running or cannot take over yet.
        This can lose data.
  additionalProperties: false

force-refresh-start:
  description: |
    Let a refresh continue from its first unit to the second even if a check fails. Set at least one
    parameter to false. This can lose data. Runs on any unit, and needs trust.
  params:
    check-workload-container:
      type: boolean
      default: true
      description: Fail unless Redis and Sentinel answer on the refreshed unit.
    check-compatibility:
      type: boolean
      default: true
      description: |
        Fail unless the refreshed unit has synced the data and can take over.
    run-pre-refresh-checks:
      type: boolean
      default: true
      description: Fail unless the other units agree on a primary and are in sync.
  additionalProperties: false

start-empty:
  description: |
    Start with an empty database after every unit has lost its data. Run it on the leader when the
    application status asks for it. Fails while any unit has data or is unreachable. To attach the old
    volumes instead, see docs/how-to/back-up.md#all-volumes-are-lost.
  params:
    application:
      type: string
      description: |
        The application name, to confirm that its data is permanently deleted.
  required: [application]
  additionalProperties: false

repair-data:
  description: |
    Truncate this unit's append-only file where it is corrupt. Run it on the unit whose status asks
    for it. All writes from that point on are lost; the removed bytes are kept in the damaged-log
    directory on the volume. If nothing is readable, all files move there, and the unit is empty.
    It is refused if another unit has more.
  params:
    bytes:
      type: integer
      description: |
        The number of bytes to truncate, as shown in the status, as confirmation.
  required: [bytes]
  additionalProperties: false

choose-data:
  description: |
    Decide about data of another deployment on this unit's volume. Run it on the unit whose status
    asks for it. Without confirm, it only says what would be deleted. See
    docs/how-to/back-up.md#restore-from-volume-snapshots.
  params:
    keep:
      type: string
      enum: [volume, application]
      description: |
        "volume" checks that this volume's data loads, restarts all units with it, and deletes the
        application's.
        "application" deletes this volume's data, and the unit syncs from the primary.
    confirm:
      type: boolean
      default: false
      description: |
        Confirm that the other data is permanently deleted.
  required: [keep]
  additionalProperties: false

create-backup:
  description: |
    Back up all data to the related object store. Runs on any unit, and prefers a replica as the
    source. The action returns after ten seconds, or up to 30 if a base backup is running. The backup
    continues, and the unit status shows its progress.
  additionalProperties: false

cancel-backup:
  description: |
    Cancel the backup that is running on this unit, or a restore that is still downloading its backup.
    Fails if it is too late to cancel.
  additionalProperties: false

list-backups:
  description: |
    List the backups in the related object store, newest first, each with its application, size and
    number of keys. With continuous backup, also list the recovery windows (the result "periods"), the
    gaps between them, and when FLUSHALL and FLUSHDB ran. "restore-tests" has the latest restore test of
    each application. Runs on any unit.
  params:
    output:
      type: string
      enum: [table, json]
      default: table
      description: |
        The output format.
  additionalProperties: false

restore:
  description: |
    Replace all data with a backup, or recover to a point in time. Run it on the leader. The current
    data is backed up first, and the action returns that backup's name. It returns within about 30
    seconds. A longer restore continues in the background, and the leader's status shows its progress.
    Clients stay connected, but cannot write while the primary loads the data.
  params:
    backup-id:
      type: string
      minLength: 1
      description: |
        A name that list-backups shows, or that of any RDB file stored next to the backups. With
        restore-to-time it is optional, and names the base backup from which writes are replayed.
    restore-to-time:
      type: string
      description: |
        The target of a point-in-time recovery: a timestamp within a recovery window that list-backups
        shows, such as "2026-07-20 12:30:00" (UTC) or 2026-07-20T14:30:00.250+02:00; or latest. The
        time that list-backups shows for a FLUSHALL or FLUSHDB restores every write before that
        command. The continuous-backup option must have been on at that time.
    timeline:
      type: string
      description: |
        With restore-to-time, a timeline that list-backups shows: that of another application, or an
        earlier one for latest. By default, the timeline of this application that covers the target
        time.
    skip-backup:
      type: boolean
      default: false
      description: |
        Do not back up the current data first. The restore cannot be undone. Use it if the object
        store is full, or its credentials are read-only.
    dry-run:
      type: boolean
      default: false
      description: |
        Test the restore: download, replay and verify the data, but replace nothing and store nothing.
        Reports keys, size (bytes) and duration (seconds). If that takes more than ten seconds, the
        leader's status and the log show them.
    allow-failed-commands:
      type: boolean
      default: false
      description: |
        With restore-to-time, continue if replayed commands return an error, and report how many did.
        Use it for a command that failed on the primary too, such as BF.ADD to a full filter. Any
        other failed command means that a write is missing.
  additionalProperties: false

rotate-passwords:
  description: |
    Give users new random passwords. Run it on the leader. The action returns immediately; the old
    passwords stay valid until every unit uses the new ones, which takes seconds. Connected clients
    stay connected. The application status shows the progress.
  params:
    user:
      type: string
      description: |
        One of default, sentinel-default, operator, replication, sentinel, peers, exporter. By
        default, all of them except those that the system-users option sets. Or the user of a related
        application, such as relation-3 or, for valkey-client, relation-3-REQUEST: its old password
        stays valid until all units of that application use the new one.
    revoke:
      type: boolean
      default: false
      description: |
        For the leaked password of a related application: end all earlier passwords of the user at
        once, and close its connections. The application fails until it has read the new password.
    client-certificate:
      type: boolean
      default: false
      description: |
        Replace the certificate that the units present to each other with tls-auth-clients, instead
        of passwords. Each Sentinel restarts three times, one at a time. The old certificate is then
        refused for new connections.
  additionalProperties: false
