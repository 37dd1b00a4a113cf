# shellcheck shell=bash
# Runs the image as Docker does, without Docker: an overlay of its files is the root, with the user and the variables of
# the Dockerfile. One container runs at a time. Sourced after scripts/lib.sh, in a mount and network namespace.
# shellcheck disable=SC2154 # scripts/lib.sh sets here, work and bin.

image=$work/image
layer=$work/layer
root=$layer/root
log=$work/log

# Carries out the COPY lines of the Dockerfile. Like Docker, it creates the destination with mode 755.
build_image() {
  local words owner source destination library
  NOTICES=/dev/null "$here/scripts/image.sh" context "$work/context"
  mkdir -p "$image/proc" "$layer"

  while read -ra words; do
    owner=0:0
    [[ ${words[1]} != --chown=* ]] || owner=${words[1]#*=}
    source=$work/context/${words[-2]}
    destination=$image${words[-1]}
    if [ -d "$source" ]; then
      mkdir -p "$destination"
      find "$source" -mindepth 1 -maxdepth 1 -exec cp -a -t "$destination" {} +
    else
      mv "$source" "$destination"
    fi
    chown -R "$owner" "$destination"
  done < <(grep '^COPY ' "$here/Dockerfile")

  # A development build is not static. The image has no ld.so.cache, so its libraries also go where the loader looks by default.
  for library in $(ldd "$bin" 2> /dev/null | grep -o '/[^ ]*' || true); do
    install -D "$library" "$image$library"
    install -D -t "$image/usr/lib" "$library"
  done
}

# named_volume NAME PATH: creates $work/NAME for PATH. Docker fills a new volume with what the image has there.
named_volume() {
  if [ -d "$image$2" ]; then cp -a "$image$2" "$work/$1"; else mkdir "$work/$1"; fi
}

# create [--user USER:GROUP] [--env NAME=VALUE] [--read-only] [--tmpfs PATH] [--volume NAME:PATH[:ro]]...
# Replaces the container. NAME is below $work; Docker creates a missing one as a directory of root.
create() {
  local name path options is_read_only=false
  remove
  user=$(sed -n 's/^USER //p' "$here/Dockerfile")
  mapfile -t variables < <(sed -n '/^ENV /,/[^\\]$/p' "$here/Dockerfile" | grep -oE '\w+=\S+')

  mount -t tmpfs -o mode=755 layer "$layer"
  mkdir "$layer/upper" "$layer/work" "$root"
  mount -t overlay -o "lowerdir=$image,upperdir=$layer/upper,workdir=$layer/work" overlay "$root"
  mount -t proc proc "$root/proc"

  while [ $# -gt 0 ]; do
    case $1 in
      --user) user=$2; shift ;;
      --env) variables+=("$2"); shift ;;
      --read-only) is_read_only=true ;;
      --tmpfs) mkdir -p "$root$2"; mount -t tmpfs tmpfs "$root$2"; shift ;;
      --volume)
        IFS=: read -r name path options <<< "$2"
        [ -e "$work/$name" ] || mkdir "$work/$name"
        if [ -d "$work/$name" ]; then mkdir -p "$root$path"; else install -D /dev/null "$root$path"; fi
        mount --bind -o "${options:-rw}" "$work/$name" "$root$path"
        shift ;;
      *) die "create has no option $1" ;;
    esac
    shift
  done
  if $is_read_only; then mount -o remount,bind,ro "$root"; fi
  launcher=(env -i "${variables[@]}" "$(command -v chroot)" --userspec="$user" --groups="${user#*:}" "$root" conclave)
}

remove() {
  if [ -n "${node_pid:-}" ]; then
    kill "$node_pid" 2> /dev/null || true
    wait "$node_pid" || true
    node_pid=
  fi
  if mountpoint -q "$layer"; then umount --recursive "$layer"; fi
}

# As `docker exec CONTAINER conclave`.
conclave() { "${launcher[@]}" "$@"; }

is_up_or_gone() { conclave health || ! kill -0 "$node_pid"; }

# start [ARGUMENT...]: the default is that of the Dockerfile.
start() {
  "${launcher[@]}" "${@:-start}" > "$log" 2>&1 < /dev/null &
  node_pid=$!
  until_ok 60 is_up_or_gone || true
  conclave health > /dev/null 2>&1 || die "the node does not start: $(cat "$log")"
}

# Prints why the node does not start.
start_in_vain() {
  local status=0
  timeout 30 "${launcher[@]}" start 2>&1 < /dev/null || status=$?
  [[ $status == [12] ]] || echo "the node did not fail, but ended with $status"
}
