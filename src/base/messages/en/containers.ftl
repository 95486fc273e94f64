### Containers and Compose files.

container-gone = the container { $name } has ended
container-recreated = the container { $name } was recreated by hand. It may be serving, but Latido must restart it with
    its own settings. To avoid that, use `docker compose stop` and `start` instead of `down` and `up`
container-exited = the container { $name } has exited with code { $code }
container-state = the container { $name } is in the state `{ $state }`
container-unhealthy = the container { $name } is unhealthy{ $output ->
        [none] {""}
       *[other] : { $output }
    }
container-old-directory = { $path } was replaced, but the container { $name } has kept using the old
    directory: look there for its latest writes
container-foreign = the container { $name } was not started by Latido
container-stray = The container { $name } of { $resource } is running on { $node } without its group. Run
    `{ $engine } stop { $name }`, then remove its restart policy or use a `compose` resource.
compose-not-installed = Docker Compose is not installed (Debian package docker-compose); Podman needs it too
compose-snap = Docker is installed as a snap, which is not supported: it cannot read the Compose file. Replace it with
    the package docker.io or docker-ce
compose-no-daemon = Docker is not running: run `systemctl enable --now docker`
compose-tool-failed = `{ $command }` has failed: { $why }
compose-tool-hangs = `{ $command }` does not answer in time
compose-file-error = cannot access { $file }: { $error }
compose-untrusted = the file { $file } { $why }
compose-no-services = { $file } has no active service
compose-no-processes = no process of the containers is found: they have exited, or the engine does not use cgroup v2
compose-collision = another Compose file also has the project name { $project } and the service { $service }: move
    { $file } to a directory with another name, or rename the service
compose-no-image = the image { $image } is missing: { $built ->
        [true] build it on this node
       *[other] run `{ $engine } pull { $image }`
    }
compose-no-object = the external { $kind ->
        [network] network
       *[other] volume
    } { $name } does not exist: create it as on the other nodes, with `{ $engine } { $kind } create { $name }`
compose-no-device = the device { $device } does not exist: connect it, or load its driver
compose-no-address = a port is published on { $address }, which this node does not have: use a floating address, or
    take each node's own from `.env`
compose-address-late = a port is published on { $address }, but the group adds that address only after the containers,
    so they cannot start. List the resources in this order: { $order }
compose-too-old = Compose 1 cannot recreate a container under Docker { $docker }: install the Compose plugin (package
    docker-compose-plugin, or docker-compose-v2 on Ubuntu)
compose-architecture = the image { $image } is for { $architecture } processors: pull or build it on this node
releases-unsaved = cannot save the containers' last releases in { $path }: { $error }; after a reboot this node
    may start an older one: free space or make it writable, or choose another --state-dir
releases-unreadable = cannot read { $path }: { $error }; this node cannot recognise an outdated image until it
    hears from a peer
compose-not-compared = its images have not been compared with the owner's yet
compose-image-differs = the image { $image } here is not the release that the service { $service } last ran: pull the
    same one on every node, then use `latido resource restart` on the owner
compose-missed-deployment = { $node } had missed a deployment of { $group }/{ $label }, and has started it with other images or
    mounts than ran before. An older release can damage newer data. Bring { $node } up to date, then run
    `latido resource restart { $group }/{ $label }`. To keep what runs now, run `latido resource clear { $group }`.
compose-file-differs = { $file } differs from the owner's: copy the newer one to the other nodes.
compose-mounts-differ = a start here would mount other directories than the containers last used, so they
    would see other data. Compare the Compose file and `.env` on all nodes. If the change is intended, use
    `latido resource restart` on the owner
compose-file-hidden = { $file } is on a group's disk, so a standby cannot check its images: move it to /etc/latido.
compose-too-many = this node runs more than { $most } services and Compose files. The standbys do not compare the rest.
compose-local-data = { $service } can write to { $kind ->
        [named] the named volume { $name }
        [anonymous] an anonymous volume at { $name }
       *[other] { $name }
    }, which stays on this node in a takeover. Use a directory in a volume, mount or `[[sync]]` of the group, or add
    "{ $name }" to `no_warn`.
