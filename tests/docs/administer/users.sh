# shellcheck shell=bash
runs_on_sample
varies '[0-9]+-0'
prepare() { ensure_role engineer; }
