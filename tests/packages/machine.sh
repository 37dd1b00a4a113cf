#!/usr/bin/env bash
# Installs the Debian package or the tarball as the manual says. run.sh runs it in a throwaway container with systemd.
set -euo pipefail
[[ -d /test/packages && $(systemd-detect-virt) = systemd-nspawn ]] || { echo "run tests/packages/run.sh instead" >&2; exit 2; }
# shellcheck source=../../scripts/lib.sh
source /test/lib.sh
# shellcheck source=story.sh
source /test/story.sh
trap '[ "$?" = 0 ] || journalctl -u conclave -n 30 --no-pager; down' EXIT
export CONCLAVE_CONFIG=/etc/conclave/conclave.toml DEBIAN_FRONTEND=noninteractive
service=http://127.0.0.1:8080

apt_get() { apt-get -qq -y -o Dpkg::Use-Pty=0 --no-install-recommends "$@"; }
configure() { sed -i 's/10.0.0.1:/127.0.0.1:/' "$CONCLAVE_CONFIG"; }
pid() { systemctl show --property MainPID --value conclave; }
kept_files() { find /etc/conclave /var/lib/conclave/ /var/lib/conclave-mark/ -type f -exec sha256sum {} + | sort; }

has_help() {
  [[ $(man conclave-backup-save) == *SYNOPSIS* ]] || die "no man page"
  bash -c 'source /usr/share/bash-completion/bash_completion; __load_completion conclave
    COMP_WORDS=(conclave memb) COMP_CWORD=1; _conclave conclave memb conclave; [ "${COMPREPLY[*]}" = members ]' ||
    die "bash does not complete"
}

test_deb() {
  local package=(/test/packages/*.deb) before
  say "- an unused package starts nothing, and leaves nothing"
  apt_get install "${package[0]}"
  [ "$(pid) $(systemctl is-enabled conclave)" = '0 disabled' ] || die "the package started a node"
  [ -z "$(dpkg --verify conclave)" ] || die "wrong md5sums"
  has_help
  has_notices /usr/share/doc/conclave/copyright
  apt_get purge conclave
  [ ! -e /etc/conclave ] || die "/etc/conclave is left"

  say "- the first machine of a cluster"
  apt_get install "${package[0]}"
  configure
  conclave init-secrets /etc/conclave && rm /etc/conclave/authority.pem
  systemctl enable --now conclave
  set_up conclave
  story "$service"
  systemctl reload conclave

  say "- an upgrade with another default configuration asks nothing, and keeps the configuration and the process"
  dpkg-deb --raw-extract "${package[0]}" "$work/next"
  sed -i 's/^Version: .*/&+1/' "$work/next/DEBIAN/control"
  echo '# new' >> "$work/next/usr/share/conclave/conclave.toml"
  dpkg-deb -Znone --build "$work/next" /tmp/next.deb
  before=$(pid; sha256sum /etc/conclave/*)
  apt_get install /tmp/next.deb
  [ "$(pid; sha256sum /etc/conclave/*)" = "$before" ] || die "the upgrade changed them"
  systemctl restart conclave
  has_data "$service"

  say "- remove and purge stop the node, and keep its data, key and configuration"
  apt_get remove conclave
  [ "$(pid)" = 0 ] || die "the node still runs"
  before=$(kept_files)
  apt_get purge conclave
  [ "$(kept_files)" = "$before" ] || die "the purge changed them"
  apt_get install "${package[0]}"
  [ "$(systemctl is-enabled conclave)" = disabled ] || die "the purge left the unit enabled"
  systemctl start conclave
  has_data "$service"

  back_up_to_directory
}

back_up_to_directory() {
  say "- with a permanent user, the node keeps its data and backs it up to a directory"
  systemctl stop conclave
  useradd --system --user-group --uid 901 conclave
  install -d -o conclave -g conclave -m 700 /mnt/backups
  install -D -m 644 /dev/stdin /etc/systemd/system/conclave.service.d/override.conf << 'END'
[Unit]
RequiresMountsFor=/mnt/backups
[Service]
ReadWritePaths=/mnt/backups
END
  echo 'backup_target = "/mnt/backups"' >> "$CONCLAVE_CONFIG"
  systemctl daemon-reload
  conclave backup check

  systemctl start conclave
  has_data "$service"
  until_ok 60 conclave backup verify /mnt/backups || die "the target has no backup"
}

test_tarball() {
  say "- a machine that joins a cluster"
  tar -xf /test/packages/conclave-*-linux-*.tar.gz -C /usr/local --strip-components=1
  install -D -m 644 /usr/local/share/conclave/conclave.toml /etc/conclave/conclave.toml
  has_help
  has_notices /usr/local/share/doc/conclave/copyright
  configure
  start_node conclave 8180
  conclave token create --config "$work/node.toml" 2> /dev/null | conclave join - --no-start
  systemctl enable --now conclave
  until_ok 120 conclave health || die "the node does not join"
  has_data "$service"

  say "- it switches to the Debian package"
  apt_get install /test/packages/*.deb 2>&1 | sed -n 's/^conclave: \(.*\) takes precedence.*/\1/p' | xargs rm
  systemctl reenable conclave
  systemctl restart conclave
  [ "$(readlink "/proc/$(pid)/exe")" = /usr/bin/conclave ] || die "the node runs another binary"
  has_data "$service"
}

"test_$1"
touch /test/passed
