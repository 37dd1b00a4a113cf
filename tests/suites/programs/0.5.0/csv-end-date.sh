# shellcheck shell=bash
# An import ignores a column "End date".
program() { same 'ben active, ida active' "$(import_end_dates)"; }
