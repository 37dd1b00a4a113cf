# shellcheck shell=bash
# An import reads a column "End date", and skips a row that has no date in it.
program() { same 'ida disabled' "$(import_end_dates)"; }
