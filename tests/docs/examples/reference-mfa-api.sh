# shellcheck shell=bash
needs oathtool

prepare() { create_user maya; }
