# shellcheck shell=bash
runs_on_sample
