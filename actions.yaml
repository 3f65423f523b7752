check-service:
  description: |
    Show whether Redis serves on this unit: its role, its replication link, and what the Sentinel
    beside it reports. Changes nothing.
  additionalProperties: false

status:
  description: |
    Show all units of the application, as a table and as JSON: role, replication link, lag, memory,
    version, and the state of each Sentinel. Runs on any unit and changes nothing.
  additionalProperties: false

get-initial-admin-password:
  description: |
    Return the user name and password of the administrator of Redis. The user is "default", or
    "admin" while the option applications-without-password opens Redis to clients without one.
  additionalProperties: false

get-sentinel-password:
  description: Return the password of the user "default" on Sentinel.
  additionalProperties: false

get-follower-credentials:
  description: |
    Return what another application of this charm needs to follow this one: the keys of the secret for
    its option replicate-from. The first call creates the user charmed-follower, which may copy all data
    and, for a promotion, hold the writes of this application. Run it on the leader.
  params:
    rotate:
      type: boolean
      default: false
      description: |
        Replace the password. A follower keeps its link, and needs the new password for the next one.
  additionalProperties: false

revoke-follower-credentials:
  description: |
    Remove the user charmed-follower, which ends the links of all followers. They keep their data. Run
    it on the leader.
  additionalProperties: false

switchover:
  description: |
    Make another unit the primary without losing an acknowledged write. Run it on the leader.
    Writes pause for about half a second.
  params:
    unit:
      type: string
      description: |
        The unit to become primary, such as redis-k8s/2. By default the charm chooses a replica
        that is in sync.
  additionalProperties: false

follow:
  description: |
    Follow the source that the option replicate-from names. Run it on the leader. It is needed if the
    application has data, after a promotion, after a replicated command has failed, and to accept a
    source that may have lost writes.
  params:
    replace-data:
      type: boolean
      default: false
      description: |
        Confirm that the data of the source replace all data of this application. If a store is
        related, they are saved as a backup first.
    skip-backup:
      type: boolean
      default: false
      description: |
        Do not save the present data first, so there is no way back.
  additionalProperties: false

promote-to-primary:
  description: |
    Stop following the source, and accept writes. Run it on the leader. It fences the source, waits
    for its last write, and leaves it fenced. If the source cannot be fenced, its writers must have
    stopped. The result "lost" is "nothing" only if the fence and the last write were verified.
  params:
    force:
      type: boolean
      default: false
      description: |
        Go on although the source is gone, or cannot be held. Its last writes may be lost. This also
        makes an application serve again that holds its writes for a promoted follower.
  additionalProperties: false

pre-refresh-check:
  description: |
    Prepare a refresh. Fails unless all units are in sync and no other change is in progress. Makes
    the unit that is refreshed last the primary, so that the refresh needs one handover only, and
    returns which images can read the data and until when a rollback is possible. Run it on the
    leader.
  additionalProperties: false

resume-refresh:
  description: |
    Go on with a refresh that pause-after-unit-refresh has paused: with "first" to its end, with
    "all" by one unit. Run it on the highest unit. It needs trust.
  params:
    check-health-of-refreshed-units:
      type: boolean
      default: true
      description: |
        If false, release the next pod although a refreshed unit does not run or lacks the data.
        This can lose data.
  additionalProperties: false

force-refresh-start:
  description: |
    Let a refresh go from its first unit to the second although a check fails. Set at least one
    parameter to false. This can lose data. Runs on any unit, and needs trust.
  params:
    check-workload-container:
      type: boolean
      default: true
      description: Fail unless Redis and Sentinel answer on the refreshed unit.
    check-compatibility:
      type: boolean
      default: true
      description: Fail unless the refreshed unit has shown that it can read the data, by copying it.
    run-pre-refresh-checks:
      type: boolean
      default: true
      description: Fail unless the other units agree on a primary and are in sync.
  additionalProperties: false

start-empty:
  description: |
    Start with an empty database after every unit has lost its data. Run it on the leader when the
    status of the application asks for it. Fails while any unit has data or does not answer. To
    attach the old volumes instead, see the guide on storage.
  params:
    application:
      type: string
      description: The name of the application, to confirm that its data is deleted for good.
  required: [application]
  additionalProperties: false

repair-data:
  description: |
    Cut off the damaged end of the append-only file of this unit. Run it on the unit whose status
    asks for it. All writes from the damage on are lost; the bytes are kept in the folder
    damaged-log on the volume.
  params:
    bytes:
      type: integer
      description: How many bytes to cut off, as shown in the status, to confirm it.
  required: [bytes]
  additionalProperties: false

create-backup:
  description: |
    Store a copy of all data in the related object store. Runs on any unit, and copies a replica. After
    ten seconds the action returns; the backup goes on, and the status of the unit shows it.
  additionalProperties: false

cancel-backup:
  description: |
    Cancel the backup that this unit makes, or a restore that still fetches its backup. Fails if it is
    too late for that.
  additionalProperties: false

list-backups:
  description: |
    List the backups in the related object store, the newest first, each with its application, size and
    number of keys. With continuous backup, also list the periods that can be restored, the holes between
    them, and when FLUSHALL and FLUSHDB ran. Runs on any unit.
  params:
    output:
      type: string
      enum: [table, json]
      default: table
      description: The form of the list.
  additionalProperties: false

restore:
  description: |
    Replace all data by a backup, or by the data of a point in time. Run it on the leader. What is there
    now is saved as a backup first, whose name the action returns. It waits ten seconds for the restore,
    and before that up to 20 for a base backup in progress. The restore then continues, and the status of
    the leader shows it. Clients stay connected, and cannot write while the primary loads it.
  params:
    backup-id:
      type: string
      minLength: 1
      description: |
        A name that list-backups shows, or that of any RDB file beside the backups. With restore-to-time it
        is optional, and names the backup from which the writes are played back.
    restore-to-time:
      type: string
      description: |
        A time within a period that list-backups shows, such as "2026-07-20 12:30:00" (UTC) or
        2026-07-20T14:30:00.250+02:00; or latest. The time that list-backups shows for a FLUSHALL or
        FLUSHDB restores every write before that command. Needs the option continuous-backup to have
        been on at that time.
    timeline:
      type: string
      description: |
        With restore-to-time, a timeline that list-backups shows: that of another application, or an
        earlier one for latest. Without it the time decides, among the timelines of this application.
    skip-backup:
      type: boolean
      default: false
      description: |
        Do not save the present data first, so there is no way back. For a store that is full, or
        keys that may only read.
    dry-run:
      type: boolean
      default: false
      description: |
        Rehearse the restore: download, replay and verify the data, but replace nothing and store
        nothing. Reports keys, size (bytes) and duration (seconds). If that takes more than ten seconds,
        the status of the leader and the log show them.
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
    Give users new random passwords. Run it on the leader. The action returns at once; the old
    passwords stay valid until every unit uses the new ones, which takes seconds. Connected clients
    stay connected. The status of the application shows the progress.
  params:
    user:
      type: string
      description: |
        One of default, sentinel-default, operator, replication, sentinel, peers, exporter.
        Without it, all of them except those that the option system-users sets. Or the user of a
        related application, such as relation-3 or, by valkey-client, relation-3-REQUEST: its old
        password stays valid until all units of that application use the new one.
  additionalProperties: false
