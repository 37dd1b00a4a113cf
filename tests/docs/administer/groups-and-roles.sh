# shellcheck shell=bash
runs_on_sample
prepare() { create_user amara; }
