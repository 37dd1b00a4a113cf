#!/usr/bin/env bash
# Provides a file system that can hang. It prints its mount point, and then obeys the lines `freeze` and `thaw`.
#
# The end of standard input thaws and deletes it, so a test that is killed leaves nothing frozen. That matters, because
# not even `kill -9` ends a process that waits for a frozen file system. Requires root, e2fsprogs and util-linux.
set -euo pipefail

directory=$(mktemp -d -t conclave-disk-XXXXXX)
disk=$directory/disk

# On a plain directory, fsfreeze would act on the file system that contains it.
change_state() { mountpoint -q "$disk" && fsfreeze "$1" "$disk"; }

delete_disk() {
  change_state --unfreeze 2> /dev/null || true
  umount --lazy "$disk" || true
  rm -rf "$directory"
}
trap delete_disk EXIT

mkdir "$disk"
truncate -s 8G "$directory/image"
mkfs.ext4 -q -E lazy_journal_init=1 "$directory/image"
mount -o loop,noinit_itable "$directory/image" "$disk"
echo "$disk"

while read -r order; do
  case $order in
    freeze) change_state --freeze ;;
    thaw) change_state --unfreeze ;;
    *) exit 1 ;;
  esac
  echo 'done'
done
