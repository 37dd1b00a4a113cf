# shellcheck shell=bash
prepare() { sign_in_cli; }

the_report_names_the_skipped_line() { grep email_invalid report.csv | grep zoe.example.com; }
after 'staff.csv' the_report_names_the_skipped_line

the_leaver_is_disabled() { api GET users/tomas@example.com | jq -e '.status == "disabled"'; }
after 'leavers.csv' the_leaver_is_disabled
