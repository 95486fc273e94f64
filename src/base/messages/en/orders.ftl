### Failed orders and requests: src/base/api/orders and src/base/api/client.rs.

order-group-state = { $name } is { $state } (owner: { $owner })
order-last-failure = {" "}({ $name }: { $why })
order-unconfigured = { $name } is no longer configured
order-blocked = { $name } is blocked on { $node }: a resource failed to stop. On that node, stop it manually,
    then run `latido failback --group { $name }`
order-copying = the files of { $name } are being copied
order-stays = { $name } stays on { $node }{ $why }
order-cannot-start = { $name } cannot start: { $why }
order-then-failback = then run `latido failback --group { $name }`
order-not-copied = { $name } stays on { $owner }: its latest files could not be copied to the other node. Run
    `latido sync status` on both nodes for the cause, and `latido sync pending` to list them. Add
    --force to move it anyway; they are then saved on { $owner } as conflict copies
order-stopped-meanwhile = { $name } was stopped manually in the meantime
order-runs-twice = { $name } runs on { $node } now, but a resource failed to stop here and may be running twice.
    Stop it manually (see the daemon's log), { $fix }
order-start-failed = { $name } failed to start here{ $why }. Fix that, see the daemon's log, { $fix }
order-runs-nowhere = { $name } is not running on any node: the peer released it, then it failed to start here. Fix
    the resource named in both logs, { $fix }
order-came-back = { $name } came back to { $node }{ $why }; see that node's log
order-unserved = { $name } runs on { $node }, but is not served: { $why }
order-unconfirmed = { $name } runs on { $node } and passes its checks there, but { $peers } gets no answer from it:
    check the firewall on { $node } with `latido doctor`
order-timed-out = timed out after { $seconds } s
order-continues = { $timed_out }: { $state }; that is under way and continues, see `latido status`
order-cancelled = The order was cancelled
order-standby-cancelled = The order was cancelled: this node is not in standby
order-failed = { $order } failed: { $why }
client-not-running = no daemon is running at { $path }; see `systemctl status latido`, start it by hand (`latido
    run`), or specify its --runtime-dir
client-not-permitted = { $path }: permission denied; run as root (sudo)
client-lost = { $path }: the daemon is not responding: { $error }; see its log
client-refused = refused
client-see-log = see the daemon's log
