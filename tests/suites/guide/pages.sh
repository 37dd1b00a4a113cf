#!/usr/bin/env bash
# Runs the examples of README.md and docs/, and fails where a command fails or prints something other than its page shows.
#
#   BIN=FILE tests/suites/guide/pages.sh [--setup | --sample] [PAGE ...]
#
# A PAGE is a path such as docs/connect/web.md. The default is all pages, except those of the compatible APIs.
#
# tests/docs/examples/ has further pages, which are only tests. Each has its sidecar beside it.
#
# Needs Python 3 with pip, curl and jq. BIN is the binary to test. PORT [18680] to PORT + 29, and the ports 1000 above,
# must be free. VERBOSE=1 prints each block's real output, KEEP=1 keeps the directories with their logs.
#
# BLOCKS. A page's ```sh blocks run from top to bottom, in one `bash -euo pipefail` in an empty directory. No other blocks
# run: use ```console for commands that need another machine. A ```json or ```text block directly after an ```sh block,
# with no prose between them, is its output (stdout and stderr).
#
# CLUSTER. Each page gets a new one-node cluster without rate limits. It may call 127.0.0.1 and sends email to a mock.
#   $URL                       the cluster, which pages call https://id.example.com in their outputs
#   $ACCOUNT                   an account with the brand name Fernway
#   $ADMIN, $TOKEN             the email address and an access token of its administrator
#   conclave                   the binary; it finds this node without --config
# 127.0.0.1 and localhost with the ports 8080 to 8109 and 9080 to 9109 are moved to PORT and PORT + 1000. The node has 8080
# and 9080, the SMTP mock 8089.
#
# MODES. Readers have different clusters, so there are three. $MODE has the name.
#   tenant (no flag)           sign-up is open, and $ACCOUNT is a new account's ID. Its only user is the root user
#                              admin@example.com, and its issuer is $URL/oidc/$ACCOUNT
#   setup (--setup)            as after docs/operate/install.md: sign-up is closed, and $ACCOUNT is `default`. Its only user is
#                              admin@example.com, and its issuer is $URL. Pages with `own_nodes` do not run
#   sample (--sample)          `default` has the company of `conclave dev --sample`, whose names an example must not reuse. Its
#                              issuer has a path. Without PAGE, only the pages with `runs_on_sample` run
#
# COMPARISON. JSON is compared by structure: a page may omit fields of an object, and all that it shows must be there.
# Text is compared line by line, ignoring the amount of white space; a line `...` stands for any lines. In both, `…` stands
# for any text, and these match by shape: UUIDs, account IDs, times, durations, versions, tokens and other random strings,
# revisions, and the cluster's URL. tests/suites/guide/compare.py has the list. Pages show the issuer of an installation, which has
# no path. In the other two modes, the issuer of $ACCOUNT and its page /device stand for those; no other URL does.
#
# SIDECAR. Whatever else docs/PART/PAGE.md needs is in the optional tests/docs/PART/PAGE.sh (for README.md:
# tests/docs/README.sh). It is sourced in the page's shell before the cluster starts. TEXT selects each ```sh block that
# contains it, and must select one. A hook's output is not compared; a hook that fails fails the page.
#   needs TOOL...              the page cannot run without these
#   own_nodes                  no cluster is started: the page or `prepare` starts its own
#   skip_in MODE REASON        the page does not apply to that mode's cluster
#   runs_on_sample             --sample runs the page by default
#   setting 'name = value'     a further setting of the node
#   prepare() { …; }           runs before the first block, when the cluster is up
#   before TEXT COMMAND...     runs before the block
#   after TEXT COMMAND...      runs after the block
#   instead TEXT COMMAND...    runs in place of the block, and its output is compared
#   rewrite FROM TO            replaces text in all blocks and outputs, such as a path below /etc
#   varies REGEX               text of this shape differs from run to run
#   varying_fields NAME...     the values of these JSON fields differ from run to run; only their types are compared
#   cleanup() { …; }           runs at the end, also after a failure. Background processes are stopped anyway
# tests/docs/lib.sh has functions for hooks: api, create_user, ensure_role, sign_in, sign_in_cli, operator_token,
# email_to, hosted_sign_in, approve_login, eventually.
set -euo pipefail
here=$(cd "$(dirname "$0")/../../.." && pwd)
bin=${BIN:?set BIN to the conclave binary}

PYTHONDONTWRITEBYTECODE=1 exec python3 "$here/tests/suites/guide/main.py" --binary "$bin" --port "${PORT:-18680}" "$@"
