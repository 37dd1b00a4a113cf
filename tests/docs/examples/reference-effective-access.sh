# shellcheck shell=bash
runs_on_sample
skip_in tenant 'it reads the sample company'
skip_in setup 'it reads the sample company'
