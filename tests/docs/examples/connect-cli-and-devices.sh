# shellcheck shell=bash
prepare() {
  sign_in_cli
  create_user maya
  hosted_sign_in "$URL/me/$ACCOUNT" maya
}

export BROWSER="curl -sL -o /dev/null -b $SCRATCH/cookies %s &"
