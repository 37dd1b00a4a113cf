# shellcheck shell=bash
varies '[0-9]+-0'
prepare() { api POST roles '{"name": "engineer"}'; }
