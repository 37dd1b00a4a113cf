# A backup target in the directory BACKUPS, which all nodes share.
x-backups: &backups
  environment:
    CONCLAVE_BACKUP_TARGET: /backups
  volumes: ["${BACKUPS:?}:/backups"]

services:
  node-1: *backups
  node-2: *backups
  node-3: *backups
