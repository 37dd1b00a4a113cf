# shellcheck shell=bash
runs_on_sample
varying_fields certificate
